"""`failsim check`: explore every schedule within a scenario's bounds, and report the fates of its labelled writes.

The search itself is in `failsim.explore.checker`. This module starts it, and builds a `Check` from what it finds.
`check` lists the stages; each `_with_...` function is one that adds to the result.

Terms:     a *schedule* is one choice of all timings and faults. Schedules are counted by their `Outcome`, and the
           *witness* of an outcome is its shortest schedule. A *variant* is one of the clusters that the scenario allows
           (`runs.alternatives`). A *slice* is the cluster without the groups that seem not to matter
           (`checker.slicing`).
Invariant: `complete` is true only if every run within the bounds is equivalent to a counted schedule. `left` lists what
           is undecided (the schedule limit, a time that difference constraints cannot express, Ctrl-C). Every reported
           schedule was rerun in the concrete simulator, with a byte-identical history.
Bounds:    the full time windows of the scenario; ties; the faults of `may:` at any instant before the end.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache, cached_property, partial
from itertools import islice
from typing import Any, TypeVar

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.driver.core.budget import has_budget, restore_reserve
from failsim.driver.core.choices import PinnedSource, default_choice
from failsim.driver.core.moves import Move, record_moves
from failsim.driver.core.witness_holder import list_holder_choices
from failsim.driver.run import RunError, make_choice_source
from failsim.explore.branch_limit import BranchLimit, hold_count, within_budget
from failsim.explore.checker import strategy
from failsim.explore.checker.assumptions import Assumptions, initial_assumptions
from failsim.explore.checker.availability import (
    UNKNOWN,
    AvailabilitySearch,
    CheckedAvailability,
    Guarantee,
    search_availability,
)
from failsim.explore.checker.members.peers import may_have_peers
from failsim.explore.checker.optimism import Optimism
from failsim.explore.checker.recovery.scope import is_maintenance
from failsim.explore.checker.roles.search import SearchByRoles
from failsim.explore.checker.search import (
    AT_MOST,
    DEFAULT_REDUCTIONS,
    INTERRUPTED,
    SAMPLED,
    Progress,
    Reduction,
    gc_disabled,
    incomplete_reasons,
    run_until_stopped,
)
from failsim.explore.checker.search import StopSearch as StopSearch  # noqa: PLC0414 - a released name
from failsim.explore.checker.shortest import shorten_witnesses
from failsim.explore.checker.slicing import GroupsNeeded, describe_listings
from failsim.explore.checker.slicing_plan import STATED_PREFIXES, Slice
from failsim.explore.checker.slicing_replay import confirm_outcomes
from failsim.explore.checker.strategy import CheckJob, OutcomeCallback, PartialSearch, RunCache, StartMerging
from failsim.explore.checker.tally import ExampleSchedule, OutcomeCount, Tally
from failsim.explore.checker.window_search import search_windows
from failsim.explore.danger.probes import probe_periods
from failsim.explore.danger.result import Danger, SearchHints
from failsim.explore.parts.own import agrees, find_own_part, is_exact
from failsim.explore.reruns.assumed_settings import DURATION_KEYS
from failsim.explore.reruns.deciding import find_deciding, rank_roles, read_examples, without_repeats
from failsim.explore.reruns.slow_edits import SlowRun, expects_edits
from failsim.explore.reruns.slow_end import estimate_slow_end, list_own_limits, needs_only_verdict, needs_slow_end
from failsim.explore.runs.accounts import LocatedWarning, describe_unresolved, distinct_entries, entries_to_json
from failsim.explore.runs.alternatives import list_variants, summarize_run
from failsim.explore.runs.deadline import OutOfTimeError, require_time
from failsim.explore.runs.deviations import describe_deviations
from failsim.explore.runs.endings import Endings
from failsim.explore.runs.job import Job, Timing
from failsim.explore.runs.nothing_checked import find_script_error, judge_only_case
from failsim.explore.runs.open_choices import fault_choices, fault_node_choices, is_open_choice
from failsim.explore.runs.outcome import (
    Outcome,
    OutcomeValues,
    describe_problems,
    group_outcomes,
    list_causes,
    list_fates,
    placeholders_to_json,
    summarize_outcome,
)
from failsim.explore.runs.rerun import RunResult, replay_recipe, run_scenario, share_default_run
from failsim.explore.runs.token import decode_token
from failsim.explore.samples import Samples
from failsim.explore.search_result import SearchResult
from failsim.history.account import RATES_NOT_COVERED, Entries
from failsim.history.expect import PROCEDURE, Expect
from failsim.history.fates import Fate
from failsim.history.notes import (
    INEFFECTIVE_FAULT,
    ScenarioNote,
    ScenarioNotes,
    merge_notes,
    notes_to_json,
    select_assumptions,
    select_warnings,
)
from failsim.history.questions import Question
from failsim.history.temporary import TemporaryChange
from failsim.history.trail import get_trail
from failsim.json_types import Frozen, JsonObject
from failsim.judge.failures.failure import Failure
from failsim.judge.failures.failure_wording import Found
from failsim.judge.failures.stored_failures import get_failure
from failsim.judge.failures.uncertainty import CERTAIN, Finding, Summary, Uncertainty, compare
from failsim.judge.findings.warnings import list_unchecked_losses, list_unreached, list_unused_answers
from failsim.judge.loss_picture import LossPicture
from failsim.judge.loss_windows.loss_window import (
    LossWindow,
    WindowKind,
    list_accepted_failures,
    list_window_notes,
    may_be_unavoidable,
    windows_to_json,
)
from failsim.judge.loss_windows.losses import Losses
from failsim.judge.outages.estimate import NO_ESTIMATE, Estimate
from failsim.judge.result import decide
from failsim.judge.shown_failures import state_failure
from failsim.judge.verdict import Verdict
from failsim.judge.wording import describe_example, format_count
from failsim.scenario.loading.expectations import add_default_labels
from failsim.scenario.model import Fault, Scenario
from failsim.simulated.run import start_run
from failsim.syntax.reason import with_arguments
from failsim.syntax.sequences import distinct, without_keys

ALONE = 500
"""Up to this many schedules are explored without starting worker processes."""

UNASKED = 1_000
"""Without expectations for availability, its search stops after this many branches, divided by the resources."""

SLOW_END_BRANCHES = 2_000
"""The limit of a search for the timings that are worst with slow durations."""

REPEATED_TIMINGS = 50
"""A check with at most this many timings is repeated in full for each alternative to an assumed setting."""


class Shown(Frozen, kw_only=True):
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
        return f"<Shown: {format_count(self.schedules, 'schedule')}>"

    def to_json(self) -> JsonObject:
        """This outcome as it appears in `check --json`."""
        return {"schedules": self.schedules, "replay": self.replay, "departures": list(self.departures)}


def _to_json(outcomes: dict[str, Shown]) -> JsonObject:
    return {str(name): shown.to_json() for name, shown in outcomes.items()}


class CheckedWrites(Frozen):
    """The outcomes of one label's writes, by fate and by cause.

    Several fates in one schedule are joined, as in `kept+lost`. `without`: the number of schedules in which the step
    makes no write. `always`: the fate if it is the same in every schedule; None if it varies or is not proven.
    `has_label`: if false, the step is named `step N`, and its causes and schedules are not counted.
    """

    fates: dict[str, Shown]
    causes: dict[str, Shown]
    without: int
    always: str | None
    has_label: bool = True


class Check(SearchResult, kw_only=True):
    """The result of checking every schedule of a scenario.

    `left`: the reasons why the check is incomplete. It combines `unfinished` (what the search did not explore) and
    `unresolved` (commands that could not be analyzed in some schedule).
    `not_reached`: commands that no schedule reaches.
    `assumptions`: the assumptions of all schedules.
    `uncertainty`: how the result differs on the other clusters that the scenario allows; `failing` has only the
    failures that occur on all of them.
    `temporary`: under a disturbance, the changes that some schedule does not undo.
    `warnings`: under a disturbance, the likely mistakes of all schedules.
    `questions`: those that any schedule of a procedure asks.
    `availability`: None for a procedure.
    `covers`: always empty; a released name.
    `unlabeled`: the changes of steps without a label that do not survive in the default run or in a random one.
    `fault_notes`: the warnings about faults that have no effect in the default run.
    `danger`: when the faults of `may:` break an expectation or cost the most downtime. `hints` serves its search.
    `loss_windows`: those of the losses, if they were measured. `failing` lacks the tolerated ones.
    `moves`: the changes of owner that the search has seen.
    `part`: the check of the scenario's own part, if that has answered. Nothing is then proven of the other roles.
    `sampled`: the budget was spent, and a sample of timings stands in for the search. That can pass, but is no proof.
    `picture`: when a write is lost, if a time range decides that. `str()` gives it as text.
    `slow_runs`: the picture's probes that fail with slow unmeasured durations.
    `is_probed`: one of its probes has failed, so there was no search.
    """

    schedules: int
    interrupted: bool
    bounds: JsonObject
    writes: dict[str, CheckedWrites]
    anomalies: dict[str, Shown]
    failing: dict[str, Shown]
    unfinished: tuple[str, ...] = ()
    fault_notes: ScenarioNotes = ()
    not_reached: Entries = ()
    assumptions: Entries = ()
    uncertainty: Uncertainty = CERTAIN
    temporary: tuple[TemporaryChange, ...] = ()
    warnings: tuple[LocatedWarning, ...] = ()
    questions: tuple[Question, ...] = ()
    availability: CheckedAvailability | None = None
    covers: tuple[Fault, ...] = ()
    unlabeled: dict[str, Shown] = {}
    danger: Danger | None = None
    hints: SearchHints = SearchHints()
    loss_windows: tuple[LossWindow, ...] = ()
    moves: frozenset[Move] = frozenset()
    part: Check | None = None
    picture: LossPicture | None = None
    sampled: bool = False
    slow_runs: tuple[SlowRun, ...] = ()
    is_probed: bool = False

    @property
    def scenario_notes(self) -> ScenarioNotes:
        """The notes about the scenario, and the assumptions that any timing uses."""
        windows = list_window_notes(self.loss_windows)
        return merge_notes(*self.scenario.search_notes, *self.fault_notes, *self.assumed_settings, *windows)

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
        fates = (shown for writes in self.writes.values() for shown in writes.fates.values())
        worst = self.danger.worst if self.danger else {}
        tokens = [shown.replay for shown in self.failing.values()]
        tokens += (worst[name].run.replay for name in rank_roles(scenario, worst))
        examples = _list_distinct(
            *read_examples(scenario, tokens),
            *self.hints.worst,
            *read_examples(scenario, (shown.replay for shown in fates)),
            *(make_choice_source(scenario, seed) for seed in (None, 0, 1, 2)),
        )
        used = self.assumed_settings if self.passed else ()
        scope = " in a sample of timings"
        skipped = DURATION_KEYS if self.picture else ()  # it covers them
        found = find_deciding(
            self.job, examples, skipped=skipped, scope=scope, used=used, check_again=self._check_again
        )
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

        worst = self.danger.worst.values() if self.danger else ()
        examples: list[Timing] = [*read_examples(scenario, (each.run.replay for each in worst)), *self.hints.worst, {}]
        bounds = self.availability.downtime_bounds if self.availability else {}
        if has_limits or has_edits:  # the search has no worst case for a `within`, or for an edit
            examples += (make_choice_source(replace(scenario, has_longest_times=True), seed) for seed in (None, 0, 1))
        if not bounds:  # it finds the longest downtime only below a limit that holds
            examples += list_holder_choices(scenario)
        examples += read_examples(scenario, filter(None, [self.counterexample]))
        longest = self.availability.outage_bounds if self.availability else {}
        search = None if self.failing or self.unfinished or self.sampled else self._find_worst_timings
        if search and has_limits:  # a lack of budget would be a warning, and so fail a proven test under `--strict`
            restore_reserve()
        suspects = self.slow_runs if has_edits else None
        estimate = partial(estimate_slow_end, self.job, _list_distinct(*examples), suspects=suspects)
        found = estimate(bounds=bounds, outage_bounds=longest, search=search)

        # A part's bounds allow for a queue that may never form, so they alone should not cause a warning.
        if self.part is not None and search and found.warnings and not estimate().warnings:
            with suppress(OutOfTimeError):
                whole = self._check_briefly(scenario, reductions=DEFAULT_REDUCTIONS - {Reduction.ROLES})
                return whole.estimate if whole.passed else found
        return found

    def _find_worst_timings(self, changed: Scenario) -> list[Mapping[str, int]]:
        # A search proves a bound without a run that reaches it, so each fault is also tried in each period.
        worst: dict[str, tuple[int, Mapping[str, int]]] = {}
        failing: list[Mapping[str, int]] = []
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
        shown = read_examples(changed, (each.replay for each in other.failing.values()))
        return [*shown, *other.hints.worst, *probed]

    def _check_briefly(self, changed: Scenario, at_most: int = SLOW_END_BRANCHES, **options: Any) -> Check:
        return recheck(
            self.job, changed, at_most=at_most, progress=lambda *_: require_time(), only_expected=True, **options
        )

    def _check_again(self, changed: Scenario) -> str | None:
        """Repeat a small check that passed, and describe a failure. Another release can need a far larger search."""
        is_small = max(self.schedules, self.hints.branches) <= REPEATED_TIMINGS and not changed.has_open_cases
        is_same_release = changed.cluster.release == self.scenario.cluster.release
        if not (self.passed and changed.expect.stated and is_small and is_same_release):
            return None
        other = self._check_briefly(share_default_run(changed), 4 * REPEATED_TIMINGS)
        if other.failing:
            return f"in some timings {state_failure(next(iter(other.failing)))}"
        return "" if other.passed and changed.tolerate is None else None  # a single run tolerates no loss

    @property
    def complete(self) -> bool:
        """Whether every schedule was checked and every command was analyzed."""
        return not (self.left or self.sampled)

    @property
    def failure_lines(self) -> tuple[str, ...]:
        """`failures` with their records (`FailureLine`). Some serializers accept only the plain `failures`."""
        lines = []
        for line in self.failing:
            when = self.describe_when(line)
            lines.append(str(replace(get_failure(line), condition=when and f", {when}")))
        if self.uncertainty.cases:
            lines += self.uncertainty.cases.more_failures
        return *lines, *self.strict_failures

    def always_fails(self, line: str) -> bool:
        """Whether every timing has this failure of `failing`."""
        return self.complete and self.failing[line].schedules == self.schedules

    def describe_when(self, line: str) -> str:
        """Say when a failure of `failing` occurs. A count would read as odds, but schedules are not equally likely."""
        shown = self.failing[line]
        if shown.condition or not shown.schedules:
            return shown.condition
        if self.always_fails(line):
            return "in every timing" if self.schedules > 1 else ""
        return describe_example(shown.departures)

    @property
    def all_warnings(self) -> tuple[ScenarioNote, ...]:
        """Every warning that the scenario does not accept, each with a `code` and a `text`."""
        fates = {label: writes.fates for label, writes in self.writes.items() if writes.has_label}
        losses = list_unchecked_losses(self.scenario.expect, fates, self.unlabeled)
        unused = list_unused_answers(self.scenario.origin.settings, self.questions) if self.schedules else ()
        slow = self.estimate.warnings if needs_slow_end(self.scenario) else ()
        return select_warnings(*self.scenario.search_notes, *self.run_warnings, *slow, *losses, *unused)

    @property
    def passed(self) -> bool | None:
        """True if every schedule meets the expectations, False if one does not, None if inconclusive."""
        failures = self.failing or self.strict_failures
        return decide(failures=failures, unresolved=self.unresolved, incomplete=bool(self.left))

    @property
    def counterexample(self) -> str | None:
        """The replay token of the shortest failing schedule, or with a `picture`, of a typical one; else None."""
        return next((shown.replay for shown in self.failing.values()), None)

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
            "counterexample": self.counterexample,
            "counterexample_departures": next((list(shown.departures) for shown in self.failing.values()), None),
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
            # Up to 0.7.0, the commands that a fault under `may:` hit were warnings, so programs expect this key.
            **({"all_warnings": []} if self.scenario.may else {}),
            **notes_to_json(self.scenario_notes, self.all_warnings),
        }
        if self.sampled:
            document["sampled"] = True
        if self.danger:
            document["danger"] = self.danger.to_json()
        if self.picture:
            document["picture"] = self.picture.to_json()
        if self.unlabeled:
            document["unlabeled"] = _to_json(self.unlabeled)
        if self.unjudged and self.scenario.expect.stated:
            document["unjudged"] = list(self.unjudged)
        return document


def accept_sample(checked: Check) -> Check:
    """Let a sample stand in for the search, if nothing else is left. Any doubt about a pass must apply to this one."""
    return replace(checked, left=(), unfinished=(), sampled=True) if checked.left == (SAMPLED,) else checked


def _list_distinct(*timings: Timing) -> list[Timing]:
    return [each for index, each in enumerate(timings) if each not in timings[:index]]


def recheck(job: Job, changed: Scenario, **options: Any) -> Check:
    """Check a changed scenario for a rerun, with the `options` of `check`. Ctrl-C raises KeyboardInterrupt."""
    checked = check(changed, policy=job.policy, until=job.until, **options)
    if checked.interrupted:
        raise KeyboardInterrupt
    return checked


def _count_processes(jobs: int) -> int:
    """Neither a trail nor a budget sees the runs of other processes."""
    return 1 if get_trail() is not None or has_budget() else jobs


def _choose_assumptions(scenario: Scenario, reductions: frozenset[Reduction]) -> Assumptions:
    """Optimistic assumptions are made only with all reductions, though those of groups and nodes may be off."""
    optional = {Reduction.SLICED, Reduction.NODES, Reduction.MEMBERS, Reduction.KNOWN}
    return initial_assumptions(scenario) if DEFAULT_REDUCTIONS - reductions <= optional else frozenset()


@gc_disabled()
def check(
    scenario: Scenario,
    *,
    policy: Policy | None = None,
    until: int | None = None,
    at_most: int = AT_MOST,
    jobs: int = 1,
    reductions: frozenset[Reduction] = DEFAULT_REDUCTIONS,
    progress: Progress | None = None,
    news: OutcomeCallback | None = None,
    merge: StartMerging | None = None,
    only_expected: bool = False,
) -> Check:
    """Explore every schedule, on every cluster that the scenario allows.

    With `only_expected`, availability is searched only if the scenario expects something of it, and the bounds of a
    suite's test may be loose.
    `news` receives each new outcome. After Ctrl-C or `StopSearch`, return the results so far.
    """
    if scenario.applications:
        reason = f"{scenario.recording_note}; test other timings with failsim.Simulation"
        return replace(skip_check(scenario, policy, at_most, reason), left=(reason,), unfinished=(reason,))

    news = news and cache(news)  # report each outcome only once
    if scenario.operator:  # it watches every role
        reductions -= {Reduction.SLICED}

    def check_roles(variant: Scenario, progress: Progress | None, news: OutcomeCallback | None) -> Check:
        work = CheckJob(variant, policy, until, reductions, _choose_assumptions(variant, reductions))

        # A procedure gets no random runs: it has many searches, and judges them by the fates of its writes.
        samples = None
        on_progress = within_budget(progress)
        if variant.case is None and (variant.expect.stated or has_budget()):
            samples = Samples(work)
            on_progress = within_budget(samples.before_long_search(progress), has_sample=True)

        validate_pins(work)
        searcher = _Searcher(at_most, _count_processes(jobs), on_progress, merge, samples)
        searched = None
        checked = None
        seeks_worst = not (only_expected and needs_only_verdict(variant))
        if samples is not None and _needs_one_search(work):
            searched = search, stop_reason, _ = _search_availability(work, at_most, on_progress, None, seeks_worst)
            checked = searcher.reuse(work, search, stop_reason, samples)
        if checked is None:
            checked = searcher.search(work, news)
        if samples is not None and checked.unfinished and not checked.interrupted:
            checked = _with_sampled_failures(checked, work, samples)
        if variant.tolerate is not None and any(map(may_be_unavoidable, checked.failing)):
            checked = _with_windows(checked, work, progress)
        # Only a procedure has a `case`. It gets the search for availability only if it expects something of it.
        if variant.expect.has_availability or not (variant.case or only_expected):
            searched = searched or _search_availability(work, at_most, on_progress, checked, seeks_worst)
            checked = _with_availability(checked, at_most, samples, *searched)
        return checked

    # The search does not cover random failures. Check the rest, and say so at the end.
    # They can lengthen the window of a loss, so none is tolerated.
    original = scenario
    if original.failure_rates:
        scenario = replace(scenario, failure_rates=(), tolerate=None)
    job = CheckJob(scenario, policy, until)
    run_default = cache(job.rerun)

    def check_variant(variant: Scenario) -> Check:
        settled = replace(variant, assumed_checkpoints=())  # `_with_alternatives` checks the other possibilities
        uses_parts = Reduction.ROLES in reductions and policy in (None, variant.cluster.policy)
        if uses_parts and (part := find_own_part(settled)) is not settled:
            # A short search of the whole cluster says more, because it covers the roles of which nothing is expected.
            if not only_expected:
                limit = BranchLimit(UNASKED // len(variant.cluster.groups) ** 2, progress, _Undecided)
                with suppress(_Undecided):
                    return check_roles(variant, limit, news)
            with suppress(_Undecided):
                default = run_default() if variant is scenario else run_scenario(variant, until=until)
                own = check_roles(share_default_run(part), progress, None)
                return _confirm_part(own, CheckJob(variant, policy, until), default)
        return check_roles(variant, progress, news)

    with record_moves() as moves:
        checked = check_variant(scenario)
        if scenario.assumed_checkpoints or scenario.inferred:
            checked = _with_alternatives(checked, check_variant, run_default().verdict())
    checked = replace(checked, moves=frozenset(moves))
    checked = _with_unlabeled_writes(checked, job, progress, only_losses=only_expected)
    checked = _with_other_findings(checked, job, run_default)

    if not original.failure_rates:
        return checked
    return replace(
        checked,
        scenario=original,
        left=(*checked.left, RATES_NOT_COVERED.describe()),
        unresolved=(*checked.unresolved, RATES_NOT_COVERED),
    )


def _with_other_findings(checked: Check, work: CheckJob, run_default: Callable[[], RunResult]) -> Check:
    """Add what no expectation reports: warnings, and a pass that has checked no change."""
    scenario = work.scenario
    if scenario.case is None and checked.schedules and not checked.interrupted:
        default = run_default().verdict()
        checked = _with_warnings(checked, default)
        if accept_sample(checked).passed and scenario.expect.changes is not None:
            checked = _require_a_checked_change(checked, default)
    return checked


class _Undecided(Exception):  # noqa: N818 - control flow, not an error
    """Another search must answer."""


_Example = TypeVar("_Example", Shown, Guarantee)


def _confirm_part(own: Check, work: CheckJob, default: RunResult) -> Check:
    """Return the check of a part with runs of the whole cluster. Raises _Undecided if one of them disagrees."""
    part = own.scenario
    whole = work.scenario
    verdict = default.verdict()
    own_default = run_scenario(part, until=work.until).verdict()
    is_missed = not {each.key for each in verdict.failed} <= {get_failure(line).key for line in own.failing}
    with_times = is_exact(part, whole)
    is_too_wide = own.passed is None and not with_times
    if not own.interrupted and (is_missed or is_too_wide or not agrees(own_default, verdict, with_times=with_times)):
        raise _Undecided

    @cache
    def repeat(token: str) -> Shown:
        choices = decode_token(token, part).choices
        expected = replace(work, scenario=part).run(choices).verdict()
        run = work.run(choices)
        if expected.failure_lines != run.verdict().failure_lines or not agrees(
            expected, run.verdict(), with_times=False
        ):
            raise _Undecided
        return show_run(work, run)

    def confirm(example: _Example) -> _Example:
        shown = repeat(example.replay) if example.replay else example
        return replace(example, replay=shown.replay, departures=shown.departures)

    def confirm_all(examples: dict[str, _Example]) -> dict[str, _Example]:
        return {name: confirm(example) for name, example in examples.items()}

    if found := own.availability:
        # Of the other roles, only what the default run shows is known.
        comes_back = dict.fromkeys(verdict.availability.roles, UNKNOWN)
        if problems := describe_problems(verdict.availability):
            shown = show_run(work, default)
            for role in problems.keys() & comes_back.keys():
                comes_back[role] = Guarantee(False, problems[role], shown.replay, shown.departures)
        comes_back |= confirm_all(found.comes_back)
        found = replace(found, comes_back=comes_back, keeps_quorum=confirm(found.keeps_quorum))
    return replace(
        own,
        scenario=whole,
        part=own,
        bounds=strategy.get_search_bounds(work, own.bounds["at_most"]),
        writes={
            label: replace(each, fates=confirm_all(each.fates), causes=confirm_all(each.causes))
            for label, each in own.writes.items()
        },
        anomalies=confirm_all(own.anomalies),
        failing=confirm_all(own.failing),
        assumptions=distinct_entries((*own.assumptions, *verdict.assumptions)),
        availability=found,
    )


def show_run(work: CheckJob, result: RunResult) -> Shown:
    """Describe a run that the search did not count."""
    deviations = without_keys(result.taken, work.scenario.choices)
    return Shown(schedules=0, replay=work.make_token(result), departures=describe_deviations(work.scenario, deviations))


def _with_sampled_failures(checked: Check, work: CheckJob, samples: Samples) -> Check:
    """Add the failures of the random runs that an unfinished search did not reach, except those of availability."""
    failing = dict(checked.failing)
    for result in samples.runs:
        for line in summarize_outcome(result.verdict()).failures:
            if line not in failing:
                failing[line] = show_run(work, result)
    return replace(checked, failing=failing)


def _with_windows(checked: Check, work: CheckJob, progress: Progress | None) -> Check:
    """Measure the windows of the losses, and remove the failures that the scenario tolerates.

    Only an unavoidable loss is tolerated. A better procedure could close any other window, however short it is.
    """
    scenario = work.scenario
    if checked.unfinished or not scenario.has_single_disturbance:
        return checked

    watch = within_budget(hold_count(progress, checked.schedules))
    found: list[Losses] = []
    if stop_reason := run_until_stopped(lambda: found.append(search_windows(work, watch).losses)):
        line = f"no loss is tolerated, because the search for its window stopped early ({stop_reason})"
        unfinished = (with_arguments(line, cause=stop_reason),)
        is_interrupted = stop_reason == INTERRUPTED
        if scenario.tolerate is None:  # only the suggestion is missing
            return replace(checked, interrupted=is_interrupted)
        return replace(checked, unfinished=unfinished, left=(*unfinished, *checked.left), interrupted=is_interrupted)

    windows = []
    for loss in found[0].by_line.values():
        kind, length = loss.measure()
        windows.append(loss.to_window(kind, length, scenario.tolerate if kind is WindowKind.UNAVOIDABLE else None))
    return replace(without_accepted(checked, windows, found[0]), loss_windows=tuple(windows))


def without_accepted(checked: Check, windows: list[LossWindow], losses: Losses) -> Check:
    """Remove the accepted failures. A failure may have hidden doubts, which then make the check inconclusive."""
    remaining = [window for window in windows if not window.accepted]
    accepted = list_accepted_failures(windows)
    failing = without_keys(checked.failing, accepted)
    if failing:
        return replace(checked, failing=failing)

    doubts = (
        *(f"a loss at {window.label} ({', '.join(window.rules)}) could not be ruled out" for window in remaining),
        *(f"this failure could not be ruled out: {line}" for line in losses.others),
    )
    unresolved = distinct_entries((*checked.unresolved, *losses.unresolved))
    left = (*doubts, *map(describe_unresolved, unresolved))
    return replace(checked, failing={}, unfinished=doubts, unresolved=unresolved, left=left)


def note_unavoidable_losses(checked: Check, progress: Progress) -> Check:
    """Add the windows of the losses if `tolerate` would make this check pass, so that the result can suggest it."""
    scenario = checked.scenario
    is_candidate = checked.complete and checked.failing and all(map(may_be_unavoidable, checked.failing))
    if scenario.tolerate is not None or not is_candidate:
        return checked
    reductions = DEFAULT_REDUCTIONS - {Reduction.SLICED} if scenario.operator else DEFAULT_REDUCTIONS
    work = CheckJob(scenario, checked.policy, checked.until, reductions, initial_assumptions(scenario))
    measured = _with_windows(checked, work, progress)
    is_curable = all(window.kind is WindowKind.UNAVOIDABLE for window in measured.loss_windows)
    return measured if is_curable else checked


def _with_unlabeled_writes(checked: Check, work: CheckJob, progress: Progress | None, *, only_losses: bool) -> Check:
    """Add the writes of steps without a label, as `step N`. The search does not follow them.

    They come from random runs and, unless `only_losses`, from a brief search of a copy that has labels.
    """
    scenario = work.scenario
    has_unlabeled = any(step.label is None and step.may_write for step in scenario.steps)
    if not has_unlabeled or scenario.expect.changes is not None or checked.interrupted:
        return checked

    runs = [work.run({})]
    is_complete = runs[0].is_only_run and checked.complete
    samples = () if is_complete else Samples(work).runs
    if not (only_losses or is_complete) and any(run.verdict().unlabeled_fates for run in (*runs, *samples)):
        steps = add_default_labels(scenario.steps, PROCEDURE)
        labeled = replace(scenario, steps=steps, expect=Expect(in_steps=scenario.expect.in_steps))
        other = recheck(work, labeled, progress=BranchLimit(UNASKED, progress), only_expected=True)
        is_complete = other.complete
        tokens = (shown.replay for writes in other.writes.values() for shown in writes.fates.values())
        runs += map(work.run, read_examples(labeled, tokens))
    runs += samples

    losses: dict[str, Shown] = {}
    fates: dict[str, dict[str, Shown]] = {}
    writing_runs: Counter[str] = Counter()
    for result in runs:
        verdict = result.verdict()
        shown = cache(partial(show_run, work, result))
        losses |= {line: shown() for line in verdict.unlabeled_losses if line not in losses}
        for label, own in verdict.unlabeled_fates.items():
            writing_runs[label] += 1
            if own not in fates.setdefault(label, {}):
                fates[label][own] = shown()

    writes = dict(checked.writes)
    for label, found in () if only_losses else fates.items():
        without = len(runs) - writing_runs[label]
        always = next(iter(found)) if is_complete and len(found) == 1 and not without else None
        writes.setdefault(label, CheckedWrites(found, {}, without, always, has_label=False))
    return replace(checked, writes=writes, unlabeled=losses)


def _with_warnings(checked: Check, default: Verdict) -> Check:
    """Add the warnings that need a history, which the search does not keep."""
    # In another timing, a fault may have no effect only because an optional one came first.
    notes = default.scenario_notes
    examples = (note for run in (default, *_replay_witnesses(checked)) for note in run.step_warnings)
    unreached = list_unreached(default.monitor, checked.not_reached)
    return replace(
        checked,
        assumed_settings=select_assumptions(*notes, *checked.assumed_settings),
        fault_notes=tuple(note for note in notes if note.code == INEFFECTIVE_FAULT),
        run_warnings=(*select_warnings(*notes), *examples, *checked.run_warnings, *unreached),
    )


def _require_a_checked_change(checked: Check, default: Verdict) -> Check:
    """Make the pass of a procedure inconclusive if none of its changes runs to the end in any timing."""
    monitors = [verdict.monitor for verdict in (default, *_replay_witnesses(checked))]
    entry = judge_only_case(checked.scenario, monitors, checked.not_reached)
    entry = entry or find_script_error(checked.scenario, checked.run_warnings)
    if entry is None:
        return checked
    return replace(checked, left=(*checked.left, describe_unresolved(entry)), unresolved=(entry,))


def skip_check(scenario: Scenario, policy: Policy | None, at_most: int, reason: str) -> Check:
    """Return the inconclusive result of a search that is not started, for this reason."""
    work = CheckJob(scenario, policy)
    return _build_result(work, RunCache(work), PartialSearch(Tally(), [()]), {}, at_most, reason)


def summarize_runs(work: CheckJob, results: Sequence[RunResult], at_most: int) -> Check:
    """Return a check that consists of these runs, as a sample."""
    tally = Tally()
    for result in results:
        _count_run(tally, work, result, {})
    checked = _build_result(work, RunCache(work), PartialSearch(tally, []), tally.found, at_most, None)
    writes = {label: replace(each, always=None) for label, each in checked.writes.items()}
    return _with_warnings(replace(checked, writes=writes, sampled=True, is_probed=True), results[0].verdict())


def _search_availability(
    work: CheckJob, at_most: int, progress: Progress | None, checked: Check | None, seeks_worst: bool
) -> tuple[AvailabilitySearch, str | None, int]:
    """Return the search, why it stopped, and its branches. Unless availability is expected, the search is brief.

    `checked`: the result of the search for writes; None if this search is to answer for that one too.
    """
    scenario = work.scenario
    branches = 0
    is_expected = scenario.expect.has_availability
    # The more resources, the longer each branch takes.
    limit = at_most if is_expected else min(at_most, UNASKED // max(1, len(scenario.cluster.resources)))

    def count_branch() -> None:
        nonlocal branches
        branches += 1
        if progress is not None:
            progress(0 if checked is None else checked.schedules, 1)
        if branches >= limit:
            raise StopSearch(f"--at-most {at_most} was reached")

    def explore(search: AvailabilitySearch) -> None:
        nonlocal branches
        branches = 0
        # A check that excludes periods needs only the verdict.
        search.seeks_worst = seeks_worst and not any(may.excluded for may in scenario.may)
        if checked is None:
            search.endings = Endings()
        elif checked.interrupted:
            raise StopSearch(INTERRUPTED)
        search.explore(count_branch, is_brief=not (is_expected or checked is None or checked.complete))

    return *search_availability(work, explore, kind=SearchByRoles), branches


def _needs_one_search(work: CheckJob) -> bool:
    """Return whether the search for availability can answer for the search for writes (`Reduction.KNOWN`).

    Invariant: its states include all that the other search keeps, so its endings include every outcome and account.
               The exceptions are `members.peers`, which preserves only outages, and `recovery`, which forgets the
               rejected commands that fail `changes:`.
    """
    scenario = work.scenario
    expect = work.scenario.expect
    if Reduction.KNOWN not in work.reductions or not expect.has_availability or may_have_peers(scenario):
        return False
    recovers = is_maintenance(scenario, work.policy)
    # A lost write is found far sooner in a slice, so the search for writes goes first if there is any.
    has_writes = (scenario.scripted or not recovers) and work.run({}).monitor.courses
    return not has_writes and not (recovers and expect.changes is not None)


def _with_availability(
    checked: Check,
    at_most: int,
    samples: Samples | None,
    search: AvailabilitySearch,
    stop_reason: str | None,
    branches: int,
) -> Check:
    """Add the results of the search for availability. Unless it is expected, it decides no verdict."""
    scenario = checked.scenario
    is_expected = scenario.expect.has_availability
    interrupted = checked.interrupted or stop_reason == INTERRUPTED

    # A random run may show a failure that the incomplete search did not reach.
    if samples is not None and is_expected and not interrupted and (stop_reason or search.reasons):
        for run in samples.runs:
            search.add_run(run)

    reasons = incomplete_reasons(0, search.reasons, at_most, stop_reason) if is_expected or interrupted else ()
    unfinished = distinct(checked.unfinished + reasons)
    failing = dict(_find_worst_example(checked.job, *each) for each in search.failures().items())
    availability = search.result()
    if checked.unresolved:
        # A command that was not analyzed could do anything, so keep only what a run has shown.
        availability = availability.proven_in(None)
    return replace(
        checked,
        left=(*unfinished, *map(describe_unresolved, checked.unresolved)),
        interrupted=interrupted,
        failing=checked.failing | failing,
        unfinished=unfinished,
        assumed_settings=select_assumptions(*checked.assumed_settings, *search.notes),  # a slice leaves out roles
        hints=SearchHints(
            branches, search.bounds, tuple(run.taken for run in search.worst.values()), search.has_loose_bounds
        ),
        availability=availability if scenario.case is None else None,  # one case does not stand for the others
    )


def _find_worst_example(work: CheckJob, failure: Failure, example: Guarantee) -> tuple[str, Shown]:
    """A search stops at the first downtime above a limit. Another holder of the witness can make it longer."""
    shown = Shown(schedules=0, replay=example.replay, departures=example.departures)
    for holder in list_holder_choices(work.scenario) if failure.finding is Found.DOWNTIME else ():
        run = work.run({**decode_token(example.replay, work.scenario).choices, **holder})
        for other in run.verdict().failed:
            if other.key == failure.key and other.amount > failure.amount:
                failure = other
                shown = show_run(work, run)
    return str(failure), shown


def _with_alternatives(checked: Check, check_variant: Callable[[Scenario], Check], default: Verdict) -> Check:
    """Check the other variants of the scenario, and keep only what all of them agree on."""
    scenario = checked.scenario
    runs = [default, *_replay_witnesses(checked)]
    own, *others = list_variants(scenario, runs)

    summaries = [(own.facts, _summarize(checked, runs))]
    temporary = checked.temporary
    warnings = checked.warnings
    windows = checked.loss_windows
    unfinished = checked.unfinished
    availability = checked.availability
    latest = checked
    for variant in others:
        if latest.interrupted:
            break
        latest = check_variant(variant.apply(scenario))
        availability = availability and availability.proven_in(latest.availability)
        summaries.append((variant.facts, _summarize(latest, _replay_witnesses(latest))))
        temporary += latest.temporary
        warnings += latest.warnings
        windows += latest.loss_windows
        unfinished += tuple(line for line in latest.unfinished if line not in unfinished)

    # An incomplete search that found no failure disagrees with nothing, but then no failure is known to be shared.
    has_failure = any(summary.failures for _, summary in summaries)
    has_answer = unfinished in ((), (SAMPLED,))
    uncertainty = compare(summaries) if has_failure or has_answer else CERTAIN
    uncertainty = uncertainty.guessed(
        scenario.inferred, scenario.init_command, passed=accept_sample(checked).passed and has_answer
    )

    unresolved = (*checked.unresolved, *uncertainty.unresolved)
    return replace(
        checked,
        left=(*unfinished, *map(describe_unresolved, unresolved)),
        interrupted=latest.interrupted,
        writes={
            label: replace(writes, always=None) if unfinished or label in uncertainty.disputed_labels else writes
            for label, writes in checked.writes.items()
        },
        failing={line: shown for line, shown in checked.failing.items() if uncertainty.is_certain(line)},
        unfinished=unfinished,
        unresolved=unresolved,
        assumptions=(*checked.assumptions, *uncertainty.assumptions),
        uncertainty=uncertainty,
        temporary=distinct(temporary),
        warnings=distinct(warnings),
        loss_windows=distinct(windows),
        hints=replace(checked.hints, bounds={}) if others else checked.hints,
        availability=availability.proven_in(None) if availability and unfinished else availability,
    )


def replay_examples(scenario: Scenario, examples: Iterable[Shown]) -> Iterator[Verdict]:
    """Rerun each distinct schedule among these."""
    for token in distinct(shown.replay for shown in examples if shown.replay):
        yield replay_recipe(decode_token(token, scenario), scenario).verdict()


def _replay_witnesses(checked: Check) -> Iterator[Verdict]:
    """Rerun the shortest schedule of each fate of a write, and of each failure."""
    examples = [shown for writes in checked.writes.values() for shown in writes.fates.values()]
    return replay_examples(checked.scenario, [*examples, *checked.failing.values()])


def _summarize(checked: Check, runs: Iterable[Verdict]) -> Summary:
    """Summarize one variant for the comparison with the others, with the worst outcome of each label."""
    findings: dict[str, Finding] = {}
    for run in runs:
        for label, finding in summarize_run(run).findings.items():
            if label not in findings or (findings[label].survives and not finding.survives):
                if not finding.survives and label in checked.writes and len(checked.writes[label].fates) > 1:
                    finding = replace(finding, outcome=f"{finding.outcome} in some timings")
                findings[label] = finding
    checked = accept_sample(checked)
    return Summary(checked.passed, tuple(checked.failing), findings, checked.left)


class _Searcher(Frozen):
    """Searches the schedules of one variant. The fields are the arguments of `check`."""

    at_most: int
    jobs: int
    progress: Progress | None
    merge: StartMerging | None
    samples: Samples | None

    def search(self, work: CheckJob, news: OutcomeCallback | None) -> Check:
        """Search a slice if possible, and else the full cluster."""
        runs = RunCache(work)
        is_sliced = Reduction.SLICED in work.reductions and runs.sole is None
        removable = frozenset(work.scenario.cluster.groups if is_sliced else ())
        optimism = Optimism(work, removable)
        confirmed = Tally()  # outcomes of the slice that were reproduced on the full cluster

        def build(part: PartialSearch, outcomes: dict[Outcome, OutcomeCount], stop_reason: str | None) -> Check:
            part.tally.found = outcomes
            if self.samples is not None and stop_reason == SAMPLED:
                for run in self.samples.runs:
                    _count_run(part.tally, work, run, {})
            return _build_result(work, runs, part, outcomes, self.at_most, stop_reason, optimism.needed)

        def attempt(job: CheckJob, sliced: Slice | None) -> Check | None:
            nonlocal confirmed
            part = PartialSearch(Tally(), [()])  # `[()]` is the root of the search
            if sliced is None:
                part.tally.merge(confirmed)
                stop_reason = self._explore(job, runs, part, news)
                return build(part, *self._shorten(job, runs, part, stop_reason))

            # An outcome of the slice counts only after a run on the full cluster has shown it too.
            slice_runs = RunCache(job)
            stop_reason = self._explore(job, slice_runs, part, None)
            outcomes, stop_reason = self._shorten(job, slice_runs, part, stop_reason)
            confirmed, all_confirmed = confirm_outcomes(job, sliced, runs, outcomes)
            if news is not None:
                for outcome in confirmed.found:
                    news(outcome)

            is_proven = all_confirmed and not part.reasons
            # A search that was stopped or has open branches (`beyond`) reports what was confirmed, as incomplete.
            if is_proven or stop_reason or part.beyond:
                part.tally.accounts.merge(confirmed.accounts)
                return build(part, confirmed.found, stop_reason)

            # The bounds allow something that only the full search can find or rule out.
            if all_confirmed:
                confirmed = Tally()
            return None

        return optimism.search(attempt)

    def reuse(
        self, work: CheckJob, search: AvailabilitySearch, stop_reason: str | None, samples: Samples
    ) -> Check | None:
        """Return the result without a search, if each ending of the search for availability has a known run."""
        runs = RunCache(work)
        endings = search.endings
        if stop_reason == INTERRUPTED:
            return _build_result(work, runs, PartialSearch(Tally(), [()]), {}, self.at_most, stop_reason)
        if endings is None or not endings.is_complete:
            return None
        if work.scenario.scripted and any(outcome.writes for outcome in endings.outcomes):
            return None  # a script writes only in some runs, and the search for writes finds the shortest of them

        tally = Tally(accounts=endings.accounts)

        def shows_all(results: Iterable[RunResult]) -> bool:
            """Count these runs, and return whether each ending now has one."""
            for result in results:
                _count_run(tally, work, result, endings.outcomes)
            return all(map(tally.shows, endings.outcomes))

        # The runs get more expensive from one source to the next, but all cost far less than another search.
        sources = (
            lambda: (runs.made({}), *search.examples.values()),
            lambda: samples.runs,
            partial(probe_periods, work),
        )
        if not any(shows_all(make_runs()) for make_runs in sources):
            return None
        part = PartialSearch(tally, [])
        return _build_result(work, runs, part, shorten_witnesses(work, runs, tally, None), self.at_most, None)

    def _explore(self, work: CheckJob, runs: RunCache, part: PartialSearch, news: OutcomeCallback | None) -> str | None:
        """Explore up to the limit, and collect the results in `part`. Return the reason if it is stopped earlier."""

        def explore() -> None:
            if runs.sole is not None:
                strategy.count_only_run(part, runs.sole, self.progress, news)
                return

            serial_limit = self.at_most if self.jobs == 1 else min(self.at_most, ALONE)
            strategy.explore(work, part, serial_limit, self.progress, news, self.merge)
            remaining = self.at_most - part.tally.schedules
            if part.beyond and remaining > 0:
                strategy.explore_in_parallel(work, part, remaining, self.jobs, self.progress, news)

        return run_until_stopped(explore, lambda: part.beyond)

    def _shorten(
        self, work: CheckJob, runs: RunCache, part: PartialSearch, stop_reason: str | None
    ) -> tuple[dict[Outcome, OutcomeCount], str | None]:
        """Return the outcomes with their witnesses shortened, as far as time allows, and the new stop reason."""

        def report_progress() -> None:
            if self.progress is not None:
                self.progress(part.tally.schedules, len(part.beyond))

        with suppress(KeyboardInterrupt):
            if stop_reason is None:
                with suppress(StopSearch, MemoryError):
                    return shorten_witnesses(work, runs, part.tally, report_progress), None
            if stop_reason != INTERRUPTED:
                return shorten_witnesses(work, runs, part.tally, None), stop_reason
        return part.tally.found, INTERRUPTED


def _count_run(tally: Tally, work: CheckJob, result: RunResult, paths: Mapping[Outcome, int]) -> None:
    """Add a run that no search has made. If its outcome is new, it stands for the `paths` that have it, or for one."""
    outcome = summarize_outcome(result.verdict())
    choices = without_keys(result.taken, work.scenario.choices)
    schedules = 0 if outcome in tally.found else paths.get(outcome, 1)
    tally.count(outcome, OutcomeCount(schedules, ExampleSchedule.of(choices, result.history), 0))
    tally.accounts.add(result.monitor)


def _build_result(
    work: CheckJob,
    runs: RunCache,
    part: PartialSearch,
    counts: dict[Outcome, OutcomeCount],
    at_most: int,
    stop_reason: str | None,
    needed_groups: Iterable[GroupsNeeded] = (),
) -> Check:
    """Build the result, rerunning the witnesses that it shows. `needed_groups`: why the slice had to grow."""
    scenario = work.scenario
    accounts = part.tally.accounts
    outcomes = sorted(counts, key=lambda outcome: counts[outcome].witness.rank)

    unfinished = incomplete_reasons(len(part.beyond), part.reasons, at_most, stop_reason)
    if (part.beyond or stop_reason) and stop_reason != SAMPLED:
        unfinished += describe_listings(needed_groups)
    unresolved = distinct_entries(accounts.unresolved)
    left = (*unfinished, *distinct(map(describe_unresolved, unresolved)))

    @cache
    def show_witness(outcome: Outcome) -> Shown:
        witness = counts[outcome].witness
        token = work.make_token(runs.replay(witness))
        return Shown(schedules=0, replay=token, departures=describe_deviations(scenario, witness.choices))

    def count_by(aspect: OutcomeValues) -> dict[str, Shown]:
        """Count the schedules for each value of an aspect, with the shortest one as the example."""
        return {
            value: replace(show_witness(group[0]), schedules=sum(counts[outcome].schedules for outcome in group))
            for value, group in group_outcomes(outcomes, aspect).items()
        }

    writes = {}
    for label in _list_labels(scenario, outcomes):
        fates = count_by(partial(list_fates, label))
        without = sum(counts[outcome].schedules for outcome in outcomes if not list_fates(label, outcome))
        always = next(iter(fates)) if len(fates) == 1 and not (left or without) else None
        writes[label] = CheckedWrites(fates, count_by(partial(list_causes, label)), without, always)

    return Check(
        scenario=scenario,
        schedules=part.tally.schedules,
        left=left,
        interrupted=stop_reason == INTERRUPTED,
        bounds=strategy.get_search_bounds(work, at_most),
        writes=writes,
        anomalies=count_by(lambda outcome: outcome.anomalies),
        failing=count_by(lambda outcome: outcome.failures),
        unfinished=unfinished,
        unresolved=unresolved,
        not_reached=accounts.not_reached or (),
        assumptions=distinct_entries(accounts.assumptions),
        temporary=tuple(accounts.temporary),
        warnings=tuple(accounts.warnings),
        run_warnings=tuple(sorted(accounts.failed_steps, key=lambda note: (len(note.key), note.text))),
        questions=tuple(accounts.questions),
        policy=work.policy,
        until=work.until,
        assumed_settings=tuple(sorted(accounts.assumed_settings, key=lambda note: (note.text, note.brief))),
    )


def _list_labels(scenario: Scenario, outcomes: list[Outcome]) -> Iterable[str]:
    """Return the labels to report, starting with those of the steps."""
    # A script labels its writes by line at run time, so only its runs reveal the labels.
    written = dict.fromkeys(label for outcome in outcomes for label, _, _ in outcome.writes)
    labels = dict.fromkeys(step.label for step in scenario.steps if step.label is not None) | written
    if scenario.expect.changes is None:
        return labels
    # Every line of a procedure has a label, whether it writes or not.
    return [label for label in labels if label in written]


def validate_pins(work: CheckJob) -> None:
    """Raise RunError if the scenario pins a choice that no run offers, which would make the check vacuous.

    A choice that only some schedules offer (a latency, a tie) may be pinned.
    """
    scenario = work.scenario
    of_faults = {*fault_choices(scenario), *fault_node_choices(scenario)}
    for name in scenario.choices:
        has_count = name.rpartition("/")[2].isdigit()  # as every choice that a run offers has
        must_be_stated = name.startswith(STATED_PREFIXES) or not has_count
        if must_be_stated and not (is_open_choice(scenario, name) or name in of_faults):
            raise RunError(f"choices: '{name}' does not vary in this scenario; remove it")
    if not (scenario.may and scenario.choices):
        return

    # A pinned fault time is too late only if both the fastest and the slowest run end before it.
    too_late = set(scenario.choices)
    for choose_unpinned in (default_choice, _choose_late_steps):
        source = PinnedSource(scenario.choices, choose_unpinned)
        run = start_run(scenario, policy=work.policy, until=work.until, source=source)
        run.finish()
        too_late &= set(run.missed)
    if too_late:
        raise RunError(f"choices: '{min(too_late)}' is after the end of the run; use an earlier time")


def _choose_late_steps(name: str, low: int, high: int) -> int:
    """Choose the latest time for every step, and the default for everything else."""
    return high if name.startswith("step/") else low
