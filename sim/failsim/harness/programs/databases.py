"""SQLite for programs: it finds a database in a shared folder, and each commit to one is a change.

SQLite makes a commit atomic and durable by itself, so its own files are not tracked. `executescript` is one change.
"""

import os
import re
import sqlite3
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from sqlite3 import Cursor
from typing import Any

from failsim.harness.node_process import find_caller
from failsim.harness.programs.aliases import replace_everywhere
from failsim.harness.programs.file_calls import can_use, locate, report_change
from failsim.harness.programs.files import Connecting, audit, is_read_only_database, parse_database_name
from failsim.harness.programs.open_files import OpenFile, OpenFiles
from failsim.harness.programs.patches import replace
from failsim.harness.programs.process import ProgramProcess, current, outside
from failsim.harness.programs.restoring import remember_again
from failsim.harness.storage.journal import Journal, list_database_files

_connect = sqlite3.connect
_CHANGES_SCHEMA = re.compile(r"(?im)(^|;|\*/)\s*((create|drop|alter)\b|pragma\s+(\w+\.)?user_version\s*[=(])")
"""These statements do not count in `total_changes`. One can follow a comment."""
_QUOTED = r"""'[^']*'|"[^"]*"|`[^`]*`|\[[^]]*]"""
_QUOTED_OR_COMMENT = re.compile(rf"(?s)({_QUOTED})|--[^\n]*|/\*.*?(?:\*/|\Z)")
_STATEMENT = re.compile(rf"(?:{_QUOTED}|[^;])+")
_OPENS_FILE = re.compile(
    r"""(?ix) \s* (?: attach (?: \s+ database )? | vacuum \s+ (?: \S+ \s+ )? into ) \b \s*
    (?P<name> (?: '[^']*' | "[^"]*" | [^;'"] )+? ) (?: \bas\b | \Z )"""
)


def _follow_other_files(process: ProgramProcess, connection: Any, text: str, *parameters: Any) -> None:
    """ATTACH and VACUUM INTO open a database without an audit event. Its name can be any expression."""
    statements = _STATEMENT.findall(_QUOTED_OR_COMMENT.sub(lambda found: found[1] or " ", text))
    for match in filter(None, map(_OPENS_FILE.match, statements)):
        unused = ", ?" * match.string.count("?", match.end())  # the schema's name can be a parameter too
        try:
            name = Cursor(connection).execute(f"select {match['name']}{unused}", *parameters).fetchall()[0][0]
        except sqlite3.Error:  # ATTACH also takes an identifier
            name = match["name"].strip().strip('"[]`')
        audit(process, "sqlite3.connect", (name,))
        if isinstance(connection, _Connection) and isinstance(name, str) and not is_read_only_database(name):
            path = outside(os.path.realpath, parse_database_name(name))
            if path in process.session.storage.journal.databases:  # not one in memory
                connection.failsim_writable |= {path}


def _report_commit(process: ProgramProcess, connection: Any) -> None:
    if connection.total_changes != connection.failsim_reported:
        connection.failsim_reported = connection.total_changes
        report_change(process, f"committed to {connection.failsim_file.name}")


def _follow_rows(process: ProgramProcess, connection: Any, rows: Iterable[Any]) -> Iterator[Any]:
    """Outside a transaction, `executemany` commits each row before it takes the next."""
    for row in rows:
        yield row
        if not connection.in_transaction:
            _report_commit(process, connection)


def _follow(method: str) -> Callable[..., Any]:
    """Return a method of a connection or a cursor that reports a commit."""

    def call(self: Any, *arguments: Any, **keywords: Any) -> Any:
        connection: Any = self.connection if isinstance(self, Cursor) else self
        function = getattr(super(_Cursor if connection is not self else _Connection, self), method)
        file, process = getattr(connection, "failsim_file", None), current()
        if process and method in ("execute", "executescript"):
            _follow_other_files(process, connection, *arguments)
        if process and process.outcome is None:
            for path in sorted(getattr(connection, "failsim_writable", ())):
                outside(remember_again, process.session.storage, path)
        if not (file and file.mount and process):
            return function(*arguments, **keywords)

        process.check_alive()
        if not can_use(process, file.mount):
            raise sqlite3.OperationalError("disk I/O error")
        if method == "executemany":
            arguments = (*arguments[:1], *(_follow_rows(process, connection, rows) for rows in arguments[1:]))
        result = function(*arguments, **keywords)
        if method.startswith("execute") and _CHANGES_SCHEMA.search(arguments[0]):
            connection.failsim_reported = -1
        # With `autocommit=False`, a commit starts the next transaction at once.
        is_commit = method == "commit" or (method == "__exit__" and arguments[0] is None)
        is_committed = not connection.in_transaction or (is_commit and getattr(connection, "autocommit", None) is False)
        if is_committed:
            _report_commit(process, connection)
        return result

    return call


class _Cursor(Cursor):
    execute, executemany, executescript = map(_follow, ("execute", "executemany", "executescript"))
    # A statement with RETURNING commits when its last row is read.
    fetchone, fetchmany, fetchall, __next__ = map(_follow, ("fetchone", "fetchmany", "fetchall", "__next__"))


class _Connection(sqlite3.Connection):
    failsim_file: OpenFile | None = None
    failsim_writable: frozenset[str] = frozenset()
    """The real paths of the databases that it can change, including attached ones."""
    failsim_reported = 0
    """`total_changes` at the last commit."""

    commit, __exit__ = map(_follow, ("commit", "__exit__"))

    def __setattr__(self, name: str, value: Any) -> None:
        if name in ("isolation_level", "autocommit"):  # either can commit the open transaction
            _follow("__setattr__")(self, name, value)
        else:
            super().__setattr__(name, value)

    def execute(self, *arguments: Any) -> Any:
        return super().cursor(_Cursor).execute(*arguments)

    def executemany(self, *arguments: Any) -> Any:
        return super().cursor(_Cursor).executemany(*arguments)

    def executescript(self, *arguments: Any) -> Any:
        return super().cursor(_Cursor).executescript(*arguments)

    def cursor(self, factory: Any = Cursor) -> Any:
        return super().cursor(_extend(factory, _Cursor))

    def backup(self, target: sqlite3.Connection, **keywords: Any) -> None:
        super().backup(target, **keywords)
        file, process = getattr(target, "failsim_file", None), current()
        if file and file.mount and process:
            report_change(process, f"committed to {file.name}")

    def blobopen(self, *arguments: Any, **keywords: Any) -> Any:
        file, process = self.failsim_file, current()
        if file and file.mount and process and not keywords.get("readonly"):
            if not self.in_transaction:  # closing the blob would commit, unseen
                process.refuse(
                    f"{find_caller()}: writing a blob outside a transaction is not simulated; "
                    "execute BEGIN first, or pass readonly=True"
                )
            self.failsim_reported = -1
        return super().blobopen(*arguments, **keywords)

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
    factory = keywords.get("factory", sqlite3.Connection)
    if len(arguments) > 4 or not isinstance(factory, type):  # the fifth is the factory
        return _connect(database, *arguments, **keywords)  # `files` refuses this for a shared database
    keywords["factory"] = _extend(factory, _Connection)
    if name in (":memory:", ""):  # only its `backup` can change a file
        return _connect(database, *arguments, **keywords)
    try:
        place = locate(process, name.removeprefix("/") if re.match("/[A-Za-z]:", name) else name)
    except OSError:
        raise sqlite3.OperationalError("unable to open database file") from None
    if place.mount:
        database = place.path if name == given else f"{Path(place.path).as_uri()}?{given.partition('?')[2]}"

    (connecting := process.local(Connecting)).append(None)
    try:
        connection = _connect(database, *arguments, **keywords)
    finally:
        connecting.pop()
    if isinstance(connection, _Connection):
        reference = weakref.ref(connection)
        with suppress(OSError):  # a URI can name a database that has no file
            status = os.stat(place.path)
            path = outside(os.path.realpath, place.path)
            file = OpenFile(process, name, path, place.mount, status, lambda: reference() is not None)
            connection.failsim_file = process.local(OpenFiles)[-id(connection)] = file
            if not is_read_only_database(given):
                connection.failsim_writable |= {path}
    return connection


@contextmanager
def closing_databases(process: ProgramProcess) -> Iterator[None]:
    """Close the connections of a process whose threads end inside this context.

    That merges a write-ahead log or rolls a journal back, but a dead process does neither, so both are undone.
    """
    connections = _list_objects(process, _Connection)
    writable = sorted({name for each in connections for name in each.failsim_writable})
    files = [file for each in connections if (file := each.failsim_file) and file.path in writable]
    groups = [[Path(file.path + suffix) for suffix in ("-wal", "-journal", "")] for file in files if file.mount]
    journal, restored = process.session.storage.journal, Journal()
    with Journal.unobserved():
        unfinished = (group for group in groups if group[0].exists() or group[1].exists())
        before = {path: path.read_bytes() for group in unfinished for path in group if path.exists()}
        for database in writable:
            if not journal.is_changed(database):  # another simulation has needed the original
                for name in list_database_files(database):
                    restored.remember(name)
    try:
        yield
    finally:
        with Journal.unobserved():
            if not process.has_threads:  # one may be inside SQLite
                _close_connections(process)
            if not any(group[0].exists() or group[1].exists() for group in groups):  # otherwise, one is still open
                for path, data in before.items():
                    path.write_bytes(data)
            restored.note_run()
            restored.restore(restored.list_changed())


def _list_objects(process: ProgramProcess, kind: type) -> list[Any]:
    return [each for each in process.objects.held if issubclass(type(each), kind)]


def _close_connections(process: ProgramProcess) -> None:
    for connection in _list_objects(process, sqlite3.Connection):
        # Only its own thread may close a connection, but any thread may give it another database.
        sqlite3.Connection.__init__(connection, ":memory:")
    for kind in (Cursor, sqlite3.Connection):  # an open cursor would keep the old database open
        for each in _list_objects(process, kind):
            with suppress(sqlite3.Error):
                kind.close(each)


replace_everywhere(sqlite3, "connect", _open_database)
replace(sqlite3, "Cursor", _Cursor)
replace(sqlite3.dbapi2, "Cursor", _Cursor)
