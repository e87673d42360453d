"""A resource may fail to start after a script has changed its key."""

from __future__ import annotations

import pytest

import failsim
from failsim.judge.verdict import Verdict
from tests.runbook.one_case import ADD, KEY, REMOVE, TRACE, load_case, run_case

FAILS = {"start/App/1": "fails"}
EDIT, ROLLBACK = f"Set-ItemProperty {KEY} Port 1", f"Set-ItemProperty {KEY} Port 80"
RESTART = "Stop-ClusterResource App; Start-ClusterResource App"


def with_handler(handler: str, start: str = "Start-ClusterResource App") -> str:
    return f"{EDIT}\nStop-ClusterResource App\ntry {{ {start} -ErrorAction Stop }} catch {{\n{handler}\n}}"


def asked(verdict: Verdict) -> list[str]:
    return [question.name for question in verdict.monitor.questions if question.kind == "start"]


@pytest.mark.parametrize("delay", [0, 500, 1000, 2000, 30000])
def test_rollback_while_the_resource_is_failed_is_lost(delay: int) -> None:
    script = with_handler(f"Start-Sleep -Milliseconds {delay}; {ROLLBACK}; Start-ClusterResource App")
    assert not run_case(script).failures
    verdict = run_case(script, FAILS)
    assert [(each.subject, each.name) for each in verdict.failed] == [("writes", "line 4")]
    assert verdict.resources["App"]["state"] == "Failed"


def test_rollback_without_the_checkpoint_works() -> None:
    script = with_handler(f"Stop-ClusterResource App; {REMOVE}; {ROLLBACK}; {ADD}; Start-ClusterResource App")
    verdict = run_case(script, FAILS)
    assert verdict.passed
    assert [write.fate for write in verdict.writes] == ["superseded", "kept"]
    assert verdict.resources["App"]["state"] == "Online"
    # A handler that is late finds the role on the other node.
    [failure] = failsim.check(load_case(script, FAILS)).failing
    assert "line 4: expected kept or superseded, found stranded" in str(failure)


@pytest.mark.parametrize("start", ["Start-ClusterGroup Role", "Start-Service AppSvc"])
def test_starting_the_role_reports_the_failure(start: str) -> None:
    assert [each.name for each in run_case(with_handler(ROLLBACK, start), FAILS).failed] == ["line 4"]


@pytest.mark.slow
def test_check_keeps_the_resource_failing_after_the_script() -> None:
    scenario = load_case(with_handler(ROLLBACK), FAILS)
    found = failsim.check(scenario)
    assert found.passed is False
    assert list(found.writes["line 4"].fates) == ["lost", "stranded"]


@pytest.mark.parametrize(
    ("script", "questions"),
    [
        (RESTART, 0),
        (EDIT, 0),
        (f"{ROLLBACK}; {RESTART}", 0),
        (f"Set-ItemProperty {TRACE} Level 2; {RESTART}", 0),
        (f"Stop-ClusterResource App; {EDIT}; Start-ClusterResource App", 0),
        (f"{EDIT}; {RESTART}; {RESTART}", 1),
        (f"Remove-ItemProperty {KEY} Port; {RESTART}", 1),
        (f"Stop-ClusterResource App; {REMOVE}; {EDIT}; Start-ClusterResource App", 1),
        (f"{EDIT}; {RESTART}; Set-ItemProperty {KEY} Workers 8; {RESTART}", 2),
    ],
)
def test_each_start_with_new_data_is_a_question(script: str, questions: int) -> None:
    names = asked(run_case(f"$port = 1\n{script}"))
    plain = "start/App/0"  # the trial that all starts without new data share
    assert [name for name in names if name != plain] == [f"start/App/{number + 1}" for number in range(questions)]


def test_only_the_engine_of_sql_server_is_asked() -> None:
    instance = "{version: 2019, instance: HR, network_name: VHR}"
    cluster = f"scenario: SQL\ncluster: {{nodes: [A, B], sql_server: {instance}}}\nsteps: []"
    key = r"'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.HR\MSSQLServer'"
    script = f"$key = {key}\nSet-ItemProperty $key NumErrorLogs 30\nMove-ClusterGroup 'SQL Server (HR)' -Node B"
    assert asked(run_case(script, cluster=cluster)) == ["start/SQL Server (HR)/1"]


def test_other_rejections_in_a_handler_still_fail() -> None:
    (failure,) = run_case(with_handler(ADD), FAILS).failures
    assert "ERROR_ALREADY_EXISTS" in failure


def test_rollback_with_unknown_data_is_judged() -> None:
    verdict = run_case(
        with_handler(f"Set-ItemProperty {KEY} Port (Read-Host 'Old port'); Start-ClusterResource App"), FAILS
    )
    assert [each.name for each in verdict.failed] == ["line 4"]
