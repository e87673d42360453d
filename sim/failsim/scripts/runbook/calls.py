"""A command in a function that did not run has a reason for each call. This matches those calls across cases."""

from collections.abc import Iterable, Iterator

from failsim.history.account import Entry
from failsim.syntax.reason import get_argument

Path = tuple[tuple[str, int], ...]
"""The file and point of each call that leads to a command and did not run, the innermost first."""


def split_by_call(entry: Entry) -> dict[Path, Entry]:
    """Return the entry with the reason of each call."""
    uses = get_argument(entry.why, "uses") or {}
    calls = {path: Entry(entry.status, entry.location, entry.text, why, site=entry.site) for path, why in uses.items()}
    return calls or {(): entry}


def find_same_call(entries: Iterable[Entry], write: Entry, path: Path) -> Iterator[Entry]:
    """Yield what the entries of a case say about one call of a write. A case that gets closer has a shorter path."""
    for entry in entries:
        for other, call in split_by_call(entry).items() if entry.command == write.command else ():
            if other[: len(path)] == path or (path[: len(other)] == other and _may_have_run(call, *path[len(other)])):
                yield call


def _may_have_run(entry: Entry, file: str, point: int) -> bool:
    own_file, _, ran = get_argument(entry.why, "scope") or (None, 0, 0)
    return file != own_file or bool(ran >> point & 1)
