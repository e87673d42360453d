"""A role that waits for a node comes online once it has one, whatever else happened during the wait."""

from itertools import product

import pytest

from tests.cluster.three_nodes import RIVALS, WEB, build, errors, place
from tests.support.runs import run_once

TWO_NODES = {"nodes": ["N1", "N2"], "quorum": {"model": "CloudWitness", "witness": "account"}}
MANUAL = {"version": 2019, "availability_group": "AG", "automatic_failover": False}
STOP, START, RESTART = (
    "Stop-Service MSSQLSERVER -Force",
    "Start-Service MSSQLSERVER",
    "Restart-Service MSSQLSERVER -Force",
)


def run(*steps, **settings):
    result = run_once(build(*steps, **settings))
    assert errors(result) == []
    return result


@pytest.mark.slow
@pytest.mark.parametrize("commands", [*product([STOP, RESTART], [STOP, START, RESTART]), (STOP, START, STOP)])
def test_a_pause_only_delays_the_return_of_a_primary_replica(commands):
    steps = [{"on": "N1", "do": command} for command in commands]
    expected = ("N1", "Failed" if commands[-1] == STOP else "Online")
    for variant in steps, ["Suspend-ClusterNode N1", *steps, "Resume-ClusterNode N1"]:
        assert place(run(*variant, sql_server=MANUAL, groups={}), "AG") == expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("step", "node"),
    [
        ({"do": "Get-ClusterGroup", "on": "N2"}, "N1"),
        ({"fault": "fail", "resource": "Other"}, "N1"),
        ({"do": "Stop-ClusterGroup Rival", "on": "N2"}, "N2"),
        ({"do": "Stop-ClusterResource Other", "on": "N2"}, "N2"),
    ],
)
def test_a_barred_role_takes_the_first_node_that_has_no_rival(step, node):
    crash = {"at": "1min", "fault": "crash", "node": "N1", "for": "30min"}
    assert place(run(crash, {"at": "5min", **step}, **TWO_NODES, **RIVALS)) == (node, "Online")


@pytest.mark.slow
@pytest.mark.parametrize("priority", [1000, 2000, 3000])
def test_a_role_does_not_wait_for_a_rival_that_no_member_can_take(priority):
    far = ["N3", "N4", "N5"]
    replicas = {"automatic_failover": True, "replicas": {node: {"commit": "asynchronous"} for node in far}}
    apart = {"AntiAffinityClassNames": ["a"]}
    groups = {"AG": {"properties": apart | {"Priority": priority}}, "Web": {"owner": "N2", "properties": apart, **WEB}}
    crash = {"fault": "crash", "node": ["N1", "N2"]}
    assert place(run(crash, nodes=["N1", "N2", *far], sql_server=MANUAL | replicas, groups=groups)) == ("N3", "Online")
