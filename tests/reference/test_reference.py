"""The real rules against the independent reference, on random timelines."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from itertools import chain

import pytest

import failsim
from failsim.history.fates import Cause, Fate
from tests import sizes
from tests.reference.timeline import (
    Timeline,
    generate,
    to_yaml,
    with_failed_restores,
    with_offline,
    with_policies,
    with_updates,
    with_votes,
)
from tests.support.reference import differences, simulated

BATCHES = 8


@pytest.mark.parametrize("batch", range(BATCHES))
def test_the_reference_agrees(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(seed), f"seed {seed}"


@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_with_process_hangs_and_bad_configuration(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(seed, with_policies), f"seed {seed}"


@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_with_database_updates_and_membership_changes(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(seed, with_updates), f"seed {seed}"


@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_with_initially_offline_resources(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(seed, with_offline), f"seed {seed}"


@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_under_majority_quorum(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(seed, with_votes), f"seed {seed}"


@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_when_restores_of_a_shared_key_fail(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(seed, with_failed_restores), f"seed {seed}"


RARE = {
    "a dependent fails while it stops": (2853, with_policies),
    "a dependent and its dependency fail while they stop": (2174, with_policies),
    "a dependent fails after its dependency": (1042, with_policies),
    "a restart and a restore want the disk at once": (7253, with_policies),
    "a starting dependent restarts its dependency": (5396, with_offline),
    "a move ends on the same node": (1310, with_offline),
    "only an assumed checkpoint has the data": (10944, with_offline),
    "a replaced disk drops a checkpoint": (9758, with_votes),
    "a replaced disk brings back a checkpoint": (11524, with_votes),
    "a replaced disk had the only copy of a checkpoint": (942462927, with_votes),
    "a replaced disk forgets a stop": (727640047, with_votes),
    "a write error ends during a later one": (972, generate),
    "a short write error lies within a long one": (3896, generate),
    "overlapping write errors reject a database update": (949, with_updates),
    "a dependent fails after its dependency used up its restarts": (1650, with_votes),
    "two restores of a shared key fail, and one resource stops": (859272901, generate),
    "a save fails, the value is overwritten, and then the node stops": (124088969, with_votes),
    "a process hangs and then dies while it stops": (175453840, with_policies),
    "a process crashes at its start, and then its node does": (754340524, with_policies),
}


@pytest.mark.parametrize(("seed", "made"), RARE.values(), ids=RARE)
def test_reference_agrees_on_rare_timelines(seed: int, made: Callable[[int], Timeline]) -> None:
    assert not differences(seed, made)


@pytest.mark.parametrize(("seed", "made"), [(2853, with_policies), (5396, with_offline)])
def test_a_dependent_that_was_stopped_for_a_failure_starts_again(seed: int, made: Callable[[int], Timeline]) -> None:
    assert failsim.run(failsim.loads(to_yaml(made(seed)))).availability.roles["G"].online


def reached(count: int) -> Counter[str]:
    """How many writes have each fate and each cause."""
    counts: Counter[str] = Counter()
    for timeline in chain(map(generate, range(count)), map(with_offline, range(count // 4))):
        for answers in simulated(timeline).answers_by_label().values():
            for _, _, fate, cause in answers:
                counts[fate] += 1
                if cause is not None:
                    counts[f"{fate} by {cause}"] += 1
    return counts


@pytest.mark.long
def test_the_generator_reaches_every_fate_and_cause() -> None:
    counts = reached(2_000)
    assert {str(fate) for fate in Fate} <= set(counts)
    for cause in set(Cause) - {Cause.FORCED_QUORUM}:  # this generator does not force quorum
        assert counts[f"lost by {cause}"] + counts[f"stranded by {cause}"], cause


def check_seed(seed: int) -> Counter[str]:
    kinds = (generate, with_policies, with_updates, with_offline, with_votes, with_failed_restores)
    for kind in kinds:
        found = differences(seed, kind)
        assert not found, f"{kind.__name__}: {found}"
    return Counter(timelines=len(kinds))
