"""Skipping heartbeats on a lossy network changes no history, and the run's choices still replay it."""

from random import Random

import pytest

import failsim
from failsim.driver import run as driver
from failsim.driver.core.choices import PinnedSource
from failsim.explore.runs.rerun import run_scenario
from tests.sizes import LOSSY_RUNS

OTHER_STEPS = (
    "fault: crash, node: A, for: 40s",
    "fault: freeze, node: B, for: 3s",
    "fault: freeze, node: A, for: 30s",
    "fault: partition, between: [[A], [B]], for: 4s",
    "fault: partition, between: [[A], [B]], network: Private, for: 30s",
    "fault: network-delay, by: 3s",
    "fault: network-loss, share: 99%, for: 3s",
    "fault: network-loss, share: 70%, network: Private, for: 1min",
    "on: B, do: '(Get-Cluster).SameSubnetThreshold = 3'",
)


def make_scenario(rng):
    release = rng.choice(("2003", "2012", "2022"))
    others = [step for step in OTHER_STEPS if release != "2003" or "fault" in step]
    steps = [f"{{at: {rng.randrange(2, 400) * 500}ms, {step}}}" for step in rng.sample(others, rng.randrange(4))]
    steps.append(f"{{at: 1s, fault: network-loss, share: {rng.choice((5, 20, 35, 60))}%}}")
    return failsim.loads(f"""
scenario: Lossy
cluster:
  release: {release}
  nodes: {rng.choice(("[A, B]", "[A, B, C]"))}
  networks: {rng.choice(("{Private: {role: mixed}}", "{Private: {role: internal}, Public: {role: mixed}}"))}
  timing: {rng.choice(("{}", "{heartbeats_missed: 4}", "{heartbeat: {between: [900ms, 1300ms]}}"))}
  groups: {{Role: {{resources: {{Service: {{}}}}}}}}
steps: [{", ".join(steps)}]
{rng.choice(("", "until: 4min"))}
""")


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("seed", range(LOSSY_RUNS))
def test_history_equals_that_with_every_heartbeat(seed, monkeypatch):
    rng = Random(seed)
    monkeypatch.setattr(driver, "FIRST_SKIP", 0)
    monkeypatch.setattr(driver, "PAUSE", rng.choice((0, driver.PAUSE)))
    scenario = make_scenario(rng)
    skipping, naive = (run_scenario(scenario, seed=seed, naive=naive) for naive in (False, True))
    assert skipping.history == naive.history
    assert skipping.taken.items() <= naive.taken.items()

    for taken in (skipping.taken, naive.taken):  # a token of an earlier release has every heartbeat
        replayed = run_scenario(scenario, seed=seed, source=PinnedSource(taken), pinned=taken)
        assert (replayed.history, replayed.departure) == (naive.history, None)
