"""The sleeps and clocks of programs.

No library fits. time-machine is a C extension; it and freezegun set one time for all threads, and neither lets a sleep
wait for a simulation.

Assumed:  a run starts at midnight on January 1, 2026, as it does for scripts, in the real computer's time zone.
          All nodes agree on the time. Their monotonic clocks differ, and do not restart with the node.
Limits:   time passes only while a program waits. CPU times and the clocks of C extensions stay real.
"""

import sched
import time
from collections.abc import Callable
from datetime import UTC, date, datetime
from time import asctime, localtime, strftime
from typing import Any

from failsim.harness.programs.aliases import get_original, is_frozen, replace_everywhere
from failsim.harness.programs.patches import BuiltInMember, replace
from failsim.harness.programs.process import ProgramProcess, current
from failsim.harness.programs.real_effects import note_call
from failsim.harness.storage.file_times import START_NS
from failsim.history.notes import RISKY_SETTING
from failsim.syntax.note_wording import Weight

_READS_CLOCK = "reads the real clock"


def warn_if_frozen(process: ProgramProcess) -> None:
    if is_frozen(time.monotonic):
        message = f"freezegun controls the clocks of {process.name}, so they ignore simulated time; remove freeze_time"
        process.findings.add(RISKY_SETTING, "freezegun", message, Weight.DOUBT)


def _sleep(process: ProgramProcess, seconds: float) -> None:
    if not seconds >= 0:
        raise ValueError("sleep length must be non-negative")
    process.wait(None, seconds)


def _get_uptime(process: ProgramProcess) -> int:
    process.session.is_uptime_read = True
    return process.now + process.initial_uptime * 10**6


class _Counter:
    last = -1
    ticks = 0


def _count_ticks(process: ProgramProcess) -> int:
    """`perf_counter` gains about a nanosecond if no time has passed, so that a rate does not divide by zero.

    The tick is a power of two, which keeps the measured length of a sleep exact.
    """
    counter = process.local(_Counter)
    if counter.last == process.now:
        counter.ticks += 1
    counter.last = process.now
    return counter.ticks


def _replace_clock(name: str, microseconds: Callable[[ProgramProcess], int]) -> Any:
    replace_everywhere(time, f"{name}_ns", lambda process: microseconds(process) * 1000, _READS_CLOCK)
    return replace_everywhere(time, name, lambda process: microseconds(process) / 1e6, _READS_CLOCK)


def _default_to_now(name: str) -> None:
    convert = get_original(time, name)
    replace_everywhere(time, name, lambda _, seconds=None: convert(_time() if seconds is None else seconds))


_time = _replace_clock("time", lambda process: START_NS // 1000 + process.now)
_monotonic = _replace_clock("monotonic", _get_uptime)
replace_everywhere(time, "perf_counter", lambda process: _monotonic() + _count_ticks(process) / 2**30, _READS_CLOCK)
replace_everywhere(
    time, "perf_counter_ns", lambda process: _get_uptime(process) * 1000 + _count_ticks(process), _READS_CLOCK
)
_delay = replace_everywhere(time, "sleep", _sleep, "sleeps in real time, while no simulated time passes")
replace(sched.scheduler.__init__, "__defaults__", (_monotonic, _delay))
for _name in ("localtime", "gmtime", "ctime"):
    _default_to_now(_name)
replace_everywhere(time, "asctime", lambda _, when=None: asctime(when or localtime(_time())))
replace_everywhere(time, "strftime", lambda _, layout, when=None: strftime(layout, when or localtime(_time())))


class _ClockMethod:
    """A class method that is replaced in the built-in class itself.

    A subclass would miss earlier imports, and break `type(value) is datetime`, pickles and database adapters.
    """

    def __init__(self, owner: type, name: str, simulated: Callable[..., object]) -> None:
        owner = next(each for each in owner.__mro__ if not is_frozen(each))
        self._original = vars(owner)[name]
        self._simulated = simulated
        replace(BuiltInMember(owner, name), "value", self)

    def __get__(self, _instance: object, owner: type) -> Any:
        real = self._original.__get__(None, owner)
        if not current():
            note_call(_READS_CLOCK)
            return real
        return lambda *zone, **named: self._simulated(owner, *zone, **named) if current() else real(*zone, **named)


_ClockMethod(datetime, "now", lambda owner, tz=None: owner.fromtimestamp(_time(), tz))
_ClockMethod(datetime, "utcnow", lambda owner: owner.fromtimestamp(_time(), UTC).replace(tzinfo=None))
_ClockMethod(date, "today", lambda owner: owner.fromtimestamp(_time()))
