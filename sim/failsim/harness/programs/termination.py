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

FAILSIM = str(Path(__file__).parents[2])


class Killed(BaseException):
    """Unwinds the user code of the thread that creates it. Files whose paths begin with one of `spared` clean up."""

    spared: tuple[str, ...] = (FAILSIM, "<frozen", *map(sysconfig.get_path, ("stdlib", "purelib", "platlib")))

    def __init__(self) -> None:
        for frame, _ in traceback.walk_stack(sys._getframe()):
            if frame.f_globals.get("__name__") == "failsim.harness.applications":
                break  # a generator runs in the test's thread, and the test continues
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
        sys.settrace(lambda *_: None)

    def __call__(self, frame: FrameType, event: str, _argument: object) -> None:
        if event == "line":
            self._interrupted = frame
            del self  # the traceback must not keep it alive
            raise Killed

    def __del__(self) -> None:
        if self._interrupted:
            self.attach(self._interrupted)


def raise_in(thread: int, error: type[BaseException]) -> None:
    """Raise an exception in another thread, as soon as that runs Python code."""
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(error))
