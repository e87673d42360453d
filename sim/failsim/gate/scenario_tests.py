"""Judges a scenario as a test, for `failsim report` and pytest: one run, and optionally a check of every timing."""

from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import NamedTuple, Self

from msgspec.structs import replace

from failsim import api
from failsim.cluster.generation import SECOND
from failsim.explore.checker.search import AT_MOST, Progress
from failsim.explore.reruns.list_order import LIST_ORDER
from failsim.explore.reruns.sequence import FOR_TEST, Reruns
from failsim.explore.reruns.slow_end import needs_only_verdict
from failsim.explore.runs.open_choices import open_choice_names
from failsim.explore.runs.rerun import share_default_run
from failsim.explore.runs.token import decode_token, encode_token
from failsim.gate.known_failures import (
    can_accept,
    doubt_excuse,
    fails_anyway,
    find_excuse,
    format_accept_command,
    list_unexpected,
    suggest_accepting,
)
from failsim.history.expect import ExpectedRole
from failsim.history.notes import (
    SLOW_EDIT,
    UNCHECKED_LOSS,
    ScenarioNote,
    ScenarioNotes,
    make_assumption,
    select_assumptions,
    summarize_names,
)
from failsim.judge.failures.failure import Subject
from failsim.judge.failures.stored_failures import name_failure
from failsim.judge.loss_windows.loss_window import list_window_notes
from failsim.judge.outages import Outage
from failsim.judge.outages.parts import describe_parts
from failsim.judge.result import decide
from failsim.judge.shown_failures import state_failure, state_timings
from failsim.judge.wording import begin_sentence
from failsim.limits.time_limit import Limits
from failsim.log_text import blank_unprintable
from failsim.report.entry_text import use_step_keys
from failsim.report.expected_failure import name_timings
from failsim.report.failure_text import explain_failures
from failsim.report.headline import build_headline
from failsim.report.last_line import has_unexpected_loss, mark_run
from failsim.report.result_summary import summarize_run
from failsim.report.suite_result import Cost, Outcome
from failsim.results import Check, Run, list_example_tokens
from failsim.scenario.model import Scenario
from failsim.syntax.quoting import quote_path
from failsim.syntax.sequences import distinct

TIMINGS = "timings"
"""The code of the note that says which timings were tried."""

_MAX_SEARCHED_ROLES = 10
"""The search for `chances` makes a test about ten times slower, and a larger cluster has hundreds of tests."""


def is_large(scenario: Scenario) -> bool:
    return len(scenario.cluster.groups) > _MAX_SEARCHED_ROLES


class RunSettings(NamedTuple):
    """The options that apply to each test. `is_alone`: there is no other test.

    `unchecked`: why a test gets only one run, although every timing was asked for. It then cannot pass.
    """

    check: bool = False
    strict: bool = False
    seed: int | None = None
    policy: str | None = None
    until: int | None = None
    at_most: int | None = None
    max_memory: int | None = None
    is_alone: bool = False
    unchecked: str = ""
    reruns: Reruns = FOR_TEST
    budget: int | None = None

    def run(self, scenario: Scenario) -> Run:
        return api.run(scenario, seed=self.seed, policy=self.policy, until=self.until)


class ReportedRun(Run):
    """The run that a report shows. With a check, the verdict and the warnings are those of all timings."""

    is_other_timing = False  # only the check found the failure
    is_part = False
    has_overrides = False  # --policy or --until
    budget: int | None = None

    def __init__(self, run: Run, scenario: Scenario, check: Check | None = None, unchecked: str = "") -> None:
        vars(self).update(vars(run))
        for name in ("undecided", "deciding"):
            vars(self).pop(name, None)  # the run may have cached its own
        self.run = run
        self._scenario = scenario
        self.check = check
        self._unchecked = unchecked
        self._is_large = is_large(scenario)
        if self._is_large or unchecked or (check is not None and check.passed):
            self.find_chances = tuple

    def as_part(self) -> Self:
        """Mark this as the run of a part of a large cluster."""
        self.is_part = self._is_large = True
        self.find_chances = tuple
        # The token names the test's file, so it runs the whole cluster, which has a longer history.
        self.replay = encode_token(replace(decode_token(self.replay), history=""))
        return self

    @cached_property
    def deciding(self) -> tuple[ScenarioNote, ...]:
        if self.check is None:
            return self.run.deciding
        orders = (entry for entry in self.check.assumptions if entry.code == LIST_ORDER)
        # Other settings in other timings often cost several times as much as the proof.
        is_routine = self.is_part or self._proven_by or (self.check.passed and needs_only_verdict(self._scenario))
        settings = (self.run if is_routine else self.check).deciding
        return *settings, *(make_assumption(LIST_ORDER, f"{entry.text} ({entry.why})") for entry in orders)

    @property
    def _proven_by(self) -> str:
        """The alike test whose check this one shares, or the file of its joint test; else empty."""
        file = "" if self.check is None else self.check.scenario.file
        return "" if file == self._scenario.file else file

    @property
    def failure_lines(self) -> tuple[str, ...]:
        own = self.run.failure_lines
        return *(own or (self.check.failure_lines if self.check is not None else ())), *self.strict_failures

    @property
    def all_failure_lines(self) -> tuple[str, ...]:
        """Also those that only other timings have."""
        return *self.failure_lines, *(() if self.check is None else self.check.failure_lines)

    @cached_property
    def undecided(self) -> tuple[str, ...]:
        if self._unchecked and not self.run.failures:
            return *self.run.undecided, f"no failure in one timing, but {self._unchecked}"
        if self.run.undecided or self.check is None or self.check.passed is not None:
            return self.run.undecided
        incomplete = f"no failure in {self.check.schedules:,} timings, but the check is incomplete"
        return ": ".join((incomplete, *self.check.left[:1])), *self.check.left[1:]

    @property
    def passed(self) -> bool | None:
        return decide(failures=self.failures, unresolved=self.undecided)

    @property
    def all_warnings(self) -> tuple[ScenarioNote, ...]:
        checked = () if self.check is None else self.check.all_warnings
        codes = {warning.code for warning in checked}  # a check can word the same warning differently
        return *checked, *(warning for warning in self.run.all_warnings if warning.code not in codes)

    @property
    def scenario_notes(self) -> ScenarioNotes:
        checked = () if self.check is None else select_assumptions(*self.check.scenario_notes)
        if self._proven_by:  # its notes name its own roles
            noted = {note.key for note in self.run.scenario_notes}
            checked = tuple(note for note in checked if note.key not in noted)
        windows = () if self.check is None else list_window_notes(self.check.loss_windows)
        return *distinct((*self.run.scenario_notes, *checked, *windows)), ScenarioNote(
            code=TIMINGS, key="", line=0, text=self.describe_timings() + self._describe_part()
        )

    def _describe_part(self) -> str:
        if not self.is_part:
            return " Other roles' tests have the same steps, and share this check." if self._proven_by else ""
        shared = f" The check was made for {self._proven_by}, which differs only in names." if self._proven_by else ""
        roles = summarize_names(list(self.begin.groups)) if self.begin.groups else "the nodes"
        return f"{shared} This report shows only {roles}, because no other role can affect this test."

    @property
    def has_untried_timings(self) -> bool:
        """Whether time ranges, optional faults or tie-breakers could give another result with `--check`."""
        is_settled = self.check is not None or self._unchecked or not self._scenario.check_timings
        return not is_settled and bool(self._is_large or open_choice_names(self._scenario) or self.chances)

    def doubt_excuse(self) -> str:
        """Return why its expected failure does not count as a pass; empty if it does, or if it has none."""
        unfinished: tuple[str, ...] = ()
        if self._unchecked:
            unfinished = (self._unchecked,)
        elif self.check is not None:
            unfinished = self.check.unfinished
        return doubt_excuse(self._scenario, unfinished) if self.expected_failure else ""

    def suggest_accepting(self) -> str:
        return suggest_accepting(self._scenario, self.failure_lines, check=self.check is not None, budget=self.budget)

    def describe_timings(self) -> str:
        if self._unchecked:
            return "Only one timing was tried."
        if self.check is None and not self._scenario.check_timings:
            return "Only one timing was tried, because the test has 'check_timings: false'."
        if self.check is None:
            faults = ", with the faults under 'may:'" if self._scenario.may else ""
            return f"Only one timing was tried. 'failsim report --check' tests every timing{faults}."
        shown = "This report shows a timing that fails" if self.run.failures else "This report shows one timing"
        if self.check.is_probed and self.check.picture:
            return f"{shown}; a sample of others was tried. {self.check.picture.window}"
        extent = f"the check is incomplete: {self.check.left[0]}" if self.check.left else "all were checked"
        if self.check.sampled:
            extent = "a sample of others was tried, because a proof needs a larger --budget"
        # The failures of the run that is shown do not say when they occur.
        lines = (line for line in self.check.failure_lines if state_timings(line))
        located = (f" {begin_sentence(state_failure(line, self.run))}." for line in lines)
        return f"{shown}; {extent.removesuffix('.')}.{''.join(located)}"


def with_shared_runs(scenario: Scenario) -> Scenario:
    """Return a copy that shares its default runs, so that a suite does not keep those of all its tests."""
    return share_default_run(replace(scenario))


def check_test(scenario: Scenario, settings: RunSettings, limits: Limits | None, progress: Progress | None) -> Check:
    return api.check_cases(
        scenario,
        settings.reruns,
        settings.policy,
        settings.until,
        limits.watching(progress) if limits else progress,
        at_most=settings.at_most or AT_MOST,
        stops_early=True,
        only_expected=scenario.expect.stated,  # otherwise, a report warns of a role that can stay down
    )


def judge_scenario(
    scenario: Scenario,
    run: Run,
    settings: RunSettings,
    limits: Limits | None = None,
    progress: Progress | None = None,
    *,
    proof: Check | None = None,
) -> ReportedRun:
    """Complete the result of a first run. If only another timing fails unexpectedly, that one is shown instead.

    `proof`: a check that this test, an alike one or its joint test has already passed.
    """
    checked = None
    shown = run
    is_excused = not run.failures or find_excuse(scenario, run.failure_lines)
    # A recording of Python applications has only the timing that was recorded.
    is_checkable = scenario.check_timings and run.diverged is None and not scenario.applications
    if settings.check and not settings.unchecked and is_checkable:
        checked = check_test(scenario, settings, limits, progress) if proof is None else proof
        unexpected = (checked.failing[line].replay for line in list_unexpected(scenario, checked.failing))
        if is_excused and (token := next(unexpected, None if run.failures else checked.counterexample)):
            shown = api.replay(token, scenario)
        elif checked.passed and proof is None:
            shown = _find_losing_run(scenario, run, checked)
    reported = ReportedRun(shown, scenario, checked, settings.unchecked)
    reported.is_other_timing, reported.budget = shown is not run and not shown.passed, settings.budget
    reported.has_overrides = settings.policy is not None or settings.until is not None
    reported = reported.as_strict() if settings.strict else reported
    # The run that is shown may lack a failure of another timing, but that must not excuse the first run.
    if is_excused:
        reported.expected_failure = find_excuse(scenario, reported.all_failure_lines)
    if settings.budget and checked is not None and mark_run(reported).counted:
        has_slow_loss = any(note.key == SLOW_EDIT for note in checked.all_warnings)
        reported.timings = name_timings(is_complete=checked.complete and not has_slow_loss, is_sampled=checked.sampled)
    return reported


def _find_losing_run(scenario: Scenario, run: Run, checked: Check) -> Run:
    """Return a run with the loss that the check warns of, so that the report does not hide it."""
    has_warning = any(note.code == UNCHECKED_LOSS for note in checked.all_warnings)
    if has_unexpected_loss(run) or (scenario.expect.stated and not has_warning):
        return run
    others = (api.replay(token, scenario) for token in list_example_tokens(checked))
    return next(filter(has_unexpected_loss, others), run)


def build_outcome(scenario: Scenario, result: ReportedRun, settings: RunSettings) -> Outcome:
    """Return what the result of a whole suite needs to know about one test."""
    marked = mark_run(result)
    cluster = scenario.origin.suite_cluster
    # A row can be for another timing, or for a warning that fails only with --strict.
    is_proven = result.check is not None and result.check.complete and (settings.strict or not result.all_warnings)
    is_improved = bool(result.passed and is_proven and scenario.known_failures)
    outcome = Outcome(
        scenario.file,
        marked,
        cluster=scenario.cluster.name or cluster,
        suite_cluster=cluster if scenario.recorded_policies else "",
        is_improved=is_improved,
        is_other_timing=result.is_other_timing,
        has_untried_timings=result.has_untried_timings,
    )
    if marked.is_expected_failure:
        return replace(outcome, warnings=(marked.note,) if settings.is_alone else ())

    summary = summarize_run(result)
    is_idle = result.passed and not result.begin.expect.stated
    remark = "The scenario has no expectations; add 'expect:'." if is_idle else marked.note
    if result.passed and summary.has_unexpected_loss:
        remark = f"{summary.reason} {summary.next_step}".rstrip()
    warnings = [line for line, note in summary.select_notes().items() if note.is_warning]
    if remark:
        warnings.append(f"{scenario.file}: {remark}")
    outcome = replace(
        outcome,
        warnings=tuple(warnings),
        assumed=tuple(note.key for note in result.deciding),
    )
    if is_improved or can_accept(scenario, result.failure_lines):
        outcome = replace(outcome, accept=format_accept_command(cluster, check=settings.check, budget=settings.budget))
    if marked.passed is not False:
        return replace(outcome, problem="".join(map(use_step_keys, summary.unresolved[:1])))
    return replace(
        outcome,
        problem=build_headline(result, result.failure_lines).what.removesuffix("."),
        cause="".join(summary.causes[:1]),
        costs=tuple(_list_costs(scenario, result)),
        is_record=bool(scenario.problems),
    )


def _list_costs(scenario: Scenario, result: ReportedRun) -> Iterator[Cost]:
    """Yield each role that is down for longer than the test allows, unless its table expects that."""
    known = [line for line in result.failure_lines if name_failure(line) in scenario.known_failures]
    for name, role in result.availability.roles.items():
        if fails_anyway(name, known):
            continue
        expected = scenario.expect.roles.get(name, ExpectedRole())
        limit = expected.max_outage
        limited = role.outages
        wait = next((each for each in result.failed if each.within and each.topic == (Subject.ROLES, name)), None)
        if limit is None and wait and wait.within:  # `within:` limits only the outage that it waits for
            limit = round(wait.within * SECOND)
            limited = tuple(each for each in limited if 0 <= (wait.at or 0) - each.start <= each.length)
        longest = max(limited, key=lambda outage: outage.length, default=None)
        any_limit = expected.max_downtime if limit is None else limit
        is_last_limited = any_limit is not None and limited[-1:] == role.outages[-1:]
        if (expected.online or is_last_limited) and not role.serves_clients:
            yield Cost(name, None, any_limit, trigger=_name_triggers(role.outages[-1:]))
        elif limit is not None and longest and longest.length > limit:
            yield Cost(name, longest.length, limit, trigger=_name_triggers([longest]))
        elif expected.max_downtime is not None and role.downtime > expected.max_downtime:
            yield Cost(name, role.downtime, expected.max_downtime, len(role.outages) > 1, _name_triggers(role.outages))


def _name_triggers(outages: Iterable[Outage]) -> str:
    triggers = (describe_parts(outage.parts[:1], with_times=False) for outage in outages)
    return summarize_names(distinct(triggers))


def explain_result(result: ReportedRun) -> list[str]:
    """Return the full cause of a failure or an inconclusive result, for a log that does not show the reports."""
    summary = summarize_run(result)
    unresolved = list(map(use_step_keys, summary.unresolved))
    if result.passed is None:
        return [f"inconclusive: {unresolved[0]}", *unresolved[1:]]

    hint = f"For the full timeline: failsim run {quote_path(result.file)}"
    if result.is_other_timing or result.begin.seed is not None or result.has_overrides:
        hint = f"To repeat this run: failsim replay {result.replay}"
    advice = filter(None, (summary.next_step, result.suggest_accepting(), hint))
    lines = [*explain_failures(result, result.failure_lines), *unresolved, ""]
    if result.check is not None and (picture := result.check.picture):
        table = (f"    {line}" for line in picture.format_table())
        lines += map(
            blank_unprintable, (picture.caption, *table, *filter(None, (picture.note, picture.window, picture.fix)), "")
        )
    return [*lines, *advice]
