"""Inspects, rewrites and removes real files, including those of SQLite. Call these functions outside any program."""

import gc
import os
import shutil
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager, suppress
from contextvars import ContextVar
from os import stat
from pathlib import Path
from stat import S_IMODE, S_IRWXU, S_ISREG, S_IWUSR

DATABASE_SUFFIXES = ("-journal", "-wal", "-shm")
"""SQLite keeps these files beside a database."""
DATA_SUFFIXES = ("", "-journal", "-wal")
"""These files hold its contents."""

Version = tuple[int, int] | None


is_busy = ContextVar("is_busy", default=False)


@contextmanager
def unobserved() -> Iterator[None]:
    """What the harness does to files in this context does not count as the test's work."""
    token = is_busy.set(True)
    try:
        yield
    finally:
        is_busy.reset(token)


def get_version(path: str) -> Version:
    """Return the size and the time of a regular file."""
    with suppress(OSError):
        if S_ISREG((status := stat(path)).st_mode):
            return status.st_size, status.st_mtime_ns
    return None


def get_data_version(path: str) -> Version:
    """A database's newest rows are in its write-ahead log."""
    file = get_version(path)
    log = get_version(f"{path}-wal")
    return (file[0] + log[0], log[1]) if file and log and log[0] else file


def list_database_files(database: str) -> set[str]:
    return {database + suffix for suffix in ("", *DATABASE_SUFFIXES)}


def is_below_link(path: str) -> bool:
    """Return whether a link has replaced a folder of this real path, which now leads to another file."""
    return any(map(os.path.islink, Path(path).parents))


@unobserved()
def remove_tree(folder: str) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    if os.path.exists(folder):  # something is read-only
        with suppress(OSError):
            for path in Path(folder).rglob("*"):
                if not path.is_symlink() and (path.is_dir() or path.stat().st_nlink == 1):  # not a user's file
                    path.chmod(S_IRWXU)
        shutil.rmtree(folder, ignore_errors=True)


def remove_logs(database: str) -> None:
    """Call this before a database returns to older contents, to which SQLite would apply them."""
    has_log = os.path.exists(f"{database}-wal")
    _reset_connections(database, closes=has_log)
    if os.name != "nt" and has_log and os.path.exists(f"{database}-shm"):
        # A program still has it open. SQLite would give its log's index to each connection to the same file.
        with suppress(OSError):
            os.remove(database)
    for suffix in DATABASE_SUFFIXES:
        Path(database + suffix).unlink(missing_ok=True)


def _reset_connections(database: str, *, closes: bool) -> None:
    """Close the test's connections, or empty their caches. They allow no weak reference.

    SQLite trusts its cache while the file's count of commits is the same, and later commits repeat that count.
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
        with suppress(OSError):
            if data := Path(path + suffix).read_bytes():
                files[suffix] = data
    return files


@unobserved()
def recover_database(files: dict[str, bytes]) -> bytes:
    """Return the committed pages. This opens a copy, because SQLite would merge the log of the original."""
    import sqlite3  # noqa: PLC0415 - some builds of Python lack it

    with suppress(OSError, sqlite3.Error), tempfile.TemporaryDirectory() as folder:
        for suffix, data in files.items():
            Path(folder, f"copy{suffix}").write_bytes(data)
        with closing(sqlite3.connect(Path(folder, "copy"))) as copy:
            return copy.serialize()
    return b""


def overwrite(file: Path, data: bytes) -> None:
    """Replace the contents, even of a read-only file."""
    if not file.exists():
        file.touch()
    mode = S_IMODE(file.stat().st_mode)
    file.chmod(mode | S_IWUSR)
    file.write_bytes(data)
    file.chmod(mode)
