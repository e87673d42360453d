"""The incremental judge: copies are independent, and equal state keys give equal verdicts.

The timelines differ in the timing or commands of their first half, often reach the same state, and share their second
half.
"""

from __future__ import annotations

import random
from collections.abc import Iterator
from typing import Any

import pytest
from msgspec.structs import replace

import failsim
from failsim.cluster.profile import Profile
from failsim.judge.fates.fate import judge
from failsim.judge.findings.anomalies import anomalies
from failsim.judge.state_key import FutureEvents, state_key
from failsim.judge.tracking.monitor import Monitor, monitor_history
from failsim.simulated.run import start_run
from tests.reference.timeline import S, Timeline, generate, to_yaml
from tests.support.runs import run_once

CUT = 240 * S
WRITES = ("set", "app", "delete", "delete-key", "parameter")


def verdict(monitor: Monitor) -> object:
    """Fate and cause of each write by its name, and the kinds of anomalies."""
    judged = {course.name: judge(monitor, write) for write, course in monitor.records.items()}
    fates = tuple((name, found.fate, found.cause) for name, found in sorted(judged.items()))
    return fates, frozenset(each.kind for each in anomalies(monitor, 0))


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("seed", range(12))
def test_copied_monitor_continues_independently(seed: int) -> None:
    profile = (Profile.NT4, Profile.WSFC)[seed % 2]
    history = run_once(failsim.loads(to_yaml(generate(seed))), profile=profile).history
    history = (*history[:-1], replace(history[-1], context=None))  # the other monitors get only the events
    whole, middle = monitor_history(history), len(history) // 2
    first = Monitor(history[0])
    for event in history[1:middle]:
        first.take(event)
    other, before = first.copy(), state_key(first)
    for event in history[middle:]:
        assert other.take(event) == event
    assert (state_key(first), state_key(other), verdict(other)) == (before, state_key(whole), verdict(whole))


def variants(seed: int) -> Iterator[tuple[Timeline, int]]:
    """The timeline with a first half that differs, and how many steps that has."""
    timeline, rng = generate(seed), random.Random(f"variants {seed}")
    half = max(1, len(timeline["acts"]) // 2)
    before, after = timeline["acts"][:half], timeline["acts"][half:]
    later = CUT + 137 - (after[0]["at"] if after else 0)
    for _ in range(12):
        at, first = rng.randint(0, 20) * 1000 + 137, []
        for act in before:
            at += rng.choice((rng.randint(10, 190), rng.randint(200, 2500), rng.randint(2500, 20_000))) * 1000
            same = act["kind"] in WRITES or rng.random() < 0.5
            changed: dict[str, Any] = act if same else {"kind": "online", "resource": "R", "label": act["label"]}
            first.append({**changed, "at": at})
        yield (
            {**timeline, "acts": [*first, *({**act, "at": act["at"] + later} for act in after)], "until": CUT * 5},
            half,
        )


@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 21, 51, 60])
def test_equal_state_keys_give_equal_verdicts(seed: int) -> None:
    found: dict[object, object] = {}
    runs = 0
    for timeline, half in variants(seed):
        run = start_run(failsim.loads(to_yaml(timeline)).under(Profile.WSFC), ledger=Monitor)
        monitor = run.world.recorder.ledger
        assert isinstance(monitor, Monitor)
        while run.world.now < CUT - 20 * S:
            assert run.step()
        steps = frozenset(range(half + 1, len(timeline["acts"]) + 1))
        adds = any(act["kind"] == "add" for act in timeline["acts"][half:])
        state = state_key(monitor, FutureEvents(checkpoints=adds, steps=steps))
        run.finish()
        assert found.setdefault(state, verdict(monitor)) == verdict(monitor)
        runs += 1
    assert len(found) < runs, "no state came again"


RECONFIGURED = r"""
scenario: resources and checkpoints come and go
cluster:
  profile: wsfc
  nodes: [A, B]
  groups:
    G: {resources: {R: {checkpoints: ['SOFTWARE\Contoso\R']}}}
    H: {resources: {S: {}}}
registry: {all: {'HKLM\SOFTWARE\Contoso\R': {V: 0}, 'HKLM\SOFTWARE\Contoso\S': {V: 0}}}
steps:
  - at: 1s
    on: A
    script: |
      Set-ItemProperty HKLM:\SOFTWARE\Contoso\R V 1
      Start-Sleep 5
      Add-ClusterCheckpoint -ResourceName S -RegistryCheckpoint SOFTWARE\Contoso\S
      Remove-ClusterCheckpoint -ResourceName R -CheckpointName SOFTWARE\Contoso\R -RegistryCheckpoint -Confirm:$false
      Add-ClusterResource T -ResourceType 'Generic Service' -Group G
      Move-ClusterResource T -Group H
"""


def test_reused_parts_of_a_state_key_are_current_and_copies_keep_theirs() -> None:
    history = run_once(failsim.loads(RECONFIGURED)).history
    changes = {"Saved", "CheckpointAdded", "CheckpointRemoved", "ResourceCreated", "ResourceMoved"}
    assert changes <= {type(event).__name__ for event in history}
    monitor = Monitor(history[0])
    for event in history[1:]:
        before, earlier = state_key(monitor), monitor.copy()
        monitor.take(event)
        reused = state_key(monitor)
        monitor.key_parts.clear()
        earlier.key_parts.clear()
        assert (state_key(earlier), state_key(monitor)) == (before, reused)
