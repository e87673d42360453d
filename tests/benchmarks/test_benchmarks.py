"""The workloads of the benchmarks, at small sizes. Timings are never asserted."""

from __future__ import annotations

import pytest

import failsim
from failsim.driver.core import world
from failsim.history.jsonl import to_lines
from failsim.simulated.run import run, start_run
from tests.benchmarks import cases, own_clicks, scaling
from tests.benchmarks.busy_cluster import busy, restless
from tests.benchmarks.memory import peak
from tests.playground.own_player import TWO_SITES, copy_cluster
from tests.support.runs import run_once


def test_skipping_heartbeats_preserves_busy_cluster_history() -> None:
    plan = busy(3, 4, 1200)
    assert to_lines(run(plan)[0]) == to_lines(run(plan, naive=True)[0])


@pytest.mark.long
def test_streamed_run_memory_does_not_grow_with_length(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(world, "LOG_ENTRIES", 50)  # the event logs are full sooner
    monkeypatch.setattr("failsim.api._MAX_REPEATED_EVENTS", 50)
    peak(restless(3600), streamed=True)  # what is made once in a process
    (short, few), (long, many) = (peak(restless(3600 * hours), streamed=True) for hours in (1, 3))
    assert many > 2.9 * few
    assert long < short * 1.1


def test_streamed_history_equals_stored_history() -> None:
    plan = busy(2, 2, 600)
    assert to_lines(start_run(plan, seed=1).stream()) == to_lines(run(plan, seed=1)[0])


@pytest.mark.sampled(first=2)
@pytest.mark.slow
@pytest.mark.parametrize("case", scaling.CASES, ids=lambda case: case.name)
def test_scaling_input_loses_a_change_at_every_size(case, tmp_path) -> None:
    small, large = (case.write(tmp_path / str(size), size) for size in (2, 3))
    results = [run_once(failsim.runbook(each / scaling.SCRIPT, each / scaling.CLUSTER)) for each in (small, large)]
    assert [each.passed for each in results] == [False, False]
    assert results[0].history != results[1].history


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("subject", cases.SUBJECTS, ids=lambda subject: subject.name)
def test_only_the_conditions_that_stop_the_careful_script_add_cases(subject, tmp_path) -> None:
    cases.write(subject, tmp_path)
    result = failsim.check_procedure(tmp_path / "careful.ps1", tmp_path / "cluster.yaml")
    assert (result.passed, result.to_json()["cases"]["checked"], cases.CAREFUL.count("\n")) == (True, 4, 60)


@pytest.mark.long
@pytest.mark.slow
def test_clicks_on_an_own_cluster_are_answered_and_their_scenario_passes(tmp_path) -> None:
    assert [number for number, *_ in own_clicks.measure(copy_cluster(TWO_SITES, tmp_path), (1, 5))] == [1, 5]
