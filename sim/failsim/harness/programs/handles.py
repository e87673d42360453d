"""Closes what a process leaves open, as Windows does: its files, file locks and ports.

The garbage collector would do that at some later time, and would write the buffers that a crash loses.
A file that a library has opened stays open, because the library is shared. Its locks are released.
"""

import os
import sys
from contextlib import suppress
from io import TextIOWrapper
from traceback import walk_stack
from types import FrameType
from typing import Any
from weakref import WeakKeyDictionary

from failsim.harness.programs.finalizers import collect_remains
from failsim.harness.programs.process import ProgramProcess, current
from failsim.harness.programs.windows import PASSED_THROUGH, is_private
from failsim.winreg.process import get_package

EVENTS = {"socket.bind", "fcntl.flock", "fcntl.lockf", "msvcrt.locking"}
_open = open


class Handles:
    """A record of the caller's open objects. It keeps nothing alive, because dropping an object also closes it."""

    def __init__(self) -> None:
        self.objects: WeakKeyDictionary[Any, None] = WeakKeyDictionary()
        self.descriptors: dict[int, os.stat_result] = {}
        self.locks: dict[int, os.stat_result] = {}
        process: Any = current()
        process.at_exit(self._close)
        _living.append(self)

    def flush(self) -> None:
        for each in list(self.objects):
            with suppress(AttributeError, OSError, ValueError):
                each.flush()

    def _close(self) -> None:
        _living.remove(self)
        for each in list(self.objects):
            with suppress(AttributeError, OSError, ValueError):  # a detached file has no buffer
                # `CrlfText.buffer` would flush.
                buffer = vars(TextIOWrapper)["buffer"].__get__(each) if isinstance(each, TextIOWrapper) else each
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


_living: list[Handles] = []
_unfinished: list[None] = []
"""Has an item if the objects of an ended process may still hold a lock."""


def collect_garbage() -> None:
    """Call this before a process starts. A collection is slow, so it is the last resort."""
    collect_remains(is_urgent=bool(_unfinished))
    _unfinished.clear()


def audit(process: ProgramProcess | None, event: str, arguments: tuple[Any, ...]) -> None:
    """Follow one of `EVENTS`. A descriptor may have had another owner before."""
    handle = arguments[0]
    for each in _living:
        each.locks.pop(handle, None)
    if process is None:
        return
    own = process.local(Handles)
    if event == "socket.bind":
        own.objects[handle] = None
    else:
        own.locks[handle] = os.fstat(handle)


def _is_for_program() -> bool:
    """Return whether the program's own code makes this call, directly or through the standard library."""
    for frame, _ in walk_stack(sys._getframe()):
        if is_private(frame):
            return True
        if get_package(frame.f_globals) not in PASSED_THROUGH:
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
