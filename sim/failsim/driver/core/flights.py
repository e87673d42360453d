"""Operations in flight: what each is, what it has been answered, and the one effect that it waits for.

A flight holds all that there is to know of the wait, so that no part of a run's state lives in a clock's frame.

Units: microseconds.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from operator import attrgetter
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.cluster.conditions import Condition
from failsim.cluster.effects import Operation

IN_FLIGHT = object()
"""What a performer answers when the effect takes time."""


class Running(Struct, eq=False):
    """An operation in flight: what it is, the answers that it has received, and its generator.

    The generator is a pure function of the answers: a copy makes its own by sending them again, once it goes on.
    `because`: the last event that it caused, the cause of its next.
    """

    number: int
    operation: Operation
    because: tuple[int, ...]
    _generator: Op[None] | None = None
    answers: list[Any] = []

    @property
    def generator(self) -> Op[None]:
        """Where the operation stands: all its answers have been sent."""
        if self._generator is None:
            self._generator = self.operation.run()
            for answer in self.answers:
                self._generator.send(answer)
        return self._generator

    def close(self) -> None:
        """It does not go on."""
        if self._generator is not None:
            self._generator.close()

    def forget(self) -> None:
        """Keep its answers no longer; no copy can be made from here on."""
        self._generator = self.generator
        self.answers.clear()

    def copy(self) -> Running:
        """The same operation at the same point."""
        return Running(self.number, self.operation, self.because, None, self.answers.copy())


def host_of(running: Running) -> str:
    """The node on which an operation runs that has to run on one."""
    assert running.operation.host is not None, f"{running.operation} runs on no node"
    return running.operation.host


class Flight(Struct, eq=False):
    """One effect in flight. `due` is known once its time has begun to run; `order` breaks ties.

    `parked`: waits until it is woken (for `condition` to hold, if there is one), or for its time if it has one.
    `on_disk`: first waits for the slot of the quorum disk. `answer`: what the operation is told, if it is known.
    `timer`: what its clock lets ring for it; one that rings for a flight which has another by then rings for nobody.
    `series`: the beats that it waits for, by name. `matters`: whether it lands when its time is over, as everything
    does but a beat that finds all well: that one passes by, and comes `again` after so long, or None: not until then.
    `first`: when the next of them comes; `counting`: so many pass from there on before the one for which it is due.
    `keys`: under which `Flights` finds it.
    """

    running: Running
    effect: Any
    order: int = 0
    due: int | None = None
    length: int = 0
    on_disk: bool = False
    parked: bool = False
    condition: Condition | None = None
    answer: Any = None
    timer: Any = None
    series: tuple[str, str] | None = None
    matters: bool = True
    again: int | None = None
    keys: tuple[object, ...] = ()
    first: int = 0
    counting: int = 0

    def copy(self, running: Running) -> Flight:
        """The same flight, of the copied operation, with no timer yet."""
        return replace(self, running=running, timer=None)


in_order = attrgetter("order", "running.number")
"""By which flights are sorted that come due at one instant."""

ANY_CHANGE = object()
"""`Flights.under` this are those whose condition may turn with any change of the cluster."""


class Flights:
    """What is in flight, one effect at a time for each operation, in the order in which they were launched.

    Found by the number of the operation, by the type of the effect, by the beats that it waits for, and by what turns
    its condition: who looks for one of a few does not pay for the many.
    """

    __slots__ = ("_all", "_under")

    def __init__(self) -> None:
        self._all: dict[int, Flight] = {}
        self._under: dict[object, dict[int, None]] = {}

    def copy(self, running: dict[int, Running]) -> Flights:
        """The same flights, of the copied operations."""
        other = Flights()
        other._all = {number: flight.copy(running[number]) for number, flight in self._all.items()}
        other._under = {key: found.copy() for key, found in self._under.items() if found}
        return other

    def __iter__(self) -> Iterator[Flight]:
        return iter(tuple(self._all.values()))

    def of(self, operation: int) -> Flight | None:
        """The flight of the operation of this number."""
        return self._all.get(operation)

    def under(self, key: object) -> tuple[Flight, ...]:
        """Those of this type of effect, that wait for beats of this name, or whose condition reads this."""
        found = self._under.get(key)
        return tuple(map(self._all.__getitem__, found)) if found else ()

    def under_any(self, keys: Iterable[object]) -> list[Flight]:
        """Those under any of the keys, in the order in which they began to wait."""
        numbers: dict[int, None] = {}
        for key in keys:
            if key in self._under:
                numbers |= self._under[key]
        return sorted(map(self._all.__getitem__, numbers), key=in_order) if numbers else []

    def add(self, flight: Flight) -> None:
        """It has taken off."""
        number = flight.running.number
        assert number not in self._all, f"two effects of operation {number} are in flight"
        self._all[number] = flight
        flight.keys = _keys(flight)
        for key in flight.keys:
            self._under.setdefault(key, {})[number] = None

    def remove(self, operation: int) -> Flight | None:
        """It is in flight no more; None where there was none."""
        flight = self._all.pop(operation, None)
        if flight is not None:
            for key in flight.keys:
                del self._under[key][operation]
        return flight


def _keys(flight: Flight) -> tuple[object, ...]:
    keys: tuple[object, ...] = (type(flight.effect),)
    if flight.condition is not None:
        reads = flight.condition.reads
        keys += (ANY_CHANGE,) if reads is None else reads
    return keys if flight.series is None else (*keys, flight.series)
