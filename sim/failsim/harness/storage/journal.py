"""Remembers what files were like before a simulation's programs changed them, and puts that back.

Never:    a file is restored if the test or another process has changed it since the programs last ran.
"""

import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from stat import S_IMODE, S_ISDIR, S_ISREG

SLACK = 2_000_000_000
"""Nanoseconds by which a file's time can be later than its change. FAT rounds to two seconds."""


@dataclass
class _Original:
    status: os.stat_result | None
    """None if the path did not exist."""
    data: bytes = b""
    is_programs: bool = False
    """Whether the last change was a program's."""


class Journal:
    """Paths are real and absolute. Call the methods outside any program."""

    is_busy = False
    """Whether the harness is changing files itself, which is not a change by the test."""

    @classmethod
    @contextmanager
    def unobserved(cls) -> Iterator[None]:
        was_busy, cls.is_busy = cls.is_busy, True
        try:
            yield
        finally:
            cls.is_busy = was_busy

    def __init__(self) -> None:
        self._originals: dict[str, _Original] = {}
        self._last_ran = 0

    def remember(self, path: str) -> None:
        """Call this before a program changes the path."""
        if original := self._read(path):
            original.is_programs = True

    def hand_over(self, path: str, *, is_shared: bool) -> None:
        """Call this before the test changes the path.

        The file is then the test's own. If a program changes it afterward, it was input, which the next simulation
        must not find at its start. An existing file elsewhere is not copied, because the test may be editing it.
        """
        is_followed = path in self._originals or is_shared or not os.path.lexists(path)
        if is_followed and (original := self._read(path)):
            original.is_programs = False

    def _read(self, path: str) -> _Original | None:
        """Return None for a device, and for a file that cannot be read."""
        if path not in self._originals:
            with suppress(OSError):
                status = os.stat(path) if os.path.lexists(path) else None
                if status is None or S_ISDIR(status.st_mode):
                    self._originals[path] = _Original(status)
                elif S_ISREG(status.st_mode):
                    self._originals[path] = _Original(status, Path(path).read_bytes())
        return self._originals.get(path)

    def note_run(self) -> None:
        """Call this whenever a program pauses or ends. The real time only protects files, and affects no result."""
        self._last_ran = time.time_ns()

    def list_changed(self) -> Iterator[str]:
        return (path for path, original in self._originals.items() if original.is_programs)

    def list_created(self) -> list[str]:
        return [path for path in self.list_changed() if self._originals[path].status is None]

    def restore(self, may_remove: Callable[[str], bool]) -> None:
        """Put back what existed, and remove the new paths for which `may_remove` holds."""
        with self.unobserved():
            try:
                self._restore(may_remove)
            except KeyboardInterrupt:  # the only copy of a user's file may be here
                self._restore(may_remove)
                raise

    def _restore(self, may_remove: Callable[[str], bool]) -> None:
        created = self.list_created()
        # New files go first, from the deepest, because one can be in the place of an old folder's file.
        for path in [*filter(may_remove, sorted(created, reverse=True)), *sorted({*self.list_changed()} - {*created})]:
            file, original = Path(path), self._originals[path]
            with suppress(OSError):
                if not (file.is_file() and file.stat().st_mtime_ns > self._last_ran + SLACK):
                    _put_back(file, original)
            del self._originals[path]


def _put_back(file: Path, original: _Original) -> None:
    status = original.status
    if file.is_dir() and not (status and S_ISDIR(status.st_mode)):
        file.rmdir()  # fails if it has a file that is not the program's
    elif file.is_file() and not (status and S_ISREG(status.st_mode)):
        file.unlink()

    if status and S_ISDIR(status.st_mode):
        file.mkdir(parents=True, exist_ok=True)
    elif status:
        if not file.exists() or file.read_bytes() != original.data:
            file.write_bytes(original.data)
        file.chmod(S_IMODE(status.st_mode))
        os.utime(file, ns=(status.st_atime_ns, status.st_mtime_ns))
