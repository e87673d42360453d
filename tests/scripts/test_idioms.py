"""Scripts whose behavior on Windows is easy to misread (`idioms.txt`)."""

import re
from pathlib import Path

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from tests.scripts.sampling import sample_passes
from tests.support.license_server import CLUSTER
from tests.support.runs import run_once

cluster = CLUSTER.load()

SHORT = {
    "EDIT": "PUT 80",
    "PUT": "Set-ItemProperty KEY -Name Seats -Value",
    "KEY": r"HKLM:\SUB",
    "RADD": "RPUT 80",
    "RPUT": "reg add RK /v Seats /t REG_DWORD /f /d",
    "RK": r"HKLM\SUB",
    "SUB": r"SOFTWARE\Kestrel\License",
    "OFF": "Stop-ClusterResource RES",
    "ON": "Start-ClusterResource RES",
    "COFF": "cluster res RES /offline",
    "CON": "cluster res RES /online",
    "MOVE": "Move-ClusterGroup GRP -Node LIC2",
    "CMOVE": "cluster group GRP /moveto:LIC2",
    "GR": "Get-ClusterResource RES",
    "GG": "Get-ClusterGroup GRP",
    "RES": '"License Server"',
    "GRP": '"License Role"',
    "IC": "Invoke-Command",
}
_FILE = Path(__file__).with_name("idioms.txt").read_text(encoding="utf-8")
IDIOMS = [line.split(" ", 2) for line in _FILE.splitlines() if line.startswith(".")]


def found(ending, text):
    for short, whole in SHORT.items():
        text = re.sub(rf"\b{short}\b", whole.replace("\\", "\\\\"), text)
    verdict = run_once(failsim.runbook(f"change{ending}", cluster, text=text.replace(" ¦ ", "\n")))
    if code := exit_code_for_runs([verdict]):
        return {1: "lost", 3: "open"}[code]
    seats = verdict.to_json()["registry"]["LIC2"].get(r"HKLM\SOFTWARE\Kestrel\License", {}).get("Seats")
    return str(seats)


@pytest.mark.parametrize(("ending", "right", "text"), sample_passes(IDIOMS, lambda row: row[1].isdigit(), 4))
def test_idiom_gets_the_expected_verdict(ending, right, text):
    assert found(ending, text) == right
