"""Finds user code that never waits in simulated time, and would hang the test.

The limit is 20 seconds of real time at one simulated instant, or `FAILSIM_BUSY_SECONDS`. A debugger suspends it.
On Windows, or outside the main thread, a generator that is in a real call is stopped only when that call returns.
"""

import os
import signal
import sys
import threading
import traceback
from _thread import start_new_thread
from time import monotonic, sleep

from failsim.harness.programs.termination import FAILSIM, Killed, raise_in
from failsim.harness.session import SimulationError


def get_limit() -> float:
    try:
        return float(os.getenv("FAILSIM_BUSY_SECONDS", "20"))
    except ValueError:
        raise SimulationError("FAILSIM_BUSY_SECONDS must be a number of seconds, such as 60") from None


def format_stack(thread: int) -> str:
    """Return where a thread is, without the frames that run it."""
    stack = traceback.extract_stack(sys._current_frames().get(thread))
    shown = [frame for frame in stack if not frame.filename.startswith((FAILSIM, threading.__file__))]
    return "".join(traceback.format_list(shown[-8:])).rstrip()


def describe_busy(name: str, thread: int) -> str:
    """Return the message for a thread that has reached the limit, or "" if it is being debugged."""
    frames = traceback.walk_stack(sys._current_frames().get(thread))
    if "pydevd" in sys.modules or any(frame.f_globals.get("__name__") == "bdb" for frame, _ in frames):
        return ""
    return (
        f"{name} never waits in simulated time: it is in a busy loop, or blocked in a real call; "
        f"add a sleep or a stand-in, or set FAILSIM_BUSY_SECONDS above {get_limit():g}\n{format_stack(thread)}"
    )


class Watch:
    """A context that applies the limit to a generator, which runs in the test's own thread."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._limit = get_limit()
        self._thread = threading.get_ident()
        self._message = ""

    def __enter__(self) -> None:
        self._deadline, self._trace = monotonic() + self._limit, sys.gettrace()
        with _lock:
            _watches.append(self)
            if _is_polling.acquire(blocking=False):
                start_new_thread(_poll, ())

    def __exit__(self, *_: object) -> None:
        with _lock:
            _watches.remove(self)
        if self._message:
            sys.settrace(self._trace)
            raise SimulationError(self._message) from None

    def check(self) -> None:
        if monotonic() < self._deadline:
            return
        self._deadline = monotonic() + self._limit
        is_first = not self._message
        self._message = describe_busy(self._name, self._thread)
        if not self._message:
            return
        # Only a signal interrupts a real call, but the code may catch its KeyboardInterrupt.
        if sys.platform != "win32" and is_first and self._thread == _MAIN and callable(_get_handler(signal.SIGINT)):
            signal.pthread_kill(self._thread, signal.SIGINT)
        else:
            raise_in(self._thread, Killed)


_MAIN = threading.main_thread().ident
_get_handler = signal.getsignal
_watches: list[Watch] = []
_lock = threading.Lock()
_is_polling = threading.Lock()


def _poll() -> None:
    """Check the watches, until there is none."""
    while True:
        sleep(0.1)
        with _lock:
            if not _watches:
                _is_polling.release()
                return
            _watches[-1].check()
