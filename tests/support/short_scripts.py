"""Run an abbreviated script (see `SHORT`) on a print cluster, with or without cases."""

import failsim
from tests.scripts.stored import run_without_cases
from tests.support.clusters import PRINT
from tests.support.runs import run_once

KEY = "SOFTWARE\\Contoso\\S"
CLUSTER = PRINT.cluster(profile="wsfc").key(r"SOFTWARE\Contoso\S\Leaf", A=1).load()
SHORT = {
    "EDIT": "Set-ItemProperty KEY Port 1",
    "KEY": f"HKLM:\\{KEY}",
    "STOP": "Stop-ClusterResource Spooler",
    "START": "Start-ClusterResource Spooler",
}


def expanded(text):
    for short, whole in SHORT.items():
        text = text.replace(short, whole)
    return text


def run(text, file="change.ps1", **inputs):
    return run_once(failsim.runbook(file, CLUSTER, text=expanded(text), **inputs))


def run_stored(text, file="change.ps1"):
    return run_without_cases(failsim.runbook(file, CLUSTER, text=expanded(text)))


def port(verdict):
    return verdict.to_json()["registry"]["NODE2"][f"HKLM\\{KEY}"]["Port"]
