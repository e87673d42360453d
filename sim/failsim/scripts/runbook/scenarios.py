"""`run` and `check` for a scenario that stands for all cases of a procedure."""

from collections.abc import Callable, Iterator
from functools import partial

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.driver.core.choices import EARLY_POLL
from failsim.explore.check_result import Check, CheckedOutcome
from failsim.explore.reruns.chance import find_chances
from failsim.explore.reruns.slow_end import estimate_slow_end, list_own_limits
from failsim.explore.runs.job import Job
from failsim.explore.runs.nothing_checked import find_script_error
from failsim.explore.runs.rerun import RunResult
from failsim.history.account import UNCHECKED, Entries
from failsim.history.expect import PROCEDURE, PROCEDURE_TITLE
from failsim.history.notes import (
    SCRIPT_ERROR,
    UNCHECKED_OUTAGE,
    ScenarioNote,
    ScenarioNotes,
    make_warning,
    select_warnings,
)
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.findings.warnings import list_unreached
from failsim.judge.outages.estimate import Estimate
from failsim.judge.rule_ids import LEFT_OFFLINE, QUORUM_LOST
from failsim.results import Run
from failsim.scenario.model import Scenario
from failsim.scripts.report.acceptance import is_suppressed_warning
from failsim.scripts.report.findings import list_warnings
from failsim.scripts.runbook.case import CheckedCase
from failsim.scripts.runbook.conditions import list_case_warnings
from failsim.scripts.runbook.owners import decide
from failsim.scripts.runbook.rule import Decision
from failsim.scripts.runbook.search import CaseSearch, RunSettings
from failsim.syntax.note_wording import Weight
from failsim.syntax.sequences import distinct


def run_all_cases(
    scenario: Scenario, policy: Policy | None, until: int | None, run: Callable[[Scenario], RunResult]
) -> tuple[Run, Scenario]:
    """Return the run of the case that is shown, with the result of all cases, and the scenario of that case."""
    decision = decide(CaseSearch(scenario, RunSettings(policy=policy, until=until, run=run)))
    main = decision.main
    warnings = _collect_warnings(decision)

    # The decision's own verdict is cached, so the findings are added to a new one.
    shown = decision.to_run(main, main.run, seed=main.verdict.begin.seed)
    cases = decision.uncertainty.cases
    assert cases is not None
    cases = replace(
        cases,
        more_failures=(*cases.more_failures, *(each.shared for each in _list_quorum_losses(decision))),
        account=(*cases.account, *_list_script_errors(decision, warnings)),
    )
    shown.add_findings(uncertainty=replace(shown.uncertainty, cases=cases), case_warnings=warnings)
    shown.defer_estimate(scenario, partial(_estimate_worst_case, decision))
    if any(name.startswith(EARLY_POLL) for name in main.run.options):  # a timing, which no case stands for
        shown.find_chances = partial(find_chances, Job(main.scenario, policy, until), main.run)
    return shown, main.scenario


def _estimate_worst_case(decision: Decision) -> Estimate:
    """Return the ranges of the case that is shown, with the warning of any case that misses a limit."""

    def estimate(case: CheckedCase) -> Estimate:
        if case.check is not None:
            return case.check.estimate
        return estimate_slow_end(Job(case.scenario, settings.policy, settings.until), [{}], only_run=case.run)

    settings, main = decision.settings, decision.main
    own = estimate(main)
    if own.warnings or not list_own_limits(decision.scenario):
        return own
    others = (estimate(case).warnings for case in decision.cases if case is not main)
    return replace(own, warnings=next(filter(None, others), ()))


def check_all_cases(
    scenario: Scenario, policy: Policy | None, until: int | None, check: Callable[[Scenario], Check]
) -> Check:
    """Return the check of the case that is shown, with the result of all cases."""
    decision = decide(CaseSearch(scenario, RunSettings(policy=policy, until=until)), lambda case: (check(case), ()))
    assert decision.check is not None
    losses = dict.fromkeys(
        (each.shared for each in _list_quorum_losses(decision)), CheckedOutcome(schedules=0, replay="", departures=())
    )
    checked = decision.check
    warnings = _collect_warnings(decision)
    errors = _list_script_errors(decision, warnings)
    if list_own_limits(scenario) and not checked.estimate.warnings:
        warnings += _estimate_worst_case(decision).warnings
    return replace(
        checked,
        failing=checked.failing | losses,
        left=(*checked.left, *(entry.describe() for entry in errors)),
        unresolved=(*checked.unresolved, *errors),
        run_warnings=warnings,
    )


def _collect_warnings(decision: Decision) -> ScenarioNotes:
    """Return the warnings of the cases that assume no failure. A script's error counts only if every case has one."""
    always_stops = all(case.stopped for case in decision.cases)
    notes: list[ScenarioNote] = []
    for case in decision.cases:
        if case is decision.main or not (case.forced_failures or case.stopped):
            notes += (*select_warnings(*case.verdict.scenario_notes), *case.verdict.step_warnings)
            notes += () if case.check is None else case.check.run_warnings
    for entry in decision.outcome.not_reached:
        unreached = list_unreached(decision.verdict.monitor, [entry])
        notes += (note if entry.code == UNCHECKED else note.with_parts(weight=Weight.NOTE) for note in unreached)
    notes += _list_left_offline(decision)
    return tuple(note for note in distinct(notes) if always_stops or note.code != SCRIPT_ERROR)


def _list_left_offline(decision: Decision) -> Iterator[ScenarioNote]:
    """The failover after a procedure can start what it has left offline, so the end of the run does not show that."""
    scenario = decision.scenario
    for warning in list_case_warnings(decision.cases) if scenario.expect == PROCEDURE else ():
        is_failure = warning.id == LEFT_OFFLINE and warning.weight is Weight.FAILURE
        if is_failure and not is_suppressed_warning(warning, scenario.suppressions):
            yield make_warning(UNCHECKED_OUTAGE, "steps", f"{warning.location}: {warning.message}")


def _list_script_errors(decision: Decision, warnings: ScenarioNotes) -> Entries:
    """Return why a script's error prevents a pass. A scenario as `runbook` writes it keeps the rules for guards."""
    scenario = decision.scenario
    is_from_runbook = scenario.expect == PROCEDURE and PROCEDURE_TITLE.search(scenario.title)
    entry = find_script_error(scenario, warnings) if decision.passed and not is_from_runbook else None
    return () if entry is None else (entry,)


def _list_quorum_losses(decision: Decision) -> list[Failure]:
    """A procedure fails if one of its commands costs the quorum, unless a comment accepts that."""
    if decision.scenario.expect != PROCEDURE:
        return []
    runs = (run for case in decision.cases if case in decision.shown or not case.stopped for run in case.verdicts)
    losses = (warning for run in runs for warning in list_warnings(run) if warning.id == QUORUM_LOST)
    kept = (loss for loss in losses if not is_suppressed_warning(loss, decision.scenario.suppressions))
    return list(distinct(Failure(Subject.QUORUM, str(loss.location), loss.message) for loss in kept))
