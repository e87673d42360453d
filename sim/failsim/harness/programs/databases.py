"""SQLite for programs: it finds a database in a shared folder, and each commit to one is a change.

To *follow* a call is to run it, and report the commit that it may make. `database_commits.py` does the reporting, and
`sql_text.py` recognizes the statements. This module makes sure that every call is followed, in three ways:

1. `sqlite3.connect` returns a `_Connection`, whose cursors are `_Cursor`s.
2. A program's own subclass of a connection or cursor is combined with those classes (`_extend`).
3. The methods of the built-in classes are replaced, for a program that calls them directly.

Importing this module only declares the replacements, at its end. They are installed while user code runs, and removed
afterward (see `patches.py`). `RealCursor` and `_RealConnection` keep the original methods, for failsim's own calls.
"""

import os
import re
import sqlite3
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cache, partial
from pathlib import Path
from sqlite3 import Cursor
from typing import Any

from failsim.harness.node_process import find_caller
from failsim.harness.programs.aliases import replace_everywhere
from failsim.harness.programs.database_commits import (
    SYNC_FULL,
    RealCursor,
    follow_rows,
    following_syncs,
    forget_changes,
    report_commit,
    report_point,
    run_script,
)
from failsim.harness.programs.file_calls import can_use, locate
from failsim.harness.programs.files import Connecting, audit, is_read_only_database, parse_database_name
from failsim.harness.programs.open_files import OpenFile, OpenFiles
from failsim.harness.programs.patches import BuiltInMember, replace
from failsim.harness.programs.process import ProgramProcess, current, outside
from failsim.harness.programs.protected_files import is_protected, refuse_change
from failsim.harness.programs.sql_text import (
    CHANGES_SCHEMA,
    HAS_QUERY,
    OPENS_FILE,
    QUOTED,
    QUOTED_OR_COMMENT,
    RETURNS,
    STATEMENT,
)
from failsim.harness.storage.real_files import unobserved

_connect = sqlite3.connect
_ROLLBACK = re.compile(r"\s*rollback(\s+transaction)?[\s;]*", re.IGNORECASE)


def _follow_other_files(process: ProgramProcess, connection: Any, text: str, *parameters: Any) -> None:
    """ATTACH and VACUUM INTO open a database without an audit event. Its name can be any expression."""
    statements = STATEMENT.findall(QUOTED_OR_COMMENT.sub(lambda found: found[1] or " ", text))
    for match in filter(None, map(OPENS_FILE.match, statements)):
        # The earlier statements of a script have yet to run, and could change the table that has the name.
        if match.string != statements[0] and HAS_QUERY.search(QUOTED_OR_COMMENT.sub(" ", match["name"])):
            process.refuse(f"{find_caller()}: this ATTACH or VACUUM INTO is not simulated in a script; use execute()")
        unused = ", ?" * match.string.count("?", match.end())  # the schema's name can be a parameter too
        try:
            name = RealCursor(connection).execute(f"select {match['name']}{unused}", *parameters).fetchall()[0][0]
        except sqlite3.Error:  # ATTACH also takes an identifier
            if process.storage.has_folders and not re.fullmatch(rf"\w+|{QUOTED}", match["name"].strip()):
                process.refuse(
                    f"{find_caller()}: this form of ATTACH or VACUUM INTO is not simulated; pass the path as ?"
                )
            name = match["name"].strip().strip('"[]`')
        audit(process, "sqlite3.connect", (name,))


@contextmanager
def _refusing_changes(connection: Any) -> Iterator[None]:
    """A database of the user's is open only for reading. SQLite's error for a change must not be caught unnoticed."""
    try:
        yield
    except sqlite3.OperationalError as error:
        path = getattr(connection, "failsim_protected", "")
        if path and getattr(error, "sqlite_errorname", "").startswith("SQLITE_READONLY") and (process := current()):
            refuse_change(process, path)
        raise


def _follow(method: str) -> Callable[..., Any]:
    """Return a method of a connection or a cursor that reports a commit."""

    def call(self: Any, *arguments: Any, **keywords: Any) -> Any:
        connection: Any = self.connection if isinstance(self, Cursor) else self
        function = partial(getattr(_RealConnection if connection is self else RealCursor, method), self)
        file = getattr(connection, "failsim_file", None)
        process = current()

        # Any connection can open a file of the user's.
        if process and method in ("execute", "executescript"):
            _follow_other_files(process, connection, *arguments)
        if not (file and file.mount and process):
            with _refusing_changes(connection):
                return function(*arguments, **keywords)

        # The database is in a shared folder, so its syncs and commits matter.
        process.check_alive()
        if not can_use(process, file.mount):
            raise sqlite3.OperationalError("disk I/O error")
        statement = arguments[0] if method == "execute" else getattr(self, "failsim_statement", "")
        if isinstance(self, _Cursor):
            self.failsim_statement = statement
        if method == "executemany":
            result = function(*arguments[:1], *(follow_rows(process, connection, rows) for rows in arguments[1:]))
        elif method == "executescript":
            result = run_script(process, self, *arguments)
        else:
            with following_syncs(connection, statement):
                result = function(*arguments, **keywords)
        if method.startswith("execute") and CHANGES_SCHEMA.search(arguments[0]):
            connection.failsim_has_uncounted = True

        # With `autocommit=False`, a commit starts the next transaction at once.
        is_commit = method == "commit" or (method == "__exit__" and arguments[0] is None)
        is_committed = not connection.in_transaction or (is_commit and getattr(connection, "autocommit", None) is False)
        is_rollback = (method == "__exit__" and not is_commit) or _ROLLBACK.fullmatch(statement)
        if is_rollback and not connection.in_transaction:
            forget_changes(connection)
        elif is_committed:
            if not isinstance(self, _Cursor) and RETURNS.search(QUOTED_OR_COMMENT.sub(" ", statement)):
                process.refuse(f"{find_caller()}: RETURNING is not simulated for this cursor; use connection.cursor()")
            report_commit(process, connection)
        return result

    return call


class _Cursor(RealCursor):
    failsim_statement = ""

    execute, executemany, executescript = map(_follow, ("execute", "executemany", "executescript"))
    # A statement with RETURNING commits when its last row is read.
    fetchone, fetchmany, fetchall, __next__ = map(_follow, ("fetchone", "fetchmany", "fetchall", "__next__"))


class _RealConnection(sqlite3.Connection):
    """Keeps the methods that `_follow_unbound` replaces."""


class _Connection(_RealConnection):
    failsim_file: OpenFile | None = None
    failsim_is_writable = False
    failsim_protected = ""
    """The path of its database, if that is open for reading only because it is the user's."""
    failsim_synchronous = SYNC_FULL
    failsim_reported = 0
    """`total_changes` at the last commit."""
    failsim_has_uncounted = False
    """Whether it has since made a change that `total_changes` does not count: to the schema, or through a blob."""

    commit, __exit__ = map(_follow, ("commit", "__exit__"))

    def rollback(self) -> None:
        super().rollback()
        if not self.in_transaction:
            forget_changes(self)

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
        with following_syncs(target), _refusing_changes(target):
            super().backup(target, **keywords)
        file = getattr(target, "failsim_file", None)
        process = current()
        if file and file.mount and process:
            report_point(process, target)

    def blobopen(self, *arguments: Any, **keywords: Any) -> Any:
        file = self.failsim_file
        process = current()
        if file and file.mount and process and not keywords.get("readonly"):
            if not self.in_transaction:  # closing the blob would commit, unseen
                process.refuse(
                    f"{find_caller()}: writing a blob outside a transaction is not simulated; "
                    "execute BEGIN first, or pass readonly=True"
                )
            self.failsim_has_uncounted = True
        with _refusing_changes(self):
            return super().blobopen(*arguments, **keywords)

    def close(self) -> None:
        with following_syncs(self):
            super().close()
        if self.failsim_file:
            self.failsim_file.is_open = lambda: False


def _follow_unbound(name: str) -> None:
    """Also follow `sqlite3.Connection.execute(self, ...)`, which a subclass can call instead of `super()`."""

    def call(self: Any, *arguments: Any, **keywords: Any) -> Any:
        if name.startswith("execute") and not isinstance(self, _Connection):  # it could attach a shared database
            return getattr(_RealConnection.cursor(self), name)(*arguments, **keywords)
        owner = _Connection if isinstance(self, _Connection) else _RealConnection
        return getattr(owner, name)(self, *arguments, **keywords)

    member = BuiltInMember(sqlite3.Connection, name)
    setattr(_RealConnection, name, member.value)
    replace(member, "value", call)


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
        place = locate(process, name.removeprefix("/") if re.match("/[A-Za-z]:", name) else name, creates=True)
    except OSError:
        raise sqlite3.OperationalError("unable to open database file") from None
    path = outside(os.path.realpath, place.path)
    is_protected_file = not is_read_only_database(given) and outside(is_protected, process, path)
    if is_protected_file:
        database = f"{Path(path).as_uri()}?mode=ro"
        keywords["uri"] = True
    elif place.is_redirected:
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
            file = OpenFile(process, name, path, place.mount, status, lambda: reference() is not None)
            connection.failsim_file = process.local(OpenFiles)[-id(connection)] = file
            connection.failsim_is_writable = not is_read_only_database(os.fsdecode(database))
            connection.failsim_protected = path if is_protected_file else ""
    return connection


@contextmanager
def closing_databases(process: ProgramProcess) -> Iterator[None]:
    """Close the connections of a process whose threads end inside this context.

    That merges a write-ahead log or rolls a journal back, but a dead process does neither, so both are undone.
    """
    connections = _list_objects(process, _Connection)
    files = [each.failsim_file for each in connections if each.failsim_is_writable]
    groups = [[Path(file.path + suffix) for suffix in ("-wal", "-journal", "")] for file in files if file.mount]
    unfinished = (group for group in groups if group[0].exists() or group[1].exists())
    before = {path: path.read_bytes() for group in unfinished for path in group if path.exists()}
    try:
        yield
    finally:
        if not process.has_threads:  # one may be inside SQLite
            _close_connections(process)
        if not any(group[0].exists() or group[1].exists() for group in groups):  # otherwise, one is still open
            with unobserved():
                for path, data in before.items():
                    path.write_bytes(data)


def _list_objects(process: ProgramProcess, kind: type) -> list[Any]:
    return [each for each in process.objects.held if issubclass(type(each), kind)]


def _close_connections(process: ProgramProcess) -> None:
    for connection in _list_objects(process, sqlite3.Connection):
        # Only its own thread may close a connection, but any thread may give it another database.
        sqlite3.Connection.__init__(connection, ":memory:")
    # An open cursor would keep the old database open.
    for kind, close in ((Cursor, Cursor.close), (sqlite3.Connection, _RealConnection.close)):
        for each in _list_objects(process, kind):
            with suppress(sqlite3.Error):
                close(each)


# The replacements. Nothing in `sqlite3` changes until `patches.installed` applies them.
for _name in ("execute", "executemany", "executescript", "cursor", "commit", "__exit__", "backup", "blobopen", "close"):
    _follow_unbound(_name)
for _name in ("execute", "executemany", "executescript"):
    replace(BuiltInMember(Cursor, _name), "value", _follow(_name))
replace_everywhere(sqlite3, "connect", _open_database)
replace(sqlite3, "Cursor", _Cursor)
replace(sqlite3.dbapi2, "Cursor", _Cursor)
