"""The explorer's clock: which of what is in flight comes due next is a fork of the path, never a matter of numbers.

It does what the simulated clock does (`failsim.simulated.clock`), for times that may be undecided. What comes due at
one instant comes due together, as there, so that a tie is a way of its own beside the two orders whose border it is.

Borders:  where the path says so, one that comes about by chance has none. Nobody can tell it from one of the orders,
          unless something else goes on at that very instant: what may then come between comes due together with it.

Units: microseconds.
"""

from __future__ import annotations

from typing import Any

from failsim.driver.core.flights import Flight, Flights, Running, in_order
from failsim.explore.checker.partial_order import may_matter
from failsim.explore.checker.path import Constraint, Path
from failsim.explore.checker.symbolic_time import Instant, Moment, instant


class Clock:
    """What is in flight on one path, and who waits for the quorum disk's one slot (`queue`; the first one has it)."""

    __slots__ = ("_fresh", "_order", "flights", "instant", "path", "queue", "ready")

    def __init__(self, path: Path) -> None:
        self.path = path
        self.instant: int | Moment = 0
        self.flights = Flights()
        self.ready: list[Flight] = []
        self.queue: list[Flight] = []
        self._fresh: list[Flight] = []
        self._order = 0

    @property
    def now(self) -> int:
        """The present instant; undecided, it counts and compares as the number that it stands for."""
        return self.instant  # type: ignore[return-value]

    def next_order(self) -> int:
        self._order += 1
        return self._order

    def copy(self, running: dict[int, Running]) -> Clock:
        assert not self._fresh, "a clock is copied between two steps, when all that belongs to the instant is done"
        other = Clock(self.path)
        other.instant, other._order = self.instant, self._order
        other.flights = self.flights.copy(running)
        other.ready = [flight.copy(running[flight.running.number]) for flight in self.ready]
        for waiting in self.queue:
            again = other.flights.of(waiting.running.number)
            assert again is not None, f"{waiting.running.operation} waits for the disk and is not in flight"
            other.queue.append(again)
        return other

    def launch(self, flight: Flight) -> None:
        """Let an effect fly."""
        flight.order = self.next_order()
        self.flights.add(flight)
        if flight.on_disk:
            self.queue.append(flight)
        elif not flight.parked:
            self._time(flight, flight.length)

    def _time(self, flight: Flight, length: int) -> None:
        flight.due = self.path.ends(length)  # type: ignore[assignment]
        if not isinstance(length, int) or not length:
            self._fresh.append(flight)

    def land(self, flight: Flight) -> None:
        """A flight has come due."""
        self.flights.remove(flight.running.number)
        if flight.on_disk:
            self.queue.remove(flight)
        self.ready.append(flight)

    def wake(self, flight: Flight, answer: Any) -> None:
        """End a flight's wait now, with this answer."""
        flight.order, flight.answer = self.next_order(), answer
        self.land(flight)

    def reschedule(self, flight: Flight, length: int | None, order: int) -> None:
        """Let a flight come due so long from now, in this order among what comes due then; None: park it."""
        flight.order, flight.parked = order, length is None
        if length is not None:
            self._time(flight, length)

    def abort(self, flight: Flight) -> None:
        """The disk is gone: a transfer, queued or under way, ends now."""
        self.wake(flight, None)

    def cancel(self, number: int) -> None:
        """The operation is no more."""
        flight = self.flights.remove(number)
        if flight is None:
            self.ready = [each for each in self.ready if each.running.number != number]
        elif flight.on_disk:
            self.queue.remove(flight)

    def advance(self, until: int) -> bool:
        """Go to the next instant at which something comes due, not beyond `until`; False where there is none."""
        goes_on = bool(self.ready)
        while not self.ready:
            due = self._next(until)
            if not due:
                return False
            self.instant = self.path.now = _due(due[0])
            for flight in due:
                self._call_it(flight)
                self._ring(flight)
            self.drain()
        if self.path.borders and (goes_on or len(self.ready) > 1):
            self._let_in()
        return True

    def _let_in(self) -> None:
        """Let come due what may do so at this instant by chance, and come between the things that do."""
        timed = self._timed()
        while timed:
            met = next((each for each in timed if self._may_come_between(each)), None)
            if met is None:
                break
            timed.remove(met)
            if not self._fresh and not self._tied(instant(_due(met)), instant(self.instant)):
                self.path.before_fork()
            if met.due == self.instant:
                self._call_it(met)
                self._ring(met)
        self.drain()

    def _call_it(self, flight: Flight) -> None:
        """With borders the instant is rather an undecided time than a number: only those can be joined with others."""
        if self.path.borders and isinstance(self.instant, int):
            self.instant = self.path.now = _due(flight)

    def _may_come_between(self, flight: Flight) -> bool:
        """Whether it may come due now, and that may make a difference to what is ready."""
        world = self.path.world
        return self.path.may(instant(_due(flight)), instant(self.instant)) and (
            world is None or may_matter(world, flight, self.ready)
        )

    def drain(self) -> None:
        """Hand the disk's slot on, and let what takes no time at all come due."""
        while True:
            if self.queue and self.queue[0].due is None:
                self._time(self.queue[0], self.queue[0].length)
                self.queue[0].order = self.next_order()
            if not self._fresh:
                return
            fresh, self._fresh = self._fresh, []
            for flight in fresh:
                flies = self.flights.of(flight.running.number) is flight and not flight.parked
                if flies and flight.due == self.instant:
                    self._ring(flight)

    def _ring(self, flight: Flight) -> None:
        if flight.matters:
            self.land(flight)
        else:
            self.reschedule(flight, flight.again, flight.order)

    # --- what comes next ----------------------------------------------------------------------------------

    def _timed(self) -> list[Flight]:
        """The flights that have a time, in order."""
        timed = [flight for flight in self.flights if not flight.parked and flight.due is not None]
        timed.sort(key=in_order)
        return timed

    def _first(self, number: int, dues: list[Instant], end: Instant) -> list[Constraint] | None:
        """That this flight comes due first, not beyond the end; those before it in order later, or on the border.

        Of those that always come at one instant only the first has a way: they come due together.
        """
        borders, due = self.path.borders, dues[number]
        way = self._not_after(due, [*dues, end], 0 if borders else number)
        return None if way is None or (borders and any(self._tied(due, each) for each in dues[:number])) else way

    def _not_after(self, one: Instant, others: list[Instant], later: int) -> list[Constraint] | None:
        """That none of the others is before this instant, and so many of them, the first, later; None: in no run.

        All are bounds of one variable from above: what can be kept one by one can be kept together.
        """
        (i, own), rows, way = one, self.path.region.zone.rows, []
        for number, (j, theirs) in enumerate(others):
            most = theirs - own - (number < later)
            if rows[j][i] + most < 0:
                return None
            if most < rows[i][j]:
                way.append((i, j, most))
        return way

    def _tied(self, one: Instant, other: Instant) -> bool:
        """Whether the two are one instant whatever happens."""
        return not self.path.may(one, other, -1) and not self.path.may(other, one, -1)

    def _surely_first(self, instants: list[Instant]) -> int | None:
        """Which of them is before all the others in every run, as mostly one is."""
        rows = self.path.region.zone.rows
        for number, (i, own) in enumerate(instants):
            row = rows[i]
            for other, (j, theirs) in enumerate(instants):
                if row[j] + own >= theirs and other != number:
                    break
            else:
                return number
        return None

    def _next(self, until: int) -> list[Flight]:
        """The flights that come due first, at one instant; none where none does until then."""
        timed, end = self._timed(), instant(until)
        dues = [instant(_due(flight)) for flight in timed]
        sure = self._surely_first([*dues, end])
        if sure is not None:
            self.path.region.tighten()
            return timed[sure : sure + 1]
        ways = [self._first(number, dues, end) for number in range(len(dues))]
        ways.append(self._not_after(end, dues, len(dues)))
        possible = [number for number, way in enumerate(ways) if way is not None]
        assert possible, "nothing is first, not even the end"
        if len(possible) > 1:
            self.path.before_fork()
        number = self.path.decide([way or () for way in ways], possible)
        if len(possible) > 1:
            self.path.after_fork()
        if number == len(timed):
            return []
        first, due = timed[number], dues[number]
        others = [each for each in range(number + 1, len(timed)) if self.path.may(dues[each], due)]
        if self.path.borders:
            return [first, *(timed[each] for each in others if self._tied(due, dues[each]))]
        return [first, *(timed[each] for each in others if timed[each].due == first.due)]


def _due(flight: Flight) -> int:
    assert flight.due is not None
    return flight.due
