"""Run one case of a script on a small cluster."""

from __future__ import annotations

import failsim
from failsim.judge.verdict import Verdict
from failsim.scenario.cases import with_all_cases, with_case
from failsim.scenario.model import Scenario
from tests.support.runs import run_once

CLUSTER = r"""scenario: One role
cluster:
  profile: wsfc
  nodes: [A, B]
  groups: {Role: {resources: {App: {checkpoints: ['SOFTWARE\App'], parameters: {ServiceName: AppSvc}}}}}
registry: {all: {HKLM\SOFTWARE\App: {Port: 80, Workers: 4}, HKLM\SOFTWARE\Trace: {Level: 1}}}
steps: []
"""
KEY, TRACE = r"HKLM:\SOFTWARE\App", r"HKLM:\SOFTWARE\Trace"
REMOVE = r"Remove-ClusterCheckpoint App -CheckpointName SOFTWARE\App -RegistryCheckpoint -Force"
ADD = r"Add-ClusterCheckpoint App -RegistryCheckpoint SOFTWARE\App"


def load_case(text: str, answers: dict[str, str] | None = None, cluster: str = CLUSTER) -> Scenario:
    """The scenario of a PowerShell script with these answers, and the default for all other questions."""
    scenario = failsim.runbook("change.ps1", failsim.loads(cluster), text=text)
    return with_case(scenario if scenario.case is not None else with_all_cases(scenario), answers or {})


def run_case(text: str, answers: dict[str, str] | None = None, cluster: str = CLUSTER) -> Verdict:
    return run_once(load_case(text, answers, cluster))
