"""The private state of a process: arguments, environment, working directory, standard streams and logging.

Streams:      the input is empty, except for `breakpoint()`. A tool's output is its result; an application's is printed.
Environment:  Windows' usual variables, then the test's, then the program's. Names ignore case.
Logging:      starts unconfigured, so pytest's `caplog` sees nothing.
"""

import asyncio
import faulthandler
import io
import logging
import os
import socket
import sys
import threading
import warnings
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import Any
from weakref import WeakValueDictionary

from failsim.harness.programs.patches import replaces
from failsim.harness.programs.process import ProgramProcess, report_foreign_code
from failsim.windows.windows_defaults import ENVIRONMENT

_USER = {
    "username": "Administrator",
    "appdata": r"C:\Users\Administrator\AppData\Roaming",
    "localappdata": r"C:\Users\Administrator\AppData\Local",
}
_ABSENT = object()
_shutdown = logging.shutdown
_umask = os.umask


class Globals:
    """Exchanges the values of the process and those of the test, when it is entered and when it is left."""

    def __init__(self) -> None:
        self._paused: list[tuple[object, str, object]] = []
        self._folder = os.getcwd()
        self._timeout = socket.getdefaulttimeout()
        self._depth = sys.getrecursionlimit()
        self._mask = _umask(0o077)
        _umask(self._mask)

    def add(self, owner: object, /, **values: object) -> None:
        """Set attributes for the running process alone."""
        self._paused += [self._exchange(owner, *each) for each in values.items()]

    @staticmethod
    def _exchange(owner: object, name: str, value: object) -> tuple[object, str, object]:
        previous = vars(owner).get(name, _ABSENT)
        if value is not _ABSENT:
            setattr(owner, name, value)
        elif previous is not _ABSENT:
            delattr(owner, name)
        return owner, name, previous

    def _swap(self, *_: object) -> None:
        self._paused = [self._exchange(*each) for each in reversed(self._paused)]
        folder = os.getcwd()
        timeout = socket.getdefaulttimeout()
        if folder != self._folder and os.path.isdir(self._folder):
            os.chdir(self._folder)
        socket.setdefaulttimeout(self._timeout)
        self._folder = folder
        self._timeout = timeout
        depth = sys.getrecursionlimit()
        with suppress(RecursionError):  # the test's own stack is deeper than the program's limit
            sys.setrecursionlimit(self._depth)
        self._depth, self._mask = depth, _umask(self._mask)

    __enter__ = __exit__ = _swap


class _Output(io.RawIOBase):
    name = "<stdout>"

    def __init__(self, process: ProgramProcess) -> None:
        self._output = process.output

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        report_foreign_code()
        self._output.append(str(data, "utf-8", "replace"))
        return len(data)


def isolate(process: ProgramProcess) -> None:
    """Give the calling process its own state."""
    own = process.local(Globals)
    if process.resource:
        process.while_running(lambda: _show_output(process.output))
    process.while_running(lambda: own)
    own.add(sys, argv=[], path=sys.path[:], meta_path=sys.meta_path[:], excepthook=sys.__excepthook__)
    if not os.getenv("PYTHONBREAKPOINT") and sys.breakpointhook is sys.__breakpointhook__:
        own.add(sys, breakpointhook=partial(_debug, sys.stdin, sys.stdout))
    own.add(sys, stdin=io.TextIOWrapper(io.BytesIO(), "utf-8"))
    for name in ("stdout", "stderr"):
        stream = io.TextIOWrapper(_Output(process), "utf-8", newline="", write_through=True)
        own.add(sys, **{name: stream, f"__{name}__": stream})
    own.add(threading, excepthook=threading.excepthook)
    own.add(asyncio.events, _event_loop_policy=None)
    own.add(warnings, filters=warnings.filters[:], showwarning=warnings.showwarning)

    variables = {**ENVIRONMENT, **_USER, **os.environ, "COMPUTERNAME": process.node}
    encode = os.environ.encodekey
    own.add(os.environ, _data={}, encodekey=lambda name: encode(name.upper()))
    for name, value in (*variables.items(), *process.program.environment.items()):
        os.environ[name] = str(value)

    # The root logger stays the same object, because it is the parent of the libraries' loggers.
    handlers: list[Any] = []
    manager = logging.Manager(logging.root)
    own.add(logging.root, handlers=[], filters=[], level=logging.WARNING, _cache={})
    own.add(logging.Logger, manager=manager)
    own.add(logging, _handlerList=handlers, _handlers=WeakValueDictionary(), _loggerClass=logging.Logger)
    own.add(logging, _logRecordFactory=logging.LogRecord)
    process.at_exit(lambda: _discard_handlers(manager, handlers))


def _debug(stdin: Any, stdout: Any, **_: object) -> None:
    """Start the debugger with the test's streams."""
    from pdb import Pdb  # noqa: PLC0415 (slow)

    Pdb(stdin=stdin, stdout=stdout, nosigint=True).set_trace(sys._getframe(1))


@contextmanager
def _show_output(output: list[str]) -> Iterator[None]:
    try:
        yield
    finally:
        if output:
            print("".join(output).encode("ascii", "backslashreplace").decode(), end="")
            output.clear()


def _discard_handlers(manager: logging.Manager, handlers: list[Any]) -> None:
    """Close log files, without running the user's code. A library may keep a logger, but not its handlers."""
    for reference in handlers:
        if isinstance(handler := reference(), logging.FileHandler) and handler.stream:
            handler.stream.close()
    for logger in manager.loggerDict.values():
        vars(logger)["handlers"] = []


replaces(faulthandler, "enable")(lambda *_, **__: None)  # the streams have no file descriptors
replaces(os, "putenv", "unsetenv", "_clearenv", "reload_environ")(lambda *_: None)
replaces(logging, "shutdown")(lambda *_: _shutdown(vars(logging)["_handlerList"]))
