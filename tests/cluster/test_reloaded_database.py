"""The copy of the database and the checkpoints from which a cluster forms again (facts 30, 84 to 86 and 203)."""

import pytest

from failsim.cluster.plan import guid
from failsim.history import events
from tests.driver.small_cluster import EDIT, SECOND, answers, errors, fates, run, select, state
from tests.support.builder import do, fault

SET = "cluster res Web /priv Color=red"
DISK = {"model": "NodeAndDiskMajority", "witness": "Vote"}
SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Vote"}
QUERIES = [
    *("Get-ClusterQuorum", "Get-ClusterResourceDependency App", "Get-ClusterResource", "Get-ClusterCheckpoint"),
    *("cluster res Web /listowners", "cluster group H /listowners", "cluster group H /prop", "cluster res Web /prop"),
    *("(Get-ClusterNode B).NodeWeight", "(Get-Cluster).DynamicQuorum", "(Get-Cluster).LowerQuorumPriorityNodeID"),
]


@pytest.mark.parametrize(
    "missed",
    [
        ["Set-ClusterQuorum -NodeAndDiskMajority Vote", "(Get-Cluster).DynamicQuorum = 1"],
        ["Set-ClusterOwnerNode -Group H -Owners B", "cluster res Web /addowner:B"],
        ["Add-ClusterResource New -ResourceType 'Generic Service' -Group H", r"cluster res Web /addcheck:SOFTWARE\App"],
        ["Remove-ClusterResourceDependency App Base", r"cluster res App /removecheck:SOFTWARE\App"],
    ],
)
def test_a_forced_node_restores_the_configuration_that_it_knew(missed):
    result = run(
        do(QUERIES, at="0s"),
        "Stop-ClusterNode C",
        *missed,
        fault("crash", ["A", "B"], at="20s"),
        do("Start-ClusterNode C -ForceQuorum", at="30s", on="C"),
        do(QUERIES, at="90s", on="C"),
        quorum={**SHARE, "dynamic": False, "without_vote": ["B"], "lower_priority": "C"},
        web={"type": "Generic Script", "possible_owners": ["A", "C"], "properties": {"RestartThreshold": 7}},
        role={"preferred_owners": ["C", "A"], "properties": {"FailoverThreshold": 7}},
    )
    outputs = [answer.output for answer in answers(result)]
    assert not any(errors(result))
    assert outputs[-len(QUERIES) :] == outputs[: len(QUERIES)]
    assert set(result.resources) == {"Base", "App", "Web"}


@pytest.mark.parametrize("change", [SET, EDIT])
@pytest.mark.parametrize("loss", ["crash", "disk-loss"])
def test_a_disk_witness_passes_a_change_to_a_node_that_missed_it(change, loss):
    steps = "Stop-ClusterNode B", change, fault(loss, "A", at="20s"), do("Start-ClusterNode B", at="30s", on="B")
    result = run(*steps, nodes=["A", "B"], quorum={**DISK, "dynamic": False})
    assert (fates(result), state(result, "App")) == (["kept"], "Online on B")


@pytest.mark.parametrize(
    ("quorum", "lost", "fate"),
    [(DISK, ["A", "B"], "kept"), (SHARE, ["A", "B"], "lost (checkpoint-damaged)"), (SHARE, ["A"], "kept")],
)
def test_a_checkpoint_needs_one_disk_that_has_it(quorum, lost, fate):
    assert fates(run(EDIT, fault("disk-loss", lost, at="20s"), nodes=["A", "B"], quorum=quorum)) == [fate]


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ([do(SET, at="10s")], [(100, "interval")]),
        ([do(SET, at="10s"), do(f"{SET}dish", at="110s")], [(100, "interval"), (200, "interval")]),
        ([do(SET, at="10s"), fault("quorum-write-error", at="90s", for_="20s")], [(200, "interval")]),
        ([do(SET, at="10s"), do("cluster node C /stop", at="20s")], [(20, "node-down")]),
        ([do("cluster node C /stop", at="20s")], []),
    ],
)
def test_when_the_database_is_saved_on_the_quorum_disk(steps, expected):
    result = run(*steps, release=2003, timing={"database_checkpoint": "100s"}, until="350s")
    assert [(each.at / SECOND, each.trigger) for each in select(result, events.DatabaseSaved)] == expected


@pytest.mark.quick(one_in=5)
@pytest.mark.parametrize(
    "edit",
    [
        " /v SameSubnetDelay /d 2s",
        " /v SameSubnetDelay /t REG_DWORD /d 0",
        " /v SameSubnetThreshold /t REG_DWORD /d 0",
        " /v QuarantineDuration /t REG_BINARY /d 01",
        r"\Quorum /v Resource /t REG_DWORD /d 1",
        rf"\Resources\{guid('resource', 'Web')} /v DependsOn /t REG_MULTI_SZ /d {guid('resource', 'App')}",
    ],
)
def test_a_cluster_that_forms_ignores_an_invalid_direct_edit(edit):
    def list_states(command):
        steps = (
            command,
            do("Stop-Cluster -Force", at="10s"),
            do("Start-Cluster", at="60s"),
            fault("crash", "C", at="120s"),
        )
        return [(each.at, each.resource, each.node, each.state) for each in select(run(*steps), events.ResourceState)]

    assert list_states(rf"reg add HKLM\Cluster{edit} /f") == list_states(r"reg add HKLM\Cluster /v Note /d 1 /f")
