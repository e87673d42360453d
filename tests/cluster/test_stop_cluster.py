"""`Stop-Cluster` stops every role where it runs, and then all nodes together."""

import pytest

import failsim
from failsim.history import events
from tests.driver.small_cluster import SECOND, select
from tests.support.builder import do, fault, nodes

CLOUD = {"model": "CloudWitness", "witness": "account"}
SLOW = {"resource_offline": "20s"}
STOP, START = do("Stop-Cluster -Force", at="10s"), do("Start-Cluster", at="5min")


def spread(names="ABC", release=2022, **settings):
    """The first node's role stops at once, and the last node's takes 20 s."""
    cluster = nodes(*names, release=release, **settings).resource("Web", "Site").resource("Pay", "Till", timing=SLOW)
    return cluster.role("Web", owner=names[0]).role("Pay", owner=names[-1])


def list_stops(result):
    return [(each.node, each.at // SECOND) for each in select(result, events.NodeState, state="Down")]


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize(
    "command", ["Stop-Cluster -Force", "Get-Cluster | Stop-Cluster -Force", "Stop-Cluster -Cluster . -Confirm:$false"]
)
@pytest.mark.parametrize("release", ["2008 R2", 2022])
def test_roles_stop_on_their_owners_before_any_node(release, command):
    result = spread(release=release).steps(do(command, at="10s")).run()
    assert result.passed is True
    assert not select(result, events.GroupOwner)
    assert not select(result, events.ProcessEnded, reason="killed")
    assert list_stops(result) == [("A", 30), ("B", 30), ("C", 30)]


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("names", ["AB", "ABC", "ABCD"])
@pytest.mark.parametrize("quorum", [CLOUD, {"model": "NodeMajority"}], ids=["witness", "none"])
def test_no_node_loses_its_vote_or_misses_a_change(names, quorum):
    result = spread(names, quorum=quorum).steps(STOP, START).expect(roles={"all": {"online": True}}).run()
    assert result.passed is True
    assert len(list_stops(result)) == len(names)
    assert not select(result, events.EventLog)
    assert not [each for each in select(result, events.Votes) if 0 < each.at < 300 * SECOND]


def test_a_role_that_was_offline_stays_offline():
    result = spread().steps("Stop-ClusterGroup Web", STOP, START).run()
    assert {name: role.online for name, role in result.availability.roles.items()} == {"Web": False, "Pay": True}


@pytest.mark.parametrize("owner", "AB")
def test_a_pool_needs_no_repair(owner):
    cluster = nodes("A", "B", release=2022, quorum=CLOUD, storage={"Pool": {"pool": True}})
    cluster = cluster.role("Volume", type="Cluster Shared Volume", storage="Pool", owner="A")
    cluster = cluster.role("VM", type="Virtual Machine", storage="Volume", owner=owner, timing=SLOW)
    steps = STOP, START, fault("crash", "B", at="7min")
    result = cluster.cluster(timing={"replica_synchronization": "1h"}).steps(*steps).having(until="20min").run()
    assert list_stops(result)[:2] == [("A", 31), ("B", 31)]  # its configuration takes another second
    assert not [each for each in select(result, events.ResourceState, state="Failed") if each.at < 420 * SECOND]
    assert result.availability.roles["VM"].online


def test_an_availability_group_keeps_its_primary_and_a_current_secondary():
    group = {"version": 2022, "availability_group": "Pay", "automatic_failover": True}
    cluster = nodes("A", "B", release=2022, quorum=CLOUD, sql_server=group, timing={"replica_synchronization": "1h"})
    result = cluster.steps(STOP, START, fault("crash", "A", at="7min")).having(until="20min").run()
    assert [(each.owner, each.at > 420 * SECOND) for each in select(result, events.GroupOwner)] == [("B", True)]
    assert result.availability.roles["Pay"].online


def test_a_stopped_first_node_does_not_matter():
    result = spread("ABCD").steps("Stop-ClusterNode A", STOP).run()
    assert not [each for each in select(result, events.GroupOwner) if each.at >= 10 * SECOND]
    assert list_stops(result)[1:] == [("B", 30), ("C", 30), ("D", 30)]


@pytest.mark.parametrize("kind", ["crash", "freeze"])
def test_the_others_stop_if_a_node_fails_meanwhile(kind):
    result = spread().steps(STOP | {"on": "A"}, fault(kind, "C", at="15s")).run()
    assert list_stops(result)[-2:] == [("A", 15), ("B", 15)]


@pytest.mark.slow
def test_no_timing_moves_a_role():
    stop = STOP | {"at": {"between": ["1s", "9s"]}}
    scenario = spread("ABCD").steps(stop).expect(roles={"all": {"max_failovers": 0, "max_outages": 1}})
    assert failsim.check(scenario.load(), details=False).passed is True


@pytest.mark.slow
@pytest.mark.parametrize("names", ["ABC", "BAC", "CBA"])
def test_any_node_can_start_last_and_lose_its_role(names):
    cluster = spread(names, quorum={"model": "NodeMajority"}).role("Web", owner="A").steps(STOP, START)
    assert failsim.check(cluster.expect(roles={"Web": {"online": True}}).load(), details=False).passed is True
    assert failsim.check(cluster.expect(roles={"Web": {"max_failovers": 0}}).load(), details=False).passed is False


@pytest.mark.parametrize(("late", "order"), [("A", "BCDA"), ("AB", "CDAB"), ("AC", "BDAC"), ("ABC", "CDAB")])
def test_the_nodes_that_are_not_late_form_the_cluster(late, order):
    choices = {f"starts-late/{node}/1": 1 for node in late}
    result = spread("ABCD", quorum=CLOUD).steps(STOP, START).having(choices=choices).run()
    assert [each.node for each in select(result, events.NodeState, state="Up")] == list(order)


@pytest.mark.slow
@pytest.mark.parametrize("names", ["ABC", "CAB"])
def test_a_node_without_a_vote_can_come_first_and_take_a_role(names):
    cluster = nodes(*names, release=2022, quorum=CLOUD | {"without_vote": ["C"]}).resource("Web", "Site")
    scenario = cluster.role("Web", owner="A").steps(STOP, START).expect(roles={"Web": {"owner": ["A", "B"]}})
    assert failsim.check(scenario.load(), details=False).passed is False
