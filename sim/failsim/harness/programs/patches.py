"""Replacements for parts of the standard library. They are installed only while user code runs.

A replaced function is a dispatcher, which calls the original unless the calling thread belongs to a program. It
therefore stays correct where `from time import sleep` has kept it.
"""

import ctypes
import gc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import wraps
from threading import RLock
from typing import Any

from failsim.harness.programs.process import current, outside

_replacements: list[tuple[object, str, object]] = []
_originals: list[tuple[object, str, object]] = []
_users: list[None] = []
_lock = RLock()

absent: set[str] = set()
"""The names that `select_existing` has left out. tests/harness/test_python_internals.py knows which may be."""


def select_existing(owner: object, *names: str) -> list[str]:
    """Return the names that this system and this version of Python have."""
    existing = [name for name in names if hasattr(owner, name)]
    absent.update(f"{getattr(owner, '__name__', owner)}.{name}" for name in names if name not in existing)
    return existing


def replace(owner: object, name: str, value: object) -> None:
    """Declare a value for an attribute. Every thread sees it while a program, a generator or `on()` runs."""
    _replacements.append((owner, name, value))


class BuiltInMember:
    """A member of a built-in class, which refuses `setattr`. Replace its `value`."""

    def __init__(self, owner: type, name: str) -> None:
        self._owner = ctypes.py_object(owner)
        self._name = name
        (self._members,) = gc.get_referents(vars(owner))

    @property
    def value(self) -> Any:
        return self._members[self._name]

    @value.setter
    def value(self, member: object) -> None:
        self._members[self._name] = member
        ctypes.pythonapi.PyType_Modified(self._owner)


def replaces[Function: Callable[..., Any]](owner: object, *names: str) -> Callable[[Function], Function]:
    """Declare what programs call instead of these functions, if they exist. It gets the process, then the arguments."""

    def declare(function: Function) -> Function:
        for name in select_existing(owner, *names):
            replace(owner, name, _dispatch(getattr(owner, name), function))
        return function

    return declare


def keep_real(owner: object, name: str) -> None:
    """Declare that nothing is simulated or refused inside this function."""
    original = getattr(owner, name)
    replace(owner, name, lambda *arguments, **keywords: outside(original, *arguments, **keywords))


def _dispatch(original: Callable[..., Any], function: Callable[..., Any]) -> Callable[..., Any]:
    @wraps(original, updated=())
    def dispatcher(*arguments: Any, **keywords: Any) -> Any:
        process = current()
        return function(process, *arguments, **keywords) if process else original(*arguments, **keywords)

    # Like the original, it must not become a method in `class Timer: clock = time.time`.
    return dispatcher if hasattr(original, "__get__") else staticmethod(dispatcher)


@contextmanager
def installed() -> Iterator[None]:
    """Install all replacements. Threads may leave in any order, so only the last one removes them."""
    with _lock:
        _users.append(None)
        if len(_users) == 1:
            for owner, name, value in _replacements:
                _originals.append((owner, name, getattr(owner, name)))
                setattr(owner, name, value)
    try:
        yield
    finally:
        with _lock:
            while len(_users) == 1 and _originals:
                setattr(*_originals.pop())
            _users.pop()
