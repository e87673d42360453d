"""Outages, failovers and losses of quorum in one run, and the expectations about them."""

from io import StringIO
from itertools import product

import pytest

import failsim
from failsim.cli import main
from failsim.cluster.transitions import initial_cluster
from failsim.driver.run import make_begin_event
from failsim.history.events import NodeState
from failsim.history.jsonl import plain
from failsim.judge.outages.stops import WITNESS, initial_voters
from failsim.judge.verdict import Verdict
from failsim.report.availability.run import describe_availability
from failsim.report.console.scenario_result import show_scenario
from failsim.report.console.terminal import console
from failsim.report.failure_text import explain_failures
from failsim.report.page.document import page
from tests.support.runs import run_once

SECOND = 1_000_000
CRASH = "{at: 20s, fault: crash, node: A}"
CRASH_TWO = f"{CRASH}, {{fault: crash, node: B}}"


def load(steps, expect="{}", cluster="release: 2022", nodes="A, B, C", role="", resource="", more=""):
    groups = f"{{Billing: {{resources: {{Ledger: {{{resource}}}}}, {role}}}}}"
    text = f"cluster: {{{cluster}, nodes: [{nodes}], groups: {groups}}}\nsteps: [{steps}]\nexpect: {expect}\n{more}"
    return failsim.loads(text)


def run(*parts, **named):
    return run_once(load(*parts, **named))


@pytest.mark.parametrize(
    ("steps", "failovers", "online"),
    [
        (CRASH, 1, True),
        (CRASH_TWO, 0, False),
        ("{at: 20s, fault: hang, resource: Ledger}", 0, False),
        ("{at: 20s, fault: freeze, node: A, for: 1s}", 0, True),
        ("{at: 20s, do: Move-ClusterGroup Billing -Node B}", 0, True),
        ("{at: 20s, do: Suspend-ClusterNode A -Drain}", 0, True),
        ("{at: 20s, on: A, do: net stop clussvc}", 0, True),
        ("{at: 20s, do: Stop-ClusterGroup Billing}", 0, False),
    ],
)
def test_an_outage_starts_when_the_service_stops(steps, failovers, online):
    role = run(steps).availability.roles["Billing"]
    (outage,) = role.outages
    assert (outage.start, outage.end is not None) == (20 * SECOND, online)
    assert (role.failovers, role.online, role.downtime) == (failovers, online, outage.length)


def test_a_minority_that_stops_is_not_a_loss_of_quorum():
    assert run("{at: 20s, fault: partition, between: [[A], [B, C]]}", "{quorum: kept}").passed


@pytest.mark.parametrize(
    ("steps", "expect", "failure"),
    [
        (CRASH_TWO, "{quorum: kept}", "quorum: expected kept, found lost"),
        (CRASH, "{quorum: lost}", "quorum: expected lost, found kept"),
        (CRASH_TWO, "{roles: {Billing: {max_downtime: 1d}}}", "found it still down at the end"),
        (CRASH, "{roles: {Billing: {max_downtime: 1s}}}", "roles: Billing: expected at most 1 s of downtime, found"),
        (CRASH, "{roles: {billing: {max_failovers: 0}}}", "roles: Billing: expected at most 0 failovers, found 1"),
        (CRASH_TWO, "{roles: {Billing: {online: true}}}", "expected online at the end, found down"),
    ],
)
def test_an_unmet_expectation_fails(steps, expect, failure):
    (found,) = run(steps, expect).failures
    assert failure in found


def test_a_limit_is_inclusive():
    steps = "{at: 20s, fault: freeze, node: A, for: 1s}"
    assert run(steps, "{roles: {Billing: {max_downtime: 1s, max_failovers: 0, online: true}}}").passed


@pytest.mark.parametrize(
    ("roles", "error"),
    [("{Biling: {online: true}}", "unknown role 'Biling'"), ("{Billing: {}}", "nothing is expected")],
)
def test_a_wrong_expectation_is_an_error(roles, error):
    with pytest.raises(failsim.ScenarioError, match=error):
        run(CRASH, f"{{roles: {roles}}}")


def test_unset_expectations_are_not_in_the_history():
    assert {"roles", "quorum"}.isdisjoint(plain(run(CRASH).history[0])["expect"])


SHARE = r"release: 2022, quorum: {model: NodeAndFileShareMajority, witness: '\\FS\W'}"
SPLIT = "{at: 20s, fault: partition, between: [[A], [B, C]]}"
FAIL = "{at: 20s, fault: fail, resource: Ledger}"
FAIL_TWICE = f"{FAIL}, {{at: 40s, fault: fail, resource: Ledger}}"


@pytest.mark.parametrize(
    ("steps", "settings", "cause", "reason"),
    [
        (CRASH, {}, "node-down", "A crashed at 20 s, then the role failed over to B"),
        (
            CRASH_TWO,
            {"cluster": SHARE},
            "quorum-lost",
            "A and B crashed at 20 s, then the cluster lost quorum: 1 of 3 votes",
        ),
        (
            f"{CRASH_TWO}, {{fault: crash, node: C}}",
            {"cluster": SHARE, "nodes": "A, B, C, D"},
            "quorum-lost",
            "lost quorum: 2 of 5 votes (including the witness)",
        ),
        (
            f"{{at: 5s, fault: share-offline}}, {CRASH}",
            {"cluster": SHARE, "nodes": "A, B"},
            "quorum-lost",
            "lost quorum: 1 of 3 votes (the witness is offline)",
        ),
        (
            "{at: 20s, fault: crash, node: E}, {at: 60s, fault: crash, node: [C, D]}",
            {"nodes": "A, B, C, D, E"},
            "quorum-lost",
            "at 60 s, then the cluster lost quorum: 1 of 3 votes (dynamic quorum had removed the vote of A)",
        ),
        (
            CRASH_TWO,
            {"cluster": SHARE.replace("}", ", dynamic_witness: false, lower_priority: C}")},
            "quorum-lost",
            "1 of 3 votes (including the witness; dynamic quorum had removed the vote of C)",
        ),
        (
            SPLIT,
            {},
            "node-down",
            "the network split at 20 s, then A lost quorum: 1 of 3 votes, then the role failed over to B",
        ),
        (
            "{at: 20s, fault: quorum-offline}",
            {"cluster": "profile: nt4"},
            "quorum-lost",
            "the quorum disk went offline at 20 s, then the cluster lost quorum: no node has the quorum disk",
        ),
        (
            FAIL_TWICE,
            {},
            "restart-limit",
            "Ledger has now failed 2 times, restart limit reached (RestartThreshold 1), then the role failed over to B",
        ),
        (
            FAIL_TWICE,
            {"nodes": "A"},
            "restart-limit",
            "no other possible owner is up (RestartThreshold 1), next attempt after 600 s (RetryPeriodOnFailure)",
        ),
        (
            FAIL_TWICE,
            {"role": "properties: {FailoverThreshold: 0}", "resource": "properties: {RetryPeriodOnFailure: 30000}"},
            "restart-limit",
            "(RestartThreshold 1, FailoverThreshold 0), next attempt after 30 s (RetryPeriodOnFailure)",
        ),
        (
            CRASH_TWO,
            {"cluster": "release: 2022, quorum: {model: NodeMajority, without_vote: [C], dynamic: false}"},
            "quorum-lost",
            "(C has NodeWeight 0)",
        ),
        ("{at: 20s, do: Suspend-ClusterNode A -Drain}", {}, "moved", "drained by step 1 to B"),
        (
            "{do: Suspend-ClusterNode A -Drain}, {at: 20s, do: Resume-ClusterNode A -Failback Immediate}",
            {},
            "moved",
            "failed back by step 2 to A",
        ),
        (FAIL, {"resource": "properties: {RestartAction: 0}"}, "restart-limit", "RestartAction 0 allows no restart"),
        (CRASH, {"resource": "possible_owners: [A]"}, "no-owner", "C is not a possible owner of Ledger)"),
        (
            f"{CRASH_TWO}, {{at: 3min, on: C, do: Start-ClusterNode -ForceQuorum}}",
            {},
            "quorum-lost",
            "1 of 3 votes, then quorum was forced on C at 185 s, then the role failed over to C",
        ),
        (
            f"{{at: 19500ms, do: Move-ClusterGroup Billing -Node C}}, {CRASH}",
            {},
            "moved",
            "by step 1, then A crashed at 20 s, then the role failed over to B",
        ),
        ("{at: 20s, do: Move-ClusterGroup Billing -Node C}", {}, "moved", "moved by step 1 to C"),
        ("{at: 20s, do: Stop-ClusterGroup Billing}", {}, "taken-offline", "taken offline by step 1"),
    ],
)
def test_the_reason_explains_the_outage(steps, settings, cause, reason):
    outage = run(steps, **settings).outages["Billing"][-1]
    assert outage.cause == cause
    assert outage.reason.endswith(reason)


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("release", ["2008 R2", "2012", "2012 R2", "2022"])
@pytest.mark.parametrize("model", ["NodeMajority", "NodeAndDiskMajority", "DiskOnly"])
def test_the_initial_votes_are_those_of_the_cluster_model(release, model):
    later = [", dynamic: false", ", lower_priority: B"] if release in ("2012 R2", "2022") else []
    for nodes, more in product(["A, B", "A, B, C", "A, B, C, D"], ["", ", without_vote: [A]", *later]):
        text = f"cluster: {{release: {release}, nodes: [{nodes}], quorum: {{model: {model}{more}}}, groups: {{}}}}"
        scenario = failsim.loads(text)
        votes = initial_cluster(scenario.cluster).votes
        begin = make_begin_event(scenario, scenario.cluster, None)
        assert set(initial_voters(begin)) == {*votes.nodes, *[WITNESS] * votes.witness}, text


def test_every_report_explains_the_outage():
    found, out = run(CRASH_TWO, "{quorum: kept}"), StringIO()
    show_scenario(found, console(out, width=200))
    reason = "A and B crashed at 20 s, then the cluster lost quorum: 1 of 3 votes"
    line = f"Billing was down from 20 s to the end of the run: {reason}."
    for text in (out.getvalue(), page(found), found._repr_html_()):
        assert line in text
    assert f"{line.partition(': ')[2]} Billing is down at the end." in explain_failures(found, found.failure_records)
    assert "lost quorum: 1 of 3 votes; event 1177 logged" in out.getvalue()
    assert out.getvalue().endswith("FAIL: quorum is lost after A and B crashed at 20 s, but should be kept.\n")
    (outage,) = found.to_json()["availability"]["roles"]["Billing"]["outages"]
    assert (outage["start"], outage["end"], outage["cause"]) == (20, None, "quorum-lost")


def test_many_outages_are_summarized():
    found = run("{at: 20s, do: Move-ClusterGroup Billing, repeat: 8, every: 10s}")
    first, *listed = describe_availability(found.availability)
    assert (first, len(listed)) == (
        "Billing was down for 16 s in total (8 outages, 0 failovers); the 5 longest, each rounded up:",
        5,
    )


@pytest.mark.slow
def test_an_unsaved_change_names_the_fault():
    write = r"{at: 19900ms, on: A, do: 'reg add HKLM\SOFTWARE\L /v Port /d 1 /f', as: port}"
    found = run(
        f"{write}, {SPLIT}", resource=r"checkpoints: ['SOFTWARE\L']", more=r"registry: {all: {'HKLM\SOFTWARE\L': {}}}"
    )
    assert any("because the network split at 20 s" in line for line in found.writes["port"].why)


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize(
    ("script", "line"),
    [
        ("Get-ClusterGroup", None),
        ("Stop-ClusterGroup Billing", "Outage: the procedure interrupts the role 'Billing' at line 1."),
        ("if (Test-Path C:\\x) { Move-ClusterGroup Billing }", "at line 1 if `Test-Path C:\\x` on line 1 is true"),
        ("Stop-Cluster -Force", "and loses quorum."),
    ],
)
def test_runbook_names_only_the_outages_of_the_script(script, line, tmp_path):
    cluster, path = tmp_path / "cluster.yaml", tmp_path / "change.ps1"
    cluster.write_text("cluster: {release: 2022, nodes: [A, B], groups: {Billing: {resources: {Ledger: {}}}}}")
    path.write_text(script)
    found = failsim.check_procedure(path, cluster=cluster).context.outage
    assert found == "" if line is None else line in found


@pytest.mark.slow
@pytest.mark.parametrize(
    "step",
    [
        "on: A, do: Restart-Computer -Force",
        "on: A, do: shutdown /r /t 0",
        "on: B, do: Restart-Computer A -Force -Wait",
        "on: B, do: Restart-Computer A -Force",
    ],
)
def test_a_restart_takes_the_node_boot_time_if_it_is_set(step):
    def seconds_away(timing, seed=None):
        text = f"cluster: {{release: 2022, nodes: [A, B, C], timing: {{{timing}}}, groups: {{}}}}\nsteps: [{{{step}}}]"
        history = run_once(failsim.loads(text), seed=seed).history
        times = {each.state: each.at for each in history if isinstance(each, NodeState) and each.node == "A"}
        return round((times["Joining"] - times["Down"]) / SECOND)

    assert [seconds_away(each) for each in ("", "node_boot: 10s", "node_boot: 20min")] == [120, 10, 1200]
    varied = {seconds_away("node_boot: {between: [3min, 9min]}", seed) for seed in range(4)}
    assert 180 <= min(varied) < max(varied) <= 540


def test_steps_that_never_complete_are_reported_once():
    found = run(
        "{on: C, do: Restart-Computer -Force}" + ", {at: +1min, do: Get-ClusterNode}" * 2,
        more="until: 30s",
    )
    out = StringIO()
    show_scenario(found, console(out, width=200))
    assert len(found.failures) == 3  # golden verdicts store each of them
    assert out.getvalue().count("never completed") == 1
    assert "step 1 (Restart-Computer -Force) never completed, nor did 2 later steps" in out.getvalue()


def test_check_says_what_varies_and_that_a_downtime_is_an_example(tmp_path, capsys):
    file = tmp_path / "late.yaml"
    file.write_text(
        "cluster: {release: 2022, nodes: [A], groups: {Billing: {resources: {Ledger: {}}}}}\n"
        "steps: [{do: Stop-ClusterGroup Billing}, {at: {between: [+5s, +6s]}, do: Start-ClusterGroup Billing}]\n"
        "expect: {roles: {Billing: {max_downtime: 1s}}}"
    )
    with pytest.raises(SystemExit):
        main(["check", str(file)])
    text = " ".join(capsys.readouterr().out.split())
    assert "the delay before step 2 varies from 5 s to 6 s" in text
    assert text.endswith("taken offline by step 1, but its limit is 1 s. Other timings may be worse.")


@pytest.mark.long
def test_check_finishes_a_rolling_restart_with_a_range_of_boot_times():
    steps = [
        step
        for node in "ABC"
        for step in (
            {"at": "+1min", "do": f"Suspend-ClusterNode {node} -Drain -Wait"},
            {"on": node, "do": "Restart-Computer -Force"},
            {"at": "+6min", "do": f"Resume-ClusterNode {node} -Failback Immediate"},
        )
    ]
    steps[0]["at"] = "1min"
    timing = {"resource_online": {"between": ["5s", "20s"]}, "node_boot": {"between": ["1min", "4min"]}}
    timing["resource_offline"] = "1s"
    groups = {"Billing": {"resources": {"Ledger": {}}}}
    cluster = {"release": 2022, "nodes": list("ABC"), "groups": groups, "timing": timing}
    expect = {"quorum": "kept", "roles": {"Billing": {"max_downtime": "60s"}}}
    assert failsim.check({"cluster": cluster, "steps": steps, "expect": expect}).passed


def _role_of(resources, steps):
    text = f"scenario: t\ncluster: {{nodes: [A, B], groups: {{G: {{resources: {resources}}}}}}}\nsteps: {steps}\n"
    return run_once(failsim.loads(text)).availability.roles["G"]


def test_a_dependent_starts_again_if_its_dependency_is_restarted_while_it_stops():
    steps = "[{at: 11s, fault: fail, resource: R}, {at: 15.5s, do: cluster resource R /online}]"
    assert _role_of("{R: {}, Q: {depends_on: [R]}}", steps).online


def test_a_stop_for_the_failure_of_another_resource_is_no_failback():
    resources = r"{R: {state: Offline, needs: {HKLM\SOFTWARE\App: {Port: [5]}}}, Q: {}}"
    role = _role_of(resources, "[{at: 1s, do: cluster resource R /online}]")
    assert role.outages[0].reason.startswith("R failed on a bad registry value")


FLAPPING = ", ".join(f"{{at: {minute}min, fault: crash, node: B, for: 1min}}" for minute in (1, 6, 11))
FAILING = "{at: 20min, fault: fail, resource: Ledger, repeat: 2, every: 1min}"


@pytest.mark.parametrize(
    ("steps", "settings", "obstacle", "phrase"),
    [
        (f"{{do: Suspend-ClusterNode B}}, {CRASH}", {}, ("paused", None), "B is paused"),
        (CRASH, {"resource": "possible_owners: [A]"}, ("not-possible-owner", "Ledger"), "owner of Ledger"),
        (
            f"{{do: Set-ClusterOwnerNode -Resource Ledger -Owners A}}, {CRASH}",
            {},
            ("not-possible-owner", "Ledger"),
            "B is not a possible owner of Ledger",
        ),
        (f"{FLAPPING}, {FAILING}", {}, ("quarantined", None), "B is quarantined until 7880 s"),
        (FAILING, {"role": "properties: {FailoverThreshold: 0}"}, ("failover-limit", None), "failover limit"),
        (FAILING, {"resource": "properties: {RestartAction: 1}"}, ("restart-action", "Ledger"), "RestartAction 1"),
    ],
)
def test_an_outage_says_why_a_survivor_did_not_take_the_role(steps, settings, obstacle, phrase):
    outage = run(steps, nodes="A, B", more="until: 25min", **settings).outages["Billing"][-1]
    assert [(each["node"], each["kind"], each["resource"]) for each in outage.to_json()["obstacles"]] == [
        ("B", *obstacle)
    ]
    assert phrase in outage.reason


def test_a_role_that_fails_over_has_no_obstacles():
    (outage,) = run(f"{{do: Suspend-ClusterNode B}}, {CRASH}").outages["Billing"]
    assert outage.obstacles == ()


def test_a_failover_after_a_stopped_service_is_not_a_move():
    steps = "{at: 1min, on: A, do: net stop Ledger, repeat: 2, every: 3min}"
    assert run(steps).outages["Billing"][-1].reason.endswith("then the role failed over to B")


@pytest.mark.parametrize(("state", "steps"), [("Failed", ""), ("Offline", "{do: Start-ClusterResource Intake}")])
def test_a_role_with_a_failed_resource_is_down(state, steps):
    intake = rf"{{state: {state}, needs: {{HKLM\SOFTWARE\Intake: {{Port: {{between: [1, 9]}}}}}}}}"
    cluster = (
        f"{{release: 2022, nodes: [A, B], groups: {{Billing: {{resources: {{Ledger: {{}}, Intake: {intake}}}}}}}}}"
    )
    registry = r"{all: {HKLM\SOFTWARE\Intake: {Port: 10}}}"
    text = f"cluster: {cluster}\nregistry: {registry}\nsteps: [{steps}]\nuntil: 10min"
    role = run_once(failsim.loads(text)).availability.roles["Billing"]
    assert not role.online
    assert "Intake" in role.outages[0].reason


@pytest.mark.parametrize(("steps", "later"), [(CRASH, True), (CRASH_TWO, False)])
def test_quorum_is_not_confirmed_before_the_cluster_notices_a_fault(steps, later):
    early = run(steps, "{quorum: kept}", more="until: 21s")
    assert early.passed is None
    assert Verdict(early.history).undecided == early.undecided
    assert failsim.sweep(load(steps, "{quorum: kept}", more="until: 21s"), seeds=2).passed is None
    assert "has reacted to the loss of A" in early.undecided[0]
    assert run(steps, "{quorum: kept}", more="until: 2min").passed is later


@pytest.mark.parametrize(
    ("service", "command", "hung", "seconds"),
    [
        ({"depends_on": ["IP1"]}, "Get-ClusterNode", "IP1", 3),
        ({"depends_on": ["IP1"]}, "Get-ClusterNode", "IP2", 0),
        ({}, "Get-ClusterNode", "IP1", 0),
        ({}, "Add-ClusterResourceDependency Svc IP1", "IP1", 3),
        ({"depends_on": ["IP1"]}, "Remove-ClusterResourceDependency Svc IP1", "IP1", 0),
    ],
)
def test_a_hung_alternative_is_an_outage_if_another_resource_needs_it(service, command, hung, seconds):
    address, name = {"type": "IP Address"}, {"type": "Network Name", "depends_on": [["IP1", "IP2"]]}
    resources = {"IP1": address, "IP2": address, "Name": name, "Svc": service}
    cluster = {"release": 2022, "nodes": ["A", "B"], "groups": {"App": {"resources": resources}}}
    steps = [{"at": "5s", "do": command}, {"at": "10s", "fault": "hang", "resource": hung, "for": "3s"}]
    found = run_once({"cluster": cluster, "steps": steps})
    assert sum(outage.length for outage in found.outages.get("App", ())) == seconds * SECOND
