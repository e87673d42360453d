"""Procedures that a disturbance makes end halfway, and warnings that only disturbed runs have."""

from __future__ import annotations

from dataclasses import replace

import pytest

import failsim
from failsim.explore.check import check
from failsim.history.temporary import Condition
from failsim.judge.state_key import state_key
from failsim.rules import CLUSTERS
from failsim.scripts.runbook.accept import accept
from failsim.scripts.runbook.disturbances.stops import accepting_rejections, list_left, require_undoing
from failsim.scripts.runbook.procedure import Procedure, ProcedureOptions
from failsim.scripts.runbook.result import ProcedureResult
from tests.runbook.small_checks import try_only
from tests.support.builder import nodes
from tests.support.clusters import ONE_ROLE
from tests.support.disturbances import disturbed_scenarios
from tests.support.disturbed_checks import CLUSTER, EDIT, LOOKUP, SECOND, disturbed
from tests.support.runs import run_once

MOVE = "somebody moves G"
STOP, START = "Stop-ClusterResource R\n", "Start-ClusterResource R\n"
RETRY = "while (-not (Start-ClusterResource R -ErrorAction SilentlyContinue)) { Start-Sleep 30 }\n"
GUARD = f"{LOOKUP}if ($owner -ne 'A') {{ return }}\n"
PAIRS = {
    Condition.OFFLINE: (STOP, "Start-ClusterGroup G\n"),
    Condition.REMOVED: (
        "Get-ClusterCheckpoint -ResourceName R -RegistryCheckpoint | Remove-ClusterCheckpoint -Confirm:$false\n",
        "Add-ClusterCheckpoint -ResourceName R -RegistryCheckpoint 'software\\r'\n",
    ),
    Condition.PAUSED: ("Suspend-ClusterNode B\n", "Resume-ClusterNode B\n"),
}


def left(script: str, name: str = "a.ps1", cluster: failsim.Scenario = CLUSTER) -> set[tuple[Condition, str]]:
    return {(each.condition, each.name) for each in list_left(failsim.runbook(name, cluster, text=script), None)}


@pytest.mark.parametrize("condition", PAIRS)
@pytest.mark.parametrize(("at", "halfway"), [(0, False), (1, True), (2, False)])
def test_an_end_is_halfway_between_a_command_and_its_reversal(condition: Condition, at: int, halfway: bool) -> None:
    lines = list(PAIRS[condition])
    lines.insert(at, "return\n")
    assert [each for each, _ in left("".join(lines))] == [condition] * halfway


@pytest.mark.parametrize(
    ("name", "script"),
    [
        ("a.ps1", f"{STOP}throw 'moved'\n{START}"),
        ("a.ps1", f"try {{\n{STOP}throw 'moved'\n{START}}} catch {{ Write-Host $_ }}"),
        ("a.ps1", f"Stop-ClusterGroup G\nexit 0\n{START}"),
        ("a.ps1", f"{STOP}if ($false) {{ {START} }}"),
        ("a.ps1", f"Stop-ClusterResource R -Wait 0\n{START}"),
        ("a.cmd", "cluster res R /offline /wait\nexit /b\ncluster res R /online"),
    ],
)
def test_it_does_not_matter_how_the_script_ends(name: str, script: str) -> None:
    assert left(script, name) == {(Condition.OFFLINE, "R")}


def test_a_person_repeats_a_rejected_command() -> None:
    lines = "cluster res R /offline /wait\ncluster node A /pause\ncluster res R /online\ncluster node A /resume"
    assert (left(lines, "a.cmd"), left(lines, "a.txt")) == ({(Condition.OFFLINE, "R")}, set())
    assert list_left(failsim.runbook("a.cmd", CLUSTER, text=lines, pace="30s"), None)  # still a script


def test_a_dependent_resource_is_offline_until_something_starts_it() -> None:
    cluster = failsim.loads(CLUSTERS["sql-known"].yaml + "\nsteps: [{do: Get-Cluster}]")
    restart = "$name = 'SQL Server'\nStop-ClusterResource $name\nStart-ClusterResource $name\n"
    assert left(restart, cluster=cluster) == {(Condition.OFFLINE, "SQL Server Agent")}
    assert not left(f"{restart}(Get-ClusterResource $name).OwnerGroup | Move-ClusterGroup", cluster=cluster)


def test_states_that_differ_in_what_is_left_are_not_merged() -> None:
    verdict = run_once(accepting_rejections(failsim.runbook("a.ps1", CLUSTER, text=STOP)))
    other = verdict.monitor.copy()
    other.temporary = ()
    assert verdict.passed
    assert state_key(other) != state_key(verdict.monitor)


def test_a_quiet_guard_is_inconclusive_unless_the_resource_is_meant_to_stay_offline() -> None:
    checked = disturbed(f"{STOP}Start-Sleep 5\n{GUARD}{RETRY}", MOVE)
    (entry,) = require_undoing(checked, frozenset()).unresolved
    assert (checked.passed, entry.location.line, entry.code) == (True, 1, "not-undone")
    assert require_undoing(checked, list_left(failsim.runbook("a.ps1", CLUSTER, text=STOP), None)).passed


@pytest.mark.slow
@pytest.mark.parametrize(("start", "passed"), [(START, None), (RETRY, True)])
def test_a_script_must_retry_a_start_that_a_move_rejects(start: str, passed: bool | None) -> None:
    cluster = nodes("A", "B").resource("G", "Other").having(**ONE_ROLE).load()  # so a move takes time
    scenario = failsim.runbook("a.ps1", cluster, text=STOP + start)
    assert require_undoing(check(dict(disturbed_scenarios(scenario))[MOVE]), frozenset()).passed is passed


@pytest.mark.slow
def test_a_script_that_dies_with_its_node_passes_with_an_assumption() -> None:
    checked = require_undoing(disturbed(STOP + START, "A fails"), frozenset())
    assert (checked.passed, [each.location.line for each in checked.assumptions]) == (True, [1])


def run_disturbed(script: str) -> ProcedureResult:
    options = ProcedureOptions(every=True, disturbed=True, tolerate=SECOND)
    procedure = Procedure("a.ps1", CLUSTER, options, text=script.encode())
    return accept(procedure, procedure.check(), strict=False)


@pytest.mark.slow
def test_a_move_before_the_procedure_can_also_skip_the_reversal() -> None:
    remove, add = PAIRS[Condition.REMOVED]
    result = run_disturbed(f"{LOOKUP}{remove}if ($owner -eq 'A') {{ {add} }}")
    moved = result.to_json()["disturbed"]["G moves to B before the procedure starts"]
    assert (result.passed, [each["code"] for each in moved["passed_over"]]) == (None, ["not-undone"])
    assert [(each.location.line, each.id) for each in result.findings()] == [(2, "not-undone")]
    assert result.findings()[0].kind == "not undone"


RETYPE = f"""Start-Sleep 5; if ((Get-ClusterResource R).State -ne 'Online') {{ return }}
{LOOKUP}$type = if ($owner -eq 'A') {{ 'DWord' }} else {{ 'String' }}
Invoke-Command $owner {{ Set-ItemProperty HKLM:\\SOFTWARE\\R Port 81 -Type $using:type }}"""


@pytest.mark.slow
def test_strict_fails_on_a_warning_that_only_a_passing_disturbed_run_has(monkeypatch: pytest.MonkeyPatch) -> None:
    try_only(monkeypatch, MOVE)
    result = run_disturbed(RETYPE)
    assert [(each.location.line, each.id) for each in result.findings()] == [(4, "type-change")]
    assert (result.passed, replace(result, strict=True).passed) == (True, False)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "rule"),
    [
        (f"{RETYPE} # failsim: ignore[type-change] both work", "type-change"),
        (f"# failsim: ignore[not-undone] attended\n{STOP}{GUARD}{START}", "not-undone"),
    ],
    ids=["warning", "halfway"],
)
def test_comments_accept_these_findings(script: str, rule: str, monkeypatch: pytest.MonkeyPatch) -> None:
    try_only(monkeypatch, MOVE)
    result = run_disturbed(script)
    assert (result.passed, result.findings()) == (True, [])
    assert [each.id for each, _ in result.suppressed()] == [rule]


def test_a_disturbed_scenario_keeps_the_suppressions() -> None:
    scenario = failsim.runbook("a.ps1", CLUSTER, text=f"# failsim: ignore[not-undone] attended\n{STOP}")
    _, first = next(disturbed_scenarios(scenario))
    assert first.text
    assert first.suppressions == scenario.suppressions != ()


def test_a_script_does_not_start_on_a_node_that_has_failed() -> None:
    assert disturbed("while (-not (Get-ClusterGroup G)) { Start-Sleep 600 }", "A fails").passed


@pytest.mark.long
@pytest.mark.slow
def test_a_connection_that_a_failure_refuses_is_a_rejected_command() -> None:
    result = run_disturbed(f"Invoke-Command B {{ {START} }}")
    assert (result.passed, result.findings()) == (True, [])


@pytest.mark.long
@pytest.mark.slow
def test_a_failing_disturbance_reports_nothing_twice_and_nothing_about_the_failover() -> None:
    remove, add = PAIRS[Condition.REMOVED]
    edits = f"Invoke-Command A {{ {EDIT} }}\nStart-Sleep 5\nInvoke-Command B {{ {EDIT} }}\n"
    result = run_disturbed(f"$ErrorActionPreference = 'Stop'\n{remove}{edits}{add}")
    assert [each.id for each in result.findings()] == ["unprotected", "not-undone"]


@pytest.mark.slow
def test_a_slice_finds_what_the_full_cluster_finds() -> None:
    two_roles = nodes("A", "B").checkpoint("H", "S", r"SOFTWARE\S", Port=1).having(**ONE_ROLE)
    scenario = failsim.runbook("a.ps1", two_roles.load(), text=f"{STOP}Start-Sleep 5\n{GUARD}{RETRY}")
    assert require_undoing(check(dict(disturbed_scenarios(scenario))[MOVE]), frozenset()).passed is None
