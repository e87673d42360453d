"""Finds user code that never waits in simulated time, and would hang the test.

The limit is 20 seconds of real time at one simulated instant, or `FAILSIM_BUSY_SECONDS`. A debugger suspends it.
"""

import os
import sys
import threading
import traceback

from failsim.harness.programs.termination import FAILSIM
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
