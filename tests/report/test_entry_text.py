"""Reasons and hints name the command, the line and only the step that applies."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.clusters import SPOOLER
from tests.support.clusters import SPOOLER_KEY as KEY
from tests.support.command_line import called


@pytest.mark.parametrize(
    ("file", "script", "expected"),
    [
        ("a.ps1", "Add-WindowsFeature SNMP", "Reason: failsim does not simulate Add-WindowsFeature"),
        ("a.ps1", "Add-WindowsFeature SNMP", '--writes "Add-WindowsFeature=HKLM'),
        (
            "a.ps1",
            "Add-WindowsFeature SNMP\nAdd-DhcpServerInDC",
            "lines 1-2: Add-WindowsFeature and Add-DhcpServerInDC",
        ),
        ("a.ps1", "$name = 'Spoler'\nStop-ClusterResource $name", "correct the name 'Spoler' on line 1,"),
        ("a.ps1", "exit 2\nStop-ClusterResource Spooler", "makes the script stop on line 1"),
        ("a.cmd", "sc create App binPath= a.exe", "simulate 'sc create' Hint: if the line changes the cluster"),
        ("a.cmd", f"reg add {KEY} /v Port /t REG_DWORD /d /f", "Hint: correct this line. If a variable is empty"),
        ("a.cmd", "sc triggerinfo App delete", "failsim does not simulate 'sc triggerinfo'"),
        ("a.ps1", "Add-WindowsFeature SNMP", "comment 'failsim: ignore[unsupported-command] <your reason>'"),
        ("a.ps1", "Add-WindowsFeature SNMP # failsim: ignore[unsupported-command] not clustered", "PASS"),
        ("a.cmd", "certutil -vroot", "failsim does not simulate certutil with these arguments"),
        ("a.cmd", 'REG_SZ /d "3"', "wrapped line Hint: join this line to the command above it"),
        ("a.cmd", "/d 3 /f", "/d is not a command"),
        ("a.cmd", f"reg add {KEY} /v Url /d %3%8.crl /f", "write %%3"),
        ("a.cmd", f"reg add {KEY} /v Port /d %1 /f", "change.cmd -- 8080"),
        ("a.cmd", rf"reg add {KEY}\!ID! /v Port /d 1 /f", "!ID! is not expanded, because delayed expansion is off"),
    ],
)
def test_a_message_says_what_to_do(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, file: str, script: str, expected: str
) -> None:
    (tmp_path / file).write_bytes(script.encode())
    (tmp_path / "c.yaml").write_bytes(SPOOLER.to_yaml().encode())
    _, out, err = called(capsys, "runbook", str(tmp_path / file), "--cluster", str(tmp_path / "c.yaml"))
    assert expected in " ".join(out.split()), err


CHANGES = (
    f"wrapper reg add {KEY} /v Port /d 1 /f",
    f"setup.exe /key {KEY}",
    "nssm stop Spooler",
    "sc config Spooler obj= LocalSystem",
    "wmic path MSCluster_ResourceGroup call MoveToNewNode N2",
)


@pytest.mark.parametrize("line", CHANGES)
def test_no_suppression_is_offered_for_a_visible_change(capsys, tmp_path, line):
    (tmp_path / "a.cmd").write_bytes(line.encode())
    (tmp_path / "c.yaml").write_bytes(SPOOLER.to_yaml().encode())
    _, out, _ = called(capsys, "runbook", str(tmp_path / "a.cmd"), "--cluster", str(tmp_path / "c.yaml"))
    assert "Hint: " in out
    assert "ignore[" not in out
