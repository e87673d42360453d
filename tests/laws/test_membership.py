"""Membership under random faults: one partition survives, nothing runs twice, and the cluster recovers.

The timelines and oracles are in `tests.laws.membership`.
"""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

import failsim
from failsim.api import as_scenario
from failsim.cluster.regroup import Hearing, find_best_clique, sides
from failsim.history import events
from failsim.history.jsonl import to_lines
from failsim.simulated.run import run
from tests import sizes
from tests.laws.membership import in_the_end, objections, timeline, two_views
from tests.support.regressions import each_regression
from tests.support.runs import run_once


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(4))
def test_one_partition_survives_and_the_cluster_recovers(batch: int) -> None:
    for seed in range(batch, sizes.MEMBERSHIP, 4):
        history = run(timeline(seed, nodes=(2, 8)), seed=seed)[0]
        assert [*objections(history), *in_the_end(history)] == [], f"timeline {seed}"


@each_regression("membership")
def test_rare_timelines(stored) -> None:
    history = run(as_scenario(stored["scenario"]), seed=stored.get("seed"))[0]
    assert [*objections(history), *in_the_end(history)] == []


@pytest.mark.parametrize("batch", range(4))
def test_skipping_heartbeats_preserves_history_under_network_faults(batch: int) -> None:
    for seed in range(batch, sizes.MEMBERSHIP // 4, 4):
        plan = timeline(seed)
        assert to_lines(run(plan, seed=seed)[0]) == to_lines(run(plan, seed=seed, naive=True)[0]), f"timeline {seed}"


@pytest.mark.slow
def test_ignored_reservations_cause_split_brain_and_store_fences_one_side() -> None:
    """Split brain can be shown, and each of its saves that could undo another's is refused (fact 44, event 1038)."""
    split = put_out = 0
    for seed in range(60):
        history = run(timeline(seed, first="ignore-reservations"), seed=seed)[0]
        split += any(objections(history, (two_views,)))
        refused = {event.node for event in history if getattr(event, "error", None) is not None and _contested(event)}
        put_out += bool(refused)
        assert list(in_the_end(history)) == [], f"timeline {seed}"
        if split and put_out and seed >= sizes.MEMBERSHIP // 2:
            break
    assert split > 0
    assert put_out > 0


def _contested(event: events.AnyEvent) -> bool:
    return isinstance(event, events.SaveFailed) and event.error.name == "ERROR_QUORUM_OWNER_ALIVE"


# --- regroup, by itself ---------------------------------------------------------------------------------------------

NODES = ("A", "B", "C", "D", "E")


@st.composite
def hearings(draw: st.DrawFn) -> Hearing:
    """Who of the nodes hears whom: anything goes."""
    pairs = [(one, other) for one in NODES for other in NODES if one != other]
    return frozenset(draw(st.sets(st.sampled_from(pairs))))


@given(heard=hearings(), owner=st.sampled_from((None, *NODES)))
def test_survivors_are_fully_connected_and_disjoint(heard: Hearing, owner: str | None) -> None:
    """ "Survivors must be fully connected" (Vogels et al., FTCS 1998; fact 76)."""
    found = sides(NODES, heard, owner)
    for side in found:
        assert all((one, other) in heard for one in side.survivors for other in side.survivors if one != other)
    everybody = [node for side in found for node in (*side.survivors, *side.pruned)]
    assert sorted(everybody) == list(NODES)


@given(heard=hearings(), owner=st.sampled_from(NODES))
def test_the_owner_of_the_disk_survives(heard: Hearing, owner: str) -> None:
    """ "The survivors must contain the quorum owner" (fact 76): pruning never puts it out."""
    assert any(owner in side.survivors for side in sides(NODES, heard, owner))


@given(heard=hearings())
def test_pruning_keeps_the_largest_connected_set(heard: Hearing) -> None:
    """No larger set of nodes hears each other, both ways (assumed; by counting all of them)."""
    both = {pair for pair in heard if pair[::-1] in heard}
    subsets = [[node for bit, node in enumerate(NODES) if number >> bit & 1] for number in range(1, 2 ** len(NODES))]
    fitting = [each for each in subsets if all((a, b) in both for a in each for b in each if a != b)]
    assert len(find_best_clique(NODES, heard, None)) == max(map(len, fitting))


# --- clauses --------------------------------------------------------------------------------------------------------

THREE = """
scenario: three nodes on two networks
cluster:
  nodes: [N1, N2, N3]
  networks: {Private: {role: internal}, Public: {role: PUBLIC}}
  groups: {Group: {preferred_owners: [N2], resources: {Service: {}}}}
steps:
STEPS
until: 3min
"""


def history_of(steps: str, public: str = "mixed") -> tuple[events.AnyEvent, ...]:
    lines = "\n".join(f"  - {{{step}}}" for step in steps.strip().splitlines())
    return run_once(failsim.loads(THREE.replace("STEPS", lines).replace("PUBLIC", public))).history


def logged(history: tuple[events.AnyEvent, ...], number: int) -> list[tuple[float, str | None]]:
    return [(event.at / 1e6, event.node) for event in history if getattr(event, "event_id", 0) == number]


def views(history: tuple[events.AnyEvent, ...]) -> list[tuple[float, tuple[str, ...]]]:
    return [(event.at / 1e6, event.members) for event in history if isinstance(event, events.View)]


def test_two_missed_heartbeats_on_one_network_are_only_logged() -> None:
    """KB 892422: event 1123 after 2.4 s, 1122 when it is heard again; the other network carries on (fact 74)."""
    history = history_of("at: 10s, fault: partition, between: [[N1], [N2, N3]], network: Private, for: 20s")
    lost, back = logged(history, 1123), logged(history, 1122)
    assert {at for at, _ in lost} == {12.0}
    assert {at for at, _ in back} == {30.0 + 1.2}
    assert len(lost) == len(back) == 4
    assert views(history) == []


def test_node_is_lost_only_when_all_internal_networks_fail() -> None:
    """A network for clients alone is monitored, and does not count (KB 892422)."""
    cut = "at: 10s, fault: partition, between: [[N1, N3], [N2]], network: Private"
    assert views(history_of(cut)) == []
    assert views(history_of(cut, public="client")) == [(16.8, ("N1", "N3"))]


def test_node_that_cannot_send_is_pruned() -> None:
    """A one-way cut is no hearing: the node hears of the regroup, and that it is none of it."""
    history = history_of("at: 10s, fault: partition, between: [[N1], [N2]], one_way: true")
    down = [(event.at / 1e6, event.node) for event in history if isinstance(event, events.NodeState)]
    assert down == [(16.8, "N2")]
    assert views(history) == [(16.8, ("N1", "N3"))]


def test_node_that_cannot_receive_loses_arbitration() -> None:
    """The other way round it hears of nothing, and finds out at the disk (fact 78, KB 176320)."""
    history = history_of("at: 10s, fault: partition, between: [[N2], [N1, N3]], one_way: true")
    down = [(event.at / 1e6, event.node) for event in history if isinstance(event, events.NodeState)]
    assert down == [(26.8, "N2")]


def test_constant_delay_is_detected_by_its_initial_gap() -> None:
    """Heartbeats that are all late by the same time come as regularly as before."""
    assert views(history_of("at: 10s, fault: network-delay, by: 5s")) == []
    assert logged(history_of("at: 10s, fault: network-delay, by: 5s"), 1123) != []
    assert views(history_of("at: 10s, fault: network-delay, by: 9s")) != []


def test_interrupted_challenger_restarts_its_wait() -> None:
    """Of two challengers the first does not profit by the bus reset of the second (assumed; found by timeline 120)."""
    history = history_of(
        """
        at: 3s, fault: partition, between: [[N1, N3], [N2]]
        at: 11s, fault: partition, between: [[N1], [N3]]
        """
    )
    owners = {event.owner for event in history if isinstance(event, events.QuorumOwner)}
    assert owners <= {"N1"}
    assert [event.node for event in history if isinstance(event, events.NodeState)] == ["N3", "N2"]


def test_an_evicted_node_is_out_of_every_view() -> None:
    """Up or paused it is not evicted (ERROR_CANT_EVICT_ACTIVE_NODE); down it is, and does not join again (5009)."""
    history = history_of(
        """
        at: 5s, do: cluster node N3 /evict
        at: 10s, do: cluster node N3 /pause
        at: 12s, do: cluster node N3 /evict
        at: 14s, fault: crash, node: N3
        at: 15s, do: cluster node N3 /evict
        at: 30s, do: cluster node N3 /evict
        at: 40s, fault: boot, node: N3
        """
    )
    status = [event.status for event in history if isinstance(event, events.Command) and "/evict" in event.text]
    assert status == [5009, 5009, 5009, 0]
    assert views(history)[-1][1] == ("N1", "N2")


def test_group_without_a_host_waits_for_an_eligible_node() -> None:
    """A paused node takes it where nobody else is left, and brings it online once it may (CMRP 3.1.4.1.70).

    Here the other paused node is resumed first, and can host it before the one that keeps it.
    """
    history = history_of(
        """
        at: 5s, do: cluster node N1 /pause
        at: 6s, do: cluster node N3 /pause
        at: 10s, fault: crash, node: N2
        at: 60s, do: cluster node N3 /resume
        """
    )
    owners = [(event.at / 1e6, event.owner) for event in history if isinstance(event, events.GroupOwner)]
    assert [owner for _, owner in owners] == ["N1", "N3"]
    assert owners[0][0] < 60 == owners[1][0]
    online = [(event.at / 1e6, event.node) for event in history if isinstance(event, events.ResourceState)]
    assert [each for each in online if 10 < each[0] < 60] == []
