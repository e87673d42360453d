"""Beats of one interval, each of them simulated: they come round, and whoever was heard last comes last again.

So one timer serves all who wait for them: it rings for each beat, and is scheduled again for the next. Only the first
beat of a wait, which may come at any time within the interval, has a timer of its own.

Units: microseconds.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable

import simpy

from failsim.driver.core.flights import Flight


class Round:
    """The flights whose beats come at this interval, in the order in which they come; `land` takes one that matters."""

    __slots__ = ("_beats", "_env", "_interval", "_land", "_rings", "_timer")

    def __init__(self, env: simpy.Environment, interval: int, land: Callable[[Flight], None]) -> None:
        self._env = env
        self._interval = interval
        self._land = land
        self._beats: deque[tuple[int, Flight]] = deque()
        self._timer: simpy.Event | None = None
        self._rings: list[Callable[[simpy.Event], None]] = [self._ring]

    def join(self, flight: Flight, now: int) -> None:
        """The flight's beat has just passed by, and comes again after the interval."""
        flight.due = due = now + self._interval
        flight.timer = beat = due, flight
        self._beats.append(beat)
        if len(self._beats) == 1:
            self._await_next(self._interval)

    def _await_next(self, length: int) -> None:
        if self._timer is None:
            self._timer = simpy.Timeout(self._env, length)
        else:  # the same one again: to make a new one for each beat would take as long as all the rest
            self._env.schedule(self._timer, delay=length)
        self._timer.callbacks = self._rings

    def _ring(self, _: simpy.Event) -> None:
        beats = self._beats
        beat = beats.popleft()
        now, flight = beat
        if flight.timer is beat:  # else it waits for another one by now
            if flight.matters:
                self._land(flight)
            else:  # as `join`, for one of hundreds of thousands
                flight.due = due = now + self._interval
                flight.timer = beat = due, flight
                beats.append(beat)
        if beats:
            self._await_next(beats[0][0] - now)
