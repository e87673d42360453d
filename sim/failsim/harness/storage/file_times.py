"""The times of files, as programs see them. The real times stay, because they show what has changed.

Assumed:  the newest initial file or folder dates from the start, and the others keep their distance from it.
          As on Windows, `st_ctime` is the time of creation.
Limits:   a change that no program reports, such as the test's, is dated when a program first sees it.
"""

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from time import time_ns
from typing import Any, NamedTuple

from failsim.scripts.powershell.runtime.date_text import RUN_START

START_NS = int(RUN_START.timestamp()) * 10**9
_DAY_NS = 86400 * 10**9
_initial: dict[int, int] = {}
"""By real time. An initial file must not age between the runs of a test."""


class _Times(NamedTuple):
    real: int
    modified: int
    created: int


def _list_times(source: Path) -> Iterator[int]:
    for path in (source, source.parent) if source.is_file() else (source, *source.rglob("*")):
        with suppress(OSError):
            yield path.stat().st_mtime_ns


class FileTimes:
    """`now` is the simulation's time in microseconds. All other times are nanoseconds since 1970."""

    def __init__(self, sources: Iterable[Path]) -> None:
        """`sources`: the user's folders and files that supply the initial contents."""
        self._started = time_ns()  # only to tell initial files from later ones
        times = [time for source in sources for time in _list_times(source) if time <= self._started]
        newest = max(times, default=0)
        for time in times:
            _initial.setdefault(time, START_NS + time - newest)
        self._known: dict[tuple[int, int], _Times] = {}
        self._seen_as_real: set[tuple[int, int]] = set()

    def record(self, status: os.stat_result, now: int | None, *, is_new: bool = False) -> None:
        """Call this after a change. Without `now`, the file's time was set explicitly."""
        file = (status.st_dev, status.st_ino)
        real = status.st_mtime_ns
        if file in self._seen_as_real and not is_new:
            return  # its time would go backward
        self._seen_as_real.discard(file)
        modified = real if now is None else START_NS + now * 1000
        created = self._known[file].created if file in self._known else START_NS
        self._known[file] = _Times(real, modified, modified if is_new else created)

    def convert(self, status: os.stat_result, now: int, *, is_shared: bool) -> os.stat_result:
        file = (status.st_dev, status.st_ino)
        real = status.st_mtime_ns
        known = self._known.get(file)
        if not (known or is_shared):
            self._seen_as_real.add(file)
            return status  # Python's cached bytecode depends on the times of source files
        if not known or known.real != real:
            if real < START_NS + now * 1000 + _DAY_NS:  # it already fits the simulated clock
                modified = real
            elif real <= self._started:
                modified = _initial.get(real, START_NS)
            else:
                modified = START_NS + now * 1000
            known = self._known[file] = _Times(real, modified, known.created if known else modified)

        accessed = status.st_atime_ns if known.modified == real else known.modified
        times = {"st_atime": accessed, "st_mtime": known.modified, "st_ctime": known.created}
        reduced: Any = status.__reduce__()
        fields = reduced[1][1]  # those that are not in the tuple, which depend on the system
        for name, time in (times | {"st_birthtime": known.created}).items():
            fields |= {key: value for key, value in ((name, time / 10**9), (f"{name}_ns", time)) if key in fields}
        return os.stat_result((*status[:7], *(time // 10**9 for time in times.values())), fields)
