"""A check judges every write, rejected command and unresolved command of every schedule, not those of one run."""

from __future__ import annotations

import io
from pathlib import Path

import pytest
from rich.console import Console

import failsim
from failsim.cli import main
from failsim.explore.check import check
from failsim.explore.check_result import Check
from failsim.explore.maps.loss_map import loss_map
from failsim.explore.runs.rerun import run_scenario
from failsim.explore.sweep import sweep
from failsim.history.account import Entry, Location, Status
from failsim.judge.state_key import state_key
from failsim.judge.tracking.monitor import Monitor
from failsim.report.console.check_result import show_check
from failsim.results.checks import summarize
from failsim.scenario.model import Scenario
from tests.support.disturbances import disturbed_scenarios
from tests.support.runs import run_once

CLUSTER = r"""scenario: A role that may take long to stop
cluster:
  profile: wsfc
  nodes: [A, B]
  groups: {G: {preferred_owners: [A], resources: {R: {checkpoints: ['SOFTWARE\R']}}}}
  timing: {resource_offline: {between: [1s, 100s]}}
registry: {all: {'HKLM\SOFTWARE\R': {Port: 80}}}
"""
QUICK = CLUSTER.replace("{between: [1s, 100s]}", "1s")
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\R Port 81"


def if_slow(command: str) -> Scenario:
    """A script that runs the command, in line 4, only if the role takes more than a minute to stop."""
    text = f"""Stop-ClusterGroup G -Wait 60
        if ((Get-ClusterGroup G).State -ne 'Offline') {{
            Start-Sleep 60
            {command}
        }}
        Start-ClusterGroup G"""
    return failsim.runbook("change.ps1", failsim.loads(CLUSTER), text=text)


def shown(result: Check) -> str:
    out = Console(file=io.StringIO(), width=200)
    show_check(summarize(result), lambda token: failsim.replay(token, result.scenario), out, result.scenario.expect)
    return out.file.getvalue()


@pytest.mark.slow
def test_a_write_of_another_schedule_is_judged_also_from_yaml_and_tokens() -> None:
    scenario = if_slow(EDIT)
    assert not run_scenario(scenario).verdict().writes
    assert run_once(scenario).passed  # a failed stop reaches the write too, but then the role is online
    for each in (scenario, failsim.loads(scenario.text)):
        result = check(each)
        assert list(map(str, result.failing)) == [
            "writes: line 4: expected kept or superseded, found lost (offline-edit)"
        ]
        assert failsim.replay(result.counterexample).failure_records == tuple(result.failing)
    assert sweep(scenario, seeds=6, jobs=1).passed is False


def test_a_command_that_another_schedule_rejects_fails_the_check() -> None:
    result = check(if_slow(r"Add-ClusterCheckpoint -ResourceName R -RegistryCheckpoint 'SOFTWARE\R'"))
    assert [failure.heading for failure in result.failing] == [("commands", "line 4")]


@pytest.mark.slow
def test_a_command_that_is_unresolved_in_another_schedule_leaves_every_search_inconclusive(tmp_path: Path) -> None:
    scenario = if_slow(r".\setup.exe /quiet")
    results = (
        check(scenario),
        loss_map(scenario, ["resource_offline/R/1"]),
        sweep(scenario, seeds=6, jobs=1, out=tmp_path),
        sweep(scenario, seeds=6, jobs=1, out=tmp_path),
    )
    for result in results:
        assert result.passed is None
        # The schedules that skip the line doubt it too, because a failed stop would reach it.
        reasons = {(each.location, each.code) for each in result.unresolved}
        assert reasons - {(Location(4), "unknown-value")} == {(Location(4), "exposed")}
        assert {each["line"] for each in result.to_json()["passed_over"]} == {4}
    assert results[0].unfinished == ()
    assert "To make the check finish" not in shown(results[0])


def test_states_differ_by_unresolved_commands_but_not_by_unreached_ones() -> None:
    plain = Monitor(run_once(failsim.loads(CLUSTER)).begin)
    for status, same in ((Status.NOT_REACHED, True), (Status.UNRESOLVED, False), (Status.ASSUMED, False)):
        other = plain.copy()
        other.note(Entry(status, Location(1), "setup.exe", "for a reason"))
        assert (state_key(other) == state_key(plain)) is same


def test_a_script_is_disturbed_where_its_undisturbed_run_does_nothing() -> None:
    text = f"""Start-Sleep 30
        if ((Get-ClusterGroup G).OwnerNode.Name -eq 'B') {{ {EDIT} }}"""
    tried = dict(disturbed_scenarios(failsim.runbook("change.ps1", failsim.loads(QUICK), text=text)))
    assert list(tried) == ["A fails", "A restarts", "B fails", "B restarts", "R fails", "somebody moves G"]
    assert list(map(str, check(tried["somebody moves G"]).failing)) == [
        "writes: line 2: expected kept or superseded, found stranded (wrong-node)"
    ]


@pytest.mark.long
def test_a_command_that_a_disturbance_rejects_is_tolerated() -> None:
    cluster = failsim.loads(QUICK.replace("  nodes:", "  quorum: NodeAndDiskMajority\n  nodes:"))
    scenario = failsim.runbook("change.txt", cluster, text=f"{EDIT}\nMove-ClusterGroup G -Node B")
    disturbed = dict(disturbed_scenarios(scenario))["B fails"]
    assert failsim.check(disturbed).passed
    strict = failsim.loads(disturbed.text.replace("survive-unless-rejected", "survive"))
    assert {failure.subject for failure in check(strict).failing} == {"commands"}


@pytest.mark.parametrize(
    ("text", "code"),
    [(EDIT, 0), (r".\setup.exe /quiet", 3), (f"Invoke-Command B {{ {EDIT}; {EDIT.replace('81', '80')} }}", 1)],
)
def test_blame_passes_only_what_a_run_passes(text: str, code: int, tmp_path: Path, capsys) -> None:
    file = tmp_path / "change.yaml"
    file.write_text(failsim.runbook("change.ps1", failsim.loads(QUICK), text=text).text, encoding="utf-8")
    with pytest.raises(SystemExit) as end:
        main(["blame", str(file)])
    assert end.value.code == code
    assert ("No write is lost" in capsys.readouterr().out) is (code == 0)


def test_no_check_mark_is_printed_next_to_a_loss() -> None:
    steps = f"steps: [{{on: B, do: '{EDIT}', as: edit}}]\nexpect: {{resources: {{R: Online}}}}\n"
    result = failsim.check(failsim.loads(QUICK + steps))
    assert (result.passed, result.unjudged) == (False, ("edit",))
    assert shown(result).splitlines()[-1].startswith("FAIL: ")
    assert "✓" not in shown(result)
    safe = check(failsim.runbook("change.ps1", failsim.loads(QUICK), text=EDIT))
    assert shown(safe).endswith("PASS: Port = 81 is kept; no failure with any possible timing.\n")
