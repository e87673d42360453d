"""`failsim.strategies` under Hypothesis: failures are found, shrink toward the default run, and replay."""

from __future__ import annotations

import subprocess
import sys
from collections import Counter

import pytest
from hypothesis import HealthCheck, Phase, find, given, settings

import failsim
from failsim.explore.runs.token import decode_token
from failsim.history.jsonl import to_lines
from failsim.strategies import Schedule, runs, scenarios, schedules
from tests import sizes
from tests.library import ROOT, unsafe
from tests.support.runs import run_once

WINDOW = unsafe("maintenance-window")
calm = settings(deadline=None, max_examples=sizes.EXAMPLES, suppress_health_check=list(HealthCheck), database=None)


@calm
@given(schedules(WINDOW))
def test_generated_schedule_is_a_valid_run(schedule: Schedule) -> None:
    again = failsim.run(WINDOW, choices=schedule)
    assert again.diverged is None
    assert to_lines(again.history) == to_lines(failsim.replay(schedule.replay).history)
    assert all(name in repr(schedule) for name in schedule)


def lost(run: failsim.Verdict) -> bool:
    """Whether the edit of `maintenance-window` was lost."""
    return any(fate is failsim.Fate.LOST for fate, _ in run.fates.get("edit", ()))


@pytest.mark.long
def test_smallest_lost_edit_needs_one_non_default_choice() -> None:
    """It shrinks towards the empty map: the edit just after the service is stopped, no crash, the shortest saves."""
    found = find(runs(WINDOW), lost, settings=settings(calm, max_examples=100))
    assert list(decode_token(found.replay).choices) == ["step/1/1"]
    assert found.writes["edit"].cause in (failsim.Cause.OFFLINE_EDIT, failsim.Cause.PENDING_EDIT)
    (edit,) = found.writes["edit"]
    assert 30_000_000 <= edit.at <= 32_000_000
    assert not any(type(event).__name__ == "Fault" for event in found.history)


def test_failure_is_shown_with_its_token() -> None:
    @settings(calm, max_examples=50, derandomize=True, phases=[Phase.generate])
    @given(run=runs(WINDOW))
    def test_the_edit_survives(run: failsim.Verdict) -> None:
        assert not lost(run)

    with pytest.raises(AssertionError) as failed:
        test_the_edit_survives()
    shown = "\n".join(failed.value.__notes__)
    token = shown.split("failsim replay ")[1].split(">")[0]
    assert lost(failsim.replay(token))


@pytest.mark.slow
@settings(calm, max_examples=sizes.SCENARIOS)
@given(scenarios())
def test_any_generated_scenario_is_reported_and_replays(found: failsim.Scenario) -> None:
    """The history explains every registry (each run's end asserts it), naive time tells the same, a token repeats."""
    run = run_once(found, seed=1)
    assert to_lines(run_once(found, seed=1, naive=True).history) == to_lines(run.history)
    assert to_lines(failsim.replay(run.replay).history) == to_lines(run.history)


@pytest.mark.slow
@pytest.mark.long
def test_scenarios_reach_every_fate_and_most_causes() -> None:
    fates: Counter[str] = Counter()
    causes: Counter[str] = Counter()

    @settings(calm, max_examples=250, derandomize=True)
    @given(scenarios(steps=12))
    def look(found: failsim.Scenario) -> None:
        run = run_once(found)
        fates.update({str(fate) for judged in run.fates.values() for fate, _ in judged})
        causes.update({str(cause) for judged in run.fates.values() for _, cause in judged if cause})

    look()
    imported = {"unknown"}  # of a resource that is offline when time starts, which no strategy draws
    assert set(fates) == {str(fate) for fate in failsim.Fate} - imported, fates
    assert len(causes) >= 4, causes  # the others need an accident at the right moment


@pytest.mark.long
def test_missing_hypothesis_affects_only_strategies_and_is_reported() -> None:
    script = (
        "import sys; sys.modules['hypothesis'] = None\n"
        "import failsim\n"
        "failsim.run(failsim.load('scenarios/offline-edit.yaml'))\n"
        "try:\n    failsim.strategies\nexcept ImportError as error:\n    print(error)\n"
    )
    out = subprocess.run([sys.executable, "-c", script], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert out == "failsim.strategies needs Hypothesis; install it with: python -m pip install hypothesis\n"
