"""The recommended fix is the least disruptive one, there is only one for a procedure, and it does no harm."""

from __future__ import annotations

import html
import io
from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

import failsim
from failsim.cli.runbook import runbook
from failsim.explore.runs.scenario_codec import pack_scenario, unpack_scenario
from failsim.history.fates import Fate
from failsim.judge.fixes.advice import USE_CLUSTER_COMMAND
from failsim.judge.fixes.machine_keys import is_machine_wide
from failsim.judge.verdict import Verdict
from failsim.registry import KeyPath
from failsim.report.console.terminal import console, show_command
from failsim.scenario.model import Scenario
from failsim.scripts.runbook import procedure as procedure_check
from failsim.scripts.runbook.fix import find_correction
from failsim.scripts.runbook.procedure import describe_fix
from tests.library import ROOT
from tests.support.baselines import run_baseline
from tests.support.builder import Draft, do, fault, nodes
from tests.support.runs import run_once

APP = r"SOFTWARE\Fabrikam\App"
SERVICES = r"SYSTEM\CurrentControlSet\Services"
STOP, START = "Stop-ClusterResource App", "Start-ClusterResource App"
EDIT = rf"Set-ItemProperty HKLM:\{APP} Port 81"
LATER_EDIT = rf"Set-ItemProperty HKLM:\{APP} Port 82"
KEPT = ". It is then kept"

ROLE = nodes("A", "B", "C", release=2022).checkpoint("Role", "App", APP, Port=80)

CLUSTER = r"""scenario: One role
cluster:
  profile: wsfc
  nodes: [A, B]
  groups:
    Role:
      resources:
        Base: {type: Physical Disk, state: %(base)s}
        App: {checkpoints: ['%(checkpoint)s'], state: %(state)s, depends_on: [Base]}
registry:
  all:
    HKLM\SOFTWARE\Fabrikam\App: {Port: 80, Mode: safe}
    HKLM\SOFTWARE\Fabrikam\App\Queues: {Depth: 4}
    HKLM\SOFTWARE\Fabrikam\Reports: {Format: pdf}
    HKLM\SYSTEM\CurrentControlSet\Control\Lsa: {NoLmHash: 1}
    HKLM\SYSTEM\CurrentControlSet\Services\Tcpip\Parameters: {Domain: example}
    HKLM\SYSTEM\CurrentControlSet\Services\Backup\Parameters: {Level: 1}
    HKLM\SYSTEM\CurrentControlSet\Services\App: {Start: 3}
    HKLM\SYSTEM\CurrentControlSet\Services\App\Parameters: {Level: 1}
  A: {HKLM\SOFTWARE\Fabrikam\Agent: {Id: 1}}
  B: {HKLM\SOFTWARE\Fabrikam\Agent: {Id: 2}}
"""


def text(*steps: str, state: str = "Online", base: str = "Online", checkpoint: str = APP) -> str:
    """A scenario whose steps are labeled s1, s2, ... and typed on node A, ten seconds apart."""
    typed = "".join(f"  - {{at: {n}0s, on: A, do: '{step}', as: s{n}}}\n" for n, step in enumerate(steps, 1))
    return CLUSTER % {"state": state, "base": base, "checkpoint": checkpoint} + (f"steps:\n{typed}" if steps else "")


def plan(*steps: str, **cluster: str) -> Scenario:
    return failsim.loads(text(*steps, **cluster))


def commands(scenario: Scenario) -> str:
    """Every command that the tried advice, the rules alone, or `blame` suggests."""
    verdict = run_once(scenario)
    advised = [line for each in (verdict, Verdict(verdict.history)) for write in each.writes for line in write.advice]
    cures = [cure.change for cure in failsim.blame(scenario).values() if cure is not None]
    return "\n".join((*advised, *(line for change in cures for line in (*change.before, *change.after))))


def test_editing_before_the_stop_is_recommended_first() -> None:
    verdict = run_once(plan(STOP, EDIT, rf"Set-ItemProperty HKLM:\{APP} Mode fast", START))
    for label, what in (("s2", "the change"), ("s3", "this change and the earlier ones, in the same order,")):
        write = verdict.writes[label]
        assert write.advised.heading(write.fate).startswith(f"Fix: make {what} before {STOP}, while App is")
        assert write.advice[0].startswith("Start-ClusterResource")  # still the commands in place of the edit


def test_an_edit_is_not_moved_above_a_backup() -> None:
    lost = run_once(plan(STOP, rf"reg export HKLM\{APP} old.reg", EDIT, START)).writes["s3"]
    assert (lost.fate, lost.advised.fix) == (
        Fate.LOST,
        f"wait until App is online on A, and make the change there{KEPT}",
    )


BEFORE_STOP = f"make the change before {STOP}, while App is still online"
AWAIT_START = "wait until App is online on A, and make the change there"
OVERWRITTEN = f"{KEPT} until a later change overwrites it"
OFFLINE = ROLE.resource("Role", "App", state="Offline")
SIMPLEST_FIXES = {
    "offline": (ROLE.steps(STOP, EDIT, START), BEFORE_STOP + KEPT),
    "one list": (ROLE.steps({"do": [STOP, EDIT, START]}), BEFORE_STOP + KEPT),
    "after a sleep": (ROLE.steps(STOP, "Start-Sleep 30", EDIT, START), BEFORE_STOP + KEPT),
    "passive node": (
        ROLE.steps(do(EDIT, on="B"), "Move-ClusterGroup Role -Node B"),
        f"make the change on A, which owns Role at that time{KEPT}",
    ),
    "offline on a passive node": (
        ROLE.steps(STOP, do(EDIT, on="B"), START),
        f"make the change before {STOP}, and on A, where App is still online{KEPT}",
    ),
    "after a crash": (
        ROLE.steps(fault("crash", "A"), do(EDIT, on="B", at="+1s")),
        f"wait until App is online on the owner node, and make the change there{KEPT}",
    ),
    "just before a crash": (
        ROLE.steps(EDIT, fault("crash", "A", at="+100ms")),
        "wait until the cluster has saved the change, which takes 0.2 s. "
        "If a failure comes sooner, make the change again when the role is online",
    ),
    "initially offline": (OFFLINE.steps(EDIT, START), AWAIT_START + KEPT),
    "edited again after the start": (ROLE.steps(STOP, EDIT, START, LATER_EDIT), BEFORE_STOP + OVERWRITTEN),
    "initially offline, and edited again": (OFFLINE.steps(EDIT, START, LATER_EDIT), AWAIT_START + OVERWRITTEN),
    "the service is stopped first": (
        ROLE.steps("Stop-Service App", STOP, EDIT, START),
        f"make the change before Stop-Service App, while App is still online{KEPT}",
    ),
    "on a node that is cut off": (
        ROLE.steps(fault("unplug", "A", at="10s"), EDIT),
        f"wait until App is online on the owner node, and make the change there{KEPT}",
    ),
    "a step expects the old value": (
        ROLE.steps(STOP, {"expect": {"registry": {"A": {rf"HKLM\{APP}": {"Port": 80}}}}}, EDIT, START),
        AWAIT_START + KEPT,
    ),
    "edited twice while offline": (
        ROLE.steps(STOP, EDIT, LATER_EDIT, START),
        BEFORE_STOP.replace("the change", "this change and the earlier ones, in the same order,") + KEPT,
    ),
    "after a script": (
        ROLE.steps({"script": STOP, "on": "A"}, EDIT, START),
        f"make the change before the script in step 1, while App is still online{KEPT}",
    ),
}


@pytest.mark.parametrize(("draft", "fix"), SIMPLEST_FIXES.values(), ids=SIMPLEST_FIXES)
def test_run_and_blame_give_the_simplest_fix(draft: Draft, fix: str) -> None:
    (lost,) = (write for write in draft.run().writes if not write.survives)
    (cure,) = failsim.blame(draft.load()).values()
    assert cure is not None
    assert (lost.advised.fix, cure.simplest) == (fix, fix)


@pytest.mark.parametrize("node", "AC")
def test_an_edit_waits_until_the_role_has_left_an_owner_that_is_cut_off(node: str) -> None:
    split = fault("partition", between=[["A"], ["B", "C"]], at="30s", for_="2min")
    draft = nodes(*"ABC", release="2012 R2").checkpoint("Role", "App", APP, Port=80)
    (lost,) = draft.steps(split, do(EDIT, on=node, at="32s")).run().writes
    assert lost.advised.fix.startswith("wait until App is online on a node other than A, and make the change there")


def test_a_repair_is_not_moved_ahead_of_the_failure_that_it_repairs() -> None:
    run = run_once(failsim.load(ROOT / "scenarios" / "ping-pong.yaml"))
    (repair,) = (write for write in run.writes if not write.survives)
    assert "make the change before" not in repair.advised.fix


def test_an_edit_does_not_wait_until_after_a_later_edit_of_the_same_value() -> None:
    """The later edit is kept while App is starting. Waiting until App is online would replace it with the first."""
    slow = OFFLINE.resource("Role", "App", timing={"resource_online": "30s"})
    first, later = slow.steps(EDIT, f"{START} -Wait 0", do(LATER_EDIT, at="10s")).run().writes
    assert (first.fate, first.advised.fix, later.fate) == (Fate.LOST, "", Fate.KEPT)


@pytest.mark.parametrize("then", [do("Move-ClusterGroup Role -Node B"), fault("crash", "A", at="+1s", for_="1min")])
def test_no_node_is_restarted_to_spread_an_edit_of_the_cluster_database(then: dict[str, str]) -> None:
    draft = ROLE.steps(r"Set-ItemProperty HKLM:\Cluster Port 81", then)
    (write,) = draft.run().writes
    assert (write.advised.fix, write.advice) == (USE_CLUSTER_COMMAND, ())
    assert dict(failsim.blame(draft.load())) == {"step 1": None}


@pytest.mark.parametrize(("owner", "by_default"), [("A", "28.1 s"), ("B", "21.1 s")])
def test_a_failing_check_shows_the_longest_downtime_of_any_witness_holder(owner: str, by_default: str) -> None:
    """A holds the witness in a single run. If the crashed node holds it, the takeover adds 7 s."""
    quorum = {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"}
    pair = ROLE.cluster(nodes=["A", "B"], quorum=quorum).role("Role", owner=owner)
    draft = pair.steps(fault("crash", owner, at="20s")).expect(roles={"Role": {"max_downtime": "5s"}})
    failure = "roles: Role: expected at most 5 s of downtime, found {}"
    assert draft.run().failures == (failure.format(by_default),)

    checked = failsim.check(draft.load())
    assert checked.failures == (failure.format("28.1 s"),)
    assert checked.counterexample is not None
    assert failsim.replay(checked.counterexample, draft.load()).failures == checked.failures


@pytest.mark.long
def test_the_terminal_and_the_page_recommend_what_fix_does(tmp_path: Path) -> None:
    script = f"{STOP}\n{EDIT}\nSet-ItemProperty HKLM:\\{APP} Mode fast\n{START}\n"
    file, cluster, page = tmp_path / "a.ps1", tmp_path / "a.yaml", tmp_path / "a.html"
    file.write_text(script, encoding="utf-8")
    cluster.write_text(text(), encoding="utf-8")
    expected = describe_fix(find_correction(script, lambda other: failsim.runbook("a.ps1", plan(), text=other)))
    assert expected.startswith("Fix: ")
    for more in (["--page", str(page)], ["--check"]):
        printed = " ".join(CliRunner().invoke(runbook, [str(file), "--cluster", str(cluster), *more]).output.split())
        assert printed.count(expected) == 1
        assert "reg add" not in printed
    shown = page.read_text(encoding="utf-8")
    assert html.escape(expected) in shown
    assert "reg add" not in shown


def test_a_plain_call_leaves_a_long_search_to_fix(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(procedure_check, "TRIALS", (1, 1))
    file, cluster = tmp_path / "a.ps1", tmp_path / "a.yaml"
    file.write_text(f"{STOP}\n{EDIT}\n{START}\n", encoding="utf-8")
    cluster.write_text(text(), encoding="utf-8")
    printed = CliRunner().invoke(runbook, [str(file), "--cluster", str(cluster)]).output
    assert procedure_check.SEARCH_FURTHER in printed
    assert "reg add" not in printed


@pytest.mark.parametrize(
    ("key", "wide"),
    [
        (rf"{SERVICES}\Tcpip\Parameters\Interfaces", True),
        (r"SYSTEM\ControlSet001\Services\lanmanserver\Parameters", True),
        (r"SYSTEM\CurrentControlSet\Control\SecurityProviders\SCHANNEL\Protocols", True),
        (r"SOFTWARE\Wow6432Node\Microsoft\.NETFramework\v4.0.30319", True),
        (r"SOFTWARE\Policies\Fabrikam", True),
        (r"SOFTWARE\Microsoft", True),
        (r"SOFTWARE\WOW6432Node", True),
        (rf"{SERVICES}\App", True),
        (rf"{SERVICES}\App\Performance", True),
        (rf"{SERVICES}\App\Parameters", False),
        (r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer", False),
        (APP, False),
    ],
)
def test_which_keys_are_machine_wide(key: str, wide: bool) -> None:
    assert is_machine_wide(KeyPath.parse(key)) is wide


@pytest.mark.parametrize(
    "key",
    [
        rf"{SERVICES}\Tcpip\Parameters",
        r"SYSTEM\CurrentControlSet\Control\Lsa",
        rf"{SERVICES}\Backup\Parameters",  # a service that is not clustered
        r"SOFTWARE\Fabrikam\Agent",  # its Id differs by node
    ],
)
def test_a_key_of_the_node_is_set_on_each_node(key: str) -> None:
    write = run_once(plan(rf"Set-ItemProperty HKLM:\{key} Timeout 5")).writes["s1"]
    assert write.advised.fix.startswith("make this change on each node")
    assert [line.split()[:3] for line in write.advice] == [["reg", "add", rf'"\\B\HKLM\{key}"']]


def test_a_key_of_the_application_still_gets_a_checkpoint() -> None:
    assert "Add-ClusterCheckpoint" in commands(plan(r"Set-ItemProperty HKLM:\SOFTWARE\Fabrikam\Reports Format csv"))


def test_a_checkpoint_on_the_root_key_of_a_service_is_not_added_again() -> None:
    root = rf"{SERVICES}\App"
    scenario = plan(rf"Set-ItemProperty HKLM:\{root} Start 2", START, state="Failed", checkpoint=root)
    added = {line.split()[-1] for line in commands(scenario).splitlines() if line.startswith("Add-")}
    assert added == {rf'"{root}\Parameters"'}


@pytest.mark.parametrize("states", [{"state": "Failed"}, {"state": "Offline", "base": "Failed"}])
def test_a_failed_resource_is_not_started(states: dict[str, str]) -> None:
    suggested = commands(plan(EDIT, START, **states))
    assert "Remove-ClusterCheckpoint" in suggested
    assert "Start-" not in suggested
    assert "Move-" not in suggested


def test_a_resource_stays_failed_also_in_a_token() -> None:
    scenario = unpack_scenario(pack_scenario(replace(plan(EDIT, state="Failed"), text="")))
    assert run_once(scenario).resources["App"]["state"] == "Failed"


@pytest.mark.parametrize(
    "steps",
    [
        (STOP, rf"New-Item HKLM:\{APP}\Queues -Force", EDIT, START),
        (r"New-Item HKLM:\SOFTWARE\Fabrikam\Reports -Force", r"Set-ItemProperty HKLM:\SOFTWARE\Fabrikam\Reports N 1"),
    ],
)
def test_an_implicit_delete_is_removed_and_not_made_permanent(steps: tuple[str, ...]) -> None:
    scenario = plan(*steps)
    failing = [write for write in run_once(scenario).writes if not write.fate.survives]
    assert len({write.label for write in failing}) == 2
    assert all("only if it does not exist" in write.advised.fix for write in failing)
    assert not commands(scenario)


def test_a_checkpoint_is_not_added_again_over_a_key_that_was_emptied() -> None:
    verdict = run_once(failsim.runbook("a.ps1", plan(), text=f"New-Item HKLM:\\{APP} -Force\n{EDIT}\n"))
    assert not any(write.advice for write in verdict.writes)
    assert verdict.writes["line 2"].why[-1].startswith(rf"Fix: create HKLM\{APP} only if it does not exist")


def test_an_explicit_delete_is_made_permanent() -> None:
    assert "reg delete" in commands(plan(STOP, rf"Remove-ItemProperty HKLM:\{APP} Mode", START))


def test_a_trial_says_what_is_worse() -> None:
    wipe = rf"New-Item HKLM:\{APP}\Queues -Force"
    assert not run_baseline(plan(STOP, EDIT, START)).trial(plan(EDIT, STOP, START)).worse
    assert run_baseline(plan(EDIT)).trial(plan(EDIT, STOP)).down == {"App": "Offline"}
    assert run_baseline(plan(EDIT)).trial(plan(STOP, EDIT, START)).lost == {(f"hklm\\{APP.lower()}", "port")}
    assert run_baseline(plan(STOP, wipe, START)).trial(plan(wipe, STOP, START)).wipes


def test_a_trial_repeats_the_choices_of_the_original_run() -> None:
    scenario = failsim.loads(text(EDIT).replace("10s", "{between: [1s, 1h]}"))
    original = run_baseline(scenario, seed=7)
    assert original.trial(scenario).verdict.writes[1].at == original.verdict.writes[1].at > 1_000_000


def test_a_command_that_the_output_cannot_show_is_not_offered_for_copying() -> None:
    raw = io.BytesIO()
    with io.TextIOWrapper(raw, encoding="ascii") as stream:
        for data in ("Zurich", "Zürich"):
            show_command(console(stream), f"reg add HKLM\\{APP} /v Site /d {data}")
        assert raw.getvalue().count(b"Do not copy") == 1
