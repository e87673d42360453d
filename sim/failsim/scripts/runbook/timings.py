"""The default search over the timings of a procedure, and a description of what it varies.

A script that limits a wait also gets a slow start or stop (at least 20 s), and one that outlasts the wait. A command on
a busy role, a failback, and a drain without `-Wait` can each be 60 s late. After a direct stop of a clustered service,
the health check can come at any time within 5 s.
"""

from collections.abc import Callable, Iterator

from failsim.cluster.profile import Span, Window
from failsim.declarations.durations import START, STOP
from failsim.driver.core.budget import DEFAULT_BUDGET, Budget, use_budget
from failsim.driver.core.choices import OWNER_SUBJECTS
from failsim.driver.handlers.scripting.varied_times import DELAY, POLL_PHASE, WAIT_LIMIT, get_slow_time
from failsim.explore.check_result import Check
from failsim.explore.runs.rerun import RunResult
from failsim.history.questions import FAILS, LATE_EVENTS, QuestionKind
from failsim.judge.wording import format_seconds, join_with_and
from failsim.scenario.cases import without_holders
from failsim.scenario.model import Scenario
from failsim.scripts.report.checked_timings import LIMIT_REACHED
from failsim.scripts.runbook.case import SKIPPED, CheckedCase
from failsim.scripts.runbook.conditions import list_case_warnings
from failsim.scripts.runbook.rule import Decision, list_checks
from failsim.scripts.runbook.search import CaseSearch, Measured
from failsim.syntax.note_wording import Weight

_DURATIONS = {
    "resource_online": "a resource's start",
    "resource_offline": "a resource's stop",
    "checkpoint_save": "a checkpoint's save",
}


def search_timings(once: Decision, explore: Callable[[Scenario], Check], ranged: CaseSearch | None = None) -> Decision:
    """Check every timing of a decision's cases, which share the default limit of work.

    Return `once`, whose report is shorter, unless the other timings add something.
    `ranged`: the search to use instead, if the time between lines is a range only for this check.
    """
    if once.check is not None or once.certain or once.searched.left:
        return once
    budget = Budget(DEFAULT_BUDGET, is_stated=False, reason=LIMIT_REACHED)
    # By the identity of a case's scenario, which the search keeps. None: its timings cannot matter.
    checks: dict[int, Measured | None] = {}
    if ranged is None and has_open_timing(once) and not _has_stated_variation(once.scenario):
        checks = {id(case.scenario): None for case in list_race_free(once)}

    def check_case(case: Scenario) -> Measured | None:
        if id(case) not in checks:
            with use_budget(budget):
                checks[id(case)] = explore(case), ()
        return checks[id(case)]

    while True:
        searched = (ranged or once.searched.search).search(once.searched.owners, check_case)
        checked = Decision(searched, once.may_stop, once.note)
        if not _adds_something(checked, once):
            return once
        main = id(checked.main.scenario)
        if main not in checks or checks[main] is not None:
            return checked
        del checks[main]  # the report describes the timings of the main case


def _adds_something(checked: Decision, once: Decision) -> bool:
    """If one timing is already inconclusive, only a further loss or an interruption counts."""
    checks = list_checks(checked.cases)
    if checked.certain or set(checked.disputed) - set(once.disputed) or any(check.interrupted for check in checks):
        return True
    if not once.finds_no_problem:
        return checked.finds_no_problem  # as when only another timing reaches the change
    if any(check.unfinished for check in checks) or not checked.finds_no_problem:
        return True
    return bool(_list_counted(checked) - _list_counted(once)) or WAIT_LIMIT in checked.outcome.assumptions


def _list_counted(decision: Decision) -> set[object]:
    return {warning.key for warning in list_case_warnings(decision.cases) if warning.weight is not Weight.NOTE}


def _has_stated_variation(scenario: Scenario) -> bool:
    return bool(scenario.may) or any(isinstance(script.pace, Window) for script in scenario.scripts)


def has_open_owner(decision: Decision) -> bool:
    """Whether a role could have gone to another node in some case."""
    return any(name.startswith(OWNER_SUBJECTS) for case in decision.cases for name in case.run.options)


def has_open_timing(decision: Decision) -> bool:
    """Whether a case continues without waiting for the cluster, or leaves a destination open."""
    return any(case.facts.has_open_timing or case.facts.has_skipped_wait for case in decision.cases)


def list_race_free(decision: Decision) -> Iterator[CheckedCase]:
    """Yield the cases whose result does not depend on timing (see `scripts.runbook.disturbances.races`)."""
    from failsim.scripts.runbook.disturbances import races  # noqa: PLC0415 - only if a script does not wait

    may_fail = {each.site for case in decision.searched.tried for each in case.questions if FAILS in each.answers}

    # Another state of the cluster is only tried in order to reach a line.
    is_covered = decision.cases[0].routine_lines and not decision.outcome.not_reached
    needless = (*LATE_EVENTS, QuestionKind.INITIAL) if is_covered else ()

    def is_alike(case: CheckedCase, run: RunResult) -> bool:
        varied = CheckedCase(case.answers, case.scenario, run)
        known = may_fail | {question.site for question in case.questions}
        return (
            not races.can_race(varied)
            and varied.failure_by_subject.keys() <= case.failure_by_subject.keys()
            and all(entry.code in SKIPPED for entry in varied.unresolved)
            and all(each.site in known or each.kind in needless for each in varied.questions)
            and WAIT_LIMIT not in varied.verdict.assumptions
        )

    # Cases that differ only in which command fails share their delayed runs, if the script reacts in the same way.
    by_path = decision.searched.search.race_free_paths
    for case in decision.cases:
        # Once an assumed failure has ruled out a pass, it remains to find a loss that needs none.
        is_settled = case.is_trial and not decision.finds_no_problem
        if is_settled or not (case.facts.has_open_timing or case.facts.has_skipped_wait):
            yield case
        elif not races.can_race(case):
            facts = {each for each in without_holders(case.answers).items() if each[0] not in case.forced_errors}
            path = case.run.lines, case.run.changes, frozenset(case.facts.handlers), frozenset(facts)
            if path not in by_path:
                by_path[path] = all(
                    is_alike(case, run) for run in races.vary_delays(case.scenario, decision.settings.policy)
                )
            if by_path[path]:
                yield case


def describe_timings(scenario: Scenario, pace: str) -> tuple[str, ...]:
    """Return sentences for the varied and the fixed timings. `pace`: the time between lines, in words."""
    varied = ["the order of simultaneous events"]
    fixed = list[str]()
    if pace:
        (varied if " to " in pace else fixed).append(f"the time between lines ({pace})")
    else:
        varied.append(f"the delay before a change to a role that is moving or restarting ({_format_span(DELAY)})")
        varied.append(f"the delay before one other command at such a time (0 s or {_format_span(DELAY.high)})")
        varied.append(f"the phase of the health check at one direct stop ({_format_span(POLL_PHASE)})")
        fixed += ["other delays between lines (none)", "a resource's speed after a late command or stop"]

    # The durations of the whole cluster, and then those that single resources set for themselves.
    for name, what in _DURATIONS.items():
        span = scenario.cluster.timing[name]
        if name.startswith("resource_"):
            slow = f"also {_format_span(get_slow_time(span))} or longer if the script can continue meanwhile"
            varied.append(f"{what} ({_format_span(span)}; {slow})")
        else:
            (varied if isinstance(span, Window) else fixed).append(f"{what} ({_format_span(span)})")
    for resource, planned in scenario.cluster.resources.items():
        for name in START, STOP:
            span = scenario.cluster.timer_of(resource, name)
            if name in planned.timing or span != scenario.cluster.timing[name]:
                what = _DURATIONS[name].replace("a resource", resource)
                varied.append(f"{what} ({_format_span(span)})")

    sentence = f"Varied: {join_with_and(varied)}."
    return (sentence, f"Not varied: {join_with_and(fixed)}.") if fixed else (sentence,)


def _format_span(span: Span) -> str:
    ends = (span.low, span.high) if isinstance(span, Window) else (span,)
    return " to ".join(format_seconds(microseconds / 1_000_000) for microseconds in ends)
