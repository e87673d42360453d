"""The simulated process that user code runs in, and what changes in Python while it runs.

Imports:  `winreg` is the simulated module, except for the standard library, which gets what it would get otherwise.
Guard:    an audit hook refuses writes through the real module, in every thread. A hook cannot be removed, so it is
          added once and does nothing while no process runs.
"""

from __future__ import annotations

import builtins
import inspect
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import cache
from importlib import import_module
from pathlib import Path
from threading import RLock, get_ident
from typing import Any, NoReturn, Protocol

from failsim.registry import KeyPath, KeyTree
from failsim.scenario.loading.registry_calls import RegistryCall

_REAL_WRITES = frozenset(
    f"winreg.{name}"
    for name in (
        *("CreateKey", "DeleteKey", "DeleteValue", "SetValue"),  # also raised by the Ex functions
        *("DeleteTree", "LoadKey", "SaveKey", "DisableReflectionKey", "EnableReflectionKey"),
    )
)


class Process(Protocol):
    """A simulation's interface for `winreg`. Calls that the simulated Windows refuses raise OSError."""

    node: str
    is_program: bool

    def connect(self, computer: str) -> str:
        """Return the node that has this name."""

    def refuse(self, message: str, error: type[Exception]) -> NoReturn:
        """Raise an error that prevents a pass, even if the code catches it."""

    def mark(self) -> Any:
        """Return a record of the present moment, for `check_handle`. Raise an exception if no code can run."""

    def check_handle(self, mark: Any, node: str, key: KeyPath) -> None:
        """Raise an exception if a handle that was opened at `mark` no longer works."""

    def read(self, node: str, key: KeyPath) -> KeyTree | None:
        """Return the key, or None if it does not exist."""

    def note_read(self, node: str, key: KeyPath, name: str | None) -> None:
        """Note that the code has seen the current data of this value, or with None, that the key is missing."""

    def write(self, request: RegistryCall) -> None:
        """Make the change, and record the line of user code that made it."""


_running: list[tuple[int, Process | None]] = []
"""Each running process with its thread, innermost last."""

_users: list[None] = []
"""One item for each open `installed()`. Threads may leave in any order, so only the last one restores Python."""
_undo = ExitStack()
_lock = RLock()


def current_process() -> Process:
    own = [process for thread, process in _running if thread == get_ident()]
    if _running:
        process = own[-1] if own else _running[-1][1]  # another thread's process refuses the call
        if process is None:
            raise RuntimeError("the application's process has ended, so it cannot use the registry")
        return process
    raise OSError("the simulated winreg needs a simulation; call it inside 'with sim.on(NODE):' or an application")


@contextmanager
def running(process: Process | None) -> Iterator[None]:
    """Send this thread's `winreg` calls to `process`, and refuse writes through the real module. None refuses all."""
    _add_guard()
    entry = (get_ident(), process)
    _running.append(entry)
    try:
        with installed():
            yield
    finally:
        _running.remove(entry)


@contextmanager
def installed() -> Iterator[None]:
    """Make `import winreg` give the simulated module. Put this around the import of code that imports it at its top."""
    with _lock:  # the garbage collector can enter here at any point, to close an application
        _users.append(None)
        if len(_users) == 1:
            _install()
    try:
        yield
    finally:
        with _lock:
            if len(_users) == 1:
                _undo.close()
            _users.pop()


def _install() -> None:
    real = import_module("winreg") if sys.platform == "win32" else None
    usual_import = builtins.__import__

    def import_for_caller(name: str, *arguments: Any, **keywords: Any) -> Any:
        if name != "winreg" or not is_standard_library(sys._getframe(1).f_globals):
            return usual_import(name, *arguments, **keywords)
        if real is None:
            raise ModuleNotFoundError("No module named 'winreg'", name=name)
        return real

    _replace(sys.modules, "winreg", sys.modules["failsim.winreg"])
    _replace(vars(builtins), "__import__", import_for_caller)
    _replace(vars(builtins), "WindowsError", OSError)  # older code catches this name, which only Windows has


def _replace(table: dict[str, Any], name: str, value: object) -> None:
    if name in table:
        _undo.callback(table.update, {name: table[name]})
    else:
        _undo.callback(table.pop, name, None)
    table[name] = value


def get_package(module_globals: dict[str, Any]) -> str:
    """Return the name of a module's top-level package."""
    name: str = module_globals.get("__name__", "")
    return name.partition(".")[0]


def is_standard_library(module_globals: dict[str, Any]) -> bool:
    """The name alone does not decide: the user's `profile.py` or `secrets.py` must not get the real module."""
    if get_package(module_globals) not in sys.stdlib_module_names:
        return False
    file = module_globals.get("__file__")
    return file is None or Path(file).is_relative_to(Path(inspect.__file__).parent)


@cache
def _add_guard() -> None:
    if sys.platform == "win32":
        sys.addaudithook(_refuse_real_write)


def _refuse_real_write(event: str, _arguments: object) -> None:
    if _running and event in _REAL_WRITES:
        # Not an OSError, which the user's code is likely to catch and ignore.
        current_process().refuse(
            f"{event} would change this computer's real registry during a simulation; "
            "import the code that calls it inside 'with failsim.winreg.installed():'",
            RuntimeError,
        )
