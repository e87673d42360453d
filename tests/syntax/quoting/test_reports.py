"""Advice, audits and guards are written for one shell and name it."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import failsim
from failsim.registry import EMPTY, Value, write_reg
from tests.support.clusters import STRING_VALUE
from tests.support.command_line import called
from tests.support.runs import run_once
from tests.syntax.quoting import cases

ADD = r'reg add "\\N1\HKLM\SOFTWARE\Contoso" /v Site /t REG_SZ /d'
OFFLINE, ONLINE = 'cluster resource "R" /offline /wait', 'cluster resource "R" /online /wait'


@pytest.mark.parametrize(
    ("file", "data", "shell", "line"),
    [
        ("a.ps1", "'a$b %OS%'", "powershell", f"& {ADD} 'a$b %OS%' /f"),
        ("a.cmd", '"a$b %%OS%%"', "batch", f'{ADD} "a$b %%OS%%" /f'),
    ],
)
def test_advice_for_a_script_is_in_its_language(file: str, data: str, shell: str, line: str) -> None:
    text = f"{OFFLINE}\n{ADD} {data} /f\n{ONLINE}\n"
    (write,) = run_once(failsim.runbook(file, STRING_VALUE.load(), text=text)).writes
    assert write.advice == (ONLINE, line, OFFLINE)
    assert (write.advised.tried, write.to_json()["advised"]["shell"]) == (True, shell)


def test_cmdlets_in_place_of_reg_are_tried_in_a_scenario() -> None:
    edit = r'reg add HKLM\SOFTWARE\Contoso /v Site /d "a \"b\""'
    (write,) = STRING_VALUE.steps("Stop-ClusterResource R", f"{edit} /f", "Start-ClusterResource R").run().writes
    assert write.advice[1].endswith("""-Name "Site" -Type String -Value 'a "b"' }""")
    assert (write.advised.tried, write.advised.fate) == (True, "kept")
    assert "in PowerShell" in write.advised.heading(write.fate)


def collected(folder: Path, build: int, state: str) -> str:
    for node, site in (("N1", "Bonn"), ("N2", "$(canary)")):
        (folder / node).mkdir()
        (folder / node / "1.reg").write_bytes(write_reg(EMPTY.with_value((), "Site", Value.sz(site)), cases.HOME))
    about = {
        "nodes": [{"Name": node, "Build": build} for node in ("N1", "N2")],
        "groups": {"Name": "G", "OwnerNode": {"Name": "N1"}},
        "resources": {"Name": "R", "OwnerGroup": "G", "State": state, "RegistryCheckpoints": r"SOFTWARE\Contoso"},
    }
    (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    return str(folder)


@pytest.mark.parametrize(
    ("build", "shell", "name", "line"),
    [(17763, "powershell", "PowerShell", f"& {ADD} '$(canary)' /f"), (3790, "cmd", "cmd.exe", f'{ADD} "$(canary)" /f')],
)
def test_an_audit_names_its_shell(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], build: int, shell: str, name: str, line: str
) -> None:
    folder = collected(tmp_path, build, "Online")
    (finding,) = failsim.audit(folder, show=["Site"]).to_json()["findings"]
    assert (finding["shell"], finding["advice"]) == (shell, [line])
    assert f"run this in {name}:\n      {line}\n" in called(capsys, "audit", folder, "--show", "Site")[1]


def test_an_audit_does_not_suggest_starting_a_failed_resource(tmp_path: Path) -> None:
    (finding,) = failsim.audit(collected(tmp_path, 17763, "Failed")).findings
    assert finding.advice == (r'reg export "HKLM\SOFTWARE\Contoso" before.reg',)
