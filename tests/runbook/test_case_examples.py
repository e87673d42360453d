"""One short procedure for each rule about cases and pasted commands (see runbook.md in the manual)."""

import re
from textwrap import dedent

import pytest
from click.testing import CliRunner

from failsim.cli import main
from failsim.rules import CLUSTERS

# Each row has the arguments, the text, the result, and a part of its finding.
PROCEDURES = {
    "a reverted edit is repeated": (
        "change.ps1",
        r"""
        Stop-ClusterResource App
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        Start-ClusterResource App
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        """,
        "FAIL",
        "(offline-edit)",
    ),
    "a pasted session mixes shells": (
        "change.txt",
        r"""
        PS C:\> Stop-ClusterResource App
        C:\> reg add HKLM\SOFTWARE\Contoso\App /v Port /t REG_DWORD /d 8080 /f >nul
        PS C:\> Start-ClusterResource App
        """,
        "FAIL",
        "(offline-edit)",
    ),
    "pasted commands continue after exit": (
        "change.txt",
        r"""
        Stop-ClusterResource App
        exit 0
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        Start-ClusterResource App
        """,
        "FAIL",
        "(offline-edit)",
    ),
    "a disturbance leaves a node paused": (
        "change.ps1 --check --disturbed",
        r"""
        Suspend-ClusterNode NODE2
        Move-ClusterGroup AppRole -Node NODE1 -ErrorAction Stop
        Resume-ClusterNode NODE2
        """,
        "INCONCLUSIVE",
        "not undone: Suspend-ClusterNode",
    ),
    "every case that edits loses": (
        "change.ps1",
        r"""
        Stop-ClusterResource App
        if (Test-Path D:\new.txt) { Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080 }
        Start-ClusterResource App
        """,
        "FAIL",
        "(offline-edit)",
    ),
    "a comment settles a condition": (
        "change.ps1",
        r"""
        if (Test-Path D:\restart.txt) { Stop-ClusterResource App }  # failsim: assume false
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        """,
        "PASS",
        None,
    ),
    "a second query can differ": (
        "change.ps1",
        r"""
        if (Test-Path D:\stop.txt) { Stop-ClusterResource App }
        if (-not (Test-Path D:\stop.txt)) { Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080 }
        Start-ClusterResource App
        """,
        "INCONCLUSIVE",
        "(conditional-loss)",
    ),
    "a handler stops the resource": (
        "change.ps1",
        r"""
        try { Copy-Item D:\app.dll C:\App -ErrorAction Stop } catch { Stop-ClusterResource App }
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        Start-ClusterResource App
        """,
        "INCONCLUSIVE",
        "(conditional-loss)",
    ),
    "a branch tests for another state": (
        "change.ps1",
        r"""
        if ((Get-ClusterResource App).State -ne 'Online') {
            Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080; Start-ClusterResource App
        }
        """,
        "FAIL",
        "(offline-edit)",
    ),
    "the cluster may notice a stopped service": (
        "change.ps1",
        r"""
        Stop-Service App
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        Start-Service App
        """,
        "INCONCLUSIVE",
        "(conditional-loss)",
    ),
    "a rollback replaces the change": (
        "change.ps1",
        r"""
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        try { Invoke-WebRequest http://app:8080 -ErrorAction Stop }
        catch { Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 80 }
        """,
        "PASS",
        None,
    ),
    "an error reports unfinished work": (
        "change.ps1",
        r"""
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\Logging Level 2
        if (-not (Test-Path D:\ready.txt)) { throw 'Not ready' }
        Invoke-Command NODE2 { Set-ItemProperty HKLM:\SOFTWARE\Contoso\Logging Level 2 }
        """,
        "PASS",
        None,
    ),
    "a loop waits for something unknown": (
        "change.ps1",
        r"""
        Stop-ClusterResource App
        while (-not (Test-Path D:\done.txt)) { Start-Sleep 5 }
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        Start-ClusterResource App
        """,
        "FAIL",
        "(offline-edit)",
    ),
    "a listed value is known": (
        "change.ps1",
        r"""
        if ((Get-ItemProperty HKLM:\SOFTWARE\Contoso\App).Port -ne 80) { Stop-ClusterResource App }
        Set-ItemProperty HKLM:\SOFTWARE\Contoso\App Port 8080
        """,
        "PASS",
        None,
    ),
    "an unknown subkey may be checkpointed": (
        "change.ps1",
        r"""
        $name = Read-Host 'Product'
        Set-ItemProperty "HKLM:\SOFTWARE\Contoso\$name" Port 8080
        """,
        "INCONCLUSIVE",
        "(unknown-value)",
    ),
}


@pytest.mark.parametrize(("arguments", "text", "result", "finding"), PROCEDURES.values(), ids=list(PROCEDURES))
def test_a_procedure_gets_its_result(arguments, text, result, finding, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    name, *options = arguments.split()
    (tmp_path / name).write_text(dedent(text).lstrip(), encoding="utf-8", newline="\n")
    (tmp_path / "basic.yaml").write_text(CLUSTERS["basic"].yaml, encoding="utf-8", newline="\n")

    printed = CliRunner().invoke(main, ["runbook", name, "--cluster", "basic.yaml", *options]).output

    assert re.findall(r"(?m)^(PASS|FAIL|INCONCLUSIVE):", printed) == [result], printed
    assert finding is None or finding in printed, printed
