"""Which rejected commands and unfinished changes fail a case of a script."""

from __future__ import annotations

import pytest

import failsim
from failsim.history.account import MAYBE_REJECTED
from tests.runbook.one_case import ADD, CLUSTER, KEY, REMOVE, TRACE, load_case, run_case
from tests.support.runs import run_once

CREATE = f"New-ItemProperty {KEY} -Name Port -Value 8443 -PropertyType DWord"
SET = f"Set-ItemProperty {KEY} Port 8443"
UPSERT = f"try {{ {CREATE} -ErrorAction Stop }}\ncatch {{ {SET} }}"


def caught(command: str, handler: str = "") -> str:
    return f"try {{ {command} -ErrorAction Stop }} catch {{ {handler} }}"


@pytest.mark.parametrize(
    "script",
    [
        UPSERT,
        caught(f"Remove-ItemProperty {KEY} Missing"),
        caught(f"Remove-ItemProperty {KEY} Missing") + f"\nSet-ItemProperty {KEY} Missing 1",
        caught(ADD),
        f"{REMOVE}\n{caught(REMOVE)}\n{ADD}",
        caught("Resume-ClusterNode B"),
        "Suspend-ClusterNode B\n" + caught("Move-ClusterGroup Role B", "Resume-ClusterNode B; Move-ClusterGroup Role"),
        "net start AppSvc\nif ($LASTEXITCODE) { 'already running' }",
    ],
)
def test_handled_error_passes_if_the_intended_state_is_reached(script: str) -> None:
    verdict = run_case(script)
    assert verdict.monitor.refused
    assert verdict.passed
    assert all(write.survives for write in verdict.writes)
    assert failsim.check(load_case(script)).passed


@pytest.mark.parametrize(
    "script",
    [
        f"$port = 1\n{CREATE}\n{SET}",
        caught(CREATE),
        caught(CREATE, f"Set-ItemProperty {KEY} Port 1"),
        f"Suspend-ClusterNode B\n{caught('Move-ClusterGroup Role B')}\nResume-ClusterNode B",
        caught(r"Add-ClusterCheckpoint App -RegistryCheckpoint SOFTWARE\App\Nowhere"),
        f"{ADD}\n{caught(f'Get-ItemProperty {KEY} Missing')}",
    ],
)
def test_other_errors_fail(script: str) -> None:
    verdict = run_case(script)
    assert verdict.passed is False
    assert len(verdict.monitor.rejected_changes()) == 1


def test_intended_data_on_a_passive_node_is_not_the_intended_state() -> None:
    cluster = CLUSTER.replace("registry: {", r"registry: {B: {HKLM\SOFTWARE\App: {Port: 8443}}, ")
    assert run_case(f"Invoke-Command B {{ {caught(CREATE)} }}", cluster=cluster).passed is False


def test_handled_error_also_passes_in_a_scenario() -> None:
    step = f"steps:\n  - on: A\n    shell: powershell\n    script: '{caught(ADD)}'\nexpect: {{changes: survive}}"
    assert run_once(failsim.loads(CLUSTER.replace("steps: []", step))).passed is True


@pytest.mark.parametrize("rejected", [CREATE, ADD])
def test_rejection_is_inconclusive_only_after_an_unanalyzed_line(rejected: str) -> None:
    verdict = run_case(f"$port = 1; vendortool.exe /reset\n{rejected}")
    assert verdict.passed is None
    (entry,) = (each for each in verdict.unresolved if each.code == MAYBE_REJECTED)
    assert entry.location.line == 2
    assert "but line 1 was not analyzed" in entry.why
    assert run_case(f"$port = 1; {rejected}\nvendortool.exe /reset").passed is False


@pytest.mark.parametrize(
    ("script", "fails"),
    [
        (f"Set-ItemProperty {TRACE} Level 2\nthrow 'stop'\nicm B {{ Set-ItemProperty {TRACE} Level 2 }}", False),
        (f"{REMOVE}\n{SET}\nthrow 'stop'\n{ADD}", False),
        (f"{REMOVE}\n{SET}\nSet-ItemProperty {KEY} Port 1\nthrow 'stop'\n{ADD}", False),
        (f"Set-ItemProperty {TRACE} Level 2\nthrow 'stop'", True),
        (f"{REMOVE}\n{SET}\nexit 0\n{ADD}", True),
        (f"Stop-ClusterResource App\n{SET}\nthrow 'stop'\nStart-ClusterResource App", True),
    ],
)
def test_error_stop_excuses_only_unfinished_work(script: str, fails: bool) -> None:
    verdict = run_case(script)
    assert not any(write.survives for write in verdict.writes)
    assert {write.fails for write in verdict.writes} == {fails}
    assert bool(verdict.failures) is fails


def test_reports_show_a_run_with_an_excused_write(capsys: pytest.CaptureFixture[str]) -> None:
    result = failsim.check_procedure("change.ps1", failsim.loads(CLUSTER), text=UPSERT)
    result.show(timeline=True, verbose=True)
    assert "New-ItemProperty" in capsys.readouterr().out
    assert "New-ItemProperty" in result.to_html()
