"""A restart, failback or repair that is due later respects what has happened in the meantime."""

import json

import pytest

from failsim.cluster.records import State
from failsim.scenario.loader import loads
from failsim.simulated.run import start_run

ONLY_RETRIED = {"properties": {"RestartThreshold": 0, "RestartAction": 1}}


def cluster_at(until, steps, group=None, **settings):
    groups = {"G": {"owner": "A", "resources": {"App": {}}, **(group or {})}}
    cluster = {"release": "2022", "nodes": ["A", "B"], "groups": groups, **settings}
    run = start_run(loads(json.dumps({"cluster": cluster, "steps": steps, "until": until})))
    run.finish()
    return run.world.cluster


def test_a_resource_returns_with_the_last_of_its_failed_dependencies():
    group = {"resources": {"X": ONLY_RETRIED, "Y": ONLY_RETRIED, "App": {"depends_on": ["X", "Y"]}}}
    steps = [{"at": "10s", "fault": "fail", "resource": "X"}, {"at": "30s", "fault": "fail", "resource": "Y"}]
    assert cluster_at("625s", steps, group).state_of("App") is State.OFFLINE
    assert cluster_at("650s", steps, group).state_of("App") is State.ONLINE


def test_disabling_restarts_cancels_a_pending_retry():
    steps = [
        {"at": "10s", "fault": "fail", "resource": "App"},
        {"at": "60s", "do": "(Get-ClusterResource App).RestartAction = 0"},
    ]
    assert cluster_at("3h", steps, {"resources": {"App": ONLY_RETRIED}}).state_of("App") is State.FAILED


@pytest.mark.parametrize("hour", [3, 22])
def test_a_pending_failback_follows_a_changed_window(hour):
    properties = {"AutoFailbackType": 1, "FailbackWindowStart": 14, "FailbackWindowEnd": 15}
    group = {"preferred_owners": ["A"], "properties": properties}
    steps = [
        {"at": "10s", "fault": "crash", "node": "A", "for": "60s"},
        {"at": "10min", "do": f"cluster group G /prop FailbackWindowStart={hour} FailbackWindowEnd={hour + 1}"},
    ]
    assert cluster_at(f"{hour - 1}h59min", steps, group).groups["G"].owner == "B"
    assert cluster_at(f"{hour}h1min", steps, group).groups["G"].owner == "A"


def test_a_vote_setting_does_not_restart_a_failed_witness():
    settings = {"nodes": list("ABCD"), "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\fs\w"}}
    steps = [
        {"at": "10s", "fault": "share-offline", "for": "200s"},
        {"at": "250s", "do": "(Get-Cluster).LowerQuorumPriorityNodeID = 1"},
    ]
    split = {"at": "300s", "fault": "partition", "between": [["A", "B"], ["C", "D"]]}
    assert cluster_at("400s", [*steps, split], **settings).members() == ("C", "D")
    assert cluster_at("20min", steps, **settings).votes.witness


def test_the_end_of_a_partition_does_not_cut_a_healed_network_again():
    networks = {"One": {"role": "mixed"}, "Two": {"role": "mixed"}}
    partition = {"fault": "partition", "between": [["A"], ["B"]]}
    steps = [
        {"at": "10s", **partition, "for": "5min"},
        {"at": "11s", "fault": "heal", "network": "One"},
        {"at": "50s", **partition, "for": "1s"},
    ]
    cluster = cluster_at("2min", steps, networks=networks)
    assert cluster.members() == ("A", "B")
    assert {link.network for link in cluster.cuts} == {"Two"}
    assert not cluster_at("6min", steps, networks=networks).cuts
