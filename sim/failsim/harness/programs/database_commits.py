"""Reports the commits of a program's SQLite connection as crash points, and tells the cache which are durable.

A commit is durable once SQLite syncs it (sqlite.org/pragma.html#pragma_synchronous). FULL, the default, syncs every
commit, and OFF syncs nothing. NORMAL syncs a write-ahead log only at a checkpoint, which closing the last connection
also runs (sqlite.org/wal.html). A sync covers the earlier commits of all connections.

Assumed:  a power loss returns a database to its last synced state.
          A connection that is dropped without `close` syncs nothing, because it may be collected much later.
          In DELETE mode, a power loss keeps the journal's removal, which commits. Only EXTRA promises to sync that.
Limits:   no crash is inside a commit. That is sound only with a synced journal on disk, so other settings fail.

The `failsim_` attributes of a connection are defined by `databases._Connection`.
"""

import os
import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from sqlite3 import Cursor
from typing import Any

from failsim.harness.node_process import find_caller
from failsim.harness.programs.file_calls import date_change, get_writer, report_change
from failsim.harness.programs.process import ProgramProcess, current, outside
from failsim.harness.programs.sql_text import (
    CHANGES_ROWS,
    CHANGES_SCHEMA,
    ONLY_READS,
    SETS_SYNC,
    split_script,
)
from failsim.harness.storage.real_files import (
    DATA_SUFFIXES,
    read_database_files,
    recover_database,
)
from failsim.history.notes import RISKY_SETTING
from failsim.syntax.note_wording import Weight

SYNC_OFF = 0
SYNC_FULL = 2
"""Values of `pragma synchronous`. NORMAL is between them."""


class RealCursor(Cursor):
    """Keeps the methods that are replaced in `Cursor` itself, for modules that imported it before the simulation."""

    execute = Cursor.execute
    executemany = Cursor.executemany
    executescript = Cursor.executescript


def _read_sync_level(connection: Any) -> None:
    with suppress(sqlite3.Error):  # the program's own call reports a closed or locked database
        for (level,) in RealCursor(connection).execute("pragma synchronous"):
            connection.failsim_synchronous = level


@contextmanager
def following_syncs(connection: Any, statement: str = "") -> Iterator[None]:
    """Tell the cache whether a call has synced a shared database, or changed it without a sync.

    Only the files show an automatic checkpoint, or that a statement has written nothing.
    """
    file = getattr(connection, "failsim_file", None)
    process = current()
    if not (file and file.mount and process and process.outcome is None) or ONLY_READS.match(statement):
        yield
        return
    if CHANGES_ROWS.match(statement) or CHANGES_SCHEMA.search(statement):
        _read_sync_level(connection)  # a plain cursor can set it unseen, but never inside a transaction
    if CHANGES_ROWS.match(statement) and connection.in_transaction:  # it cannot commit, and reading the files is slow
        yield
        return
    cache = process.storage.cache
    writer = get_writer(process)
    level = connection.failsim_synchronous if writer else SYNC_FULL
    synced = [] if level == SYNC_OFF else [""]  # the suffixes of the files in which a change means a sync
    if level >= SYNC_FULL and cache.has_commits(file.path):  # the log does not cover an unsynced copy of the database
        synced.append("-wal")
    # The first unsynced commit needs a full copy. After that, only a sync matters.
    watched: Sequence[str] = synced
    if writer and not cache.has(file.path, writer):
        watched = DATA_SUFFIXES if level < SYNC_FULL else ()

    before = outside(read_database_files, file.path, watched)
    yield
    after = outside(read_database_files, file.path, watched)
    changed = {suffix for suffix in ("", "-wal") if before.get(suffix) != after.get(suffix)}
    if changed.intersection(synced):
        cache.forget(file.path)
    elif changed and writer:
        cache.add_commit(file.path, writer, outside(recover_database, before))
    if SETS_SYNC.search(statement):
        _read_sync_level(connection)


def report_point(process: ProgramProcess, connection: Any, *, is_extra: bool = False) -> None:
    """Report a commit as a crash point, with what a simulated crash cannot show (sqlite.org/pragma.html)."""
    name = connection.failsim_file.name
    findings = process.findings
    mode = ""
    if process.resource:
        with suppress(sqlite3.Error):  # another connection has locked the database
            mode = os.fsdecode(RealCursor(connection).execute("pragma journal_mode").fetchall()[0][0]).upper()
    if mode in ("MEMORY", "OFF"):
        message = (
            f"{find_caller()}: {name} has no journal on disk (journal_mode = {mode}), so a crash during a commit can "
            "corrupt it. failsim does not simulate that damage. Remove that setting, or use journal_mode = WAL."
        )
        findings.add(RISKY_SETTING, "journal_mode", message, Weight.FAILURE)
    if process.resource and connection.failsim_synchronous == SYNC_OFF:
        message = (
            f"{find_caller()}: {name} is not synced (synchronous = OFF), so a power loss can corrupt it. "
            "failsim does not simulate that damage. Remove that setting, or use synchronous = FULL."
        )
        findings.add(RISKY_SETTING, "synchronous", message, Weight.FAILURE)
    elif mode == "DELETE" and connection.failsim_synchronous <= SYNC_FULL:
        findings.assumption = (
            f"a power loss never undoes the last commit to {name}. SQLite promises that with journal_mode = WAL and "
            "synchronous = FULL, but not with the default journal_mode = DELETE."
        )
    report_change(process, "committed to", name, is_extra=is_extra)


def report_commit(process: ProgramProcess, connection: Any) -> None:
    """Report a commit, if anything has changed since the last one."""
    if connection.failsim_has_uncounted or connection.total_changes != connection.failsim_reported:
        forget_changes(connection)
        date_change(process, connection.failsim_file.path)
        report_point(process, connection)


def forget_changes(connection: Any) -> None:
    """Call this after a rollback too, because `total_changes` still counts its rows."""
    connection.failsim_has_uncounted = False
    connection.failsim_reported = connection.total_changes


def follow_rows(process: ProgramProcess, connection: Any, rows: Iterable[Any]) -> Iterator[Any]:
    """Outside a transaction, `executemany` commits each row before it takes the next."""
    for row in rows:
        with following_syncs(connection, "insert"):  # or another change to rows
            yield row
        if not connection.in_transaction:
            report_commit(process, connection)


def run_script(process: ProgramProcess, cursor: Any, script: str) -> Any:
    """Run one statement at a time, and report each commit but the last, which the caller reports."""
    connection = cursor.connection
    reported = connection.failsim_reported
    has_uncounted = connection.failsim_has_uncounted
    with following_syncs(connection):
        RealCursor.executescript(cursor, "")  # this commits an open transaction
    for statement in split_script(script):
        if not connection.in_transaction and (has_uncounted or reported != connection.total_changes):
            has_uncounted = False
            reported = connection.total_changes
            report_point(process, connection, is_extra=True)
        with following_syncs(connection, statement):
            if connection.in_transaction:
                RealCursor(connection).execute(statement).fetchall()
            else:  # `execute` could begin a transaction
                RealCursor.executescript(cursor, statement)
        if CHANGES_SCHEMA.search(statement):
            has_uncounted = True
    return cursor
