"""A shared timer for all ticks of one interval, used when every tick is simulated.

Ticks of equal interval recur in a fixed order, so a FIFO queue and one rescheduled timer serve them all. Only the first
tick of a wait, which can fall anywhere in the interval, has its own timer.

A *tick* is one occurrence of something periodic, such as a heartbeat or a health poll (`failsim.driver.core.ticks`).

Units: microseconds.
"""

from collections import deque
from collections.abc import Callable

from simpy.core import Environment
from simpy.events import Event, Timeout

from failsim.driver.core.pending_effects import PendingEffect


class TickTimer:
    """The queue of effects that wait for ticks of one interval. The queue has pairs of due time and effect.

    `make_ready` is the clock's method that makes an effect ready. It is called for a tick that matters.
    """

    __slots__ = ("_callbacks", "_env", "_interval", "_make_ready", "_ticks", "_timer")

    def __init__(self, env: Environment, interval: int, make_ready: Callable[[PendingEffect], None]) -> None:
        self._env = env
        self._interval = interval
        self._make_ready = make_ready
        self._ticks: deque[tuple[int, PendingEffect]] = deque()
        self._timer: Event | None = None
        self._callbacks: list[Callable[[Event], None]] = [self._on_timeout]

    def join(self, pending: PendingEffect, now: int) -> None:
        """Queue an effect whose tick has just passed for the next tick."""
        pending.due = due = now + self._interval
        pending.timer = tick = due, pending
        self._ticks.append(tick)
        if len(self._ticks) == 1:
            self._await_next(self._interval)

    def _await_next(self, length: int) -> None:
        if self._timer is None:
            self._timer = Timeout(self._env, length)
        else:  # reuse it: creating a timer per tick would double the cost
            self._env.schedule(self._timer, delay=length)
        self._timer.callbacks = self._callbacks

    def _on_timeout(self, _: Event) -> None:
        """Handle the first tick of the queue, and set the timer for the next."""
        ticks = self._ticks
        tick = ticks.popleft()
        now, pending = tick
        if pending.timer is tick:  # otherwise it has been rescheduled
            if pending.matters:
                self._make_ready(pending)
            else:  # `join`, inlined for speed
                pending.due = due = now + self._interval
                pending.timer = tick = due, pending
                ticks.append(tick)
        if ticks:
            next_due, _effect = ticks[0]
            self._await_next(next_due - now)
