"""The real rules against the independent reference, on random timelines."""

from __future__ import annotations

from collections import Counter
from itertools import chain

import pytest

import failsim
from failsim.history.fates import Cause, Fate
from tests import sizes
from tests.reference.timeline import (
    generate,
    to_yaml,
    with_failed_restores,
    with_offline,
    with_policies,
    with_updates,
    with_votes,
)
from tests.support.reference import differences, simulated
from tests.support.regressions import each_regression, read_regressions
from tests.support.runs import run_once

BATCHES = 8


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_the_reference_agrees(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(generate(seed)), f"seed {seed}"


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_with_process_hangs_and_bad_configuration(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(with_policies(seed)), f"seed {seed}"


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_with_database_updates_and_membership_changes(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(with_updates(seed)), f"seed {seed}"


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_with_initially_offline_resources(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(with_offline(seed)), f"seed {seed}"


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_under_majority_quorum(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(with_votes(seed)), f"seed {seed}"


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_when_restores_of_a_shared_key_fail(batch: int) -> None:
    for seed in range(batch, sizes.REFERENCE, BATCHES):
        assert not differences(with_failed_restores(seed)), f"seed {seed}"


@each_regression("fates")
def test_reference_agrees_on_rare_timelines(stored) -> None:
    assert not differences(stored)


@pytest.mark.parametrize("name", ["a dependent fails while it stops", "a starting dependent restarts its dependency"])
def test_a_dependent_that_was_stopped_for_a_failure_starts_again(name: str) -> None:
    assert run_once(failsim.loads(to_yaml(read_regressions("fates")[name]))).availability.roles["G"].online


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
        found = differences(kind(seed))
        assert not found, f"{kind.__name__}: {found}"
    return Counter(timelines=len(kinds))
