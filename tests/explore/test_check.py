"""`check` agrees with plain runs: each run matches one schedule, and has no fate that the check missed."""

from __future__ import annotations

import json
from collections.abc import Iterator
from functools import cache, cached_property
from pathlib import Path

import msgspec
import pytest

import failsim
from failsim.cli import main
from failsim.driver.core.choices import PinnedSource
from failsim.explore.check import check
from failsim.explore.check_result import Check
from failsim.explore.checker.search import ALL, DEFAULT_REDUCTIONS, HISTORIES, Leaf, PathSearch, Reduction, SearchJob
from failsim.explore.checker.shortest import shorten_witnesses
from failsim.explore.checker.strategy import CheckJob, PartialSearch, RunCache, explore
from failsim.explore.checker.tally import Tally
from failsim.explore.runs.outcome import Outcome, summarize_outcome
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Scenario
from failsim.simulated.run import run
from tests import sizes
from tests.explore.open_times import CASES, NARROW, made, write
from tests.explore.points import find_times
from tests.library import NAMES, ROOT, UNSAFE, scenario, unsafe
from tests.support.runs import run_once


def outcome_of(leaf: Leaf) -> Outcome:
    """A schedule's outcome, regardless of the order of labels."""
    found = summarize_outcome(Verdict(leaf.history()))
    return msgspec.structs.replace(found, writes=tuple(sorted(found.writes)))


class Case:
    """A scenario with open times, and what several tests ask of its schedules."""

    def __init__(self, found):
        self.scenario = found

    @cached_property
    def leaves(self) -> list[Leaf]:
        """Every schedule, none left out."""
        search = PathSearch(SearchJob(self.scenario, reductions=frozenset()))
        leaves = list(search)
        assert not search.left
        assert not search.reasons
        return leaves

    @cached_property
    def outcomes(self) -> set[Outcome]:
        """Their outcomes."""
        return {outcome_of(leaf) for leaf in self.leaves}


WIDE = (
    "a resource that may be too slow",
    "an edit while a resource may be too slow",
    "two faults that are alike",
    "the disk goes and comes back in a queue",
)
"""Cases whose schedules take many seconds."""

MARKS = dict.fromkeys(WIDE, pytest.mark.long)


@pytest.fixture(scope="module", params=[pytest.param(name, marks=MARKS.get(name, ())) for name in CASES])
def case(request) -> Case:
    """Each in turn: all tests of one follow each other, and its schedules are searched once."""
    return Case(CASES[request.param])


@pytest.mark.sampled(first=3)
@pytest.mark.slow
def test_every_run_matches_exactly_one_schedule(case: Case) -> None:
    """The regions of the schedules share no run and leave none out; each says of its runs what they show."""
    for seed in range(sizes.SEEDS):
        history, taken = run(case.scenario, seed=seed)
        holding = [(leaf, times) for leaf in case.leaves if (times := find_times(leaf.region, taken)) is not None]
        assert len(holding) == 1, f"{taken} is in {len(holding)} regions"
        leaf, times = holding[0]
        assert leaf.history(times)[1:] == history[1:]


def test_every_schedule_is_a_valid_simulation_run(case: Case) -> None:
    """As many as `sizes.SCHEDULES` says, from all over the search."""
    for leaf in case.leaves[:: -(-len(case.leaves) // sizes.SCHEDULES)]:
        for times in (leaf.region.earliest(), leaf.region.roundest()):
            history, taken = run(case.scenario, source=PinnedSource(leaf.choices(times)))
            assert history == leaf.history(times)
            assert taken == leaf.choices(times)


class Counting:
    """A source that takes a given option at each choice, and records the number of options."""

    def __init__(self, script: list[int]) -> None:
        self.script = script
        self.options: list[int] = []

    def __call__(self, name: str, low: int, high: int) -> int:
        place = len(self.options)
        self.options.append(high - low + 1)
        return low + (self.script[place] if place < len(self.script) else 0)


def every_run(found: Scenario) -> Iterator[Outcome]:
    """The outcome of every combination of choices, found by brute force without the explorer."""
    script: list[int] = []
    while True:
        counting = Counting(script)
        history, _ = run(found, source=counting)
        shown = summarize_outcome(Verdict(history))
        yield msgspec.structs.replace(shown, writes=tuple(sorted(shown.writes)))
        script = [*script, *[0] * (len(counting.options) - len(script))]
        while script and script[-1] + 1 == counting.options[len(script) - 1]:
            script.pop()
        if not script:
            return
        script[-1] += 1


@pytest.mark.sampled(first=1)
@pytest.mark.parametrize("name", NARROW)
@pytest.mark.slow
def test_brute_force_finds_the_same_outcomes(name: str) -> None:
    found = NARROW[name]
    forced = set(every_run(found))
    assert len(forced) > 1, "nothing is open"
    for reductions in (ALL, frozenset[Reduction]()):
        assert {outcome_of(leaf) for leaf in PathSearch(SearchJob(found, reductions=reductions))} == forced


OF_PATHS = (Reduction.MEMBERS, Reduction.STATES, Reduction.SYMMETRY, Reduction.TIES, Reduction.WRITES)
ALL_BUT_ONE = [ALL - {one} for one in OF_PATHS]


@pytest.mark.slow
@pytest.mark.parametrize("reductions", [ALL, *(pytest.param(each, marks=pytest.mark.long) for each in ALL_BUT_ONE)])
def test_pruned_schedules_add_no_outcomes(case: Case, reductions) -> None:
    """With all reductions, and without each one that the search by paths applies, the outcomes are the same."""
    assert {outcome_of(leaf) for leaf in PathSearch(SearchJob(case.scenario, reductions=reductions))} == case.outcomes


@pytest.mark.sampled(first=3)
@pytest.mark.slow
def test_reductions_preserve_the_shortest_schedule_of_each_outcome(case: Case) -> None:
    """As few departures from the run without a seed, and as few events."""

    def ranks(reductions: frozenset[Reduction]) -> dict[Outcome, tuple[int, int]]:
        work = CheckJob(case.scenario, reductions=reductions)
        tally = explore(work, PartialSearch(Tally(), [()]), at_most=100_000).tally
        return {each: found.witness.rank[:2] for each, found in shorten_witnesses(work, RunCache(work), tally).items()}

    assert ranks(DEFAULT_REDUCTIONS) == ranks(frozenset())


@cache
def checked(name: str) -> Check:
    """A scenario of the library, checked whole."""
    return check(scenario(name))


@pytest.mark.sampled(first=5, one_in=3)
@pytest.mark.parametrize("name", NAMES)
def test_library_checks_complete_and_cover_every_seed(name: str) -> None:
    found = checked(name)
    assert found.left == ()
    for seed in range(sizes.SEEDS if found.schedules > 1 else 1):
        verdict = run_once(scenario(name), seed=seed)
        for label, fates, _ in summarize_outcome(verdict).writes:
            assert "+".join(fates) in found.writes[label].fates
        assert verdict.passed or found.failing
    if name == "maintenance-window":  # heartbeats that only count have no order among what else happens
        assert found.schedules <= 409


SCHEDULES = {
    "saves queue for the disk": 24,
    "a step after another": 33,
    "three edits of one value in any order": 150,
}


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("name", SCHEDULES)
def test_schedule_count(name: str) -> None:
    """A fork that vanishes is a mistake that no fate may show."""
    assert len(list(PathSearch(SearchJob(CASES[name], reductions=frozenset())))) == SCHEDULES[name]


@pytest.mark.slow
def test_check_reports_each_possible_fate_and_its_schedule() -> None:
    checked = failsim.check(unsafe("race-with-failover"))
    edit = checked.writes["edit"]
    assert checked.complete
    assert checked.passed is False
    assert edit.always is None
    assert set(edit.fates) == {"kept", "lost", "rejected"}
    assert sum(shown.schedules for shown in edit.fates.values()) == checked.schedules
    for fate, shown in edit.fates.items():
        assert failsim.replay(shown.replay).writes["edit"].fate == fate
    assert failsim.replay(checked.counterexample or "").passed is False
    assert edit.fates["lost"].departures[0].startswith("step 1 (edit) comes at 10.8 s")


@pytest.mark.long
def test_random_choices_are_described_in_words() -> None:
    found = failsim.loads(
        "scenario: a group goes where chance has it\n"
        "cluster: {profile: wsfc, nodes: [A, B, C], groups: {'Web/1': {resources: {App: {}}}}}\n"
        "steps: [{at: 1s, do: Move-ClusterGroup Web/1}]\n"
        "expect: {resources: {App: {node: B}}}\n"
    )
    (shown,) = failsim.check(found).failing.values()
    assert shown.departures == ("Web/1 moves to possible owner number 2 instead of the first",)


@pytest.mark.long
def test_parallel_check_matches_serial_check(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("failsim.explore.check_stages.writes.ALONE", 5)
    found = CASES["three edits of one value in any order"]
    assert check(found, jobs=2, reductions=HISTORIES).to_json() == check(found, reductions=HISTORIES).to_json()
    apart, together = check(found), check(found, jobs=2)  # each process knows its own states: the counts differ
    assert apart.complete
    assert together.complete
    assert {label: set(each.fates) for label, each in apart.writes.items()} == {
        label: set(each.fates) for label, each in together.writes.items()
    }


DRIFTING = made("heartbeat: {between: [1s, 2s]}", "  - {at: {between: [5s, 6s]}, fault: crash, node: A}\n")


def test_condition_beyond_difference_constraints_is_inconclusive() -> None:
    checked = failsim.check(DRIFTING)
    assert (checked.complete, checked.passed) == (False, None)
    assert checked.left == ("the search skipped 1 branch, because a repeating timer has a variable interval",)


@pytest.mark.slow
def test_schedule_limit_is_inconclusive_but_keeps_counterexamples() -> None:
    found = CASES["three edits of one value in any order"]
    checked = check(found, at_most=10, only_expected=True)
    assert (checked.schedules, checked.passed) == (10, None)
    assert checked.left[0].startswith("the search stopped early (--at-most 10 was reached), so some timings ")
    assert all(writes.always is None for writes in checked.writes.values())
    assert check(unsafe("maintenance-window"), at_most=40, only_expected=True).passed is False


def test_ctrl_c_stops_a_check_and_reports_partial_results() -> None:
    def stop(done: int, _left: int) -> None:
        if done == 7:
            raise KeyboardInterrupt

    found = CASES["three edits of one value in any order"]
    checked = check(found, progress=stop)
    assert (checked.schedules, checked.interrupted, checked.passed) == (7, True, None)
    assert checked.left[0].startswith("the search stopped early (interrupted)")
    with pytest.raises(KeyboardInterrupt):
        failsim.check(found, progress=stop)


def test_step_that_may_be_rejected_has_no_constant_fate() -> None:
    steps = write("10s", "X", 2, "x") + "  - {at: {between: [9s, 11s]}, do: cluster resource R /offline}\n"
    steps += "  - {app: R, at: 10s, do: 'reg add HKLM\\SOFTWARE\\Y /v V /t REG_DWORD /d 3 /f', as: own}\n"
    checked = failsim.check(made("checkpoint_save: 200ms", steps))
    assert set(checked.writes["own"].fates) == {"kept", "rejected"}
    assert checked.writes["own"].always is None


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str, str]:
    """Status, standard output and standard error of a call, in process."""
    with pytest.raises(SystemExit) as end:
        main(list(arguments), prog_name="failsim")
    out, err = capsys.readouterr()
    return int(end.value.code or 0), out, err


def test_cli_output_matches_the_result(capsys: pytest.CaptureFixture[str]) -> None:
    file = str(ROOT / "scenarios" / "offline-edit.yaml")
    status, out, err = called(capsys, "check", file, "--json")
    assert (status, err) == (0, "")
    document = json.loads(out)
    assert document.pop("summary")["passed"] is document["passed"]
    assert document == failsim.check(failsim.load(file)).to_json()
    status, out, _ = called(capsys, "check", file)
    assert status == 0
    assert "● edit: Port = 8080 is LOST (offline-edit), as expected" in out
    assert out.endswith("PASS: edit is lost, as expected. No failure with any possible timing.\n")


@pytest.mark.long
def test_cli_shows_the_fate_of_a_step_without_a_label(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    text = (ROOT / "scenarios" / "offline-edit.yaml").read_text(encoding="utf-8")
    unlabelled = "".join(line for line in text.split("expect:")[0].splitlines(keepends=True) if "as: " not in line)
    file = tmp_path / "unlabelled.yaml"
    file.write_text(unlabelled, encoding="utf-8")
    status, out, _ = called(capsys, "check", str(file))
    assert status == 1
    assert "Port = 8080 is LOST (offline-edit)" in out
    assert out.endswith("FAIL: Port = 8080 is lost, because it was set while Spooler was offline.\n")


@pytest.mark.long
@pytest.mark.slow
def test_cli_shows_a_counterexample_or_the_remaining_work(capsys: pytest.CaptureFixture[str]) -> None:
    file = str(UNSAFE / "maintenance-window.yaml")
    status, out, _ = called(capsys, "check", file, "--at-most", "60", "--jobs", "1", "--verbose")
    assert status == 1
    assert "failsim replay fs1-" in out
    status, out, _ = called(capsys, "check", file, "--at-most", "1", "--jobs", "1")
    assert status == 1  # a random run fails
    assert "Inconclusive:" in out


@pytest.mark.slow
def test_check_respects_its_time_limit_and_says_how_to_finish(capsys: pytest.CaptureFixture[str]) -> None:
    file = str(UNSAFE / "maintenance-window.yaml")
    status, out, err = called(capsys, "check", file, "--within", "0s", "--jobs", "1")
    assert (status, err) == (1, "")  # a random run fails
    assert "Inconclusive:" in out
    assert "(--within 0s was reached)" in " ".join(out.split())
    assert "To make the check finish, use a fixed time instead of a range for step 1" in " ".join(out.split())
