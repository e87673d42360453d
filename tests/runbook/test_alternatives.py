"""Checkpoints that the cluster file leaves open, and guessed clusters: no result may rest on one alternative."""

from __future__ import annotations

import json
import pickle
from functools import cache
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

import failsim
from failsim import check_procedure
from failsim.cli.runbook import runbook
from failsim.explore.runs.alternatives import list_variants
from failsim.scenario.model import Scenario
from failsim.scripts.runbook.procedure import Procedure, ProcedureOptions
from tests.support.runs import run_once

CLUSTER = "cluster:\n  nodes: [A1, A2]\n  sql_server: {version: 2019, instance: HR, network_name: HRVS%s}\n"
ROOT = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.HR"
EDIT = rf"Set-ItemProperty '{ROOT}\MSSQLServer' AuditLevel 3"
AGENT = rf"Set-ItemProperty '{ROOT}\SQLServerAgent' JobHistoryMaxRows 77"
STOP_ENGINE, STOP_ROLE, START = (
    f"{verb} 'SQL Server (HR)'" for verb in ("Stop-ClusterResource", "Stop-ClusterGroup", "Start-ClusterGroup")
)
DISPUTED = f"{STOP_ENGINE}\n{EDIT}\n{START}\n"
COMPUTER = "$wmi = New-Object Microsoft.SqlServer.Management.Smo.Wmi.ManagedComputer"
PIPES = "$pipes = $wmi.ServerInstances['HR'].ServerProtocols['Np']\n$pipes.IsEnabled = $true\n$pipes.Alter()"


@cache
def cluster(more: str = "") -> Scenario:
    return failsim.loads(CLUSTER % more)


def scenario(text: str, more: str = "") -> Scenario:
    return failsim.runbook("a.ps1", cluster(more), text=text)


def invoke(folder: Path, text: str, *more: str, guess: bool = False) -> Result:
    (folder / "a.ps1").write_text(text, encoding="utf-8")
    (folder / "c.yaml").write_text(CLUSTER % "", encoding="utf-8")
    named = [] if guess else ["--cluster", str(folder / "c.yaml")]
    return CliRunner().invoke(runbook, [str(folder / "a.ps1"), *named, *more], standalone_mode=False)


@pytest.mark.parametrize(
    ("text", "more", "passed"),
    [
        (EDIT, "", True),
        (f"{STOP_ROLE}\n{EDIT}\n{START}", "", False),
        (DISPUTED, "", None),
        (DISPUTED, ", checkpoints_on: sql-server", False),
        (DISPUTED, ", checkpoints_on: network-name", True),
        (AGENT, "", None),
        (AGENT, ", checkpoints: [MSSQLServer, SQLServerAgent]", True),
        (f"{AGENT}\n{STOP_ROLE}\n{EDIT}\n{START}", "", False),
        (f"if (-not (Get-ClusterCheckpoint -ResourceName 'SQL Server (HR)')) {{ {STOP_ROLE}; {EDIT} }}", "", False),
    ],
)
def test_result_holds_in_every_alternative(text: str, more: str, passed: bool | None) -> None:
    assert run_once(scenario(text, more)).passed is passed


def test_only_touched_checkpoints_are_varied() -> None:
    made = [scenario(text) for text in ("Write-Host 1", EDIT, AGENT)]
    assert [len(list_variants(each, [run_once(each)])) for each in made] == [1, 2, 3]


@pytest.mark.slow
@pytest.mark.parametrize("text", [DISPUTED, AGENT])
def test_every_function_is_inconclusive(text: str) -> None:
    saved = failsim.loads(scenario(text).text)
    run = run_once(saved)
    for result in (run, failsim.replay(run.replay), failsim.check(saved), failsim.sweep(saved, seeds=1, jobs=1)):
        assert result.passed is None
        assert "Get-ClusterCheckpoint" in result.reasons[0]


@pytest.mark.parametrize("more", [(), ("--check", "--format", "sarif"), ("--any-owner", "--json")])
def test_command_gives_both_results(tmp_path: Path, more: tuple[str, ...]) -> None:
    result = invoke(tmp_path, DISPUTED, *more)
    said = " ".join(result.output.split())
    assert result.return_value == 3
    for part in ("lost (offline-edit)", "SQL Network Name (HRVS) holds", "Get-ClusterCheckpoint", "checkpoints_on"):
        assert part in said


def test_advice_names_no_resource_that_may_not_hold_the_checkpoint() -> None:
    write = run_once(scenario(f"{STOP_ROLE}\n{EDIT}\n{START}")).writes["line 2"]
    assert not any("Checkpoint" in line for line in write.advice)
    assert write.advice or write.advised.fix


def test_stale_read_names_the_resource_that_reads() -> None:
    run = run_once(scenario(f"{STOP_ROLE}\n{EDIT}\n{START}", ", checkpoints_on: network-name"))
    assert [each.detail.partition(" started")[0] for each in run.anomalies] == ["SQL Server (HR)"]


@pytest.mark.parametrize(
    ("text", "fixed"),
    [
        (DISPUTED, f"{EDIT}\n{STOP_ENGINE}\n{START}\n"),
        (AGENT, f"Invoke-Command -ComputerName A1, A2 {{ $WhatIfPreference = $using:WhatIfPreference\n    {AGENT}\n}}"),
        (f"{STOP_ROLE}\n{COMPUTER}\n{PIPES}\n{START}", f"{COMPUTER}\n{PIPES}\n{STOP_ROLE}\n{START}"),
        (f"{COMPUTER} 'A2'\n{PIPES}", f"{COMPUTER} 'HRVS'\n{PIPES}"),
        (r"Enable-DbaHideInstance -SqlInstance A2\HR", r"Enable-DbaHideInstance -SqlInstance HRVS\HR"),
    ],
)
def test_fix_is_safe_in_every_alternative(text: str, fixed: str) -> None:
    found = Procedure("a.ps1", cluster(), ProcedureOptions(), text=text.encode()).correct(text)
    assert (found.text, found.verdict.passed) == (fixed, True)


@pytest.mark.slow
def test_fix_does_not_move_an_edit_above_a_backup() -> None:
    text = f"{STOP_ROLE}\nCopy-Item C:\\a C:\\b\n{COMPUTER}\n{PIPES}\n{START}"
    found = Procedure("a.ps1", cluster(), ProcedureOptions(), text=text.encode()).correct(text)
    assert found.verdict.passed
    assert (
        found.text.index("Copy-Item")
        < found.text.index("Invoke-WithoutCheckpoint $null")
        < found.text.index(".Alter()")
    )


@pytest.mark.parametrize("more", [(), ("--fix", "--check"), ("--format", "lines")])
def test_guessed_cluster_never_passes(tmp_path: Path, more: tuple[str, ...]) -> None:
    result = invoke(tmp_path, EDIT, *more, guess=True)
    assert result.return_value == 3
    assert "no loss found" in result.output
    assert "failsim init" in result.output


def test_fix_contains_no_guessed_name() -> None:
    found = Procedure("a.ps1", None, ProcedureOptions(), text=AGENT.encode()).correct(AGENT)
    assert (found.text, found.refusal) == (AGENT, "the fix needs names that are only guessed; add --cluster")


def test_wrong_key_is_not_copied_to_other_nodes() -> None:
    text = r"EXEC xp_regwrite N'HKEY_LOCAL_MACHINE', N'SOFTWARE\Microsoft\MSSQLServer\MSSQLServer', N'X', REG_DWORD, 2"
    result = check_procedure("a.sql", cluster(), ProcedureOptions(), text=text.encode(), recommend=True)
    assert "xp_instance_regwrite" in result.context.recommended
    assert [write.advice for write in result.verdict.writes] == [()]


def test_guess_survives_in_a_saved_scenario(tmp_path: Path) -> None:
    result = invoke(tmp_path, EDIT, "--json", "--scenario", str(tmp_path / "s.yaml"), guess=True)
    assert json.loads(result.stdout)["inferred_cluster"]["init_command"].startswith("failsim init")
    assert run_once(tmp_path / "s.yaml").passed is None


def test_worker_can_check_a_procedure() -> None:
    """Its arguments, and the parts of the result that a summary needs, can be pickled."""
    known, options = pickle.loads(pickle.dumps((cluster(), ProcedureOptions())))
    for under in (known, None):
        result = check_procedure("a.ps1", under, options, text=f"{STOP_ROLE}\n{EDIT}\n{START}".encode())
        passed, found, document = pickle.loads(pickle.dumps((result.passed, result.findings(), result.to_json())))
        assert (passed, [each.rule for each in found], document["file"]) == (False, ["lost"], "a.ps1")
