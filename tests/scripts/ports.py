"""Procedures that may set one port on two nodes, and the port's final value on each."""

import failsim
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Contoso\S"


def build_scenario(cluster, file, text):
    """A run of the text, as a file of this name, on a cluster of NODE1 and NODE2."""
    return run_once(failsim.runbook(file, failsim.loads(cluster), text=text))


def ports(verdict):
    """The port on each node, which is 80 at first."""
    return [verdict.to_json()["registry"][node].get(KEY, {"Port": 80})["Port"] for node in ("NODE1", "NODE2")]
