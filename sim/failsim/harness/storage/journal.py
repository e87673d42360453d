"""Remembers what files were like before a simulation's programs changed them, and puts that back.

Never:    a file is restored if the test or another process has changed it since the programs last ran.
"""

import gc
import os
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from os import stat
from pathlib import Path
from stat import S_IMODE, S_ISDIR, S_ISLNK, S_ISREG, S_IWUSR

SLACK = 2_000_000_000
"""Nanoseconds by which a file's time can be later than its change. FAT rounds to two seconds."""

FUTURE = 60_000_000_000
"""A file's time that is more nanoseconds ahead of the clock was set or copied, so it does not date a change."""

SHARING_VIOLATION = 32
"""Windows' error for the removal of a file that is still open."""

DATABASE_SUFFIXES = ("-journal", "-wal", "-shm")
"""SQLite keeps these files beside a database."""
DATA_SUFFIXES = ("", "-journal", "-wal")
"""These files hold its contents."""

Version = tuple[int, int] | None


def get_version(path: str) -> Version:
    """Return the size and the time of a regular file."""
    with suppress(OSError):
        if S_ISREG((status := stat(path)).st_mode):
            return status.st_size, status.st_mtime_ns
    return None


def list_database_files(database: str) -> set[str]:
    return {database + suffix for suffix in ("", *DATABASE_SUFFIXES)}


def is_below_link(path: str) -> bool:
    """Return whether a link has replaced a folder of this real path, which now leads to another file."""
    return any(map(os.path.islink, Path(path).parents))


def _read_clock() -> int:
    """Return the time that files get, which freezegun does not change."""
    return int(getattr(sys.modules.get("freezegun.api"), "real_time_ns", time.time_ns)())


@dataclass
class _Original:
    status: os.stat_result | None
    """None if the path did not exist."""
    data: bytes = b""
    """A file's contents, or a link's target."""
    is_programs: bool = False
    """Whether the last change was a program's."""
    is_reported: bool = False
    """Whether the user knows that a restore has failed."""


class Journal:
    """Paths are real and absolute. Call the methods outside any program.

    One of the test's finalizers can change a file, and so call `hand_over`, during any loop. So loops use copies.
    """

    is_busy = False
    """Whether the harness is changing files itself, which is not a change by the test."""

    @classmethod
    @contextmanager
    def unobserved(cls) -> Iterator[None]:
        was_busy = cls.is_busy
        cls.is_busy = True
        try:
            yield
        finally:
            cls.is_busy = was_busy

    def __init__(self) -> None:
        self._originals: dict[str, _Original] = {}
        self._opened_databases: dict[str, bytes] = {}  # their contents when the test opened them
        self.databases: set[str] = set()  # the test may have a connection to one, even from before the simulation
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

    def note_database(self, path: str) -> None:
        """Call this before the test opens a database that a program has changed.

        Even a reader can rewrite its files, so only the contents can show later whether the test has changed it.
        """
        self.databases.add(path)
        if path not in self._opened_databases:
            with self.unobserved():
                self._opened_databases[path] = recover_database(read_database_files(path))

    def note_logs(self, paths: set[str]) -> None:
        """Call this after the last run. A connection merges a database's log when it closes, which is no edit."""
        for database in sorted(paths & self.databases):
            if os.path.exists(f"{database}-wal") and not any(map(self._is_edited, list_database_files(database))):
                self.note_database(database)

    def take_over(self, other: Journal, path: str) -> None:
        """Become responsible for a path that another simulation has changed, because it knows the true original."""
        self._originals[path] = other._originals.pop(path)

    def _read(self, path: str) -> _Original | None:
        """Return None for a device, and for a file that cannot be read."""
        if path not in self._originals:
            with suppress(OSError):
                status = os.lstat(path) if os.path.lexists(path) else None
                if status is None or S_ISDIR(status.st_mode):
                    self._originals[path] = _Original(status)
                elif S_ISLNK(status.st_mode):
                    self._originals[path] = _Original(status, os.fsencode(os.readlink(path)))
                elif S_ISREG(status.st_mode):
                    self._originals[path] = self._read_file(path, status)
        return self._originals.get(path)

    def _read_file(self, path: str, status: os.stat_result) -> _Original:
        """A program may already have changed the file through another hard link."""
        for other in self._originals.copy().values() if status.st_nlink > 1 else ():
            if other.is_programs and other.status and os.path.samestat(status, other.status):
                return _Original(other.status, other.data)
        return _Original(status, Path(path).read_bytes())

    def note_run(self) -> None:
        """Call this whenever a program pauses or ends. The real time only protects files, and affects no result."""
        self._last_ran = _read_clock()
        self._opened_databases.clear()  # what the test has written was input

    def keep_edits(self) -> None:
        """Call this before the programs are discarded. That counts as a run, and would hide another process's edit."""
        databases = {path for each in self.databases for path in list_database_files(each)}  # a reader rewrites them
        for path in filter(self._is_edited, {*self.list_changed()} - databases):
            del self._originals[path]

    def has_original(self, path: str) -> bool:
        return path in self._originals

    def is_rewritten(self, path: str) -> bool:
        """Return whether a program has changed the file's contents, and not only opened it."""
        with suppress(OSError):
            return self.is_changed(path) and Path(path).read_bytes() != self._originals[path].data
        return self.is_changed(path)

    def is_changed(self, path: str) -> bool:
        return path in self._originals and self._originals[path].is_programs

    def was_file(self, path: str) -> bool:
        """Return whether the path was a file or a link before a program changed it."""
        status = self._originals[path].status if self.is_changed(path) else None
        return status is not None and not S_ISDIR(status.st_mode)

    def list_changed(self) -> Iterator[str]:
        return (path for path, original in self._originals.copy().items() if original.is_programs)

    def list_created(self) -> list[str]:
        return [path for path in self.list_changed() if self._originals[path].status is None]

    def restore(self, paths: Iterable[str]) -> None:
        """Put these changed paths back, or remove them if they are new."""
        paths = set(paths)
        with self.unobserved():
            try:
                self._restore(paths)
            except KeyboardInterrupt:  # the only copy of a user's file may be here
                self._restore(paths)
                raise

    def _restore(self, paths: set[str]) -> None:
        only_read = self._compare_databases(paths)
        created = paths.intersection(self.list_created())
        changed = paths.intersection(self.list_changed())
        edited = set(filter(self._is_edited, changed - only_read))
        for database in sorted((changed - edited) & self.databases):
            _detach_database(database, created)

        # New files go first, from the deepest, because one can be in the place of an old folder's file.
        for path in [*sorted(created, reverse=True), *sorted(changed - created)]:
            try:
                if path not in edited and not (path in created and is_below_link(path)):
                    _put_back(Path(path), self._originals[path])
            except OSError as error:
                self._report_failure(path, error)
                if self._needs_retry(path, error):
                    continue  # it stays changed, for a later restore
            del self._originals[path]
            self._opened_databases.pop(path, None)

    def _compare_databases(self, paths: set[str]) -> set[str]:
        """Forget the databases that the test has changed. Return the files of those that it has only read."""
        only_read: set[str] = set()
        for database in paths.intersection(self._opened_databases):
            files = list_database_files(database)
            if recover_database(read_database_files(database)) == self._opened_databases[database]:
                only_read |= files
            else:
                for path in files:
                    self._originals.pop(path, None)
        return only_read

    def _is_users(self, path: str) -> bool:
        """Return whether the path existed before, and the test has not removed its folder."""
        return self._originals[path].status is not None and os.path.isdir(os.path.dirname(path))

    def _report_failure(self, path: str, error: OSError) -> None:
        original = self._originals[path]
        if self._is_users(path) and not original.is_reported:
            original.is_reported = True
            print(f"failsim: cannot restore {path}, and will try again until exit: {error}", file=sys.stderr)

    def _needs_retry(self, path: str, error: OSError) -> bool:
        is_open = getattr(error, "winerror", None) == SHARING_VIOLATION
        has_changed_file = self._originals[path].status is None and path in map(os.path.dirname, self.list_changed())
        return self._is_users(path) or is_open or has_changed_file

    def _is_edited(self, path: str) -> bool:
        """Return whether another process has changed the file since the programs last ran."""
        return os.path.isfile(path) and self._last_ran + SLACK < os.lstat(path).st_mtime_ns < _read_clock() + FUTURE


def _detach_database(database: str, created: set[str]) -> None:
    """Keep open connections from spoiling a restore that removes the paths in `created`.

    A connection would keep a removed database, and apply its old log to a restored one.
    Except on Windows, it follows a log that is restored in place.
    """
    has_old_log = os.path.exists(f"{database}-wal") and (os.name == "nt" or f"{database}-shm" in created)
    _reset_connections(database, closes=has_old_log or database in created)
    if os.name != "nt" and has_old_log and os.path.exists(f"{database}-shm"):
        # A program still has it open. SQLite would give its log's index to each connection to the same file.
        with suppress(OSError):
            os.remove(database)


def remove_logs(database: str) -> None:
    """Call this before a database returns to older contents, to which SQLite would apply them."""
    logs = list_database_files(database) - {database}
    _detach_database(database, logs)
    for log in logs:
        Path(log).unlink(missing_ok=True)


def _reset_connections(database: str, *, closes: bool) -> None:
    """Close the test's connections, or empty their caches. They allow no weak reference.

    SQLite trusts its cache while the file's count of commits is the same, and the next simulation repeats that count.
    """
    import sqlite3  # noqa: PLC0415 - some builds of Python lack it

    for each in gc.get_objects():
        if issubclass(type(each), sqlite3.Connection) and not hasattr(each, "failsim_file"):  # not a program's
            with suppress(OSError, sqlite3.Error):
                cursor = sqlite3.Cursor(each)  # without the connection's row factory
                _, _, path = cursor.execute("pragma database_list").fetchall()[0]
                if os.path.samefile(path, database):
                    cursor.execute("pragma shrink_memory")
                    if closes:
                        each.close()


def read_database_files(path: str, suffixes: Iterable[str] = DATA_SUFFIXES) -> dict[str, bytes]:
    """Return the contents of those that have any, by suffix."""
    files = {}
    for suffix in suffixes:
        with Journal.unobserved(), suppress(OSError):
            if data := Path(path + suffix).read_bytes():
                files[suffix] = data
    return files


def recover_database(files: dict[str, bytes]) -> bytes:
    """Return the committed pages. This opens a copy, because SQLite would merge the log of the original."""
    import sqlite3  # noqa: PLC0415 - some builds of Python lack it

    with Journal.unobserved(), suppress(OSError, sqlite3.Error), tempfile.TemporaryDirectory() as folder:
        for suffix, data in files.items():
            Path(folder, f"copy{suffix}").write_bytes(data)
        with closing(sqlite3.connect(Path(folder, "copy"))) as copy:
            return copy.serialize()
    return b""


def _is_link_to_another(file: Path, original: _Original) -> bool:
    status = file.stat()
    return status.st_nlink > 1 and original.status is not None and not os.path.samestat(status, original.status)


def _set_mode(file: Path, mode: int) -> None:
    """Only the owner may do that, even if nothing changes."""
    if S_IMODE(file.stat().st_mode) != S_IMODE(mode):
        file.chmod(S_IMODE(mode))


def overwrite(file: Path, data: bytes) -> None:
    """Replace the contents, even of a read-only file."""
    if not file.exists():
        file.touch()
    mode = file.stat().st_mode
    _set_mode(file, mode | S_IWUSR)
    file.write_bytes(data)
    _set_mode(file, mode)


def _put_back(file: Path, original: _Original) -> None:
    mode = original.status.st_mode if original.status else 0
    if file.is_symlink():
        file.unlink()
    elif file.is_file() and (not S_ISREG(mode) or _is_link_to_another(file, original)):
        if os.name == "nt":  # it does not remove a read-only file
            file.chmod(S_IWUSR)
        file.unlink()
    elif file.is_dir() and not S_ISDIR(mode):
        file.rmdir()  # fails if it has a file that is not the program's

    if S_ISDIR(mode):
        file.mkdir(parents=True, exist_ok=True)
        if mode & S_IWUSR:  # otherwise, its files could not return
            _set_mode(file, mode)
    elif S_ISLNK(mode):
        file.symlink_to(os.fsdecode(original.data))
    elif status := original.status:
        if file.exists():
            _set_mode(file, mode | S_IWUSR)
        if not file.exists() or file.read_bytes() != original.data:
            file.write_bytes(original.data)
        with suppress(PermissionError):  # it has another owner
            os.utime(file, ns=(status.st_atime_ns, status.st_mtime_ns))
        _set_mode(file, mode)
