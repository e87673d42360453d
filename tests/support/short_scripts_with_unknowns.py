"""Run an abbreviated script (see `SHORT`) that depends on unknown values."""

import re

import failsim
from tests.support.builder import nodes
from tests.support.runs import run_once

KEY = "SOFTWARE\\Contoso\\S"
CLUSTER = nodes("NODE1", "NODE2", profile="wsfc").checkpoint("Print", "Spooler", KEY, Port=80, Name="a").load()
SHORT = {
    "LOSE": "STOP; Set-ItemProperty KEY Port 2; START",
    "EDIT": "Set-ItemProperty KEY Port 1",
    "KEY": f"HKLM:\\{KEY}",
    "STOP": "Stop-ClusterResource Spooler",
    "START": "Start-ClusterResource Spooler",
    "MAYBE": "(Test-Path D:\\flag)",
    "CALL": "Invoke-RestMethod http://app.example/health",
}


def run(text):
    for short, whole in SHORT.items():
        text = re.sub(rf"\b{short}\b", whole.replace("\\", "\\\\"), text)
    return run_once(failsim.runbook("change.ps1", CLUSTER, text=text))
