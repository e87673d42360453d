"""Availability against the independent reference, on random scenarios with votes, sites and forced quorum."""

from __future__ import annotations

from collections import Counter
from copy import deepcopy

import pytest

import failsim
from tests import sizes
from tests.reference.disasters import generate, to_yaml
from tests.reference.recovery import RecoveryModel
from tests.reference.timeline import Timeline
from tests.reference.votes import WITNESS
from tests.support.regressions import each_regression
from tests.support.runs import run_plainly

BATCHES = 8

MIX = {
    "quorum lost": 0.2,
    "quorum lost while a node runs": 0.2,
    "quorum kept": 0.2,
    "five nodes": 0.3,
    "NodeAndDiskMajority": 0.2,
    "NodeAndFileShareMajority": 0.2,
    "witness in a site": 0.2,
    "site split": 0.1,
    "site outage": 0.1,
    "forced quorum took effect": 0.1,
    "arbitration": 0.05,
    "automatic restart": 0.05,
    "votes adjusted": 0.2,
    "failover": 0.2,
    "frozen node": 0.1,
}
"""The least share of the scenarios that has each feature."""


def simulated(timeline: Timeline) -> RecoveryModel:
    model = RecoveryModel(timeline)
    model.run()
    return model


def differences(model: RecoveryModel) -> list[str]:
    try:
        run = run_plainly(failsim.loads(to_yaml(model.t)))
    except AssertionError as error:  # report it with its seed
        return [f"the simulator failed: {error}"]
    return model.availability.differences(run.availability)


def features(model: RecoveryModel) -> set[str]:
    """The features of the scenario and of the reference's run."""
    timeline, availability = model.t, model.availability
    has = {
        "quorum lost": bool(availability.quorum.outages),
        "quorum kept": not availability.quorum.outages,
        "five nodes": len(timeline["nodes"]) == 5,
        "witness in a site": any(WITNESS in site for site in timeline["sites"].values()),
        "site split": any("between" in act for act in timeline["acts"]),
        "site outage": any(act["kind"] == "crash" and "site" in act for act in timeline["acts"]),
        "failover": any(availability.failovers.values()),
    }
    outages = (each for role in availability.roles.values() for each in role.outages)
    causes = {f"outage: {' or '.join(availability.causes(each))}" for each in outages}
    return {timeline["quorum"]["model"], *model.features, *causes, *(name for name in has if has[name])}


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(BATCHES))
def test_reference_agrees_on_availability(batch: int) -> None:
    for seed in range(batch, sizes.DISASTERS, BATCHES):
        assert not differences(simulated(generate(seed))), f"seed {seed}"


@each_regression("outages")
def test_scenarios_that_exposed_a_bug(stored) -> None:
    assert not differences(simulated(stored))


def test_generator_has_the_required_mix() -> None:
    number = max(sizes.DISASTERS, 150)
    counts = Counter(name for seed in range(number) for name in features(simulated(generate(seed))))
    assert not {name: counts[name] / number for name, least in MIX.items() if counts[name] < least * number}


@pytest.mark.parametrize("witness", ["NodeAndFileShareMajority", "NodeAndDiskMajority"])
def test_reference_agrees_after_a_new_owner_retries_the_witness(witness):
    """Random timelines rarely last beyond a retry. Here, the last failover needs no arbitration because of one."""
    acts = {
        10: {"kind": "witness-offline"},
        60: {"kind": "crash", "nodes": ["N1"]},
        200: {"kind": "witness-online"},
        300: {"kind": "move", "group": "G", "node": "N3"},
        1100: {"kind": "crash", "nodes": ["N3"]},
    }
    timeline = generate(0) | {
        "nodes": ["N1", "N2", "N3", "N4"],
        "release": "2022",
        "quorum": {"model": witness, "dynamic": False},
        "sites": {"East": ["N1", "N2"], "West": ["N3", "N4"]},
        "groups": {"G": {"preferred": [], "resources": ["R"]}},
        "acts": [{"at": second * 1_000_000 + 137, "label": f"a{second}", **act} for second, act in acts.items()],
        "until": 1_200_000_000,
    }
    timeline["resources"] = {"R": timeline["resources"]["R"]}
    timeline["registry"] = {node: deepcopy(timeline["registry"]["N1"]) for node in timeline["nodes"]}
    model = RecoveryModel(timeline)
    model.run()
    assert "arbitration" not in model.features
    assert differences(model) == []


def check_seed(seed: int) -> Counter[str]:
    model = simulated(generate(seed))
    found = differences(model)
    assert not found, "\n".join(found)
    return Counter(sorted(features(model)))
