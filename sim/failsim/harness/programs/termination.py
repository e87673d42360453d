"""Ends a thread as the end of its process would: without running its `except` and `finally` blocks.

Python can only end a thread with an exception. A trace function raises that again at each line of the user's code.
Libraries do clean up, because their locks and other state outlive the program.
"""

import ctypes
import sys
import sysconfig
import threading
import traceback
from pathlib import Path
from types import FrameType
from typing import Any

from failsim.harness.callbacks import Callback

FAILSIM = str(Path(__file__).parents[2])


class Killed(BaseException):
    """Unwinds the user code of the thread that creates it. Files whose paths begin with one of `spared` clean up."""

    spared: tuple[str, ...] = (FAILSIM, "<frozen", *map(sysconfig.get_path, ("stdlib", "purelib", "platlib")))

    def __init__(self) -> None:
        for frame, _ in traceback.walk_stack(sys._getframe()):
            is_barrier = frame.f_code is Barrier.call.__code__
            if is_barrier or frame.f_globals.get("__name__") == "failsim.harness.applications":
                break  # finalizers and generators run in the test's thread, and the test continues
            if not frame.f_code.co_filename.startswith(self.spared) and not isinstance(frame.f_trace, Tracer):
                Tracer.attach(frame)


class Forced(Killed):
    """For a thread in which a library keeps catching `Killed`."""

    spared = (FAILSIM, "<frozen", threading.__file__)


class Tracer:
    """Python discards a trace function that raises an exception, so this one then attaches its successor."""

    _interrupted: FrameType | None = None

    @classmethod
    def attach(cls, frame: FrameType) -> None:
        frame.f_trace = cls()
        sys.settrace(cls.trace_call)

    @classmethod
    def trace_call(cls, frame: FrameType, _event: str, _argument: object) -> Any:
        return None

    def __call__(self, frame: FrameType, event: str, _argument: object) -> None:
        if event == "line":
            self._interrupted = frame
            del self  # the traceback must not keep it alive
            raise Killed

    def __del__(self) -> None:
        if self._interrupted:
            self.attach(self._interrupted)


class Barrier(Tracer):
    """Also stops the user's functions and generators that have yet to be called."""

    @classmethod
    def call(cls, function: Callback) -> None:
        """The caller must restore its trace function."""
        sys.settrace(cls.trace_call)
        function()

    @classmethod
    def trace_call(cls, frame: FrameType, _event: str, _argument: object) -> Any:
        return None if frame.f_code.co_filename.startswith(Killed.spared) else cls()


def raise_in(thread: int, error: type[BaseException]) -> None:
    """Raise an exception in another thread, as soon as that runs Python code."""
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(error))
