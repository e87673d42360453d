"""A global update reaches every member or none (facts 85 to 87). It takes 1 s a node here, from the locker A on."""

import pytest

import failsim
from failsim.history import events
from tests.driver.small_cluster import do, errors, fates, fault, moves, run, select, state, times

SET = "cluster res Web /priv Color=red"
SLOW = {"global_update": "1s"}


@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize(
    ("node", "at", "fate", "copies"),
    [
        ("C", 10.5, "rejected", ""),
        ("C", 11.5, "kept", "AB"),
        ("C", 13.5, "kept", "ABC"),
        ("B", 12.5, "kept", "AC"),
    ],
)
def test_an_update_survives_a_crash_once_the_locker_has_it(release, node, at, fate, copies):
    result = run(do(10, SET, on="C"), fault(at, "crash", node=node), release=release, timing=SLOW)
    (write,) = select(result, events.Write)
    assert (fates(result), "".join(write.nodes or ())) == ([fate], copies)


def test_updates_take_turns():
    result = run(do(10, SET, on="C"), do(10.5, "cluster res Web /priv Color=blue", on="B"), timing=SLOW)
    assert (times(result, events.Write), fates(result)) == ([13, 16], ["superseded", "kept"])


@pytest.mark.parametrize(("update", "joined"), [(12, 15), (14, 16)])
def test_a_node_joins_only_between_updates(update, joined):
    result = run("Stop-ClusterNode C", do(10, "Start-ClusterNode C"), do(update, SET), timing=SLOW)
    assert times(result, events.NodeState, node="C", state="Up") == [joined]


@pytest.mark.parametrize(("author", "copies"), [({"app": "App"}, ("A", "B", "C")), ({"on": "A"}, ("A",))])
def test_only_an_application_writes_to_the_database_by_a_global_update(author, copies):
    result = run(do(10, r"reg add HKLM\Cluster /v Color /d red /f", **author), timing=SLOW)
    assert errors(result) == [None]
    assert [write.nodes for write in select(result, events.Write)] == [copies]


@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("kind", ["partition", "freeze"])
def test_an_update_waits_for_a_member_that_is_briefly_silent(release, kind):
    result = run(fault(9, kind, 2, node="B"), do(10, SET, on="A"), release=release)
    assert times(result, events.Write, nodes=("A", "B", "C")) == [11]
    assert not select(result, events.NodeState)


@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("kind", ["partition", "freeze"])
def test_an_update_ends_when_a_regroup_removes_the_silent_member(release, kind):
    silence = fault(9, kind, node="B")
    result, without = run(silence, do(10, SET, on="A"), release=release), run(silence, release=release)
    (removed,) = times(without, events.View)
    assert times(result, events.Write, nodes=("A", "C")) == [removed]
    assert times(result, events.NodeState) == times(without, events.NodeState)


def test_a_sender_that_is_cut_off_stops_no_other_node():
    result = run(do(10, SET, on="C"), fault(11.5, "partition", node="C"), timing=SLOW)
    assert {event.node for event in select(result, events.NodeState, state="Down")} == {"C"}
    assert [write.nodes for write in select(result, events.Write)] == [("A", "B")]


@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("before", [[], [fault(2, "crash", node="C")]], ids=["all up", "one down"])
def test_a_resource_that_starts_meanwhile_is_not_deleted(release, before):
    steps = do(60, "cluster res Web /delete"), do(60.5, "Start-ClusterResource Web")
    result = run("Stop-ClusterResource Web", *before, *steps, release=release, timing=SLOW)
    assert (errors(result), state(result, "Web")) == ([None, "IO_PENDING", None], "Online on A")
    assert set(fates(result)) == {"rejected"}


def test_an_owner_that_gets_the_resource_meanwhile_is_not_removed():
    result = run(do(10, "cluster res Web /removeowner:B"), do(10.5, "Move-ClusterGroup H -Node B"), timing=SLOW)
    assert (errors(result), state(result, "Web")) == (["INVALID_STATE", None], "Online on B")


def test_a_paused_owner_hands_over_only_when_the_link_returns():
    pauses = "Suspend-ClusterNode B", "Suspend-ClusterNode C"
    cut = fault(100, "partition", 5, between=[["B"], ["C"]])
    witness = {"model": "NodeAndDiskMajority"}
    steps = do(10, "Stop-ClusterNode A"), cut, do(101, "Resume-ClusterNode C", on="C")
    result = run(*pauses, "Suspend-ClusterNode D", *steps, nodes=list("ABCD"), quorum=witness)
    assert moves(result, "H")[-1] == (105, "C")


def test_a_loss_without_a_quorum_log_does_not_blame_one():
    losses = [fault(20 + index, "disk-loss", node=node) for index, node in enumerate("ABC")]
    (write,) = run(do(10, SET), *losses, *(fault(60, "boot", node=node) for node in "ABC")).writes
    assert write.why[1:3] == (
        "The cluster updated its database on A, B and C.",
        "At 22 s, C lost its disk, which had the only copy of the change.",
    )


def test_removing_a_checkpoint_returns_only_when_its_update_ends():
    result = run(fault(9, "partition", 3, node="B"), do(10, r"cluster res App /removecheck:SOFTWARE\App", on="A"))
    assert times(result, events.Completed) == times(result, events.CheckpointRemoved) == [12]


@pytest.mark.parametrize(
    ("command", "membership"), [("cluster res R /priv A=1", "Up"), ("cluster node N3 /evict", "Down")]
)
def test_the_nodes_join_again_unless_they_were_evicted(command, membership):
    """The whole cluster stops while an update waits for a node that is cut off."""
    scenario = failsim.loads(f"""
        cluster: {{profile: nt4, nodes: [N1, N2, N3], groups: {{G: {{resources: {{R: {{}}}}}}}}}}
        steps:
          - {{at: 10s, fault: stop-service, node: N3}}
          - {{at: 40s, fault: partition, node: N1, for: 20s}}
          - {{at: 41s, on: N1, do: {command}}}
          - {{at: 43s, fault: quorum-offline, for: 3s}}
          - {{at: 2min, fault: start-service, node: N3}}
          - {{at: 3min, fault: start-service, node: N2}}
          - {{at: 4min, fault: start-service, node: N1}}
    """)
    result = failsim.run(scenario)
    assert result.monitor.members == {"N1": "Up", "N2": "Up", "N3": membership}
    assert result.resources["R"]["state"] == "Online"
    assert {write.fate for write in result.writes} == {"kept"}  # recovered from the quorum log
