"""A node is removed after too many missed heartbeats, also if a lossy network has dropped them (fact 74)."""

import pytest

import failsim
from failsim.history import events
from tests.driver.small_cluster import build, run, select, times
from tests.support.builder import do, fault
from tests.support.runs import run_once


@pytest.mark.quick(one_in=7)
@pytest.mark.parametrize("release", [2003, 2022])
@pytest.mark.parametrize("nodes", ["AB", "ABC"])
@pytest.mark.parametrize(("lasts", "removes"), [(15, False), (60, True)])
def test_a_node_is_removed_at_the_threshold(release, nodes, lasts, removes):
    scenario = build(
        fault("network-loss", at="1s", for_=f"{lasts}s", share="99%"), release=release, nodes=list(nodes), until="2min"
    )
    result = run_once(scenario, seed=1)
    assert [len(view.members) for view in select(result, events.View)[:1]] == [len(nodes) - 1] * removes
    assert bool(select(result, events.NodeState, state="Down")) == removes


def test_the_heartbeats_of_a_node_begin_when_it_joins():
    """C joins at 15.5 s, so the first heartbeat that it misses is at 30.5 s, and the 20th at 49.5 s."""
    result = run("Stop-ClusterNode C", do("Start-ClusterNode C", at="10.5s"), fault("crash", "C", at="30.2s"))
    assert times(result, events.View) == [0, 15.5, 49.5]


@pytest.mark.parametrize("naive", [False, True])
def test_a_member_that_restarts_between_two_heartbeats_keeps_its_count(naive):
    steps = [fault("freeze", "D", at="10.5s")]
    for node, second in ("A", 13), ("B", 15), ("C", 17):
        steps.append(do(f"Stop-ClusterNode {node}", at=f"{second}.1s", on=node))
        steps.append(do("net start clussvc", at=f"{second}.3s", on=node))
    scenario = build(*steps, nodes=list("ABCD"), groups={}, timing={"service_start": "100ms"})
    assert times(run_once(scenario, naive=naive), events.View, members=("A", "B", "C")) == [30]


@pytest.mark.parametrize(
    ("lasts", "owner", "is_certain"), [(19.4, "A", True), (19.5, "A", False), (19.5, "B", False), (19.6, "B", True)]
)
def test_a_stall_that_ends_at_the_last_heartbeat_can_have_either_result(lasts, owner, is_certain):
    stall = build(fault("freeze", "A", at="10.5s", for_=f"{lasts}s"), web={"possible_owners": ["A", "B"]})
    assert failsim.check(stall.expect(roles={"H": {"node": owner}}), details=False).passed is is_certain
