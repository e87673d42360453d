"""Laws of the engine in any run: acknowledged saves hold, and every write has exactly one fate.

Runs are random timelines (crashes, moves, failing disks, damage, re-added checkpoints) of two and three nodes.
"""

from __future__ import annotations

import json

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

import failsim
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.history.fates import Cause, Fate
from failsim.judge.fixes.advice import NO_COMMAND
from failsim.registry import EMPTY, KeyPath, Registry, Win32, physical
from tests import sizes
from tests.reference.timeline import generate, to_yaml
from tests.registry.strategies import trees
from tests.support.regressions import regression
from tests.support.runs import run_once

KEY = KeyPath.parse(r"SOFTWARE\X")

scenarios = st.integers(min_value=0, max_value=10**9).map(lambda seed: to_yaml(generate(seed)))


def stored(name: str) -> str:
    return json.dumps(regression(name)["scenario"])


def run(text: str) -> failsim.Verdict:
    return run_once(failsim.loads(text))


@given(scenarios)
@example(stored("a checkpoint is removed while its image is read"))
@settings(max_examples=sizes.RUNS)
def test_the_engine_never_loses_an_acknowledged_save(text: str) -> None:
    """Every restore brings back the newest image that was acknowledged, and finds it.

    Damage at rest alone excuses an older one or none; a key that is held open and a disk that is gone, a failure.
    """
    verdict = run(text)
    newest = {(each.resource, each.key): [each.version] for each in verdict.begin.checkpoints}
    for event in verdict.history:
        match event:
            case events.Saved():
                newest.setdefault((event.resource, event.key), []).append(event.version)
            case events.ImageDamaged():
                left = newest[event.resource, event.key]
                assert left.pop() == event.version
                assert event.left == (left[-1] if left else None)
            case events.CheckpointRemoved():
                newest.pop((event.resource, event.key))
            case events.Restored():
                assert event.version == newest[event.resource, event.key][-1]
            case events.RestoreFailed():
                excused = event.error.number in (Win32.ACCESS_DENIED.value, Win32.NOT_READY.value)
                assert excused or not newest.get((event.resource, event.key)), f"{event.error.name} at {event.at}"


@given(scenarios)
@example(stored("a save begins while the first image is taken"))
@settings(max_examples=sizes.RUNS)
def test_image_holds_the_key_as_of_save_start(text: str) -> None:
    """Between start and end of a save the key may change; what is stored is what was read."""
    verdict = run(text)
    started = {event.id: event for event in verdict.history if isinstance(event, events.SaveStarted)}
    for event in verdict.history:
        if isinstance(event, events.Saved):
            assert set(started[event.save].writes) <= set(event.writes)


@pytest.mark.slow
@given(scenarios)
@example(stored("the fix moves a step and has no command"))
@settings(max_examples=sizes.RUNS)
def test_every_write_has_exactly_one_fate(text: str) -> None:
    verdict = run(text)
    made = [event.write for event in verdict.history if isinstance(event, events.Write)]
    assert made == list(range(1, len(made) + 1)) == [write.id for write in verdict.writes]
    for write in verdict.writes:
        assert isinstance(write.fate, Fate)
        assert (write.cause is not None) == (write.fate in (Fate.LOST, Fate.STRANDED))
        assert write.cause is None or isinstance(write.cause, Cause)
        assert write.why
        helped = bool(write.advice) or write.why[-1].startswith((NO_COMMAND, "Fix: "))
        assert helped == (write.fate in (Fate.LOST, Fate.STRANDED)) or write.fate is Fate.UNPROTECTED


@given(scenarios)
@settings(max_examples=sizes.RUNS)
def test_a_resource_runs_on_its_owner_and_on_one_node_at_a_time(text: str) -> None:
    verdict = run(text)
    running: dict[str, str] = {name: each.node for name, each in verdict.begin.resources.items()}
    for event in verdict.history:
        if isinstance(event, events.ProcessStarted):
            assert event.resource not in running
            assert event.node is not None
            running[event.resource] = event.node
        elif isinstance(event, events.ProcessEnded):
            assert running.pop(event.resource) == event.node


@given(scenarios)
@settings(max_examples=sizes.RUNS)
def test_every_event_has_a_cause_that_came_before_it(text: str) -> None:
    by_id: dict[int, AnyEvent] = {}
    for event in run(text).history:
        for cause in event.because:
            assert by_id[cause].at <= event.at
        by_id[event.id] = event


@given(trees(), trees())
@settings(max_examples=sizes.RUNS)
def test_a_restore_after_a_save_is_the_identity(saved: object, local: object) -> None:
    """RegRestoreKey replaces all below the key by the file's tree (facts 7, 104)."""
    from failsim.registry import KeyTree

    assert isinstance(saved, KeyTree)
    assert isinstance(local, KeyTree)
    first = Registry(EMPTY.with_key(physical(KEY), saved))
    image = first.save_key(KEY)
    other = Registry(EMPTY.with_key(KEY, local))
    other.restore_key(KEY, image)
    assert other.save_key(KEY) == image
    first.restore_key(KEY, image)
    assert first.save_key(KEY) == image
