"""Warns when the user's own code in a generator or in `on()` does what only a `Program` simulates.

Globals are compared only in the module that defines the generator or calls `on()`, and only one level into small
lists, sets and dictionaries. Clocks that take an optional time, such as `time.strftime`, give no warning.
"""

import sys
import warnings
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from types import FrameType
from typing import Any

from failsim.harness.programs.termination import Killed
from failsim.harness.session import SimulationError

_effects: ContextVar[dict[str, tuple[str, int]] | None] = ContextVar("effects", default=None)
"""The file and line of each kind of effect so far."""
_CONTAINERS = {list, set, dict}


def is_users(frame: FrameType) -> bool:
    return not frame.f_code.co_filename.startswith(Killed.spared)


def note_call(effect: str) -> None:
    """Record an effect of the code that called the caller."""
    if (effects := _effects.get()) is not None and is_users(frame := sys._getframe(2)):
        effects.setdefault(effect, (frame.f_code.co_filename, frame.f_lineno))


def _identify(names: dict[str, Any]) -> dict[str, object]:
    """Return what to compare. Comparing the values themselves could run the user's code."""
    return {
        name: tuple(map(id, value.values() if type(value) is dict else value))
        if type(value) in _CONTAINERS and len(value) < 100
        else id(value)
        for name, value in names.copy().items()
        if name[:2] != "__"
    }


class RealEffects:
    """Watches the code that has these globals."""

    def __init__(self, names: dict[str, Any]) -> None:
        self._file = str(names.get("__file__", "<input>"))
        self._names = {} if self._file.startswith(Killed.spared) else names

    @contextmanager
    def watch(self, context: AbstractContextManager[None]) -> Iterator[None]:
        """Enter `context`. The warnings come afterward, so that the code cannot catch them as errors."""
        effects: dict[str, tuple[str, int]] = {}
        before = _identify(self._names)
        outer = _effects.get()
        _effects.set(effects)
        try:
            with context:
                yield
        finally:
            _effects.set(outer)
            if changed := _identify(self._names).items() - before.items():
                name = min(changed)[0]
                self._warn(f"changes the global {name!r}, which all nodes share and no crash resets", self._file, 0)
            for effect, location in effects.items():
                self._warn(effect, *location)

    def _warn(self, effect: str, file: str, line: int) -> None:
        message = f"this code {effect}; run it as a failsim.Program instead"
        shown = self._names.setdefault("__warningregistry__", {})
        try:
            warnings.warn_explicit(message, UserWarning, file, line, registry=shown)
        except UserWarning:  # with `-W error`, it must fail the test, and not the resource
            raise SimulationError(f"{file}:{line}: {message}") from None
