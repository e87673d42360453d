"""A command in a function that did not run has a reason for each call. This matches those calls across cases."""

from collections.abc import Iterable, Iterator

from failsim.history.account import Entry
from failsim.syntax.reason import CallPath, get_argument, get_uses


def find_same_call(entries: Iterable[Entry], write: Entry, path: CallPath) -> Iterator[Entry]:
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
    return all(executed.get(file, 0) >> point & 1 for file, point in calls)
