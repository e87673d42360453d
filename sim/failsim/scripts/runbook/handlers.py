"""Decides whether an error handler's write that no case reaches prevents a pass.

It does if another error stops the handler first. So does one in a `catch` or `trap` that is never entered, unless that
guards only queries and messages. A write in a function is judged for each call on its own.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from failsim.history import account
from failsim.history.account import Entry, Location, Statement
from failsim.judge.rule_ids import NOT_REACHED
from failsim.scripts.runbook.case import Cases, CheckedCase
from failsim.syntax import lazy_re as re
from failsim.syntax.reason import CallPath, Reason, get_argument, get_kind, get_uses

_ERROR_ACTION_STOP = re.compile(r"(?i)(?:ErrorAction\w*|-EA)\W+Stop\b")


class _Skip(NamedTuple):
    """Why a case skips one call of the write. `failed`: the statements that the case makes fail."""

    case: CheckedCase
    entry: Entry
    failed: set[Statement]

    @property
    def stop(self) -> Location | None:
        return get_argument(self.entry.why, "where") if self.entry.code == account.STOPPED else None

    @property
    def is_unplanned(self) -> bool:
        return bool(self.stop and get_argument(self.entry.why, "unplanned"))

    @property
    def stops_early(self) -> bool:
        """Whether another error is the reason. Otherwise, the handler has decided against the write."""
        return self.is_unplanned or bool(self.stop and self.case.run.monitor.rejected_statements - self.failed)


def doubt_handler(write: Entry, cases: Cases) -> Entry | None:
    """Make a write that no case reaches unresolved if it is in an error handler, and no known value rules it out."""
    is_accepted = account.find_suppression(cases[0].scenario.suppressions, write.location, NOT_REACHED)
    if is_accepted or not account.may_write_registry(write):
        return None
    doubts = (_doubt_call(replace(write, why=why), path, cases) for path, why in get_uses(write.why).items())
    return next(filter(None, doubts), None)


def _doubt_call(write: Entry, path: CallPath, cases: Cases) -> Entry | None:
    skips = list(_list_skips(write, path, cases))
    handled = [skip for skip in skips if _enters_handler(skip, write)]
    if stopped := _find_early_stop(handled):
        return write.to_unresolved(Reason.of("unchecked-handler.stops", cause=stopped.entry.why, where=stopped.stop))
    if handled or not any(get_argument(skip.entry.why, "guards") for skip in skips):
        return None
    has_stop = any(_ERROR_ACTION_STOP.search(script.code) for script in cases[0].scenario.scripts)
    return write.to_unresolved(Reason.of("unchecked-handler.has-stop" if has_stop else account.UNCHECKED_HANDLER))


def _list_skips(write: Entry, path: CallPath, cases: Cases) -> Iterator[_Skip]:
    """The cases with the fewest forced failures come first."""
    for case in sorted(cases, key=lambda case: len(case.forced_failures)):
        failed = {asked.location.statement for asked in case.questions if asked.name in case.forced_failures}
        yield from (_Skip(case, entry, failed) for entry in _find_same_call(case.idle_entries, write, path))


def _find_same_call(entries: Iterable[Entry], write: Entry, path: CallPath) -> Iterator[Entry]:
    """Yield what the entries of a case say about one call of a write. A case that gets closer has a shorter path."""
    for entry in (each for each in entries if each.command == write.command):
        uses = get_uses(entry.why)
        for other in [path] if path in uses else uses:
            is_compatible = other[: len(path)] == path[: len(other)]
            if is_compatible and _have_run(path[len(other) :], uses[other]):
                yield Entry(entry.status, entry.location, entry.text, uses[other]) if other else entry


def _have_run(calls: CallPath, why: str) -> bool:
    """Whether the case that gives this reason has made all of these calls."""
    executed = get_argument(why, "executed") or {}
    return all(executed.get(source, 0) >> point & 1 for source, point in calls)


def _enters_handler(skip: _Skip, write: Entry) -> bool:
    """Whether a failure leads into a handler, function or branch around the write that does not usually run."""
    why = skip.entry.why
    if get_argument(why, "guards"):
        return False
    is_entered = get_argument(why, "entered") and not get_argument(write.why, "entered")
    is_new = len(skip.case.forced_failures) == 1 and _stops_in_new_scope(skip.failed, skip.entry, write)
    return is_entered or is_new or _gets_past_test(skip, write)


def _find_early_stop(handled: list[_Skip]) -> _Skip | None:
    """The handler's first run decides, because further forced failures may be what stops another.

    A later run counts only if it gets past every test that has ruled the write out, as the last round of a retry does.
    """
    if handled and handled[0].stops_early:
        return handled[0]
    decisions = [skip.entry for skip in handled if not skip.stops_early]
    later = (skip for skip in handled if skip.is_unplanned)
    return next((skip for skip in later if all(_gets_past_test(skip, each) for each in decisions)), None)


def _stops_in_new_scope(failed: set[Statement], entry: Entry, idle: Entry) -> bool:
    """Whether a failure enters a handler or function that does not usually run, and another error then ends it."""
    own = get_argument(entry.why, "scope")
    usual = get_argument(idle.why, "scope")
    if not (own and usual and get_argument(entry.why, "unplanned")):
        return False
    (file, sites, ran) = own
    (usual_file, _, usually_ran) = usual
    is_new = file == usual_file and sites & ran and not sites & usually_ran
    stop = replace(get_argument(entry.why, "where").statement, script=entry.location.script)
    return bool(is_new) and stop not in failed


def _gets_past_test(skip: _Skip, idle: Entry) -> bool:
    """Whether a failure takes the script past the test that usually skips a write, so that its branch is a handler.

    In `if ($apply) { Set-X; exit }`, a failure of `Set-X` that stops the script has not passed the `exit`.
    """
    write = idle.location
    stop = skip.stop
    test = get_argument(idle.why, "where")
    if not (skip.failed and isinstance(test, Location) and isinstance(stop, Location)):
        return False

    def place(at: Location) -> tuple[int, int]:
        """The line and site in the write's file. What is in a called file counts at its call."""
        return (at.line, at.site) if at.file == write.file else (at.main_line, 0)

    # A failure in another script, or in the caller of the write's file, comes before all of that file.
    own = (each.location for each in skip.failed if each.script in (0, write.script))
    failures = [place(at) for at in own if write.file in ("", at.file)]
    stops_itself = place(stop) in failures and place(stop) != place(write)
    if (passed := get_argument(skip.entry.why, "passed_tests")) is not None:
        # The order of lines misleads if there are functions, or if the script stops in the branch above an `else`.
        if (get_kind(idle.why) == "jump", test.line) in passed:
            return not stops_itself
        if get_argument(idle.why, "outcome") == "true":
            return False
    return not stops_itself and max(failures, default=(0, 0)) <= place(test) <= place(stop) <= place(write)
