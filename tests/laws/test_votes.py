"""Quorum votes: at most one partition has quorum, regardless of earlier vote assignments."""

from __future__ import annotations

from collections.abc import Sequence

import pytest
from hypothesis import given
from hypothesis import strategies as st

from failsim.cluster.votes import (
    Model,
    QuorumConfiguration,
    VoteAssignment,
    adjust_votes,
    configured_votes,
    newest_votes,
)

NAMES = tuple(f"NODE{number}" for number in range(1, 8))
WITNESS = "witness"


@st.composite
def quorums(draw: st.DrawFn, nodes: Sequence[str]) -> QuorumConfiguration:
    dynamic = draw(st.booleans())
    return QuorumConfiguration(
        model=draw(st.sampled_from(Model)),
        dynamic=dynamic,
        dynamic_witness=dynamic and draw(st.booleans()),
        tie_breaker=dynamic and draw(st.booleans()),
        without_vote=tuple(draw(st.lists(st.sampled_from(nodes), unique=True, max_size=len(nodes) - 1))),
        lower_priority=draw(st.none() | st.sampled_from(nodes)),
    )


@st.composite
def histories(draw: st.DrawFn) -> tuple[QuorumConfiguration, tuple[str, ...], list[tuple[dict[str, int], int]]]:
    """A cluster, and how its nodes fall apart and come together: each one's side (0: it is down), and the witness's."""
    nodes = NAMES[: draw(st.integers(1, len(NAMES)))]
    sides = st.fixed_dictionaries({node: st.integers(0, 3) for node in nodes})
    return draw(quorums(nodes)), nodes, draw(st.lists(st.tuples(sides, st.integers(0, 3)), max_size=12))


@given(histories(), st.integers(0, 6))
def test_at_most_one_side_has_quorum(
    history: tuple[QuorumConfiguration, tuple[str, ...], list[tuple[dict[str, int], int]]], chance: int
) -> None:
    """Each side decides by the newest votes that any of it knows; only one that has quorum agrees on others."""
    quorum, nodes, splits = history
    known: dict[str, VoteAssignment] = dict.fromkeys((*nodes, WITNESS), configured_votes(quorum, nodes))
    for sides, with_witness in splits:
        quorate = []
        for side in (1, 2, 3):
            present = [node for node in nodes if sides[node] == side]
            witness = with_witness == side and quorum.has_witness and bool(present)
            if not present:
                continue
            votes = newest_votes(known[each] for each in (*present, *([WITNESS] if witness else ())))
            if votes.suffice(present, witness):
                quorate.append((present, witness, votes))
        assert len(quorate) <= 1, f"{quorate} all have quorum"
        for present, witness, votes in quorate:
            agreed = adjust_votes(quorum, nodes, votes, present, witness)
            if agreed.lots and agreed.lots != votes.lots:
                agreed = agreed.without(agreed.lots[chance % len(agreed.lots)])
            assert agreed.suffice(present, witness), f"{present} agree on {agreed}, by which they have none"
            known |= dict.fromkeys((*present, *([WITNESS] if witness else ())), agreed)


@given(histories())
def test_surviving_quorum_overlaps_the_last_agreement(
    history: tuple[QuorumConfiguration, tuple[str, ...], list[tuple[dict[str, int], int]]],
) -> None:
    """A survivor knows the newest votes, so it has the newest database, or its witness knows of one."""
    quorum, nodes, splits = history
    known: dict[str, VoteAssignment] = dict.fromkeys((*nodes, WITNESS), configured_votes(quorum, nodes))
    for sides, with_witness in splits:
        for side in (1, 2, 3):
            present = [node for node in nodes if sides[node] == side]
            witness = with_witness == side and quorum.has_witness and bool(present)
            heard = (*present, *([WITNESS] if witness else ()))
            if not present:
                continue
            votes = newest_votes(known[each] for each in heard)
            if votes.suffice(present, witness):
                assert votes.agreed == newest_votes(known.values()).agreed
                known |= dict.fromkeys(heard, adjust_votes(quorum, nodes, votes, present, witness))


def run_down(
    quorum: QuorumConfiguration, nodes: Sequence[str], gone: Sequence[str], *, witness: bool = True
) -> list[set[str]]:
    """Who has a vote after each of these has gone, one by one; `witness` among them where it has one."""
    votes, members, found = configured_votes(quorum, nodes), list(nodes), []
    votes = adjust_votes(quorum, nodes, votes, members, witness)
    for node in gone:
        members.remove(node)
        assert votes.suffice(members, witness), f"{members} have no quorum by {votes}"
        votes = adjust_votes(quorum, nodes, votes, members, witness)
        found.append({*votes.nodes, *([WITNESS] if votes.witness else ())})
    return found


def test_who_was_away_counts_by_the_votes_of_today() -> None:
    """Savill, Mastering Windows Server 2016 Hyper-V: one whose database is behind does not form a cluster with it."""
    three = NAMES[:3]
    before = configured_votes(DYNAMIC, three)
    today = adjust_votes(DYNAMIC, three, before, NAMES[:2], False)
    assert newest_votes((before, today)) == newest_votes((today, before)) == today
    assert before.suffice(("NODE1", "NODE3"), False)
    assert not newest_votes((today, before)).suffice(("NODE1", "NODE3"), False)


DYNAMIC = QuorumConfiguration(model=Model.NODE_MAJORITY, dynamic=True, dynamic_witness=True, tie_breaker=True)
WITH_DISK = QuorumConfiguration(model=Model.NODE_AND_DISK, dynamic=True, dynamic_witness=True, tie_breaker=True)


def test_four_nodes_and_a_witness_run_down_to_one_node_and_the_witness() -> None:
    """askcore 2016-03-21: the nodes are taken down one by one; two of the last three votes are still needed then."""
    found = run_down(WITH_DISK, NAMES[:4], ("NODE4", "NODE3", "NODE2"))
    assert found == [
        {"NODE1", "NODE2", "NODE3"},
        {"NODE1", "NODE2", WITNESS},
        {"NODE1", "NODE2", WITNESS},
    ]


def test_a_last_node_that_loses_its_witness_has_no_quorum() -> None:
    """askcore 2016-03-21: "the cluster will not continue running"."""
    votes = adjust_votes(WITH_DISK, NAMES[:2], configured_votes(WITH_DISK, NAMES[:2]), ("NODE1",), True)
    assert votes.suffice(("NODE1",), True)
    assert not votes.suffice(("NODE1",), False)


def test_without_a_witness_the_last_man_stands() -> None:
    """Five nodes, stopped one by one: the highest number of the last two casts the one vote (rssing article3122)."""
    found = run_down(DYNAMIC, NAMES[:5], ("NODE2", "NODE3", "NODE4", "NODE1"), witness=False)
    assert found[-2:] == [{"NODE5"}, {"NODE5"}]


def test_of_two_nodes_without_a_witness_only_one_may_fail() -> None:
    """dbi-services, minimal configurations II: the node that has the vote survives the other, not the other way."""
    votes = adjust_votes(DYNAMIC, NAMES[:2], configured_votes(DYNAMIC, NAMES[:2]), NAMES[:2], False)
    assert votes.suffice(("NODE2",), False)
    assert not votes.suffice(("NODE1",), False)


def test_graceful_shutdown_transfers_the_vote() -> None:
    """dbi-services, minimal configurations II: one that is shut down gracefully gives its vote to the other."""
    both = adjust_votes(DYNAMIC, NAMES[:2], configured_votes(DYNAMIC, NAMES[:2]), NAMES[:2], False)
    assert adjust_votes(DYNAMIC, NAMES[:2], both, ("NODE1",), False).nodes == {"NODE1"}


def test_rejoining_node_regains_its_vote() -> None:
    """Savill, Mastering Windows Server 2016 Hyper-V: "When a node joins the cluster, it gets its vote back."""
    three, two = NAMES[:3], NAMES[:2]
    left = adjust_votes(DYNAMIC, three, configured_votes(DYNAMIC, three), two, False)
    assert left.nodes == {"NODE2"}
    assert adjust_votes(DYNAMIC, three, left, three, False).nodes == set(three)


def test_lower_quorum_priority_node_loses_its_vote_first() -> None:
    """LowerQuorumPriorityNodeID (dizdarevic.ba 2013-10)."""
    quorum = QuorumConfiguration(model=Model.NODE_MAJORITY, dynamic=True, tie_breaker=True, lower_priority="NODE3")
    assert adjust_votes(quorum, NAMES[:4], configured_votes(quorum, NAMES[:4]), NAMES[:4], False).nodes == {
        "NODE1",
        "NODE2",
        "NODE4",
    }


def test_votes_are_stable_while_membership_is_unchanged() -> None:
    """Another agreement among them draws no lots; one among others does, whoever had none before."""
    four = NAMES[:4]
    drawn = adjust_votes(DYNAMIC, four, configured_votes(DYNAMIC, four), four, False).without("NODE3")
    assert adjust_votes(DYNAMIC, four, drawn, four, False) is drawn
    three = adjust_votes(DYNAMIC, four, drawn, NAMES[:3], False)
    assert (three.nodes, three.lots) == (set(NAMES[:3]), ())
    assert adjust_votes(DYNAMIC, four, three, four, False).held == (frozenset(NAMES[1:4]), False)


def test_a_node_without_weight_is_never_given_a_vote() -> None:
    """MSDN nodes-nodeweight; "dynamic quorum can't give it a vote" (windowsitpro 2013-06-17)."""
    quorum = QuorumConfiguration(model=Model.NODE_MAJORITY, dynamic=True, tie_breaker=True, without_vote=("NODE3",))
    assert configured_votes(quorum, NAMES[:3]).nodes == {"NODE1", "NODE2"}
    assert "NODE3" not in adjust_votes(quorum, NAMES[:3], configured_votes(quorum, NAMES[:3]), NAMES[:3], False).nodes


@pytest.mark.parametrize(
    ("model", "nodes", "witness", "suffices"),
    [
        (Model.NODE_MAJORITY, 2, False, False),
        (Model.NODE_MAJORITY, 3, False, True),
        (Model.NODE_AND_DISK, 2, False, False),
        (Model.NODE_AND_DISK, 2, True, True),
        (Model.NODE_AND_SHARE, 2, True, True),
        (Model.NODE_AND_SHARE, 3, False, True),
        (Model.DISK_ONLY, 1, True, True),
        (Model.DISK_ONLY, 4, False, False),
    ],
)
def test_half_of_the_votes_is_not_enough(model: Model, nodes: int, witness: bool, suffices: bool) -> None:
    """Of four nodes, by Set-ClusterQuorum's models, without dynamic quorum; `DiskOnly`: the disk alone decides."""
    votes = configured_votes(QuorumConfiguration(model=model), NAMES[:4])
    assert votes.suffice(NAMES[:nodes], witness) is suffices
