"""The symbolic clock: it forks the path on which pending effect completes next.

It mirrors `failsim.simulated.clock` for symbolic times. Effects that are due at one instant complete together, so a tie
is a third branch beside the two orders.

Borders:  if the path has `borders`, a coincidental tie gets no branch. It is equivalent to one of the orders, unless
          something else runs at that instant; effects that could interleave with that then complete with it.
          State merging needs no disjoint branches. It lets such an effect interrupt at each point instead, because to
          run it first or last would only repeat one of the orders. While one can, no order of the others is skipped.
Units:    microseconds.
"""

from __future__ import annotations

from failsim.driver.core.pending_effects import PendingEffect, PendingEffects, RunningOperation, due_order
from failsim.explore.checker.partial_order import may_conflict
from failsim.explore.checker.path import Constraint, SymbolicPath
from failsim.explore.checker.symbolic_time import Instant, SymbolicTime, instant


class SymbolicClock:
    """The pending effects of one path. A *flight* is one of them, and it *lands* when it completes.

    `ready`: those that have landed, and whose operations run at this instant. `queue`: those that need the quorum disk,
    which the first one holds. `_maybe_due`: those just scheduled with a length that is zero or symbolic.
    `is_open`: another effect can interrupt the ready ones. `interrupting`: one that has, and so must run next.
    `_has_run`: an operation has run since that was decided.
    """

    __slots__ = (
        "_has_run",
        "_maybe_due",
        "_order",
        "flights",
        "instant",
        "interrupting",
        "is_open",
        "path",
        "queue",
        "ready",
    )

    def __init__(self, path: SymbolicPath) -> None:
        self.path = path
        self.instant: int | SymbolicTime = 0
        self.flights = PendingEffects()
        self.ready: list[PendingEffect] = []
        self.queue: list[PendingEffect] = []
        self._maybe_due: list[PendingEffect] = []
        self._order = 0
        self.interrupting: PendingEffect | None = None
        self.is_open = self._has_run = False

    @property
    def now(self) -> int:
        """The current time. If it is symbolic, it still supports integer addition and comparison."""
        return self.instant  # type: ignore[return-value]

    def next_order(self) -> int:
        self._order += 1
        return self._order

    def copy(self, running: dict[int, RunningOperation]) -> SymbolicClock:
        assert not self._maybe_due, "a clock is copied between two steps, when all that belongs to the instant is done"
        other = SymbolicClock(self.path)
        other.instant, other._order, other._has_run = self.instant, self._order, self._has_run
        other.flights = self.flights.copy(running)
        other.ready = [flight.copy(running[flight.running.number]) for flight in self.ready]
        for waiting in self.queue:
            copied = other.flights.of(waiting.running.number)
            assert copied is not None, f"{waiting.running.operation} waits for the disk and is not in flight"
            other.queue.append(copied)
        return other

    def launch(self, flight: PendingEffect) -> None:
        flight.order = self.next_order()
        self.flights.add(flight)
        if flight.on_disk:
            self.queue.append(flight)
        elif not flight.parked:
            self._schedule(flight, flight.length)

    def _schedule(self, flight: PendingEffect, length: int) -> None:
        flight.due = self.path.ends(length)  # type: ignore[assignment]
        if not isinstance(length, int) or not length:
            self._maybe_due.append(flight)

    def land(self, flight: PendingEffect) -> None:
        """Move a due effect to the ready list."""
        self.flights.remove(flight.running.number)
        if flight.on_disk:
            self.queue.remove(flight)
        self.ready.append(flight)

    def wake(self, flight: PendingEffect, answer: object) -> None:
        """End a flight's wait now, with this answer."""
        flight.order, flight.answer = self.next_order(), answer
        self.land(flight)

    def reschedule(self, flight: PendingEffect, length: int | None, order: int) -> None:
        """Make an effect due after `length`, with this order among ties. A `length` of None parks it."""
        flight.order, flight.parked = order, length is None
        if length is not None:
            self._schedule(flight, length)

    def abort(self, flight: PendingEffect) -> None:
        """End a queued or active transfer now, because the disk is gone."""
        self.wake(flight, None)

    def cancel(self, number: int) -> None:
        """Drop the pending effect of an operation that has ended."""
        flight = self.flights.remove(number)
        if flight is None:
            self.ready = [landed for landed in self.ready if landed.running.number != number]
        elif flight.on_disk:
            self.queue.remove(flight)

    def advance(self, until: int) -> bool:
        """Advance to the next due time, up to `until`. Return False if there is none."""
        is_same_instant = bool(self.ready)
        while not self.ready:
            due = self._choose_next_due(until)
            if not due:
                return False
            self.instant = self.path.now = _due(due[0])
            for flight in due:
                self._keep_time_symbolic(flight)
                self._fire(flight)
            self.drain()

        if self.path.asleep is not None:  # only state merging has a sleep set
            is_offered = is_same_instant and self._has_run
            candidates = self.list_interruptions() if is_offered or len(self.ready) > 1 else []
            self.interrupting = self._interrupt(candidates) if is_offered and candidates else None
            self.is_open, self._has_run = bool(candidates), False
        elif self.path.borders and (is_same_instant or len(self.ready) > 1):
            self._land_coinciding()
        return True

    def list_interruptions(self) -> list[PendingEffect]:
        return list(filter(self._may_come_between, self._list_scheduled()))

    def _interrupt(self, candidates: list[PendingEffect]) -> PendingEffect | None:
        """Choose an effect that completes now, before the ready operations continue; or none."""
        now, offset = instant(self.instant)
        dues = (instant(_due(flight)) for flight in candidates)
        self.path.before_fork()
        number = self.path.decide([(), *([(due, now, offset - due_offset)] for due, due_offset in dues)])
        if not number:
            return None
        flight = candidates[number - 1]
        for other in self._list_scheduled():  # those that are always due with it would otherwise make more states
            if self._always_equal(instant(_due(other)), instant(_due(flight))):
                self._keep_time_symbolic(other)
                self._fire(other)
        self.drain()
        return flight

    def _land_coinciding(self) -> None:
        """Complete the effects that may coincide with this instant and interleave with the ready ones."""
        scheduled = self._list_scheduled()
        while scheduled:
            candidate = next((flight for flight in scheduled if self._may_come_between(flight)), None)
            if candidate is None:
                break
            scheduled.remove(candidate)
            if not self._maybe_due and not self._always_equal(instant(_due(candidate)), instant(self.instant)):
                self.path.before_fork()
            # This comparison forks if the times can be equal or not.
            if candidate.due == self.instant:
                self._keep_time_symbolic(candidate)
                self._fire(candidate)
        self.drain()

    def _keep_time_symbolic(self, flight: PendingEffect) -> None:
        """Prefer a symbolic current time to a number, because only symbolic times can be merged."""
        if self.path.is_mergeable and isinstance(self.instant, int):
            self.instant = self.path.now = _due(flight)

    def _may_come_between(self, flight: PendingEffect) -> bool:
        """Return whether the effect may be due now and may conflict with a ready operation."""
        world, may_be_due = self.path.world, self.path.may(instant(_due(flight)), instant(self.instant))
        return may_be_due and (world is None or may_conflict(world, flight, self.ready))

    def drain(self) -> None:
        """Give the disk to the next transfer, and complete the effects that take no time."""
        self._has_run = True
        if self.path.is_maintenance or self.path.is_mergeable:
            for flight in self.flights:  # a beat that no longer matters would only be parked when it is due
                flight.parked |= not flight.matters
        while True:
            if self.queue and self.queue[0].due is None:
                self._schedule(self.queue[0], self.queue[0].length)
                self.queue[0].order = self.next_order()
            if not self._maybe_due:
                return
            candidates, self._maybe_due = self._maybe_due, []
            for flight in candidates:
                is_pending = self.flights.of(flight.running.number) is flight and not flight.parked
                if is_pending and flight.due == self.instant:
                    self._fire(flight)

    def _fire(self, flight: PendingEffect) -> None:
        """Land a due effect, or only schedule its next beat if this one does not matter."""
        if flight.matters:
            self.land(flight)
        else:
            self.reschedule(flight, flight.again, flight.order)

    # --- what comes next ----------------------------------------------------------------------------------

    def _list_scheduled(self) -> list[PendingEffect]:
        """The flights that have a time, in order."""
        timed = [flight for flight in self.flights if not flight.parked and flight.due is not None]
        timed.sort(key=due_order)
        return timed

    def _constraints_if_first(self, number: int, dues: list[Instant], end: Instant) -> list[Constraint] | None:
        """Return the constraints for this effect to be due first, by `end`. Effects before it are later or on a border.

        Of effects that are always simultaneous, only the first gets a branch, because they complete together.
        """
        due = dues[number]
        if not self.path.borders:
            return self._not_after(due, [*dues, end], strict=number)

        constraints = self._not_after(due, [*dues, end], strict=0)
        if constraints is None or any(self._always_equal(due, other) for other in dues[:number]):
            return None
        return constraints

    def _not_after(self, one: Instant, others: list[Instant], strict: int) -> list[Constraint] | None:
        """Return constraints for `one <= other`, strict for the first `strict` others; None if they are unsatisfiable.

        All are upper bounds on one variable, so they are jointly satisfiable if each one is.
        """
        i, offset = one
        rows, constraints = self.path.region.zone.rows, []
        for number, (j, other_offset) in enumerate(others):
            most = other_offset - offset - (number < strict)  # times are integers, so < is <= with one less
            if rows[j][i] + most < 0:
                return None
            if most < rows[i][j]:  # otherwise the zone already implies it
                constraints.append((i, j, most))
        return constraints

    def _always_equal(self, one: Instant, other: Instant) -> bool:
        """Return whether the two times are equal in every run."""
        return not self.path.may(one, other, -1) and not self.path.may(other, one, -1)

    def _find_certain_first(self, instants: list[Instant]) -> int | None:
        """Return the index of the time that is strictly first in every run, if any. This is the common case."""
        rows = self.path.region.zone.rows
        for number, (i, offset) in enumerate(instants):
            row = rows[i]
            for other, (j, other_offset) in enumerate(instants):
                if row[j] + offset >= other_offset and other != number:
                    break
            else:
                return number
        return None

    def _choose_next_due(self, until: int) -> list[PendingEffect]:
        """Return the effects that are due first, all at one instant; empty if none is due by `until`."""
        scheduled, end = _list_earliest(self._list_scheduled()), instant(until)
        dues = [instant(_due(flight)) for flight in scheduled]
        certain = self._find_certain_first([*dues, end])
        if certain is not None:
            self.path.region.tighten()
            return scheduled[certain : certain + 1]

        # One branch for each effect that can be first, and a last one in which the run ends before all of them.
        branches = [self._constraints_if_first(number, dues, end) for number in range(len(dues))]
        branches.append(self._not_after(end, dues, len(dues)))
        possible = [number for number, branch in enumerate(branches) if branch is not None]
        assert possible, "nothing is first, not even the end"
        if len(possible) > 1:
            self.path.before_fork()
        number = self.path.decide([branch or () for branch in branches], possible)
        if len(possible) > 1:
            self.path.after_fork()
        if number == len(scheduled):
            return []

        # Add the later effects that are due at the same instant. Without borders, each comparison may fork.
        first, due = scheduled[number], dues[number]
        may_tie = [index for index in range(number + 1, len(scheduled)) if self.path.may(dues[index], due)]
        if self.path.borders:
            return [first, *(scheduled[index] for index in may_tie if self._always_equal(due, dues[index]))]
        return [first, *(scheduled[index] for index in may_tie if scheduled[index].due == first.due)]


def _list_earliest(scheduled: list[PendingEffect]) -> list[PendingEffect]:
    """Drop each effect that is due a fixed time after another: it is never first, and adds no constraint.

    The rest are compared in pairs, and a role that keeps failing has hundreds of timers.
    """
    dues = [instant(_due(flight)) for flight in scheduled]
    least = dict(sorted(dues, reverse=True))
    return [flight for flight, (variable, offset) in zip(scheduled, dues, strict=True) if offset == least[variable]]


def _due(flight: PendingEffect) -> int:
    assert flight.due is not None
    return flight.due
