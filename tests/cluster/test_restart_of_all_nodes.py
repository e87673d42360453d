"""`Start-Cluster` starts every node, and undoes `Stop-Cluster` under every quorum model."""

import json

import pytest

import failsim
from tests.smoke.tables import CLOUD_WITNESS, NO_WITNESS, app, cluster, scenario
from tests.support.runs import run_once


def run(steps, design):
    return run_once(failsim.loads(scenario(f"scenario: test\nsteps: {json.dumps(steps)}\nuntil: 20min", design)))


@pytest.mark.slow
@pytest.mark.parametrize("nodes", ["AB", "ABC", "ABCD"])
@pytest.mark.parametrize("quorum", [CLOUD_WITNESS, NO_WITNESS])
def test_start_cluster_undoes_stop_cluster(nodes, quorum):
    result = run([{"do": "Stop-Cluster -Force"}, {"do": "Start-Cluster"}], cluster(nodes, quorum=quorum))
    assert result.passed, result.reasons
    assert result.availability.roles["App"].online


@pytest.mark.slow
@pytest.mark.parametrize("stopped", "BC")
def test_start_cluster_waits_for_every_node(stopped):
    script = f"Stop-ClusterNode {stopped}\nStart-Cluster\nMove-ClusterGroup App -Node {stopped}"
    result = run([{"script": script, "on": "A"}], cluster("ABC"))
    assert not [event for event in result.history if getattr(event, "error", None)]
    assert {resource["node"] for resource in result.resources.values()} == {stopped}


@pytest.mark.slow
@pytest.mark.parametrize("release", ["2003", "2008 R2", "2012 R2"])
def test_stop_cluster_is_not_rejected_for_losing_quorum(release):
    steps = [{"do": "Stop-Cluster -Force"}, {"do": "Start-Cluster"}]
    result = run_once({"cluster": {"release": release, "nodes": [*"ABC"], "groups": app(Svc={})}, "steps": steps})
    assert not [event for event in result.history if getattr(event, "error", None)]
    assert result.availability.roles["App"].online
