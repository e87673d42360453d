"""The rule that a procedure does not pass merely because none of its changes ran to the end.

A *case* is one set of answers to the unknowns of a script, such as the result of a condition that cannot be evaluated.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from failsim.history.account import NOTHING_CHECKED, Entry, Location, Status, find_suppression, may_write_registry
from failsim.history.expect import Invariant
from failsim.history.notes import SCRIPT_ERROR, ScenarioNote
from failsim.judge.findings.warnings import list_failed_steps
from failsim.judge.rule_ids import NOT_REACHED
from failsim.judge.tracking.monitor import Monitor
from failsim.scenario.model import Scenario
from failsim.syntax.reason import Reason, as_variant, get_kind


class Progress(NamedTuple):
    """How far one case gets. `changes`: it writes, or changes a service or the cluster.

    `stopped`, `stopped_by`: as in the ledger of its default run.
    """

    writes: bool
    changes: bool
    stopped: bool
    stopped_by: str


def measure_progress(monitors: Sequence[Monitor]) -> Progress:
    """Return the progress of a case from those of its runs. The default run comes first."""
    writes = any(monitor.records for monitor in monitors)
    commands = (command for monitor in monitors for command in monitor.commands.values())
    changes = writes or any(command.is_change for command in commands)
    return Progress(writes, changes, monitors[0].facts.stopped, monitors[0].facts.stopped_by)


def find_nothing_checked(
    scenario: Scenario, cases: Sequence[Progress], not_reached: Sequence[Entry], suggest: Callable[[Entry], str]
) -> Entry | None:
    """Return the reason why a procedure that loses nothing still does not pass, if there is one.

    `suggest` returns the remedy for a write that was not reached.
    """
    has_writes = any(case.writes for case in cases)

    def is_suppressed(entry: Entry, rule: str) -> bool:
        return find_suppression(scenario.suppressions, entry.location, rule) is not None

    # No case writes, although the script has a command that could.
    unreached = (entry for entry in not_reached if may_write_registry(entry) and not is_suppressed(entry, NOT_REACHED))
    first = None if has_writes else next(unreached, None)
    if first is not None and not is_suppressed(first, NOTHING_CHECKED):
        why: str = Reason.of(NOTHING_CHECKED, cause=as_variant(first.why, "clause"))
        return Entry(Status.UNRESOLVED, first.location, first.text, why, suggest(first), first.step, NOTHING_CHECKED)

    # Every case that changes something then stops with an error.
    changing = [case for case in cases if case.changes]
    if not changing or not all(case.stopped for case in changing):
        return None
    if not has_writes and not all(get_kind(case.stopped_by) == "stopped.uncaught" for case in changing):
        return None  # a script without writes may report its result in its exit code
    why = "in every case in which the script makes a change, it then stops with an error"
    if changing[0].stopped_by:
        why += f" ({changing[0].stopped_by})"
    remedy = "correct the error; the script may need arguments after '--' or a more complete cluster file"
    return Entry(Status.UNRESOLVED, Location(0), "the script", why, remedy, code=NOTHING_CHECKED)


def judge_only_case(scenario: Scenario, monitors: Sequence[Monitor], not_reached: Sequence[Entry]) -> Entry | None:
    """Apply the rule to a procedure whose cases are not searched. A search applies it to all cases together."""
    if scenario.case is not None or scenario.expect.changes is None or monitors[0].is_disturbed:
        return None
    remedy = "correct the step's 'on' or 'arguments', or the values under 'registry', so that the change runs"
    unchecked = find_nothing_checked(scenario, [measure_progress(monitors)], not_reached, lambda _: remedy)
    return unchecked or find_script_error(scenario, list_failed_steps(monitors[0]))


def find_script_error(scenario: Scenario, warnings: Iterable[ScenarioNote]) -> Entry | None:
    """Return why a scenario does not pass `changes: survive`, if one of these warnings is about a script's error."""
    error = next((note for note in warnings if note.code == SCRIPT_ERROR), None)
    if error is None or scenario.expect.changes is not Invariant.SURVIVE:
        return None
    why = f"'changes: survive' cannot be confirmed, because the script of {error.key} ends with an error"
    remedy = "correct the error, or add 'fails: true' to the step"
    return Entry(Status.UNRESOLVED, Location(0), "the script", why, remedy, code=NOTHING_CHECKED)
