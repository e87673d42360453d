"""Lets the files and tests of a suite share what they load.

Invariant: nothing outlives the outermost `sharing` block, so the next load sees every edit of any file.
"""

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

_LOADED: ContextVar[dict[Hashable, Any]] = ContextVar("loaded")
KEEPS_TEXT = ContextVar("keeps_text", default=True)


@contextmanager
def sharing(loaded: dict[Hashable, Any] | None = None) -> Iterator[None]:
    """The block must not change a file after loading it. Blocks with the same `loaded` count as one."""
    token = _LOADED.set(_LOADED.get({}) if loaded is None else loaded)
    try:
        yield
    finally:
        _LOADED.reset(token)


@contextmanager
def without_text() -> Iterator[None]:
    """Leave `Scenario.text` empty for the tests in a suite's files, because each would have a copy of the cluster."""
    token = KEEPS_TEXT.set(False)
    try:
        yield
    finally:
        KEEPS_TEXT.reset(token)


def share[T](key: Hashable, load: Callable[[], T]) -> T:
    """Call `load` once for each key within a `sharing` block, and every time outside one."""
    loaded: dict[Hashable, T] = _LOADED.get({})
    return loaded[key] if key in loaded else loaded.setdefault(key, load())
