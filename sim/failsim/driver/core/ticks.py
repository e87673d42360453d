"""Simulates the *ticks* of periodic timers, such as heartbeats, health polls and renewals of a reservation.

A tick matters only once something is wrong, so one that would find nothing is skipped, and idle time costs nothing. The
next tick is scheduled when something breaks, and canceled if that is repaired in time. Ticks that only increment a
counter (`Condition.only_count`) form a *batch*, and are counted when the count is needed.

A *naive* run simulates every tick instead.

Invariant: both kinds of run produce byte-identical histories. A tick runs first in its instant, so a change at the same
           instant is detected by the next tick.
Units:     microseconds of simulated time.
"""

from failsim.cluster.state import ClusterState
from failsim.driver.core.backend import Clock
from failsim.driver.core.mutable import Mutable
from failsim.driver.core.pending_effects import PendingEffect
from failsim.history.events import EventIds
from failsim.json_types import Frozen

TICK_ORDER_BASE = -(2**40)
"""Base of the tie-break order of ticks, low enough that they precede everything else due at the same instant."""


class TickSeries(Frozen):
    """The ticks of one timer, at `since + n * interval`."""

    since: int
    interval: int
    rank: int  # orders the ticks of different series at one instant

    def next_after(self, now: int) -> int:
        return now + self.interval - (now - self.since) % self.interval


class Ticks(Mutable):
    """All tick series of a run. Schedules the effects that wait for a tick."""

    SHARED = frozenset({"clock"})  # `World.copy` replaces it

    clock: Clock
    naive: bool  # simulate every tick
    _series: dict[tuple[str, str], TickSeries] = {}  # by timer and subject, such as ("heartbeat", "NODE1")
    _ranked: int = 0  # the number of series that have begun

    def begin(self, name: tuple[str, str], interval: int) -> None:
        """Start or restart the named series now."""
        self._ranked += 1
        self._series[name] = TickSeries(self.clock.now, interval, TICK_ORDER_BASE + self._ranked)
        for pending in self.clock.pending.under(name):
            if not pending.parked:
                self._await_next(pending, pending.counting)

    def drop(self, *timers: str) -> None:
        """Remove the series of these timers. Nothing may wait for them any more."""
        self._series = {name: series for name, series in self._series.items() if name[0] not in timers}

    def next_of(self, name: tuple[str, str]) -> int:
        return self._series[name].next_after(self.clock.now)

    def interval_of(self, name: tuple[str, str]) -> int:
        return self._series[name].interval

    def launch(self, pending: PendingEffect, cluster: ClusterState) -> None:
        """Make an effect wait for a tick at which its condition is true. `pending.matters` says if it is true now."""
        assert pending.condition is not None
        pending.parked = True
        self.clock.launch(pending)
        if pending.matters or self.naive:
            self._await_next(pending, pending.condition.only_count(cluster))

    def passed(self, pending: PendingEffect, before: ClusterState, cluster: ClusterState) -> int:
        """Return the number of batched ticks that have elapsed, or 0 if the change does not affect the counting."""
        assert pending.condition is not None
        return self.passed_by_now(pending, pending.condition.count_now(before, cluster, pending.counting))

    def passed_by_now(self, pending: PendingEffect, most: int | None = None) -> int:
        """Return the number of batched ticks that have elapsed, up to `most`. A search forks for each number."""
        assert pending.series is not None
        if pending.parked:
            return 0
        interval = self._series[pending.series].interval
        number = 0
        most = pending.counting if most is None else most
        while number < most and pending.first + number * interval <= self.clock.now:
            number += 1
        return number

    def find(self, pending: PendingEffect, cluster: ClusterState, because: EventIds) -> None:
        """Reschedule a wait after the cluster has changed. None of its counted ticks may have elapsed."""
        assert pending.condition is not None
        holds = pending.condition.holds(cluster)
        if holds and not pending.matters and because:
            pending.running.because = because
        pending.matters = holds
        if self.naive:
            return
        if holds:
            counting = pending.condition.only_count(cluster)
            if pending.parked or counting != pending.counting:
                self._await_next(pending, counting)
        elif pending.counting:
            pending.counting = 0
            self.clock.reschedule(pending, None, 0)

    def _await_next(self, pending: PendingEffect, counting: int) -> None:
        """Schedule the effect for the next tick, after skipping a batch of `counting` ticks."""
        assert pending.series is not None
        series = self._series[pending.series]
        pending.again = series.interval if self.naive else None
        pending.first = series.next_after(self.clock.now)
        pending.counting = 0 if self.naive else counting
        due = pending.first + pending.counting * series.interval
        self.clock.reschedule(pending, due - self.clock.now, series.rank)
