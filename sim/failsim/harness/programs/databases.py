"""SQLite for programs: it finds a database in a shared folder, and each commit to one is a change.

A commit is durable once SQLite syncs it (sqlite.org/pragma.html#pragma_synchronous). FULL, the default, syncs every
commit, and OFF syncs nothing. NORMAL syncs a write-ahead log only at a checkpoint, which closing the last connection
also runs (sqlite.org/wal.html). A sync covers the earlier commits of all connections.

Assumed:  a power loss returns a database to its last synced state. With OFF, a real one can also corrupt it.
          A connection that is dropped without `close` syncs nothing, because it may be collected much later.
          In DELETE mode, a power loss keeps the journal's removal, which commits. Only EXTRA promises to sync that.
Limits:   no crash is inside a commit. That is sound only with a journal on disk, so other modes get a warning.
"""

import os
import re
import sqlite3
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import cache, partial
from pathlib import Path
from sqlite3 import Cursor
from typing import Any

from failsim.harness.findings import JOURNAL_MODE
from failsim.harness.node_process import find_caller
from failsim.harness.programs.aliases import replace_everywhere
from failsim.harness.programs.file_calls import can_use, date_change, get_writer, locate, report_change
from failsim.harness.programs.files import Connecting, audit, is_read_only_database, parse_database_name
from failsim.harness.programs.open_files import OpenFile, OpenFiles
from failsim.harness.programs.patches import BuiltInMember, replace
from failsim.harness.programs.process import ProgramProcess, current, outside
from failsim.harness.programs.restoring import remember_again
from failsim.harness.storage.journal import (
    DATA_SUFFIXES,
    Journal,
    list_database_files,
    read_database_files,
    recover_database,
)
from failsim.history.notes import RISKY_SETTING

_connect = sqlite3.connect
_OFF, _FULL = 0, 2
"""Values of `pragma synchronous`. NORMAL is between them."""
_SETS_SYNC = re.compile(r"(?is)\bpragma\b.*\bsynchronous\b")
_CHANGES_ROWS = re.compile(r"(?i)\s*(insert|update|delete|replace)\b")
_ONLY_READS = re.compile(r"(?i)\s*select\b")
_RETURNS = re.compile(r"(?i)\breturning\b")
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
            name = _RealCursor(connection).execute(f"select {match['name']}{unused}", *parameters).fetchall()[0][0]
        except sqlite3.Error:  # ATTACH also takes an identifier
            if process.storage.has_folders and not re.fullmatch(rf"\w+|{_QUOTED}", match["name"].strip()):
                process.refuse(
                    f"{find_caller()}: this form of ATTACH or VACUUM INTO is not simulated; pass the path as ?"
                )
            name = match["name"].strip().strip('"[]`')
        audit(process, "sqlite3.connect", (name,))
        if isinstance(connection, _Connection) and isinstance(name, str) and not is_read_only_database(name):
            path = outside(os.path.realpath, parse_database_name(name))
            if path in process.storage.journal.databases:  # not one in memory
                connection.failsim_writable |= {path}


def _read_sync_level(connection: Any) -> None:
    with suppress(sqlite3.Error):  # the program's own call reports a closed or locked database
        for (level,) in _RealCursor(connection).execute("pragma synchronous"):
            connection.failsim_synchronous = level


@contextmanager
def _following_syncs(connection: Any, statement: str = "") -> Iterator[None]:
    """Tell the cache whether a call has synced a shared database, or changed it without a sync.

    Only the files show an automatic checkpoint, or that a statement has written nothing.
    """
    file = getattr(connection, "failsim_file", None)
    process = current()
    if not (file and file.mount and process and process.outcome is None) or _ONLY_READS.match(statement):
        yield
        return
    if _CHANGES_ROWS.match(statement) or _CHANGES_SCHEMA.search(statement):
        _read_sync_level(connection)  # a plain cursor can set it unseen, but never inside a transaction
    if _CHANGES_ROWS.match(statement) and connection.in_transaction:  # it cannot commit, and reading the files is slow
        yield
        return
    cache = process.storage.cache
    writer = get_writer(process)
    level = connection.failsim_synchronous if writer else _FULL
    synced = [] if level == _OFF else [""]  # the suffixes of the files in which a change means a sync
    if level >= _FULL and cache.has_commits(file.path):  # the log does not cover an unsynced copy of the database
        synced.append("-wal")
    # The first unsynced commit needs a full copy. After that, only a sync matters.
    is_synced = writer and not cache.has(file.path, writer)
    watched = (DATA_SUFFIXES if level < _FULL else ()) if is_synced else synced

    before = outside(read_database_files, file.path, watched)
    yield
    after = outside(read_database_files, file.path, watched)
    changed = {suffix for suffix in ("", "-wal") if before.get(suffix) != after.get(suffix)}
    if changed.intersection(synced):
        cache.forget(file.path)
    elif changed and writer:
        cache.add_commit(file.path, writer, outside(recover_database, before))
    if _SETS_SYNC.search(statement):
        _read_sync_level(connection)


def _report_point(process: ProgramProcess, connection: Any, *, is_extra: bool = False) -> None:
    """Report a commit as a crash point, with what a simulated crash cannot show (sqlite.org/pragma.html)."""
    name = connection.failsim_file.name
    findings = process.findings
    mode = ""
    if process.resource:
        with suppress(sqlite3.Error):  # another connection has locked the database
            mode = os.fsdecode(_RealCursor(connection).execute("pragma journal_mode").fetchall()[0][0]).upper()
    if mode in ("MEMORY", "OFF"):
        message = (
            f"{find_caller()}: {name} has no journal on disk (journal_mode = {mode}), so a crash during a commit can "
            "corrupt it. failsim does not simulate that damage. Remove that setting, or use journal_mode = WAL."
        )
        findings.add(RISKY_SETTING, JOURNAL_MODE, message)
    elif mode == "DELETE" and _OFF < connection.failsim_synchronous <= _FULL:
        findings.assumption = (
            f"a power loss never undoes the last commit to {name}. SQLite promises that with journal_mode = WAL and "
            "synchronous = FULL, but not with the default journal_mode = DELETE."
        )
    report_change(process, "committed to", name, is_extra=is_extra)


def _report_commit(process: ProgramProcess, connection: Any) -> None:
    if connection.total_changes != connection.failsim_reported:
        connection.failsim_reported = connection.total_changes
        date_change(process, connection.failsim_file.path)
        _report_point(process, connection)


def _follow_rows(process: ProgramProcess, connection: Any, rows: Iterable[Any]) -> Iterator[Any]:
    """Outside a transaction, `executemany` commits each row before it takes the next."""
    for row in rows:
        with _following_syncs(connection, "insert"):  # or another change to rows
            yield row
        if not connection.in_transaction:
            _report_commit(process, connection)


def _split_script(script: str) -> Iterator[str]:
    """A semicolon does not end a statement inside a string, a comment or a trigger."""
    start = 0
    for found in re.finditer(f"{_QUOTED_OR_COMMENT.pattern}|;", script):
        if found[0] == ";" and sqlite3.complete_statement(statement := script[start : found.end()]):
            yield statement
            start = found.end()
    if _QUOTED_OR_COMMENT.sub(r"\1", script[start:]).strip():
        yield script[start:]


def _run_script(process: ProgramProcess, cursor: Any, script: str) -> Any:
    """Run one statement at a time, and report each commit but the last, which the caller reports."""
    connection = cursor.connection
    reported = connection.failsim_reported
    with _following_syncs(connection):
        _RealCursor.executescript(cursor, "")  # this commits an open transaction
    for statement in _split_script(script):
        if not connection.in_transaction and reported != connection.total_changes:
            reported = connection.total_changes
            _report_point(process, connection, is_extra=True)
        with _following_syncs(connection, statement):
            if connection.in_transaction:
                _RealCursor(connection).execute(statement).fetchall()
            else:  # `execute` could begin a transaction
                _RealCursor.executescript(cursor, statement)
        if _CHANGES_SCHEMA.search(statement):
            reported = -1
    return cursor


def _follow(method: str) -> Callable[..., Any]:
    """Return a method of a connection or a cursor that reports a commit."""

    def call(self: Any, *arguments: Any, **keywords: Any) -> Any:
        connection: Any = self.connection if isinstance(self, Cursor) else self
        function = partial(getattr(_RealConnection if connection is self else _RealCursor, method), self)
        file = getattr(connection, "failsim_file", None)
        process = current()
        if process and method in ("execute", "executescript"):
            _follow_other_files(process, connection, *arguments)
        if process and process.outcome is None:
            for path in sorted(getattr(connection, "failsim_writable", ())):
                outside(remember_again, process.storage, path)
        if not (file and file.mount and process):
            return function(*arguments, **keywords)

        process.check_alive()
        if not can_use(process, file.mount):
            raise sqlite3.OperationalError("disk I/O error")
        statement = arguments[0] if method == "execute" else getattr(self, "failsim_statement", "")
        if isinstance(self, _Cursor):
            self.failsim_statement = statement
        if method == "executemany":
            result = function(*arguments[:1], *(_follow_rows(process, connection, rows) for rows in arguments[1:]))
        elif method == "executescript":
            result = _run_script(process, self, *arguments)
        else:
            with _following_syncs(connection, statement):
                result = function(*arguments, **keywords)
        if method.startswith("execute") and _CHANGES_SCHEMA.search(arguments[0]):
            connection.failsim_reported = -1
        # With `autocommit=False`, a commit starts the next transaction at once.
        is_commit = method == "commit" or (method == "__exit__" and arguments[0] is None)
        is_committed = not connection.in_transaction or (is_commit and getattr(connection, "autocommit", None) is False)
        if is_committed:
            if not isinstance(self, _Cursor) and _RETURNS.search(_QUOTED_OR_COMMENT.sub(" ", statement)):
                process.refuse(f"{find_caller()}: RETURNING is not simulated for this cursor; use connection.cursor()")
            _report_commit(process, connection)
        return result

    return call


class _RealCursor(Cursor):
    """Keeps the methods that are replaced in `Cursor` itself, for modules that imported it before the simulation."""

    execute = Cursor.execute
    executemany = Cursor.executemany
    executescript = Cursor.executescript


class _Cursor(_RealCursor):
    failsim_statement = ""

    execute, executemany, executescript = map(_follow, ("execute", "executemany", "executescript"))
    # A statement with RETURNING commits when its last row is read.
    fetchone, fetchmany, fetchall, __next__ = map(_follow, ("fetchone", "fetchmany", "fetchall", "__next__"))


class _RealConnection(sqlite3.Connection):
    """Keeps the methods that `_follow_unbound` replaces."""


class _Connection(_RealConnection):
    failsim_file: OpenFile | None = None
    failsim_writable: frozenset[str] = frozenset()
    """The real paths of the databases that it can change, including attached ones."""
    failsim_synchronous = _FULL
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
        with _following_syncs(target):
            super().backup(target, **keywords)
        file = getattr(target, "failsim_file", None)
        process = current()
        if file and file.mount and process:
            _report_point(process, target)

    def blobopen(self, *arguments: Any, **keywords: Any) -> Any:
        file = self.failsim_file
        process = current()
        if file and file.mount and process and not keywords.get("readonly"):
            if not self.in_transaction:  # closing the blob would commit, unseen
                process.refuse(
                    f"{find_caller()}: writing a blob outside a transaction is not simulated; "
                    "execute BEGIN first, or pass readonly=True"
                )
            self.failsim_reported = -1
        return super().blobopen(*arguments, **keywords)

    def close(self) -> None:
        with _following_syncs(self):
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
    if place.is_redirected:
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
    journal = process.storage.journal
    restored = Journal()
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
    # An open cursor would keep the old database open.
    for kind, close in ((Cursor, Cursor.close), (sqlite3.Connection, _RealConnection.close)):
        for each in _list_objects(process, kind):
            with suppress(sqlite3.Error):
                close(each)


for _name in ("execute", "executemany", "executescript", "cursor", "commit", "__exit__", "backup", "blobopen", "close"):
    _follow_unbound(_name)
for _name in ("execute", "executemany", "executescript"):
    replace(BuiltInMember(Cursor, _name), "value", _follow(_name))
replace_everywhere(sqlite3, "connect", _open_database)
replace(sqlite3, "Cursor", _Cursor)
replace(sqlite3.dbapi2, "Cursor", _Cursor)
