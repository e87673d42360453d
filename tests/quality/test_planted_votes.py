"""Mistakes in how votes are counted and witnesses held, each planted on purpose, and what catches it."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from types import ModuleType
from typing import Any

import pytest
from hypothesis import Phase, settings
from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.cluster import effects, majority, membership, quorum, reservation, transitions, votes
from failsim.cluster.majority import QuorumStatus
from failsim.cluster.membership import WatchWitness
from failsim.cluster.reservation import DiskReservation
from failsim.cluster.state import ClusterState
from failsim.cluster.votes import QuorumConfiguration, VoteAssignment, adjust_votes, configured_votes
from failsim.driver import interpreter
from failsim.driver.handlers import global_updates, images
from failsim.driver.handlers import membership as carried
from tests.cluster import test_generations
from tests.laws import test_reservation, test_votes
from tests.library import scenario, variants
from tests.support.planted_bugs import scenario_fails

Break = Callable[[pytest.MonkeyPatch], None]


def put(name: str, value: Any, *places: Any) -> Break:
    def broken(patch: pytest.MonkeyPatch) -> None:
        for place in places:
            patch.setattr(place, name, value)

    return broken


def nothing(*_: object) -> Op[None]:
    yield from ()


def half_is_enough(self: VoteAssignment, nodes: Any, witness: bool) -> bool:
    return 2 * self.held_by(nodes, witness) >= self.total


def witness_always_counts(self: VoteAssignment, nodes: Any, witness: bool) -> int:
    return len(self.nodes & set(nodes)) + self.witness


def oldest(known: Iterable[VoteAssignment]) -> VoteAssignment:
    return min(known, key=lambda each: each.agreed)


def below_three(
    quorum: QuorumConfiguration, nodes: Any, before: VoteAssignment, members: Any, witness: bool
) -> VoteAssignment:
    """A last node takes the votes of the second and of the witness, as if there were none."""
    only = [each for each in nodes if each in members]
    if quorum.dynamic and len(only) == 1:
        return VoteAssignment(frozenset(only), witness=False, agreed=before.agreed + 1)
    return adjust_votes(quorum, nodes, before, members, witness)


def without_members(
    quorum: QuorumConfiguration, nodes: Any, before: VoteAssignment, members: Any, witness: bool
) -> VoteAssignment:
    """A node that has left keeps its vote."""
    return adjust_votes(quorum, nodes, before, nodes, witness)


def stays_even(
    quorum: QuorumConfiguration, nodes: Any, before: VoteAssignment, members: Any, witness: bool
) -> VoteAssignment:
    """No member gives up its vote to break a tie."""
    found = adjust_votes(quorum, nodes, before, members, witness)
    return replace(found, nodes=found.nodes | (set(members) - set(quorum.without_vote)), lots=())


def counted_twice(quorum: QuorumConfiguration, nodes: Any) -> VoteAssignment:
    """A node whose NodeWeight is 0 has a vote all the same."""
    return configured_votes(replace(quorum, without_vote=()), nodes)


def preempted_unregistered(disk: DiskReservation, node: str) -> DiskReservation:
    return DiskReservation(frozenset({node}), node)


def undefended(disk: DiskReservation) -> DiskReservation:
    return disk


MISTAKES: dict[str, tuple[Break, set[str]]] = {
    "half of the votes is enough": (
        put("suffice", half_is_enough, VoteAssignment),
        {"test_half_of_the_votes_is_not_enough", "test_at_most_one_side_has_quorum"},
    ),
    "the witness votes for both sides": (
        put("held_by", witness_always_counts, VoteAssignment),
        {"test_at_most_one_side_has_quorum", "share-gone"},
    ),
    "who was away decides by the votes it knew": (
        put("newest_votes", oldest, votes, transitions, majority, test_votes),
        {"test_who_was_away_counts_by_the_votes_of_today"},
    ),
    "votes of those that are gone stay": (
        put("adjust_votes", without_members, votes, transitions, test_votes),
        {"node-by-node", "test_without_a_witness_the_last_man_stands"},
    ),
    "an even number of votes stays even": (
        put("adjust_votes", stays_even, votes, transitions, test_votes),
        {"the-one-vote", "test_of_two_nodes_without_a_witness_only_one_may_fail"},
    ),
    "votes adjusted below three with a witness": (
        put("adjust_votes", below_three, votes, transitions, test_votes),
        {
            "test_a_last_node_that_loses_its_share_stops",
            "test_four_nodes_and_a_witness_run_down_to_one_node_and_the_witness",
        },
    ),
    "a node without weight votes": (
        put("configured_votes", counted_twice, votes, transitions, test_votes),
        {"test_a_node_without_weight_is_never_given_a_vote"},
    ),
    "a node that waits counts those that are not there": (
        put("gathered", lambda self, _: self.plan.nodes, ClusterState),
        {"test_a_node_without_a_majority_waits_until_the_others_have_started"},
    ),
    "a challenger preempts without a registration": (
        put("preempt", preempted_unregistered, reservation, carried, test_reservation),
        {"test_the_half_that_holds_the_witness_goes_on", "test_one_that_was_preempted_cannot_come_back_by_itself"},
    ),
    "the holder does not defend": (
        put("defend", undefended, reservation, carried, test_reservation),
        {"test_the_half_that_holds_the_witness_goes_on", "test_a_challenger_wins_only_what_is_not_defended"},
    ),
    "who holds the witness is not asked": (
        put("holds_witness", lambda self, nodes: self.witness_there, ClusterState),
        {"test_the_half_that_holds_the_witness_goes_on"},
    ),
    "the share's time stamp is not read": (
        put("is_behind_share", lambda *_: False, ClusterState),
        {"behind-the-share"},
    ),
    "the share is not told of a change": (
        put("with_new_revision", lambda cluster, nodes: cluster, transitions),
        {"behind-the-share"},
    ),
    "a save needs no majority": (
        put("in_majority", lambda *_: True, images),
        {"minority-gives-way"},
    ),
    "an update needs no majority": (
        put("in_majority", lambda *_: True, global_updates),
        {"test_a_minority_changes_nothing_that_the_cluster_keeps"},
    ),
    "a witness that fails keeps its vote": (
        put("run", nothing, WatchWitness),
        {"share-gone"},
    ),
    "one that leaves in order keeps its vote": (
        lambda patch: patch.setitem(interpreter.PERFORMERS, effects.AgreeOnVotes, lambda *_: None),
        {"test_a_node_that_leaves_in_order_hands_its_vote_over"},
    ),
    "those who lose the majority go on": (
        put("quorum_status", lambda *_: QuorumStatus.HELD, membership, quorum),
        {"minority-gives-way", "test_a_half_without_a_witness_is_none"},
    ),
}
"""Mistake → what it is, and what is named for it."""


def laws_in(module: ModuleType) -> dict[str, Any]:
    return {name: each for name, each in vars(module).items() if name.startswith("test_")}


TESTS = {
    **laws_in(test_votes),
    **laws_in(test_reservation),
    **{
        name: each
        for name, each in laws_in(test_generations).items()
        if not any({"name", "number", "profile"} & {*mark.args[:1]} for mark in getattr(each, "pytestmark", ()))
    },
}


def caught(name: str) -> bool:
    """Whether the test or scenario turns red."""
    # A plan keeps its initial cluster, so one that has run without this mistake, or with it, must not be reused.
    forget_library()
    try:
        return turns_red(name)
    finally:
        forget_library()


def forget_library() -> None:
    scenario.cache_clear()
    variants.cache_clear()


def turns_red(name: str) -> bool:
    if name not in TESTS:
        return scenario_fails(name)
    test = TESTS[name]
    marks = [mark for mark in getattr(test, "pytestmark", ()) if mark.name == "parametrize"]
    cases: list[dict[str, Any]] = [{}]
    for mark in marks:
        names = [mark.args[0]] if isinstance(mark.args[0], str) else list(mark.args[0])
        cases = [dict(zip(names, each if len(names) > 1 else [each], strict=True)) for each in mark.args[1]]
    with pytest.MonkeyPatch.context() as patch:
        if own := getattr(test, "_hypothesis_internal_use_settings", None):  # shrinking a failure takes seconds
            patch.setattr(test, "_hypothesis_internal_use_settings", settings(own, phases=[Phase.generate]))
        for case in cases:
            try:
                test(**case)
            except Exception:
                return True
    return False


@pytest.mark.slow
@pytest.mark.sampled(first=1)
@pytest.mark.parametrize("mistake", MISTAKES)
def test_planted_mistake_is_caught_by_its_listed_checks(mistake: str) -> None:
    plant, named = MISTAKES[mistake]
    with pytest.MonkeyPatch.context() as patch:
        plant(patch)
        missed = {name for name in named if not caught(name)}
    assert not missed, f"{missed} did not notice"
