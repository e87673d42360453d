"""The live clock: real time, sped up by a given factor.

An effect is never due early. Extra time that the machine needs is *lag* and shifts nothing: an effect due at 12.2 s is
recorded at 12.2 s, and later effects are timed from there. The order of events is thus independent of machine speed.

Units: microseconds of scenario time.
"""

import heapq
import time
from itertools import count
from typing import NamedTuple, NoReturn

from failsim.driver.core.pending_effects import PendingEffect, PendingEffects, RunningOperation


class Timer(NamedTuple):
    """An entry of the clock's heap. `number` orders the timers that are due at the same time."""

    due: int
    number: int
    effect: PendingEffect

    @property
    def is_cancelled(self) -> bool:
        """A cancelled or rescheduled effect leaves its old timer in the heap."""
        return self.effect.timer is not self


class LiveClock:
    """A real-time `Clock`. `speed`: scenario seconds per real second. `lag`: the largest lag, in real seconds."""

    def __init__(self, speed: float) -> None:
        self.speed = speed
        self.now = 0
        self.lag = 0.0
        self.pending = PendingEffects()
        self.ready: list[PendingEffect] = []
        self._timers: list[Timer] = []
        self._timer_numbers = count(1)
        self._disk_queue: list[PendingEffect] = []
        self._transfer: PendingEffect | None = None
        self._orders = count(1)
        self._began = time.monotonic()

    def launch(self, pending: PendingEffect) -> None:
        """Schedule an effect. The quorum disk serves one transfer at a time."""
        pending.order = next(self._orders)
        self.pending.add(pending)
        if pending.on_disk:
            self._disk_queue.append(pending)
            self._start_transfer()
        elif not pending.parked:
            self._start_timer(pending)

    def wake(self, pending: PendingEffect, answer: object) -> None:
        pending.order = next(self._orders)
        pending.answer = answer
        self.make_ready(pending)

    def reschedule(self, pending: PendingEffect, length: int | None, order: int) -> None:
        pending.timer, pending.order, pending.parked = None, order, length is None
        if length is not None:
            pending.length = length
            self._start_timer(pending)

    def abort(self, pending: PendingEffect) -> None:
        self.wake(pending, None)

    def cancel(self, number: int) -> None:
        effect = self.pending.of(number)
        if effect is not None:
            self._forget(effect)
        self.ready = [other for other in self.ready if other.running.number != number]

    def advance(self, until: int) -> bool:
        """Sleep until the next effect is due. Return False if there is none up to `until`."""
        while not self.ready:
            while self._timers and self._timers[0].is_cancelled:
                heapq.heappop(self._timers)
            if not self._timers or self._timers[0].due > until:
                self._sleep_until(until)
                return False

            self.now = self._timers[0].due
            self._sleep_until(self.now)
            while self._timers and self._timers[0].due == self.now:
                self._fire(heapq.heappop(self._timers))
        return True

    def drain(self) -> None:
        """Do nothing: this clock has no internal events."""

    def copy(self, running: dict[int, RunningOperation]) -> NoReturn:
        raise AssertionError("real time cannot be copied")

    def _sleep_until(self, due: int) -> None:
        """Sleep until scenario time `due`."""
        left = self._began + due / 1e6 / self.speed - time.monotonic()
        self.lag = max(self.lag, -left)
        if left > 0:
            time.sleep(left)

    def _fire(self, timer: Timer) -> None:
        effect = timer.effect
        if timer.is_cancelled:
            return
        if effect.matters:
            self.make_ready(effect)
        else:
            self.reschedule(effect, effect.again, effect.order)

    def make_ready(self, pending: PendingEffect) -> None:
        """Complete an effect: move it from the pending effects (`pending`) to `ready`."""
        self._forget(pending)
        self.ready.append(pending)

    def _forget(self, effect: PendingEffect) -> None:
        effect.timer = None
        self.pending.remove(effect.running.number)
        if effect in self._disk_queue:
            self._disk_queue.remove(effect)
        if self._transfer is effect:
            self._transfer = None
            self._start_transfer()

    def _start_transfer(self) -> None:
        if self._transfer is None and self._disk_queue:
            self._transfer = self._disk_queue.pop(0)
            self._transfer.order = next(self._orders)
            self._start_timer(self._transfer)

    def _start_timer(self, effect: PendingEffect) -> None:
        effect.due = self.now + effect.length
        effect.timer = Timer(effect.due, next(self._timer_numbers), effect)
        heapq.heappush(self._timers, effect.timer)
