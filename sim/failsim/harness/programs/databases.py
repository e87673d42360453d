"""SQLite for programs: it finds a database in a shared folder, and each commit to one is a change.

SQLite makes a commit atomic and durable by itself, so its own files are not tracked. `executescript` is one change.
"""

import os
import re
import sqlite3
import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

from failsim.harness.programs.aliases import replace_everywhere
from failsim.harness.programs.file_calls import can_use, locate, report_change
from failsim.harness.programs.files import parse_database_name
from failsim.harness.programs.open_files import OpenFile, OpenFiles
from failsim.harness.programs.process import ProgramProcess, current

_connect = sqlite3.connect
_CHANGES_SCHEMA = re.compile(r"(?i)(^|;)\s*(create|drop|alter|pragma\s+user_version\s*=)")
"""These statements do not count in `total_changes`."""


def _follow(method: str) -> Callable[..., Any]:
    """Return a method of a connection or a cursor that reports a commit."""

    def call(self: Any, *arguments: Any, **keywords: Any) -> Any:
        connection: Any = self.connection if isinstance(self, sqlite3.Cursor) else self
        function = getattr(super(_Cursor if connection is not self else _Connection, self), method)
        file, process = connection.failsim_file, current()
        if not (file and file.mount and process):
            return function(*arguments, **keywords)

        process.check_alive()
        if not can_use(process, file.mount):
            raise sqlite3.OperationalError("disk I/O error")
        result = function(*arguments, **keywords)
        if method.startswith("execute") and _CHANGES_SCHEMA.search(arguments[0]):
            connection.failsim_reported = -1
        if not connection.in_transaction and connection.total_changes != connection.failsim_reported:
            connection.failsim_reported = connection.total_changes
            report_change(process, f"committed to {file.name}")
        return result

    return call


class _Cursor(sqlite3.Cursor):
    execute, executemany, executescript = map(_follow, ("execute", "executemany", "executescript"))
    # A statement with RETURNING commits when its last row is read.
    fetchone, fetchmany, fetchall, __next__ = map(_follow, ("fetchone", "fetchmany", "fetchall", "__next__"))


class _Connection(sqlite3.Connection):
    failsim_file: OpenFile | None = None
    failsim_reported = 0
    """`total_changes` at the last commit."""

    executemany, executescript, commit, __exit__ = map(_follow, ("executemany", "executescript", "commit", "__exit__"))

    def execute(self, *arguments: Any) -> Any:
        return super().cursor(_Cursor).execute(*arguments)

    def cursor(self, factory: Any = sqlite3.Cursor) -> Any:
        return super().cursor(_extend(factory, _Cursor))

    def close(self) -> None:
        super().close()
        if self.failsim_file:
            self.failsim_file.is_open = lambda: False


@cache
def _extend(factory: Any, own: type) -> Any:
    """Return a class with the methods of both. A factory that is only a function stays as it is."""
    if not isinstance(factory, type) or issubclass(factory, own):
        return factory
    return own if issubclass(own, factory) else type(factory.__name__, (factory, own), {})


def _open_database(process: ProgramProcess, database: Any, *arguments: Any, **keywords: Any) -> Any:
    given = os.fsdecode(database)
    name = parse_database_name(given)
    if name in (":memory:", "") or len(arguments) > 4:  # the fifth is the factory
        return _connect(database, *arguments, **keywords)
    try:
        place = locate(process, name.removeprefix("/") if re.match("/[A-Za-z]:", name) else name)
    except OSError:
        raise sqlite3.OperationalError("unable to open database file") from None
    if place.mount:
        database = place.path if name == given else f"{Path(place.path).as_uri()}?{given.partition('?')[2]}"

    keywords["factory"] = _extend(keywords.get("factory", sqlite3.Connection), _Connection)
    connection = _connect(database, *arguments, **keywords)
    if isinstance(connection, _Connection):
        reference = weakref.ref(connection)
        with suppress(OSError):  # a URI can name a database that has no file
            status = os.stat(place.path)
            file = OpenFile(process, name, place.path, place.mount, status, lambda: reference() is not None)
            connection.failsim_file = process.local(OpenFiles)[-id(connection)] = file
    return connection


replace_everywhere(sqlite3, "connect", _open_database)
