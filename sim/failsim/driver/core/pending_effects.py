"""Running operations and their pending effects.

A `PendingEffect` holds the complete state of a wait, so no run state lives in a clock's stack frames.

Units: microseconds.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from operator import attrgetter
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.cluster.conditions import MEMBERSHIP, Condition
from failsim.cluster.effects import Operation
from failsim.history.events import EventIds
from failsim.json_types import Frozen

SUSPENDED = object()
"""Returned by an effect handler when the effect completes later."""


class StepStart(Frozen):
    """The base of the effect that starts a step. In a recorded run, it comes after the other events of its instant."""


class RunningOperation(Struct, eq=False):
    """A started operation, with its generator and the answers sent to it so far.

    The generator is a pure function of the answers, so a copy rebuilds it lazily by replaying them.
    """

    number: int  # counts the operations of a run, from 1
    operation: Operation
    because: EventIds  # its latest event, which is the cause of its next one
    subject: str  # `operation.subject`, stored for speed
    live: Op[None] | None = None  # the generator; None in a copy that has not rebuilt it yet
    answers: list[object] = []

    @property
    def generator(self) -> Op[None]:
        """The generator, with all recorded answers replayed."""
        if self.live is None:
            self.live = self.operation.run()
            for answer in self.answers:
                self.live.send(answer)
        return self.live

    def close(self) -> None:
        if self.live is not None:
            self.live.close()

    def forget(self) -> None:
        """Discard the recorded answers. The operation can no longer be copied."""
        self.live = self.generator
        self.answers.clear()

    def copy(self) -> RunningOperation:
        return RunningOperation(self.number, self.operation, self.because, self.subject, None, self.answers.copy())


def require_host(running: RunningOperation) -> str:
    """Return the node that runs the operation, which must have one."""
    assert running.operation.host is not None, f"{running.operation} runs on no node"
    return running.operation.host


class PendingEffect(Struct, eq=False):
    """An effect that an operation waits for."""

    running: RunningOperation
    effect: Any
    order: int = 0  # among the effects that are due at one instant, the lowest goes first by default
    due: int | None = None  # the time at which it completes; None until its timer starts
    length: int = 0  # how long it takes once its timer starts
    on_disk: bool = False  # it first queues for the quorum disk
    parked: bool = False  # it waits to be woken, or for its due time if it has one
    condition: Condition | None = None  # it is woken when this becomes true
    answer: Any = None  # the result for the operation, if known
    timer: Any = None  # the clock's current timer for it; a replaced timer is ignored when it fires
    keys: tuple[object, ...] = ()  # its index keys in `PendingEffects`

    # Only for an effect that waits for a tick (see `ticks`):
    series: tuple[str, str] | None = None  # the timer and subject of the ticks
    matters: bool = True  # it completes when it is due; False for a tick that would find nothing wrong
    again: int | None = None  # the time after which such a tick recurs; None: not until it matters
    first: int = 0  # the time of the next tick
    counting: int = 0  # the number of ticks, from `first` on, that are only counted before it is due

    def copy(self, running: RunningOperation) -> PendingEffect:
        """Return a copy for the copied operation, without a timer."""
        return replace(self, running=running, timer=None)


due_order = attrgetter("order", "running.number")
"""Sort key for effects that are due at the same instant."""

ANY_CHANGE = object()
"""Index key of the effects whose condition can depend on any part of the cluster state."""

ROLE = object()
"""Index key of the effects whose condition `concerns` one role. Each is also indexed by `(ROLE, its name)`."""

PROGRESS = object()
"""Index key of the effects whose condition can depend on a node's progress (`Condition.reads_progress`)."""


class PendingEffects:
    """The pending effects, at most one per operation, in launch order.

    Indexed by operation number, tick series, and the state that a condition reads or else the effect type.
    """

    __slots__ = ("_all", "_under")

    def __init__(self) -> None:
        self._all: dict[int, PendingEffect] = {}  # by operation number
        self._under: defaultdict[object, dict[int, None]] = defaultdict(dict)  # by key: an ordered set of numbers

    def copy(self, running: dict[int, RunningOperation]) -> PendingEffects:
        other = PendingEffects()
        other._all = {number: pending.copy(running[number]) for number, pending in self._all.items()}
        other._under.update({key: found.copy() for key, found in self._under.items() if found})
        return other

    def __iter__(self) -> Iterator[PendingEffect]:
        return iter(tuple(self._all.values()))

    def of(self, operation: int) -> PendingEffect | None:
        """Return the pending effect of the operation with this number."""
        return self._all.get(operation)

    def has(self, key: object) -> bool:
        return bool(self._under.get(key))

    def under(self, key: object) -> tuple[PendingEffect, ...]:
        """Return the effects indexed by `key`: an effect type, a tick series, or state that a condition reads."""
        found = self._under.get(key)
        return tuple(map(self._all.__getitem__, found)) if found else ()

    def under_any(self, keys: Iterable[object]) -> list[PendingEffect]:
        """Return the effects indexed by any of the keys, in the order in which they began to wait."""
        numbers: dict[int, None] = {}
        for key in keys:
            if key in self._under:
                numbers |= self._under[key]
        found = list(map(self._all.__getitem__, numbers))
        return sorted(found, key=due_order) if len(found) > 1 else found

    def add(self, pending: PendingEffect) -> None:
        number = pending.running.number
        assert number not in self._all, f"two effects of operation {number} are pending"
        self._all[number] = pending
        condition = pending.condition
        keys: tuple[object, ...] | None = (type(pending.effect),) if condition is None else condition.reads
        if keys is None:
            name = condition and condition.concerns
            keys = (ROLE, (ROLE, name), PROGRESS) if name else (ANY_CHANGE, PROGRESS)
        elif condition is not None and MEMBERSHIP in keys and condition.reads_progress:
            keys += (PROGRESS,)
        if pending.series is not None:
            keys += (pending.series,)
        pending.keys = keys
        for key in keys:
            self._under[key][number] = None

    def remove(self, operation: int) -> PendingEffect | None:
        pending = self._all.pop(operation, None)
        if pending is not None:
            for key in pending.keys:
                del self._under[key][operation]
        return pending
