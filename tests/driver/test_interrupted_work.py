"""Commands and processes that meet a failure, or an action of the cluster, before they end."""

import pytest

from failsim.history import events
from tests.support.builder import do, fault, nodes

CLUSTER = (
    nodes("A", "B", release=2022, timing={"registry_write": "1s"})
    .role("G", owner="A")
    .checkpoint("G", "App", r"SOFTWARE\App", One=1, Two=2, Three=3)
)


def test_the_cluster_stops_a_service_that_was_first_started_by_hand():
    scenario = CLUSTER.steps(
        do("Stop-ClusterResource App", at="10s"),
        do("net start App", at="20s", on="A"),
        do("Start-ClusterResource App", at="30s"),
        do("Stop-ClusterResource App", at="40s"),
        do(r"reg add HKLM\SOFTWARE\App /v One /d 5 /f", at="50s", app="App", as_="edit"),
    )
    assert scenario.expect(writes={"edit": "rejected"}).run().passed


@pytest.mark.parametrize(
    "failure", [fault("crash", "B"), fault("freeze", "B"), fault("partition", between=[["A"], ["B"]])]
)
def test_a_remote_copy_fails_when_its_target_becomes_unreachable(failure):
    script = r"""reg copy HKLM\SOFTWARE\App \\B\HKLM\SOFTWARE\Copy /s /f
if errorlevel 1 reg add HKLM\SOFTWARE\Log /v Failed /d 1 /f
"""
    copy = {"at": "10s", "on": "A", "shell": "cmd", "script": script}
    history = CLUSTER.having(cases="all").steps(copy, failure | {"at": "11500ms"}).run().history
    assert [event.node for event in history if isinstance(event, events.Write)] == ["B", "B", "A"]


def test_a_start_that_names_no_node_does_not_keep_the_first_node_down():
    scenario = CLUSTER.cluster(nodes=["A", "B", "C"]).steps(
        fault("partition", at="10s", between=[["A"], ["B", "C"]], for_="60s"),
        do("net start clussvc", at="200s"),
        do("Move-ClusterGroup G -Node A", at="300s"),
    )
    assert scenario.expect(resources={"App": {"state": "Online", "node": "A"}}).run().passed


@pytest.mark.parametrize("last", [fault("boot", "B"), fault("boot", "A"), fault("crash", "B")])
def test_a_disk_witness_keeps_a_change_after_the_only_node_with_it_loses_its_disk(last):
    scenario = CLUSTER.steps(
        fault("crash", "B", at="10s"),
        do("cluster res App /priv X=1", at="60s", on="A", as_="edit"),
        fault("disk-loss", "A", at="90s"),
        last | {"at": "120s"},
    )
    assert scenario.expect(writes={"edit": "kept"}).run().passed
