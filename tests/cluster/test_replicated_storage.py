"""Replicated storage depends on where its nodes and copies are, not on what the cluster knows or a command asks."""

import pytest

from tests.support.runs import run_once


def run_role(steps, replication="synchronous", **settings):
    """Return the availability of a role whose disk is replicated between two sites with two nodes each."""
    cluster = {
        "release": "2022",
        "sites": {"East": ["A", "C"], "West": ["B", "D"]},
        "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"},
        "timing": {"replica_synchronization": "600s"},
        "storage": {"Store": {"holds": ["Disk"], "sites": ["East", "West"], "replication": replication}},
        "groups": {"App": {"owner": "A", "resources": {"Disk": {"type": "Physical Disk"}}}},
    }
    return run_once({"cluster": cluster | settings, "steps": steps, "until": "9000s"}).availability.roles["App"]


@pytest.mark.slow
@pytest.mark.parametrize("settings", [{}, {"site_aware": False}, {"release": "2012 R2"}], ids=str)
@pytest.mark.parametrize(("lost_at", "is_current"), [("900s", False), ("1500s", True)])
def test_a_copy_falls_behind_without_its_nodes_even_if_sites_are_not_fault_domains(settings, lost_at, is_current):
    steps = [
        {"at": "10s", "fault": "crash", "node": "B", "for": "600s"},
        {"at": "50s", "fault": "crash", "node": "D", "for": "560s"},
        {"at": lost_at, "fault": "crash", "site": "East"},
    ]
    assert run_role(steps, **settings).online is is_current


@pytest.mark.slow
@pytest.mark.parametrize("replication", ["synchronous", "asynchronous"])
def test_a_move_to_a_failed_copy_leaves_the_source_usable(replication):
    steps = [
        {"at": "10s", "fault": "unavailable", "storage": "Store", "site": "West"},
        {"at": "50s", "do": "Move-ClusterGroup App -Node B", "on": "A"},
    ]
    assert run_role(steps, replication).online
