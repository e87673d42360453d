"""The simulated clock: each pending effect is a SimPy event.

Transfers queue for the disk, and only the first has a timer. A `PendingEffect` holds its timer's whole state, so a copy
of the world can re-create the timers. Due effects are processed one by one outside SimPy, so ties are an explicit
choice and do not depend on SimPy's order.

An effect goes through these stages: `launch` adds it to `pending`, the effects that are waiting, and starts its timer.
When the timer fires, `make_ready` moves it to `ready`. The world takes it from there and resumes its operation.

Units: microseconds (SimPy's time is an integer here).
"""

from __future__ import annotations

from typing import Any

from simpy.core import Environment
from simpy.events import Event, Timeout

from failsim.driver.core.pending_effects import PendingEffect, PendingEffects, RunningOperation
from failsim.driver.run import RunError
from failsim.scenario.times import format_time
from failsim.simulated.tick_timer import TickTimer

MAX_EVENTS_PER_INSTANT = 20_000
"""More effects than this at one instant indicate an endless loop that takes no time."""


class SimulatedClock:
    """The SimPy implementation of the `Clock` protocol, which documents the methods."""

    __slots__ = ("_order", "_steps_at_instant", "_tick_timers", "_transfers", "env", "now", "pending", "ready")

    def __init__(self, now: int = 0) -> None:
        self.now = now
        self.env = Environment(initial_time=now)
        self._transfers: list[PendingEffect] = []
        self.pending = PendingEffects()
        self.ready: list[PendingEffect] = []
        self._order = 0  # the last `PendingEffect.order` that was given out
        self._steps_at_instant = 0  # the consecutive calls of `advance` in which no time has passed
        self._tick_timers: dict[int, TickTimer] = {}  # by interval

    def copy(self, running: dict[int, RunningOperation]) -> SimulatedClock:
        """Return a copy whose timers are re-created in the same order."""
        other = SimulatedClock(self.now)
        other._order = self._order
        # The transfer that has the disk comes first; the others queue in their original order.
        for original in sorted(self.pending, key=lambda effect: (effect.due is None, effect.order)):
            pending = original.copy(running[original.running.number])
            other.pending.add(pending)
            if pending.on_disk:
                other._transfers.append(pending)
            if pending.due is not None and not pending.parked:
                other._start_timer(pending, pending.due - self.now)
        other.ready = [pending.copy(running[pending.running.number]) for pending in self.ready]
        other.drain()
        return other

    def launch(self, pending: PendingEffect) -> None:
        pending.order = self._order = self._order + 1
        self.pending.add(pending)
        if pending.on_disk:
            self._transfers.append(pending)
        elif not pending.parked:
            self._start_timer(pending, pending.length)

    def _start_timer(self, pending: PendingEffect, length: int) -> None:
        pending.due = self.now + length
        pending.timer = timer = Timeout(self.env, length, pending)
        timer.callbacks.append(self._on_timeout)

    def _on_timeout(self, timer: Event) -> None:
        """SimPy's callback. The effect is ready, unless it is a tick that found nothing wrong and waits again."""
        pending: Any = timer.value
        if pending.timer is not timer:  # SimPy cannot cancel a timer, so a replaced or dropped one still fires
            return
        if pending.matters:
            self.make_ready(pending)
        elif pending.again is None:
            self.reschedule(pending, None, 0)
        else:
            self._get_tick_timer(pending.again).join(pending, self.now)

    def _get_tick_timer(self, interval: int) -> TickTimer:
        timer = self._tick_timers.get(interval)
        if timer is None:
            timer = self._tick_timers[interval] = TickTimer(self.env, interval, self.make_ready)
        return timer

    def make_ready(self, pending: PendingEffect) -> None:
        """End the effect's wait: drop its timer, free the disk if it has it, and move it to `ready`."""
        pending.timer = None
        self.pending.remove(pending.running.number)
        if pending.on_disk:
            self._transfers.remove(pending)
        self.ready.append(pending)

    def wake(self, pending: PendingEffect, answer: object) -> None:
        self._order += 1
        pending.order = self._order
        pending.answer = answer
        self.make_ready(pending)

    def reschedule(self, pending: PendingEffect, length: int | None, order: int) -> None:
        pending.timer, pending.order, pending.parked = None, order, length is None
        if length is not None:
            self._start_timer(pending, length)

    def abort(self, pending: PendingEffect) -> None:
        self.wake(pending, None)

    def cancel(self, number: int) -> None:
        """Drop the operation's pending effect, and free the disk if it has it."""
        pending = self.pending.remove(number)
        if pending is None:
            self.ready = [effect for effect in self.ready if effect.running.number != number]
            return
        pending.timer = None
        if pending.on_disk:
            self._transfers.remove(pending)

    def advance(self, until: int) -> bool:
        """Advance to the next instant at which an effect is due. Return False if there is none up to `until`.

        Raises RunError if time never advances.
        """
        if self._transfers and self._transfers[0].due is None:
            self.drain()

        peek = self.env.peek
        step = self.env.step
        before = self.now
        while not self.ready:
            instant: Any = peek()
            if instant > until:
                return False
            self.now = instant
            step()

        self._steps_at_instant = self._steps_at_instant + 1 if self.now == before else 0
        if self._steps_at_instant > MAX_EVENTS_PER_INSTANT:
            raise RunError(
                f"the simulation is stuck at {format_time(before)} in a loop of events that take no time; "
                "set the timers and RestartDelay to more than 0"
            )
        self.drain()
        return True

    def skip_to(self, time: int) -> None:
        """Advance to an instant, up to which no effect is due. Effects at the new instant are counted from 0."""
        Timeout(self.env, time - self.now)
        self.advance(time)
        self._steps_at_instant = 0

    def drain(self) -> None:
        """Start the next transfer and process SimPy's other events of this instant, so the clock can be copied."""
        env = self.env
        transfers = self._transfers
        while True:
            if transfers and transfers[0].due is None:
                transfers[0].order = self._order = self._order + 1
                self._start_timer(transfers[0], transfers[0].length)
            if env.peek() != self.now:
                return
            env.step()
