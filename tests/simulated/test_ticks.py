"""Skipping heartbeats that have no effect leaves the history byte-identical."""

from __future__ import annotations

from unittest.mock import patch

import pytest
import simpy

import failsim
from failsim.history import events
from failsim.history.jsonl import to_lines
from failsim.scenario.model import Scenario
from failsim.simulated.run import run
from tests import sizes
from tests.library import NAMES, scenario
from tests.reference.timeline import generate, to_yaml, with_policies


def same_in_both(plan: Scenario, seed: int | None) -> bool:
    return to_lines(run(plan, seed=seed)[0]) == to_lines(run(plan, seed=seed, naive=True)[0])


@pytest.mark.sampled(first=20)
@pytest.mark.parametrize("name", NAMES)
def test_skipping_heartbeats_preserves_library_histories(name: str) -> None:
    assert all(same_in_both(scenario(name), seed) for seed in (None, 1, 2))


@pytest.mark.parametrize("batch", range(4))
def test_skipping_heartbeats_preserves_random_histories(batch: int) -> None:
    for number in range(batch, sizes.TICKS, 4):
        plan = failsim.loads(to_yaml((generate, with_policies)[number // 4 % 2](number)))
        assert same_in_both(plan, None), f"timeline {number}"
        assert same_in_both(plan, number), f"timeline {number}, seeded"


def simulated(plan: Scenario, *, naive: bool) -> int:
    """How many events SimPy takes in a run."""
    count = 0
    step = simpy.Environment.step

    def counted(self: simpy.Environment) -> None:
        nonlocal count
        count += 1
        step(self)

    with patch.object(simpy.Environment, "step", counted):
        run(plan, naive=naive)
    return count


QUIET = """
scenario: Nothing happens
cluster:
  nodes: [NODE1, NODE2]
  groups: {Group: {resources: {Service: {checkpoints: ['SOFTWARE\\Service']}}}}
registry: {all: {HKLM\\SOFTWARE\\Service: {Port: 80}}}
until: UNTIL
"""


def test_idle_time_simulates_no_extra_heartbeats() -> None:
    hour, year = (failsim.loads(QUIET.replace("UNTIL", until)) for until in ("1h", "365d"))
    assert simulated(year, naive=False) == simulated(hour, naive=False) == 0
    ticks = 2 * 3600 / 1.2 + 3600 / 3 + 3600 / 5 + 3600 / 60  # of nodes, disk and service
    assert simulated(hour, naive=True) == ticks


CRASH = """
scenario: A node dies AT
cluster:
  nodes: [NODE1, NODE2]
  groups: {Group: {preferred_owners: [NODE2], resources: {Service: {}}}}
steps:
  - {at: AT, fault: crash, node: NODE2}
until: 60s
"""


@pytest.mark.parametrize(("at", "noticed"), [("10s", 16.8), ("10800ms", 18.0), ("10799ms", 16.8), ("10801ms", 18.0)])
def test_node_is_lost_after_six_missed_heartbeats(at: str, noticed: float) -> None:
    """KB 892422: heartbeats every 1.2 s, six missed; one that comes at the instant of the crash has come."""
    plan = failsim.loads(CRASH.replace("AT", at))
    for naive in (False, True):
        owners = [event for event in run(plan, naive=naive)[0] if isinstance(event, events.GroupOwner)]
        assert [event.at / 1_000_000 for event in owners] == [noticed]


FLICKER = """
scenario: The quorum disk is gone for less than a renewal
cluster:
  nodes: [NODE1, NODE2]
  groups: {Group: {resources: {Service: {}}}}
steps:
  - {at: 10s, fault: quorum-offline}
  - {at: AGAIN, fault: quorum-online}
until: 60s
"""


@pytest.mark.parametrize(("again", "stops"), [("11900ms", False), ("12100ms", True)])
def test_fault_repaired_before_reservation_renewal_is_not_detected(again: str, stops: bool) -> None:
    """The reservation is renewed every 3 s (fact 78): at 12 s here."""
    plan = failsim.loads(FLICKER.replace("AGAIN", again))
    assert same_in_both(plan, None)
    down = [event for event in run(plan)[0] if isinstance(event, events.NodeState) and event.state == "Down"]
    assert bool(down) is stops


@pytest.mark.parametrize(
    "steps",
    [
        "{at: 7s, fault: fail, resource: Service}",
        "{at: 7s, fault: hang, resource: Service}",
        "{at: 3s, fault: freeze, node: NODE1, for: 3s}, {at: 4s, fault: fail, resource: Service}",
        "{at: 3s, fault: crash, node: NODE1}, {at: 90s, fault: fail, resource: Service}",
    ],
)
def test_deferred_poll_finds_a_failure_at_the_same_time(steps: str) -> None:
    text = QUIET.replace("resources: {Service: {", "resources: {Service: {detects_hang: true, ")
    plan = failsim.loads(text.replace("until: UNTIL", f"until: 5min\nsteps: [{steps}]"))
    assert any(isinstance(each, events.ResourceState) and each.state == "Failed" for each in run(plan)[0])
    assert same_in_both(plan, None)
