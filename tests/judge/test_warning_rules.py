"""Warnings about likely mistakes, and the commands that are blamed for a resource that is left offline."""

from failsim.judge.findings.warnings import find_offline_before_failover, find_stopping_commands
from failsim.judge.tracking.write_warnings import warn_of_wrong_cluster
from failsim.registry import KeyPath
from tests.judge.tables import table
from tests.judge.two_nodes import (
    ADD,
    FAIL,
    FREE,
    KEY,
    NEEDS_PORT,
    REMOVE,
    START,
    STOP,
    TO_B,
    by_app,
    case,
    crash,
    delete,
    edit,
    run,
)
from tests.support.builder import fault

NOT_ADDED_BACK = f"The checkpoint of App on {KEY} is never added back, so later changes are unprotected."
LOST_UPDATE = "Lost update: an operator changed"
NETWORK = rf"{KEY}\SuperSocketNetLib"
MAY_NOT_START = "SQL Server may not start, and a checkpoint takes the value to every node."


@table(
    "steps, warning",
    {
        "checkpoint removed": ((REMOVE, edit("A")), NOT_ADDED_BACK),
        "removed, other key written": ((REMOVE, edit("A", key=FREE)), ""),
        "removed and added back": ((REMOVE, edit("A"), ADD), ""),
        "replaced before its removal": ((ADD.replace(r"\App", ""), REMOVE, edit("A")), ""),
        "added back and removed again": ((REMOVE, ADD, REMOVE, edit("A")), NOT_ADDED_BACK),
        "removed, other key added": ((REMOVE, edit("A"), ADD.replace(r"\App", r"\Free")), NOT_ADDED_BACK),
        "removed with its resource": ((REMOVE, edit("A"), STOP, "Remove-ClusterResource App -Force"), ""),
        "type changed": ((edit("A", "x"),), "Port changes type from REG_DWORD to REG_SZ. Is that intended?"),
        "type changed by the application": ((by_app(edit("A", "x")),), ""),
        "type change rejected": ((crash("B"), edit("A", "x", key=rf"\\B\{KEY}")), ""),
        "highest port": ((edit("A", 65535),), ""),
        "port too high": ((edit("A", 65536),), "Port is 65536, but the highest port is 65535."),
        "port in the cluster database": (("cluster res App /priv Port=65536",), ""),
        "port of SQL Server": (
            (edit("A", '"1 ~"', "TcpPort", NETWORK),),
            f"TcpPort is not a port from 0 to 65535, or a list of such ports. {MAY_NOT_START}",
        ),
        "certificate of another product": ((edit("A", "x", "Certificate"),), ""),
        "delayed variable": (
            (edit("A", name="!n!"),),
            "!n! is not expanded, because delayed expansion is off. "
            "In a batch file, add 'setlocal EnableDelayedExpansion' at the top.",
        ),
        "old value written back": (
            (edit("A"), by_app(edit("A", 80))),
            f"{LOST_UPDATE} Port, and App writes the earlier value 80 back.",
        ),
        "change overwritten": (
            (edit("A"), by_app(edit("A", 82))),
            f"{LOST_UPDATE} Port, and App overwrites it without having read the change.",
        ),
        "changed value deleted": (
            (edit("A"), by_app(delete("A", "Port"))),
            f"{LOST_UPDATE} Port, and App deletes it without having read the change.",
        ),
        "new value deleted": (
            (edit("A", name="Size"), by_app(delete("A", "Size"))),
            f"{LOST_UPDATE} Size, and App deletes it again.",
        ),
    },
)
def test_warnings(steps, warning):
    assert "\n".join(text for _, text in run(case(*steps)).warnings) == warning


@table("step, rules", {"operator": (edit("A", "x"), ["type-change"]), "application": (by_app(edit("A", "x")), [])})
def test_the_monitor_keeps_the_warnings_of_a_disturbed_run(step, rules):
    monitor = run(case(step, expect={"changes": "survive-unless-rejected"})).monitor
    assert [warning.id for warning in monitor.warnings.values()] == rules


@table(
    "key, missing",
    {
        "known vendor": (r"SOFTWARE\App\Sub", None),
        "unknown vendor": (r"SOFTWARE\New\Sub", r"SOFTWARE\New"),
        "vendor key itself": (r"SOFTWARE\New", None),
        "32-bit vendor": (r"SOFTWARE\WOW6432Node\New\Sub", r"SOFTWARE\WOW6432Node\New"),
        "part of Windows": (r"SOFTWARE\Policies\Sub", None),
        "not software": (r"SYSTEM\New\Sub", None),
    },
)
def test_key_of_another_cluster(key, missing):
    warning = missing and rf"HKLM\{missing} does not exist on any node. Is this the right cluster?"
    assert warn_of_wrong_cluster(run(case()).begin, KeyPath.parse(key)) == warning


def blamed_steps(find, scenario):
    verdict = run(scenario)
    return {name: verdict.monitor.commands[command].step for name, command in find(verdict.history).items() if command}


EITHER = {"Spare": {}, "Web": {"depends_on": [["App", "Spare"]]}}
SUBNETS = {
    "East": {"type": "IP Address", "possible_owners": ["A"]},
    "West": {"type": "IP Address", "possible_owners": ["B"], "state": "Offline"},
    "Web": {"depends_on": [["East", "West"]]},
}


@table(
    "scenario, steps",
    {
        "stopped": (case(STOP), {"App": 1}),
        "stopped twice": (case(STOP, START, STOP), {"App": 3}),
        "stopped, then a failed start": (
            case(STOP, fault("unavailable", resource="App"), START, until="9s"),
            {"App": 1},
        ),
        "offline at the start": (case(START, STOP, app={"state": "Offline"}), {}),
        "fault": (case(FAIL), {}),
        "bad value": (case(edit("A", 99), STOP, START, app=NEEDS_PORT, until="30s"), {"App": 1}),
        "one of two alternatives": (case(STOP, beside=EITHER), {}),
        "the address of another subnet": (
            case(TO_B, "Stop-ClusterGroup G", beside=SUBNETS),
            {"App": 2, "West": 2, "Web": 2},
        ),
        "an alternative that a step adds": (
            case("Set-ClusterResourceDependency Web '[App] or [Spare]'", STOP, beside={"Spare": {}, "Web": {}}),
            {},
        ),
        "both alternatives": (
            case(STOP, "Stop-ClusterResource Spare", beside=EITHER),
            {"App": 1, "Spare": 2, "Web": 2},
        ),
    },
)
def test_step_that_took_a_resource_offline(scenario, steps):
    assert blamed_steps(find_stopping_commands, scenario) == steps


@table(
    "scenario, steps",
    {
        "offline at the crash": (case(STOP, crash("A")), {"App": 1}),
        "online again": (case(STOP, START, crash("A")), {}),
        "another fault": (case(STOP, fault("freeze", "B")), {}),
        "command after the crash": (case(STOP, crash("B"), edit("A")), {}),
        "no steps": (case(), {}),
    },
)
def test_step_that_left_a_resource_offline_before_the_failover(scenario, steps):
    assert blamed_steps(find_offline_before_failover, scenario) == steps
