"""A node whose disk is replaced forgets the pauses, starts and stops, like the rest of its cluster database."""

import pytest

from tests.support.runs import run_once

STOP, START = {"do": "Stop-ClusterResource Web"}, {"do": "Start-ClusterResource Web"}


def run_forced(fault, before, after, expect, is_online=True):
    """Force quorum on N3, which has been down since the fault."""
    steps = [*before, {"wait": "1min"}, {"fault": fault, "node": "N3"}, {"wait": "1min"}, *after]
    steps += [{"fault": "crash", "node": ["N1", "N2"]}, {"fault": "boot", "node": "N3"}, {"wait": "3min"}]
    steps += [{"do": "Start-ClusterNode N3 -ForceQuorum", "on": "N3"}, {"wait": "3min"}]
    roles = {"Shop": {"resources": {"Web": {"state": "online" if is_online else "offline"}}}}
    cluster = {"release": 2019, "nodes": ["N1", "N2", "N3"], "quorum": {"model": "NodeMajority"}, "roles": roles}
    return run_once({"cluster": cluster, "steps": steps, "expect": expect})


@pytest.mark.parametrize(
    ("fault", "is_online", "before", "after", "state"),
    [
        ("disk-loss", True, [STOP], [], "Online"),
        ("disk-loss", True, [STOP], [START], "Online"),
        ("disk-loss", False, [START], [], "Offline"),
        ("crash", True, [STOP], [START], "Offline"),
    ],
)
def test_only_a_replaced_disk_has_the_initial_intended_state(fault, is_online, before, after, state):
    assert not run_forced(fault, before, after, {"resources": {"Web": state}}, is_online).failures


@pytest.mark.parametrize(("fault", "state"), [("disk-loss", "Up"), ("crash", "Paused")])
def test_only_a_replaced_disk_forgets_a_pause(fault, state):
    assert not run_forced(fault, [{"do": "Suspend-ClusterNode N3"}], [], {"nodes": {"N3": state}}).failures


@pytest.mark.parametrize(("fault", "state"), [("disk-loss", "Online"), ("crash", "Offline")])
def test_the_only_voter_forms_the_cluster_from_its_own_database(fault, state):
    quorum = {"model": "NodeMajority", "without_vote": ["N1"]}
    cluster = {"release": 2019, "nodes": ["N1", "N2"], "quorum": quorum, "roles": {"Shop": {"resources": {"Web": {}}}}}
    steps = [STOP, {"at": "1min", "fault": fault, "node": "N2"}, {"at": "2min", "fault": "boot", "node": "N2"}]
    assert run_once({"cluster": cluster, "steps": steps, "until": "10min"}).resources["Web"]["state"] == state


@pytest.mark.parametrize(
    ("fault", "quorum", "state"),
    [
        ("crash", {"model": "NodeMajority"}, "Offline"),
        ("disk-loss", {"model": "NodeAndFileShareMajority", "witness": r"\\FS\W"}, "Online"),
        ("disk-loss", {"model": "NodeAndDiskMajority"}, "Offline"),
    ],
)
def test_a_stop_outlasts_the_loss_of_all_nodes_only_on_some_disk(fault, quorum, state):
    names = ["N1", "N2", "N3"]
    cluster = {"release": 2019, "nodes": names, "quorum": quorum, "roles": {"Shop": {"resources": {"Web": {}}}}}
    steps = [STOP, {"at": "1min", "fault": fault, "node": names}, {"at": "2min", "fault": "boot", "node": names}]
    assert run_once({"cluster": cluster, "steps": steps, "until": "10min"}).resources["Web"]["state"] == state


def test_a_stop_that_only_an_absent_node_knows_is_kept_without_a_replaced_disk():
    roles = {"Shop": {"owner": "N3", "resources": {"Web": {}}}}
    cluster = {"release": 2019, "nodes": ["N1", "N2", "N3"], "quorum": {"model": "NodeMajority"}, "roles": roles}
    steps = [{"at": "10s", "fault": "crash", "node": ["N1", "N2"], "for": "40s"}, STOP | {"at": "12s", "on": "N3"}]
    assert run_once({"cluster": cluster, "steps": steps, "until": "10min"}).resources["Web"]["state"] == "Offline"
