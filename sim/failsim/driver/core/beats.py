"""Beats: heartbeats, polls and renewals, which come at regular intervals and matter only once something is wrong.

Quiet:    nobody notices a beat that finds all well, so it is not simulated: the next one that matters is computed when
          something goes wrong, and forgotten when it is mended in time. A quiet year costs nothing. Those that only
          count how many there were (`Condition.only_count`) pass together; how many did is reckoned when it matters.
Naive:    every beat is simulated one by one. Both give the same history, to the byte.
Rule:     a beat comes first in its instant: what happens at that very instant is found by the next one.

Units: microseconds of simulated time.
"""

from __future__ import annotations

from msgspec import Struct

from failsim.cluster.state import Cluster
from failsim.driver.core.flights import Flight
from failsim.driver.core.ground import Clock

FIRST = -(2**40)
"""The order of beats among what comes due at one instant lies below that of everything else."""


class Series(Struct, frozen=True):
    """Beats at `since + n * interval`; `rank` orders those of one instant."""

    since: int
    interval: int
    rank: int

    def next_after(self, now: int) -> int:
        """The first beat after that instant."""
        return now + self.interval - (now - self.since) % self.interval


class Beats:
    """All the series of a run, by timer and subject, and the flights on its clock that wait for one of their beats."""

    __slots__ = ("_clock", "_ranked", "_series", "naive")

    def __init__(self, clock: Clock, *, naive: bool) -> None:
        self._clock = clock
        self._series: dict[tuple[str, str], Series] = {}
        self._ranked = 0
        self.naive = naive

    def copy(self, clock: Clock) -> Beats:
        """The same series on the copy of the clock."""
        other = Beats(clock, naive=self.naive)
        other._series, other._ranked = dict(self._series), self._ranked
        return other

    def begin(self, name: tuple[str, str], interval: int) -> None:
        """From now on the beats of this name come at that interval."""
        self._ranked += 1
        self._series[name] = Series(self._clock.now, interval, FIRST + self._ranked)
        for flight in self._clock.flights.under(name):
            if not flight.parked:
                self._await_next(flight, flight.counting)

    def next_of(self, name: tuple[str, str]) -> int:
        """When the next beat of this name comes."""
        return self._series[name].next_after(self._clock.now)

    def launch(self, flight: Flight, cluster: Cluster) -> None:
        """Let a flight wait for the beat that finds its condition to hold; `matters` says whether it does now."""
        assert flight.condition is not None
        flight.parked = True
        self._clock.launch(flight)
        if flight.matters or self.naive:
            self._await_next(flight, flight.condition.only_count(cluster))

    def passed(self, flight: Flight, before: Cluster, cluster: Cluster) -> int:
        """How many of the beats that pass together have passed, where those to come will count otherwise."""
        assert flight.condition is not None
        counts, only_count = flight.condition.counts, flight.condition.only_count
        if flight.parked or not flight.counting:
            return 0
        if counts(before) == counts(cluster) and only_count(cluster) == flight.counting:
            return 0
        return self.passed_by_now(flight)

    def passed_by_now(self, flight: Flight) -> int:
        """How many beats of those that pass together have passed."""
        assert flight.series is not None
        if flight.parked:
            return 0
        interval, number = self._series[flight.series].interval, 0
        while number < flight.counting and flight.first + number * interval <= self._clock.now:
            number += 1
        return number

    def find(self, flight: Flight, cluster: Cluster, because: tuple[int, ...]) -> None:
        """The cluster is this from now on, for a wait of which no beat has passed that counted."""
        assert flight.condition is not None
        holds = flight.condition.holds(cluster)
        if holds and not flight.matters and because:
            flight.running.because = because
        flight.matters = holds
        if self.naive:
            return
        if holds:
            counting = flight.condition.only_count(cluster)
            if flight.parked or counting != flight.counting:
                self._await_next(flight, counting)
        elif flight.counting:
            flight.counting = 0
            self._clock.reschedule(flight, None, 0)

    def _await_next(self, flight: Flight, counting: int) -> None:
        """Let the next beat come, or pass with so many after it."""
        assert flight.series is not None
        series = self._series[flight.series]
        flight.again = series.interval if self.naive else None
        flight.first, flight.counting = series.next_after(self._clock.now), 0 if self.naive else counting
        due = flight.first + flight.counting * series.interval
        self._clock.reschedule(flight, due - self._clock.now, series.rank)
