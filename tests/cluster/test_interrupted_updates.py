"""A global update reaches every member or none (facts 85 to 87). It takes 1 s a node here, from the locker A on."""

import pytest

import failsim
from failsim.history import events
from tests.driver.small_cluster import errors, fates, moves, run, select, state, times
from tests.support.builder import do, fault
from tests.support.runs import run_once

SET = "cluster res Web /priv Color=red"
SLOW = {"global_update": "1s"}


@pytest.mark.quick(one_in=2)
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
    result = run(do(SET, at="10s", on="C"), fault("crash", node, at=f"{at}s"), release=release, timing=SLOW)
    (write,) = select(result, events.Write)
    assert (fates(result), "".join(write.nodes or ())) == ([fate], copies)


@pytest.mark.parametrize(("kind", "error"), [("freeze", "TIMEOUT"), ("crash", "RPC_S_SERVER_UNAVAILABLE")])
def test_the_sender_gets_the_error_if_the_locker_fails(kind, error):
    result = run(do(SET, at="10s", on="C"), fault(kind, "A", at="10.5s"), timing=SLOW)
    assert (errors(result), fates(result), times(result, events.Write)) == ([error], ["rejected"], [11])


REMOVE, DELETE = r"cluster res App /removecheck:SOFTWARE\App", "cluster res App /delete"


@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize(
    ("first", "second"), [(REMOVE, REMOVE), (DELETE, REMOVE), (DELETE, "cluster res App /addcheck:SOFTWARE")]
)
def test_a_change_of_checkpoints_fails_if_the_update_before_it_removes_its_target(release, first, second):
    result = run(do(first, at="10s"), do(second, at="10.5s"), app={"state": "Offline"}, release=release, timing=SLOW)
    assert [error is None for error in errors(result)] == [True, False]
    assert (len(select(result, events.CheckpointRemoved)), select(result, events.CheckpointAdded)) == (1, [])
    assert result.outages["H"] == ()


def test_updates_take_turns():
    result = run(do(SET, at="10s", on="C"), do("cluster res Web /priv Color=blue", at="10.5s", on="B"), timing=SLOW)
    assert (times(result, events.Write), fates(result)) == ([13, 16], ["superseded", "kept"])


@pytest.mark.parametrize(("update", "joined"), [(12, 15), (14, 16)])
def test_a_node_joins_only_between_updates(update, joined):
    result = run("Stop-ClusterNode C", do("Start-ClusterNode C", at="10s"), do(SET, at=f"{update}s"), timing=SLOW)
    assert times(result, events.NodeState, node="C", state="Up") == [joined]


@pytest.mark.parametrize(("author", "copies"), [({"app": "App"}, ("A", "B", "C")), ({"on": "A"}, ("A",))])
def test_only_an_application_writes_to_the_database_by_a_global_update(author, copies):
    result = run(do(r"reg add HKLM\Cluster /v Color /d red /f", at="10s", **author), timing=SLOW)
    assert errors(result) == [None]
    assert [write.nodes for write in select(result, events.Write)] == [copies]


@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("kind", ["partition", "freeze"])
def test_an_update_waits_for_a_member_that_is_briefly_silent(release, kind):
    result = run(fault(kind, "B", at="9s", for_="2s"), do(SET, at="10s", on="A"), release=release)
    assert times(result, events.Write, nodes=("A", "B", "C")) == [11]
    assert not select(result, events.NodeState)


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("kind", ["partition", "freeze"])
def test_an_update_ends_when_a_regroup_removes_the_silent_member(release, kind):
    silence = fault(kind, "B", at="9s")
    result, without = run(silence, do(SET, at="10s", on="A"), release=release), run(silence, release=release)
    (removed,) = times(without, events.View)
    assert times(result, events.Write, nodes=("A", "C")) == [removed]
    assert times(result, events.NodeState) == times(without, events.NodeState)


def test_a_sender_that_is_cut_off_stops_no_other_node():
    result = run(do(SET, at="10s", on="C"), fault("partition", "C", at="11.5s"), timing=SLOW)
    assert {event.node for event in select(result, events.NodeState, state="Down")} == {"C"}
    assert [write.nodes for write in select(result, events.Write)] == [("A", "B")]


@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("before", [[], [fault("crash", "C", at="2s")]], ids=["all up", "one down"])
def test_a_resource_that_starts_meanwhile_is_not_deleted(release, before):
    steps = do("cluster res Web /delete", at="60s"), do("Start-ClusterResource Web", at="60.5s")
    result = run("Stop-ClusterResource Web", *before, *steps, release=release, timing=SLOW)
    assert (errors(result), state(result, "Web")) == ([None, "RESOURCE_ONLINE", None], "Online on A")
    assert set(fates(result)) == {"rejected"}


def test_an_owner_that_gets_the_resource_meanwhile_is_not_removed():
    result = run(
        do("cluster res Web /removeowner:B", at="10s"), do("Move-ClusterGroup H -Node B", at="10.5s"), timing=SLOW
    )
    assert (errors(result), state(result, "Web")) == (["INVALID_STATE", None], "Online on B")


def test_a_paused_owner_hands_over_only_when_the_link_returns():
    pauses = "Suspend-ClusterNode B", "Suspend-ClusterNode C"
    cut = fault("partition", at="100s", for_="5s", between=[["B"], ["C"]])
    witness = {"model": "NodeAndDiskMajority"}
    steps = do("Stop-ClusterNode A", at="10s"), cut, do("Resume-ClusterNode C", at="101s", on="C")
    result = run(*pauses, "Suspend-ClusterNode D", *steps, nodes=list("ABCD"), quorum=witness)
    assert moves(result, "H")[-1] == (105, "C")


@pytest.mark.slow
def test_a_loss_without_a_quorum_log_does_not_blame_one():
    losses = [fault("disk-loss", node, at=f"{20 + index}s") for index, node in enumerate("ABC")]
    (write,) = run(do(SET, at="10s"), *losses, *(fault("boot", node, at="60s") for node in "ABC")).writes
    assert write.why[1:3] == (
        "The cluster updated its database on A, B and C.",
        "At 22 s, C lost its disk, which had the only copy of the change.",
    )


def test_removing_a_checkpoint_returns_only_when_its_update_ends():
    result = run(
        fault("partition", "B", at="9s", for_="3s"), do(r"cluster res App /removecheck:SOFTWARE\App", at="10s", on="A")
    )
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
    result = run_once(scenario)
    assert result.monitor.members == {"N1": "Up", "N2": "Up", "N3": membership}
    assert result.resources["R"]["state"] == "Online"
    assert {write.fate for write in result.writes} == {"kept"}  # recovered from the quorum log


@pytest.mark.parametrize(
    ("command", "crash", "is_added"),
    [
        (r"cluster res Web /addcheckpoints:SOFTWARE\App", 61.5, True),
        (r"cluster res App /removecheckpoints:SOFTWARE\App", 60.5, False),
    ],
)
def test_a_change_of_a_checkpoint_is_recovered_from_the_quorum_log(command, crash, is_added):
    steps = ["Stop-ClusterNode B", "Stop-ClusterNode C", do(command, at="60s", on="A")]
    result = run(*steps, fault("crash", "A", at=f"{crash}s", for_="1min"), release=2003, timing={"global_update": "3s"})
    assert [event.added for event in select(result, events.ListChangeLogged)] == [is_added]
    (change,) = select(result, events.CheckpointAdded if is_added else events.CheckpointRemoved)
    assert change.loaded


def test_an_evicted_node_cannot_be_started_while_it_is_still_leaving():
    result = run({"do": ["Remove-ClusterNode A -Force", "Start-ClusterNode A"], "on": "B"})
    assert errors(result) == [None, "SERVICE_DISABLED"]


@pytest.mark.parametrize("command", [SET, r"cluster res Web /addcheckpoints:SOFTWARE\App"])
@pytest.mark.parametrize(
    "faults",
    [
        [fault("freeze", "A", at="62s", for_="1min"), fault("start-service", "B", at="64s")],
        [fault("quorum-damage", at="62s", file="quolog.log")],
    ],
)
def test_a_logged_update_can_lose_its_sender_or_its_log(command, faults):
    steps = [fault("stop-service", "B", at="1s"), do(command, at="60s", on="A"), *faults]
    result = run(*steps, nodes=["A", "B"], release=2003, timing={"global_update": "3s"})
    assert state(result, "Web") == ("Online on B" if len(faults) == 2 else "Online on A")


@pytest.mark.parametrize("node", "BC")
def test_start_cluster_leaves_out_an_evicted_node_and_waits_for_the_others(node):
    commands = [f"Remove-ClusterNode {node} -Force", "Stop-Cluster -Force", "Start-Cluster", "Get-ClusterGroup G"]
    assert not any(errors(run({"do": commands, "on": "A"})))


def test_a_checkpoint_that_a_frozen_node_owes_does_not_replace_the_log():
    steps = [
        fault("stop-service", "B", at="1s"),
        do("cluster res Web /priv Early=1", at="20s", on="A"),
        do(SET, at="60s", on="A"),
        do("net stop clussvc", at="61s", on="C"),
        fault("freeze", "A", at="62.5s", for_="1min"),
        fault("start-service", "B", at="64s"),
    ]
    assert fates(run(*steps, release=2003, timing={"global_update": "3s"})) == ["kept", "kept"]
