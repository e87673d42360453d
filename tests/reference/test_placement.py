"""Placement against the independent reference: owners and availability on random clusters with fault domains."""

from __future__ import annotations

from collections import Counter

import pytest

import failsim
from failsim.history.events import GroupOwner
from tests import sizes
from tests.reference.disasters import to_yaml
from tests.reference.placement import RULES, PlacementModel
from tests.reference.stretched import generate
from tests.reference.timeline import Timeline
from tests.support.regressions import each_regression
from tests.support.runs import run_plainly

BATCHES = 4


def simulated(timeline: Timeline, ignored: str | None = None) -> PlacementModel:
    model = PlacementModel({**timeline, "ignored": ignored})
    model.run()
    return model


def differences(model: PlacementModel) -> list[str]:
    try:
        run = run_plainly(failsim.loads(to_yaml(model.t)))
    except AssertionError as error:  # report it with its seed
        return [f"the simulator failed: {error}"]
    found = model.availability.differences(run.availability)
    for role, expected in model.owners.items():
        owners = [(each.at, each.owner) for each in run.history if isinstance(each, GroupOwner) and each.group == role]
        if owners != expected:
            found.append(f"owners of {role}: simulator {owners}, reference {expected}")
    return found


def outcome(model: PlacementModel) -> object:
    roles = {role: uptime.outages for role, uptime in model.availability.roles.items()}
    return model.owners, roles, model.availability.quorum.outages


def deciding_rules(seed: int) -> list[str]:
    """The rules without which the reference has other owners or outages."""
    expected = outcome(simulated(generate(seed)))
    return [rule for rule in RULES if outcome(simulated(generate(seed), rule)) != expected]


@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_on_placement(batch: int) -> None:
    for seed in range(batch, sizes.PLACEMENTS, BATCHES):
        assert not differences(simulated(generate(seed))), f"seed {seed}"


@each_regression("placement")
def test_scenarios_that_exposed_a_bug(stored) -> None:
    assert not differences(simulated(stored))


@pytest.mark.long
def test_every_rule_decides_some_scenarios() -> None:
    assert {rule for seed in range(100) for rule in deciding_rules(seed)} == set(RULES)


def check_seed(seed: int) -> Counter[str]:
    found = differences(simulated(generate(seed)))
    assert not found, "\n".join(found)
    return Counter(deciding_rules(seed))
