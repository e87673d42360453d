"""YAML that failsim writes for a scenario run with --profile loads, and describes the cluster that was run."""

from __future__ import annotations

import pytest

import failsim
from failsim.cluster.profile import Profile
from failsim.explore import shrink
from failsim.scripts.runbook.loading.scenario_builder import as_text
from tests.support.runs import run_once

SCENARIO = r"""
cluster:
  release: 'RELEASE'
  nodes: [NODE1, NODE2]
  groups: {Print: {resources: {Spooler: {checkpoints: ['SOFTWARE\Contoso']}}}}
registry: {all: {'HKLM\SOFTWARE\Contoso': {Port: 80}}}
steps:
- {at: 10s, do: cluster res Spooler /offline}
- {at: 20s, on: NODE1, do: 'reg add HKLM\SOFTWARE\Contoso /v Port /t REG_DWORD /d 81 /f', as: edit}
- {at: 30s, do: cluster res Spooler /online}
"""

overrides = pytest.mark.parametrize(
    ("release", "profile", "expected"),
    [("2019", Profile.NT4, "2003"), ("2003", Profile.WSFC, "2012 R2"), ("2019", Profile.WSFC, "2019")],
)


@overrides
def test_the_scenario_of_a_procedure_loads(release: str, profile: Profile, expected: str) -> None:
    scenario = failsim.loads(SCENARIO.replace("RELEASE", release)).under(profile)
    written = failsim.loads(as_text(scenario, scenario, [{"do": "cluster res Spooler /offline"}]))
    assert written.cluster == scenario.cluster
    assert (written.cluster.profile, written.cluster.release) == (profile, expected)


@overrides
def test_shrinking_starts_from_the_cluster_that_was_run(
    release: str, profile: Profile, expected: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shrink, "PASSES", ())  # the passes would remove the version, which this loss does not need
    scenario = failsim.loads(SCENARIO.replace("RELEASE", release)).under(profile)
    written = failsim.loads(failsim.shrink(run_once(scenario).replay, write="edit").text)
    assert (written.cluster.profile, written.cluster.release) == (profile, expected)
