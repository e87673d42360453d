"""Drains, failback, anti-affinity, priorities, forced quorum and command results against the independent reference."""

from __future__ import annotations

from collections import Counter
from functools import cache

import pytest

from tests.reference.compare_operations import find_difference, observe
from tests.reference.operations import RULES
from tests.reference.presence import OutOfScopeError
from tests.reference.workdays import generate, to_yaml
from tests.support.regressions import each_regression

SAMPLE = {
    0: ("failback on resume", "preferred owners"),
    7: ("dependencies",),
    13: ("drain", "failback", "failback policy on resume", "anti-affinity", "priority order", "no auto start"),
    22: ("forced quorum", "possible owners", "failed move"),
    35: ("stop below quorum", "pending role"),
    36: ("forced drain", "paused node", "waiting role"),
    39: ("prevent quorum",),
    41: ("enforced anti-affinity", "failed start", "failed pause", "failed resume", "failed change of owners"),
    69: ("drain target", "failed drain", "failback window"),
    183: ("forced database",),
}
"""Seeds, each with rules that decide its outcome. After a change of the generator, `deciding_rules` finds new ones."""


@cache
def sampled(seed):
    timeline = generate(seed)
    return timeline, observe(timeline)


def assert_agreement(timeline, observed):
    difference = find_difference(timeline, observed)
    assert not difference, f"{difference}\n\n{to_yaml(timeline)}"


def deciding_rules(timeline, observed, rules=RULES):
    """The rules without which the reference disagrees with failsim."""
    for rule in rules:
        try:
            if find_difference(timeline, observed, ignored=rule):
                yield rule
        except OutOfScopeError:  # without a rule of quorum, the timeline can lead to a second cluster
            continue


@pytest.mark.parametrize("seed", SAMPLE)
def test_reference_agrees_on_operations(seed):
    assert_agreement(*sampled(seed))


@pytest.mark.parametrize("rule", RULES)
def test_comparison_finds_a_planted_bug(rule):
    [seed] = (seed for seed, rules in SAMPLE.items() if rule in rules)
    assert find_difference(*sampled(seed), ignored=rule)


@pytest.mark.slow
@each_regression("operations")
def test_scenarios_that_exposed_a_bug_in_the_simulator(stored) -> None:
    assert_agreement(stored, observe(stored))


@pytest.mark.long
def test_generator_reaches_every_rule():
    missing = set(RULES)
    for timeline, observed in map(sampled, range(1_000, 2_000)):
        if not find_difference(timeline, observed):
            missing -= set(deciding_rules(timeline, observed, missing))
        if not missing:
            break
    assert not missing


def check_seed(seed: int) -> Counter[str]:
    timeline = generate(seed)
    assert_agreement(timeline, observe(timeline))
    return Counter(act["kind"] for step in timeline["steps"] for act in step)
