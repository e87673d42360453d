"""The findings that no expectation reports."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from failsim.explore.check_result import Check, accept_sample
from failsim.explore.check_stages.examples import replay_witnesses
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.runs.accounts import describe_unresolved
from failsim.explore.runs.nothing_checked import find_script_error, judge_only_case
from failsim.explore.runs.rerun import RunResult
from failsim.history.notes import INEFFECTIVE_FAULT, select_assumptions, select_warnings
from failsim.judge.findings.warnings import list_unreached
from failsim.judge.verdict import Verdict


def with_other_findings(checked: Check, work: CheckJob, run_default: Callable[[], RunResult]) -> Check:
    """Add what no expectation reports: warnings, and a pass that has checked no change."""
    scenario = work.scenario
    if scenario.case is None and checked.schedules and not checked.interrupted:
        default = run_default().verdict()
        checked = with_warnings(checked, default)
        if accept_sample(checked).passed and scenario.expect.changes is not None:
            checked = _require_a_checked_change(checked, default)
    return checked


def with_warnings(checked: Check, default: Verdict) -> Check:
    """Add the warnings that need a history, which the search does not keep."""
    # In another timing, a fault may have no effect only because an optional one came first.
    notes = default.scenario_notes
    examples = (note for run in (default, *replay_witnesses(checked)) for note in run.step_warnings)
    unreached = list_unreached(default.monitor, checked.not_reached)
    return replace(
        checked,
        assumed_settings=select_assumptions(*notes, *checked.assumed_settings),
        fault_notes=tuple(note for note in notes if note.code == INEFFECTIVE_FAULT),
        run_warnings=(*select_warnings(*notes), *examples, *checked.run_warnings, *unreached),
    )


def _require_a_checked_change(checked: Check, default: Verdict) -> Check:
    """Make the pass of a procedure inconclusive if none of its changes runs to the end in any timing."""
    monitors = [verdict.monitor for verdict in (default, *replay_witnesses(checked))]
    entry = judge_only_case(checked.scenario, monitors, checked.not_reached)
    entry = entry or find_script_error(checked.scenario, checked.run_warnings)
    if entry is None:
        return checked
    return replace(checked, left=(*checked.left, describe_unresolved(entry)), unresolved=(entry,))
