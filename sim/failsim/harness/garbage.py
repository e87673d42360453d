"""Keeps the harness's own cleanup out of the garbage collector.

A collection can start in any thread, between any two operations: inside a program, or while files are being restored.
Cleanup that it triggers therefore waits until a simulation starts, a pytest test ends, or Python exits.
"""

import gc
from _thread import get_ident
from collections.abc import Callable

from failsim.harness.callbacks import Callback

_collecting: list[int] = []
"""The thread that is collecting garbage, if any."""
_deferred: list[Callback] = []


def _note_phase(
    phase: str, _details: object, threads: list[int] = _collecting, identify: Callable[[], int] = get_ident
) -> None:
    """This can run while Python exits, when the module's globals are gone."""
    threads[:] = [identify()] if phase == "start" else []


def clean_up(function: Callback) -> None:
    """Call the function now, unless the caller is a part of a collection."""
    if get_ident() in _collecting:
        _deferred.append(function)
    else:
        function()


def run_deferred() -> None:
    while _deferred:
        _deferred.pop(0)()


gc.callbacks.append(_note_phase)
