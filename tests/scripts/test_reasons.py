"""An inconclusive reason names its subject, and its remedy is the edit to make where there is one."""

from __future__ import annotations

import pytest

import failsim
from tests.library import ROOT
from tests.support.runs import run_once

CLUSTER = ROOT / "scenarios" / "offline-edit.yaml"
KEY = r"SOFTWARE\Contoso\Spooler"


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("text", "why", "remedy"),
    [
        ("'text'.Alter()", "failsim does not simulate method .Alter()", "review it manually"),
        ("$server.Alter()", "method .Alter() is called on $null", "review it manually"),
        ("New-Object Acme.Widget", "failsim does not simulate creating a [Acme.Widget] object", "failsim: harmless"),
        ("param([Parameter(Mandatory)]$Port)", "mandatory parameter -Port has no value", "-- -Port VALUE"),
        (f"Set-ItemProperty HKLM\\{KEY} Port 1", "as a file path", "start the path with HKLM:\\"),
        ("Start-DscConfiguration C:\\DSC", "DSC configurations are not analyzed", "Invoke-Command NODE {"),
        ("Enter-PSSession NODE2\nStop-ClusterResource Spooler", "still run on NODE1", "Invoke-Command NODE2 {"),
        ("$port = $null ?? 1", "'??' requires PowerShell 7", "#requires -Version 7"),
    ],
)
def test_reason_and_remedy(text: str, why: str, remedy: str) -> None:
    verdict = run_once(failsim.runbook("change.ps1", failsim.load(CLUSTER), text=text))
    first = verdict.to_json()["passed_over"][0]
    assert why in first["why"]
    assert remedy in first["remedy"]


def test_a_scenario_step_that_needs_an_edit_reports_the_edit() -> None:
    step = r"C:\Windows\SysWOW64\cmd.exe /c ver"
    with pytest.raises(failsim.ScenarioError, match="are not supported; use a 64-bit shell"):
        failsim.loads(f"scenario: x\ncluster: {{nodes: [A]}}\nsteps:\n  - on: A\n    do: {step}\n")
