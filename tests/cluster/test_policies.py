"""Exact event times of the resource and group policy scenarios, with and without heartbeat skipping."""

from __future__ import annotations

import pytest

from failsim.history import events
from failsim.simulated.run import run
from tests.cluster.policies import STORIES, describe_history
from tests.library import scenario
from tests.support.runs import run_once


@pytest.mark.parametrize("name", STORIES)
def test_a_policy_acts_as_documented(name: str) -> None:
    story = STORIES[name]
    assert describe_history(run(story.scenario())[0]) == story.tells


@pytest.mark.sampled(one_in=4)
@pytest.mark.slow
@pytest.mark.parametrize("name", STORIES)
def test_skipping_heartbeats_preserves_policy_histories(name: str) -> None:
    plan = STORIES[name].scenario()
    for seed in (None, 1):
        assert run(plan, seed=seed)[0] == run(plan, seed=seed, naive=True)[0]


def test_wrong_port_fails_the_service_four_times_per_failover() -> None:
    """Three restarts, then a failover, which is allowed ten times within six hours (facts 65, 67, 68)."""
    found = run_once(scenario("ping-pong"))
    deaths = [event for event in found.history if isinstance(event, events.ProcessEnded) and event.misfit is not None]
    assert len([death for death in deaths if death.at < 300_000_000]) == (10 + 1) * (3 + 1)
    assert {death.node for death in deaths} == {"NODE1", "NODE2"}
    story = " ".join(found.writes["mistake"].why)
    assert "Spooler failed 45 times on NODE1 and NODE2 because this value must be 1 to 65535" in story


def test_advice_repairs_a_service_that_cannot_come_online() -> None:
    """KB 912397: remove the checkpoint, repair, add it again."""
    advice = run_once(scenario("ping-pong")).writes["repair"].advice
    assert [line.split(" ")[0] for line in advice] == ["cluster", "reg", "cluster"]
    assert "/removecheckpoints" in advice[0]
    assert "/addcheckpoints" in advice[2]
