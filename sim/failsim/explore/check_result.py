"""The result of `failsim check`. The docstring of `failsim.explore.check` defines the terms."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import cached_property, partial
from itertools import chain, islice
from typing import Any

from msgspec.structs import replace

from failsim.driver.core.budget import (
    COPY_COST,
    DEFAULT_BUDGET,
    SEARCH_SHARE,
    accepts_sample,
    restore_reserve,
    use_budget,
)
from failsim.driver.core.moves import Move
from failsim.driver.core.witness_holder import list_holder_choices
from failsim.driver.run import make_choice_source
from failsim.explore.branch_limit import BranchLimit
from failsim.explore.checker.availability import CheckedAvailability
from failsim.explore.checker.search import AT_MOST, DEFAULT_REDUCTIONS, SAMPLED, Progress, Reduction
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.fault_timing.probes import probe_periods
from failsim.explore.fault_timing.result import FaultImpact, SearchHints
from failsim.explore.parts.own import is_exact
from failsim.explore.reruns.assumed_settings import DURATION_KEYS
from failsim.explore.reruns.deciding import find_deciding, rank_roles, read_examples, without_repeats
from failsim.explore.reruns.open_durations import Searched, doubt_other_expectations, warn_of_open_durations
from failsim.explore.reruns.slow_edits import SlowRun, expects_edits
from failsim.explore.reruns.slow_end import estimate_slow_end, list_own_limits, needs_slow_end, only_shows_losses
from failsim.explore.runs.accounts import LocatedWarning, describe_unresolved, entries_to_json
from failsim.explore.runs.deadline import OutOfTimeError, require_time
from failsim.explore.runs.job import Job, Timing
from failsim.explore.runs.outcome import placeholders_to_json
from failsim.explore.runs.rerun import Schedule, share_default_run
from failsim.explore.search_result import SearchResult
from failsim.history.fates import Fate
from failsim.history.notes import (
    ScenarioNote,
    ScenarioNotes,
    doubts_to_json,
    merge_notes,
    notes_to_json,
    select_warnings,
)
from failsim.history.questions import Question
from failsim.history.temporary import TemporaryChange
from failsim.json_types import Frozen, JsonObject, without_empty
from failsim.judge.failures.failure import Failure
from failsim.judge.failures.uncertainty import CERTAIN, Uncertainty
from failsim.judge.findings.warnings import list_unchecked_losses, list_unused_answers
from failsim.judge.loss_picture import LossPicture
from failsim.judge.loss_windows.loss_window import LossWindow, list_window_notes, windows_to_json
from failsim.judge.outages.estimate import NO_ESTIMATE, Estimate
from failsim.judge.result import Standard
from failsim.judge.shown_failures import state_failure
from failsim.judge.wording import describe_example, format_count
from failsim.scenario.model import Scenario
from failsim.syntax.note_wording import Weight

SLOW_END_BRANCHES = 2_000
"""The limit of a search for the timings that are worst with slow durations."""

REPEATED_TIMINGS = 50
"""A check with at most this many timings is repeated in full for each alternative to an assumed setting."""

REPEATED_BRANCHES = 2_000
"""Nor is a check repeated if it took more branches. State merging can need many for a few timings."""

BRIEF_BRANCHES = 4 * REPEATED_TIMINGS
"""The limit of such a repetition."""


Recheck = Callable[..., "Check"]
"""The function `failsim.explore.check.recheck`. It is passed down, because that module imports this one."""


class CheckedOutcome(Frozen, kw_only=True):
    """One outcome of a check.

    `schedules`: how many schedules have it; 0 for a failure of availability, which is not counted. `replay`: the replay
    token of the shortest one. `departures`: how that schedule differs from the default run, in words.
    `condition`: the times at which a failure occurs, in words, if they are known.
    `windows`: the choices that the condition names, if it is exact.
    """

    schedules: int
    replay: str
    departures: tuple[str, ...]
    condition: str = ""
    windows: tuple[str, ...] = ()

    def __repr__(self) -> str:
        return f"<CheckedOutcome: {format_count(self.schedules, 'schedule')}>"

    def to_json(self) -> JsonObject:
        """This outcome as it appears in `check --json`."""
        return {"schedules": self.schedules, "replay": self.replay, "departures": list(self.departures)}


def _to_json(outcomes: dict[str, CheckedOutcome]) -> JsonObject:
    return {str(name): outcome.to_json() for name, outcome in outcomes.items()}


class CheckedWrites(Frozen):
    """The outcomes of one label's writes, by fate and by cause.

    Several fates in one schedule are joined, as in `kept+lost`. `without`: the number of schedules in which the step
    makes no write. `always`: the fate if it is the same in every schedule; None if it varies or is not proven.
    `has_label`: if false, the step is named `step N`, and its causes and schedules are not counted.
    """

    fates: dict[str, CheckedOutcome]
    causes: dict[str, CheckedOutcome]
    without: int
    always: str | None
    has_label: bool = True

    def __repr__(self) -> str:
        return f"<writes: {' or '.join(self.fates) or 'none'}>"


class Check(SearchResult, kw_only=True):
    """The result of checking every schedule of a scenario."""

    recheck: Recheck
    """Starts the searches of its reruns."""

    schedules: int
    """The number of schedules that were checked. They are not equally likely."""

    interrupted: bool
    """Whether Ctrl-C ended the search."""

    bounds: JsonObject
    """The time ranges, faults and limits of the search, as JSON."""

    writes: dict[str, CheckedWrites]
    """By label, the `fates` and `causes` of its writes. `always` is the fate that they have in every timing."""

    anomalies: dict[str, CheckedOutcome]
    """The problems of whole runs, such as a start with stale data, by kind."""

    failing: dict[Failure, CheckedOutcome]
    """Each failure that occurs on all clusters that the scenario allows, with an example."""

    unfinished: tuple[str, ...] = ()
    """What the search did not explore. `left` combines this with `unresolved`."""

    fault_notes: ScenarioNotes = ()
    """The warnings about faults that have no effect in the default run."""

    uncertainty: Uncertainty = CERTAIN
    """How the result differs on the other clusters that the scenario allows."""

    temporary: tuple[TemporaryChange, ...] = ()
    """Under a disturbance, the changes that some schedule does not undo."""

    warnings: tuple[LocatedWarning, ...] = ()
    """Under a disturbance, the likely mistakes of all schedules."""

    questions: tuple[Question, ...] = ()
    """The questions that any schedule of a procedure asks."""

    availability: CheckedAvailability | None = None
    """Whether each role always `comes_back`, and whether the cluster `keeps_quorum`. None for a procedure."""

    unlabeled: dict[str, CheckedOutcome] = {}
    """The changes of steps without a label that do not survive in the default run or in a random one."""

    warning_examples: dict[str, CheckedOutcome] = {}
    """By the code of a warning that weighs as a failure, a schedule that has it, if one was found."""

    order_notes: ScenarioNotes = ()
    """That the order of a list decides the result, or may."""

    danger: FaultImpact | None = None
    """When the faults of `may:` break an expectation or cost the most downtime."""

    hints: SearchHints = SearchHints()
    """The work that the search for `danger` can reuse."""

    loss_windows: tuple[LossWindow, ...] = ()
    """The windows of the losses, if they were measured. `failing` lacks the tolerated ones."""

    moves: frozenset[Move] = frozenset()
    """The moves that the search has seen a node list decide."""

    branches: int = 0
    """The number of branches that its searches for writes took, on all clusters that the scenario allows."""

    part: Check | None = None
    """The check of the scenario's own part, if that has answered. Nothing is then proven of the other roles."""

    picture: LossPicture | None = None
    """When a write is lost, if a time range decides that. `str()` gives it as text."""

    sampled: bool = False
    """Whether the budget was spent, and a sample of timings replaces the search. That can pass, but is no proof."""

    may_be_sampled: bool = False
    """Whether the user accepts a sample of timings in place of a long search."""

    slow_runs: tuple[SlowRun, ...] = ()
    """The picture's probes that fail with slow unmeasured durations."""

    is_probed: bool = False
    """Whether one of the picture's probes has failed, so that there was no search."""

    @property
    def scenario_notes(self) -> ScenarioNotes:
        """The notes about the scenario, and the assumptions that any timing uses."""
        windows = list_window_notes(self.loss_windows)
        return merge_notes(*self.scenario.search_notes, *self.fault_notes, *self.assumed_settings, *windows)

    @property
    def failure_tokens(self) -> list[str]:
        """The replay token of an example of each failure."""
        return [outcome.replay for outcome in self.failing.values()]

    @property
    def fate_tokens(self) -> list[str]:
        """The same for each fate of each write."""
        return [outcome.replay for writes in self.writes.values() for outcome in writes.fates.values()]

    @property
    def job(self) -> CheckJob:
        """What was searched. It has the scenario itself if possible, because a copy does not share its default run."""
        job = CheckJob(self.scenario, self.policy, self.until)
        return job.changed(failure_rates=()) if self.scenario.failure_rates else job

    @cached_property
    def deciding(self) -> tuple[ScenarioNote, ...]:
        """The assumed settings whose alternative changes the result of a small check, or of a sample of timings."""
        if self.interrupted or not self.schedules:
            return ()
        scenario = self.job.scenario
        worst = self.danger.worst if self.danger else {}
        tokens = self.failure_tokens + [worst[name].run.replay for name in rank_roles(scenario, worst)]
        examples = _list_distinct(
            *read_examples(scenario, tokens),
            *self.hints.worst,
            *read_examples(scenario, self.fate_tokens),
            *(make_choice_source(scenario, seed) for seed in (None, 0, 1, 2)),
        )
        used = self.assumed_settings if self.meets_expectations else ()
        scope = " in a sample of timings"
        skipped = DURATION_KEYS if self.picture else ()  # it covers them
        found = find_deciding(
            self.job, examples, skipped=skipped, scope=scope, used=used, check_again=self._check_again
        )
        has_doubt = any(note.weight is Weight.DOUBT for note in (*found, *self.all_warnings))
        if self._has_few_timings and self.complete and self.finds_no_failure and not has_doubt:
            found += tuple(doubt_other_expectations(self.job, partial(self._search_durations, at_most=BRIEF_BRANCHES)))
        return without_repeats(found, self.estimate) if needs_slow_end(scenario) else found

    @cached_property
    def estimate(self) -> Estimate:
        """The ranges of the worst downtimes that depend on unmeasured durations. The proof covers their low ends."""
        if self.part is not None and is_exact(self.part.scenario, self.scenario) and not self.slow_runs:
            return self.part.estimate
        scenario = self.job.scenario
        has_limits = bool(list_own_limits(scenario))
        has_edits = expects_edits(scenario) and not self.failing
        if self.interrupted or not self.schedules or not (self.availability or has_limits or has_edits):
            return NO_ESTIMATE

        bounds = self.availability.downtime_bounds if self.availability else {}
        examples = self._list_slow_examples(is_judged=has_limits or has_edits, has_bounds=bool(bounds))
        longest = self.availability.outage_bounds if self.availability else {}
        search = None if self.failing or self.unfinished or self.sampled else self._find_worst_timings
        if search and has_limits:  # a lack of budget would be a warning, and so fail a proven test under `--strict`
            restore_reserve()
        suspects = self.slow_runs if has_edits else None
        estimate = partial(estimate_slow_end, self.job, examples, suspects=suspects)
        found = estimate(bounds=bounds, outage_bounds=longest, search=search)

        # A part's bounds allow for a queue that may never form, so they alone should not cause a warning.
        if self.part is not None and search and found.warnings and not estimate().warnings:
            with suppress(OutOfTimeError):
                whole = self._check_briefly(scenario, reductions=DEFAULT_REDUCTIONS - {Reduction.ROLES})
                return whole.estimate if whole.passed else found

        is_promised = (has_limits or has_edits) and not scenario.only_detects_changes
        if is_promised and search and not found.warnings:
            return replace(found, warnings=tuple(warn_of_open_durations(self.job, self._search_durations)))
        return found

    def _list_slow_examples(self, *, is_judged: bool, has_bounds: bool) -> list[Timing]:
        """Return the timings to repeat with slow durations. `is_judged`: there are limits or edits."""
        scenario = self.job.scenario
        worst = self.danger.worst.values() if self.danger else ()
        examples: list[Timing] = [*read_examples(scenario, (each.run.replay for each in worst)), *self.hints.worst, {}]
        if is_judged:  # the search has no worst case for a `within`, or for an edit
            examples += (make_choice_source(replace(scenario, has_longest_times=True), seed) for seed in (None, 0, 1))
        if not has_bounds:  # it finds the longest downtime only below a limit that holds
            examples += list_holder_choices(scenario)
        examples += read_examples(scenario, self.failure_tokens[:1])
        return _list_distinct(*examples)

    @cached_property
    def _searched_durations(self) -> dict[int, Searched]:
        """The results of `_search_durations`, by their limit. Every caller passes the same job."""
        return {}

    def _search_durations(self, job: Job, at_most: int = AT_MOST) -> Searched:
        """This search has its own budget, so that the verdict does not depend on what the first one has left."""
        if AT_MOST in self._searched_durations:
            return self._searched_durations[AT_MOST]
        scenario = job.scenario
        has_other_edits = expects_edits(scenario) and scenario.expect.changes is None and not scenario.is_in_suite
        progress: Progress = _watch_time
        # If the first search alone exceeds the budget, this wider one cannot finish. It then only looks for examples.
        if self.branches * COPY_COST > DEFAULT_BUDGET * SEARCH_SHARE:
            progress = BranchLimit(BRIEF_BRANCHES, progress)
        with use_budget(DEFAULT_BUDGET, is_stated=False):
            other = self.recheck(job, scenario, at_most=at_most, progress=progress, only_expected=not has_other_edits)
        warned = [each.replay for each in other.warning_examples.values()]
        examples = read_examples(scenario, other.failure_tokens + warned)
        found = Searched(list(examples), is_enough=not other.unfinished or self.may_be_sampled)
        self._searched_durations[at_most] = found
        return found

    def _find_worst_timings(self, changed: Scenario) -> list[Schedule]:
        # A search proves a bound without a run that reaches it, so each fault is also tried in each period.
        worst: dict[str, tuple[int, Schedule]] = {}
        failing: list[Schedule] = []
        for run in islice(probe_periods(replace(self.job, scenario=changed)), 4 * REPEATED_TIMINGS):
            verdict = run.verdict()
            if verdict.failed and not failing:
                failing.append(run.taken)
            for name, role in verdict.availability.roles.items():
                if role.serves_clients and role.downtime > worst.get(name, (0,))[0]:
                    worst[name] = role.downtime, run.taken
        probed = [*failing, *(choices for _, choices in worst.values())]
        if changed.may and self.hints.branches > SLOW_END_BRANCHES:  # the search would not finish
            return probed

        other = self._check_briefly(changed)
        outcome = read_examples(changed, other.failure_tokens)
        return [*outcome, *other.hints.worst, *probed]

    def _check_briefly(
        self, changed: Scenario, at_most: int = SLOW_END_BRANCHES, *, only_expected: bool = True, **options: Any
    ) -> Check:
        return self.recheck(
            self.job, changed, at_most=at_most, progress=_watch_time, only_expected=only_expected, **options
        )

    @property
    def _has_few_timings(self) -> bool:
        return max(self.schedules, self.hints.branches) <= REPEATED_TIMINGS and not self.scenario.has_open_cases

    def _check_again(self, changed: Scenario) -> str | None:
        """Repeat a small check that passed, and describe a failure. Another release can need a far larger search."""
        is_same_release = changed.cluster.release == self.scenario.cluster.release
        is_small = self._has_few_timings and self.branches <= REPEATED_BRANCHES
        if not (self.finds_no_failure and changed.expect.stated and is_small and is_same_release):
            return None
        # An unexpected outage fails too, and a sample can miss it. But the demonstration of a loss promises no safety.
        only_expected = changed.is_in_suite or only_shows_losses(changed)
        other = self._check_briefly(share_default_run(changed), BRIEF_BRANCHES, only_expected=only_expected)
        if failures := (*other.failing, *other.held_to(Standard.FINDINGS).warning_failures):
            return f"in some timings {state_failure(failures[0])}"
        return "" if other.passed and changed.tolerate is None else None  # a single run tolerates no loss

    @property
    def finds_no_failure(self) -> bool:
        """Whether it passes, apart from any doubts."""
        return bool(self.meets_expectations) and not self.held_to(Standard.FINDINGS).failing_warnings

    @property
    def complete(self) -> bool:
        """Whether every schedule was checked and every command was analyzed."""
        return not (self.left or self.sampled)

    @property
    def unmet(self) -> tuple[Failure, ...]:
        failures = []
        for failure in self.failing:
            when = self.describe_when(failure)
            failures.append(replace(failure, condition=when and f", {when}"))
        if self.uncertainty.cases:
            failures += self.uncertainty.cases.more_failures
        return tuple(failures)

    def always_fails(self, failure: Failure) -> bool:
        """Whether every timing has this failure of `failing`."""
        return self.complete and self.failing[failure].schedules == self.schedules

    def describe_when(self, failure: Failure) -> str:
        """Say when a failure of `failing` occurs. A count would read as odds, but schedules are not equally likely."""
        outcome = self.failing[failure]
        if outcome.condition or not outcome.schedules:
            return outcome.condition
        if self.always_fails(failure):
            return "in every timing" if self.schedules > 1 else ""
        return describe_example(outcome.departures)

    @property
    def undecided(self) -> tuple[str, ...]:
        return self.left or tuple(map(describe_unresolved, self.unresolved))

    @property
    def found_warnings(self) -> ScenarioNotes:
        fates = {label: writes.fates for label, writes in self.writes.items() if writes.has_label}
        by_step = {step: writes.fates for step, writes in self.writes.items() if not writes.has_label}
        disputed = self.uncertainty.disputed_labels
        losses = list_unchecked_losses(self.scenario.expect, fates, self.unlabeled, disputed, by_step)
        unused = list_unused_answers(self.scenario.origin.settings, self.questions) if self.schedules else ()
        return select_warnings(
            *self.scenario.search_notes, *self.run_warnings, *self._explain_tolerance(losses), *unused
        )

    def list_tested_assumptions(self) -> ScenarioNotes:
        return *self.order_notes, *self.deciding

    @property
    def counterexample(self) -> str | None:
        """The replay token of the shortest failing schedule, or with a `picture`, of a typical one; else None."""
        warned = (self.warning_examples.get(note.code) for note in self.failing_warnings)
        return next((outcome.replay for outcome in chain(self.failing.values(), warned) if outcome), None)

    @property
    def unjudged(self) -> tuple[str, ...]:
        """The labels whose writes do not always survive and that `expect:` does not cover."""
        expect = self.scenario.expect
        if expect.changes is not None:
            return ()
        return tuple(
            label
            for label, writes in self.writes.items()
            if label not in expect.writes
            and not all(Fate(fate).survives for joined in writes.fates for fate in joined.split("+"))
        )

    def to_json(self) -> JsonObject:
        """The document of `failsim check --json`."""
        document = {
            "scenario": self.scenario.title,
            "file": self.scenario.file,
            "schedules": self.schedules,
            "complete": self.complete,
            "left": list(map(str, self.left)),
            "expected": self.scenario.expect.stated,
            "changes": self.scenario.expect.changes,
            "passed": self.passed,
            "failures": list(self.failures),
            **doubts_to_json(self.conclusion.doubts),
            "counterexample": self.counterexample,
            "counterexample_departures": next((list(outcome.departures) for outcome in self.failing.values()), None),
            "bounds": self.bounds,
            "writes": {
                label: {
                    "always": writes.always,
                    "fates": _to_json(writes.fates),
                    "causes": _to_json(writes.causes),
                    "without": writes.without,
                }
                for label, writes in self.writes.items()
            },
            "anomalies": _to_json(self.anomalies),
            "availability": self.availability and self.availability.to_json() | placeholders_to_json(self.scenario),
            "assumptions": [],
            **entries_to_json(passed_over=self.unresolved, not_reached=self.not_reached, assumptions=self.assumptions),
            **self.uncertainty.to_json(),
            **self.estimate.to_json(has_regression_limits=self.scenario.has_regression_limits),
            **windows_to_json(self.loss_windows),
            **notes_to_json(self.scenario_notes, self.all_warnings),
        }
        optional = {
            "sampled": self.sampled,
            "danger": self.danger and self.danger.to_json(),
            "picture": self.picture and self.picture.to_json(),
            "unlabeled": _to_json(self.unlabeled),
            "unjudged": self.scenario.expect.stated and list(self.unjudged),
        }
        return document | without_empty(optional)


def accept_sample(checked: Check) -> Check:
    """Let a sample stand in for the search, if nothing else is left. Any doubt about a pass must apply to this one."""
    if accepts_sample():
        part = None if checked.part is None else replace(checked.part, may_be_sampled=True)
        checked = replace(checked, part=part, may_be_sampled=True)
    return replace(checked, left=(), unfinished=(), sampled=True) if checked.left == (SAMPLED,) else checked


def _watch_time(_done: int, _left: int) -> None:
    require_time()


def _list_distinct(*timings: Timing) -> list[Timing]:
    return [each for index, each in enumerate(timings) if each not in timings[:index]]
