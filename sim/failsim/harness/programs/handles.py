"""Closes what a process leaves open, as Windows does: its files, file locks, ports and SQLite databases.

The garbage collector would do that at some later time, and would write the buffers that a crash loses.
A file that a library has opened stays open, because the library is shared. Its locks are released.
"""

import gc
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from traceback import walk_stack
from types import FrameType
from typing import Any
from weakref import WeakKeyDictionary

from failsim.harness.programs.process import ProgramProcess, current, outside
from failsim.harness.programs.windows import PASSED_THROUGH, is_private
from failsim.harness.storage.journal import Journal

EVENTS = {"sqlite3.connect/handle", "socket.bind", "fcntl.flock", "fcntl.lockf", "msvcrt.locking"}
_open = open


class Handles:
    """What the calling process has opened. It keeps nothing alive, because dropping an object also closes it."""

    def __init__(self) -> None:
        self.objects: WeakKeyDictionary[Any, None] = WeakKeyDictionary()
        self.descriptors: dict[int, os.stat_result] = {}
        self.locks: dict[int, os.stat_result] = {}
        self.databases: dict[int, type] = {}  # by `id`, because a connection has no weak references
        process: Any = current()
        process.at_exit(self._close)
        process.on_thread_killed = self._close_databases
        _living.append(self)

    def flush(self) -> None:
        for each in list(self.objects):
            with suppress(AttributeError, OSError, ValueError):
                each.flush()

    def _close_databases(self) -> None:
        """Only its own thread can close a connection. An open cursor would keep its lock."""
        if self.databases:
            sqlite = sys.modules["_sqlite3"]
            kinds = [sqlite.Cursor, *sqlite.Cursor.__subclasses__()]
            found = gc.get_referrers(*kinds, *set(self.databases.values()))
            cursors = [each for each in found if type(each) in kinds and id(each.connection) in self.databases]
            connections = [each for each in found if self.databases.get(id(each)) is type(each)]
            self.databases = {}
            with _keeping_journals(connections):
                for each in cursors + connections:
                    try:
                        each.close()
                    except sqlite.Error:
                        if each in connections:
                            self.databases[id(each)] = type(each)

    def _close(self) -> None:
        _living.remove(self)
        for each in list(self.objects):
            with suppress(OSError, ValueError):
                buffer = getattr(each, "buffer", each)
                getattr(buffer, "raw", buffer).close()
        for descriptor, status in (self.locks | self.descriptors).items():
            with suppress(OSError):
                if not os.path.samestat(status, os.fstat(descriptor)):
                    continue
                if descriptor in self.descriptors:
                    os.close(descriptor)
                else:  # the library may still close this number, so it must stay in use
                    with _open(os.devnull, "r+b") as null:
                        os.dup2(null.fileno(), descriptor, inheritable=False)
                    _unfinished.append(None)
        if self.databases:  # their threads ended earlier
            _unfinished.append(None)


@contextmanager
def _keeping_journals(connections: list[Any]) -> Iterator[None]:
    """Closing a database merges its write-ahead log or rolls its journal back, but a dead process does neither."""
    files = (file for each in connections if (file := getattr(each, "failsim_file", None)) and file.mount)
    groups = [[Path(file.path + suffix) for suffix in ("-wal", "-journal", "")] for file in files]

    def read() -> dict[Path, bytes]:
        unfinished = (group for group in groups if group[0].exists() or group[1].exists())
        return {path: path.read_bytes() for group in unfinished for path in group if path.exists()}

    def put_back() -> None:
        if not any(group[0].exists() or group[1].exists() for group in groups):  # otherwise, one is still open
            for path, data in before.items():
                path.write_bytes(data)

    with Journal.unobserved():
        before = outside(read)
        yield
        outside(put_back)


_living: list[Handles] = []
_unfinished: list[None] = []
"""Has an item if the objects of an ended process may still hold a lock."""


def collect_garbage() -> None:
    """Call this before a process starts. A collection is slow, so it is the last resort."""
    if _unfinished:
        _unfinished.clear()
        gc.collect()


def audit(process: ProgramProcess | None, event: str, arguments: tuple[Any, ...]) -> None:
    """Follow one of `EVENTS`. An `id` or a descriptor may have had another owner before."""
    handle = arguments[0]
    for each in _living:
        each.databases.pop(id(handle), None)
        each.locks.pop(handle, None)
    if process is None:
        return
    own = process.local(Handles)
    if event == "sqlite3.connect/handle":
        own.databases[id(handle)] = type(handle)
    elif event == "socket.bind":
        own.objects[handle] = None
    else:
        own.locks[handle] = os.fstat(handle)


def _is_for_program() -> bool:
    """Return whether the program's own code makes this call, directly or through the standard library."""
    for frame, _ in walk_stack(sys._getframe()):
        if is_private(frame):
            return True
        if frame.f_globals.get("__name__", "").partition(".")[0] not in PASSED_THROUGH:
            break
    return False


def add_file(process: ProgramProcess, name: object, opened: Any) -> None:
    """Note the result of `open`, which its audit event lacks."""
    process.local(Handles).descriptors.pop(opened.fileno(), None)
    for each in _living:
        if name != opened.fileno():
            each.locks.pop(opened.fileno(), None)
    if _is_for_program():
        process.local(Handles).objects[opened] = None


def add_descriptor(process: ProgramProcess, descriptor: int, caller: FrameType) -> None:
    if is_private(caller):
        process.local(Handles).descriptors[descriptor] = os.fstat(descriptor)
