"""Planted mistakes are found, and by what: a slice of what `python -m tests.quality.finding_power` measures."""

from __future__ import annotations

import pytest

from tests.quality.finding_power import MISTAKES, UNIFORM, Mistake, by_check, measured, report
from tests.quality.planted import PLANTED
from tests.quality.searched import ELSEWHERE, SCENARIOS, scenario

NAMED = {each.name: each for each in MISTAKES}
FOUND = (
    "no restore",
    "an even number of votes stays even",
    "half of the votes is enough",
    "a node without weight votes",
    "one that leaves in order keeps its vote",
    "those who lose the majority go on",
)


def test_every_mistake_has_a_scenario_and_every_scenario_is_used() -> None:
    assert len(NAMED) == len(MISTAKES), "two mistakes have one name"
    assert set(ELSEWHERE) <= set(NAMED)
    assert {each.scenario for each in MISTAKES} == set(SCENARIOS)


@pytest.mark.long
@pytest.mark.parametrize("name", FOUND)
def test_a_planted_mistake_is_found_by_a_check_a_sweep_and_the_strategies(name: str) -> None:
    (row,) = measured(NAMED[name].scenario, [NAMED[name]], runs=20, schedules=80, examples=20)
    assert row.check.found is not None
    assert row.runs[UNIFORM] is not None
    assert row.strategies is not None
    assert f"| {name} | {NAMED[name].scenario} | {row.check.found} |" in report([row])


@pytest.mark.long
def test_correct_model_gives_no_findings(monkeypatch: pytest.MonkeyPatch) -> None:
    """A change that behaves like the correct model is not reported."""
    monkeypatch.setitem(PLANTED["engine"], "none", lambda _: None)
    mistake = Mistake("engine", "none")
    (row,) = measured(mistake.scenario, [mistake], runs=10, schedules=5, examples=5)
    assert set(row.runs.values()) == {None}
    assert (row.check.found, row.strategies) == (None, None)


@pytest.mark.long
def test_check_finds_a_mistake_that_sampling_rarely_hits() -> None:
    """A write within the 200 ms of the save before it, and no save after: some tenth of a per cent of all runs."""
    rare = NAMED["re-arm after the read"]
    assert by_check(rare, scenario(rare.scenario), 100).found is not None
