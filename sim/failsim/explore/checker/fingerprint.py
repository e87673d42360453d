"""A run's fingerprint: all that its future and its verdict depend on, its undecided times apart from the rest.

Two runs with equal fingerprints go on alike wherever their times do, so that a class of runs whose times are all among
those of another class with the same fingerprint shows nothing new.

What counts: whatever can be reached from the world, field by field, but for what is named in `NOT_COUNTED`, and why.
             What is forgotten there would be a mistake; what is counted and does not matter only costs.
History:     counts as what the judge can still ask of it (`failsim.judge.state_key`). Events and commands have no numbers
             here, and operations no order of start: which of several goes first at an instant is a choice, and all of
             its options are explored wherever that could matter.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from enum import Enum
from functools import cache
from operator import attrgetter, ge
from typing import Any

import msgspec

from failsim.cluster.effects import Await, AwaitBeat, Operation, Sleep, StartProcess, StopProcess
from failsim.cluster.group import MoveGroup, OnlineGroup
from failsim.cluster.membership import HearNode, RenewReservation, TakeGroup, WatchWitness
from failsim.cluster.reservation import Reservation
from failsim.cluster.resource import BringOnline, TakeOffline
from failsim.cluster.state import Cluster, Group, Node, Resource, View
from failsim.cluster.votes import Votes
from failsim.driver.core.beats import Beats
from failsim.driver.core.databases import AwaitUpdate, Purpose
from failsim.driver.core.flights import Flight, Running
from failsim.driver.core.running_script import Playing
from failsim.driver.core.world import AwaitReply, World
from failsim.driver.execution.results import Asked
from failsim.driver.execution.steps import RunStep, TakeUp
from failsim.driver.handlers.node_registries import Flush
from failsim.driver.run import Run
from failsim.explore.checker.assumptions import Hope
from failsim.explore.checker.failure_reduction import may_find_one_dead, may_lose_power
from failsim.explore.checker.region import Region
from failsim.explore.checker.symbolic_choices import OpenChoices
from failsim.explore.checker.symbolic_clock import Clock
from failsim.explore.checker.symbolic_time import Moment
from failsim.explore.runs.rerun import monitor_of
from failsim.judge import state_key
from failsim.registry import KeyPath, KeyTree
from failsim.simulated.disk import QuorumDisk
from failsim.simulated.node_registry import Machine

NOT_COUNTED: dict[type, frozenset[str]] = {
    World: frozenset(
        {
            "steps", "_interpreter",  # the same in all runs of a search
            "choices",  # see `of`
            "ground", "by_operation", "_by_subject", "_everything",  # what clock, disk, machines and running say too
            "event_log",  # shown, and nothing is decided by it: to a script it is not known
            "_started", "_copyable",
            "clock", "running", "saves", "replies", "done", "recorder",  # see `_world`
        }
    ),
    QuorumDisk: frozenset({"_plan", "_done", "files"}),  # the same in all runs of a search; see `_disk`
}  # fmt: skip
"""Fields that do not count, or are counted by a method of their own."""

NUMBERS: dict[type, frozenset[str]] = {
    Asked: frozenset({"command", "replies"}),
    AwaitReply: frozenset({"command"}),
    AwaitUpdate: frozenset({"typed"}),
    Purpose: frozenset({"command"}),
}
"""Fields that hold the number of a command's event: it counts as which of its step's commands it is."""

FORGETFUL = (HearNode, RenewReservation, WatchWitness)
"""Operations that look anew after each beat: what they were answered before it does not count."""

SHORT_SIGHTED = (BringOnline, TakeOffline, MoveGroup, OnlineGroup, TakeGroup)
"""Operations that look anew after each wait: of a cluster that they have seen before it they only know the plan."""

MEASURED = (StartProcess, StopProcess)
"""Effects whose length is asked for when they come due; of the others it only counts when that is."""

POLLS = frozenset({"looks_alive", "is_alive"})
"""Timers of beats that count as long as a process may still die unasked; until then none of them comes due."""

TIMES = frozenset({"at", "stamp", "because"})
"""Fields that do not count: when an event was, and what it followed from."""

PLAIN = frozenset(
    {
        *(int, str, bool, bytes, float, type(None)),
        *(Node, Group, Resource, View, Votes, Reservation, AwaitBeat, Await, Sleep, TakeUp),
        *(*FORGETFUL, BringOnline, TakeOffline, Flush, RunStep),
    }
)
"""What counts as it is, and holds no time and no number of an event."""

COLLECTIONS = frozenset({dict, list, tuple, frozenset})

Bounds = tuple[int, ...]
"""The largest difference of each pair of undecided times."""


Times = tuple[tuple[int, int], ...]
"""Each a variable of a zone, and what comes on top."""


class Fingerprint(msgspec.Struct, frozen=True):
    """What the runs of a class have in common, their undecided times, and the bounds of these among each other.

    `key`: its number in this search. Where it is equal, the times are the same ones, one by one. `gist`: the
    number of all that but flushes which nobody will read.
    """

    key: int
    gist: int
    times: Times
    bounds: Bounds


class Fingerprints:
    """Makes fingerprints, and remembers the classes of runs that it was shown."""

    def __init__(self, hopes: frozenset[Hope] = frozenset()) -> None:
        self._hopes = hopes
        self._safe: frozenset[str] = frozenset()
        self._numbers: dict[object, int] = {}
        self._frozen: dict[int, tuple[object, int]] = {}
        self._keys: dict[object, int] = {}
        self._seen: dict[int, list[tuple[int, Bounds]]] = {}
        self._times: list[tuple[int, int]] = []
        self._operations: dict[object, int] = {}
        self._commands: dict[int, tuple[int, int]] = {}
        self._polled = True

    def keep(self, other: Fingerprints) -> None:
        """Number everything as the other one does, and remember none of its classes."""
        vars(self).update({**vars(other), "_seen": {}})

    def is_new(self, found: Fingerprint, departures: int) -> bool:
        """Whether some of these runs are in no class that was shown before; from now on they are.

        One that departs more from the quiet run does not count, so that the shortest schedule is not lost.
        """
        seen, bounds = self._seen.setdefault(found.key, []), found.bounds
        for short, known in seen:
            if short <= departures and all(map(ge, known, bounds)):
                return False
        seen.append((departures, bounds))
        return True

    def of(self, run: Run, region: Region) -> Fingerprint:
        """The fingerprint of the runs of a region that have come this far."""
        world = run.world
        clock = world.clock
        assert isinstance(clock, Clock), f"an explored run has {clock!r}"
        assert isinstance(world.choices, OpenChoices), f"an explored run has {world.choices!r}"
        self._times = [(0, 0)]
        self._commands = {}
        self._polled = world.polled and may_find_one_dead(world)
        self._safe = frozenset(world.machines) - may_lose_power(world)
        made: dict[int, int] = {}
        for number, command in monitor_of(world).commands.items():
            made[command.step] = made.get(command.step, 0) + 1
            self._commands[number] = command.step, made[command.step]
        own = [time for index, time in world.done.items() if index < len(run.scenario.steps)]
        running = sorted(world.running.values(), key=self._operation)
        idle = [each for each in running if type(each.operation) is Flush and each.operation.node in self._safe]
        key = (
            self._world(world),
            tuple([self._running(clock, each) for each in running if each not in idle]),
            tuple([self._operation(flight.running) for flight in clock.queue]),
            None if run.until is not None or not own else self._walk(own[-1]),
            run.overtime,
            self._walk(clock.instant) if clock.ready else None,
            world.choices.to_come,
        )
        gist = self._keys.setdefault(key, len(self._keys))
        flushes = tuple([self._running(clock, each) for each in idle])
        # That a beat lies on its grid may tie the others for good.
        grids = tuple(
            (self._time(each.variable, 0), self._time(each.base, 0), each.interval)
            for each in region.binding({variable for variable, _ in self._times})
        )
        rows = region.zone.rows
        bounds = tuple([rows[i][j] + c - d for i, c in self._times for j, d in self._times])
        number = self._keys.setdefault((gist, flushes, grids), len(self._keys))
        return Fingerprint(number, gist, tuple(self._times), bounds)

    def _time(self, variable: int, more: int) -> int:
        self._times.append((variable, more))
        return len(self._times)

    def _walk(self, found: Any) -> object:
        """What counts of it, as something that can be compared."""
        kind: type = type(found)
        return found if kind in PLAIN else _walk_of(kind)(self, found)

    def _dict(self, found: dict[Any, Any]) -> object:
        return self._list((*found, *found.values()))

    def _set(self, found: Collection[Any]) -> object:
        return frozenset(self._list(found))

    def _list(self, found: Collection[Any]) -> tuple[object, ...]:
        if PLAIN.issuperset(map(type, found)):
            return tuple(found)
        walked: list[object] = []
        frozen = self._frozen
        for each in found:
            kind: type = type(each)
            if kind in PLAIN:
                walked.append(each)
            elif kind in COLLECTIONS and not each:
                walked.append(())
            else:
                known = frozen.get(id(each))
                walked.append(_walk_of(kind)(self, each) if known is None else known[1])
        return tuple(walked)

    # --- what has numbers or an order that do not count -----------------------------------------------------

    def _world(self, world: World) -> object:
        left = frozenset([index + 1 for index in range(len(world.steps)) if index not in world.done])
        replies, saves = [], []
        for number, error in world.replies.items():
            command = self._commands.get(number)
            if command is not None and command[0] in left:
                replies.append((command, error))
        for number, save in world.saves.items():
            by = self._operation(world.running[number])
            saves.append((by, save.node, save.checkpoint, save.version, save.trigger))
        return (
            self._object(world),
            state_key.key(monitor_of(world), state_key.Ahead(Hope.LISTED not in self._hopes, left, self._safe)),
            left,
            frozenset(replies),
            frozenset(saves),
        )

    def _operation(self, running: Running) -> int:
        """Its number in this search: of equal ones only one runs at a time."""
        operation = running.operation
        if type(operation) in PLAIN:
            return self._operations.setdefault(operation, len(self._operations))
        known = self._frozen.get(id(operation))
        if known is not None:
            return known[1]
        before, command = len(self._times), getattr(operation, "command", None)
        number = self._operations.setdefault(self._struct(operation), len(self._operations))
        if len(self._times) == before and (command is None or command in self._commands):
            self._frozen[id(operation)] = operation, number
        return number

    def _running(self, clock: Clock, running: Running) -> object:
        """An operation, what it remembers, and what it waits for or has come due with."""
        flight, answers = clock.flights.of(running.number), running.answers
        kind = type(running.operation)
        if kind in SHORT_SIGHTED:
            answers = [each.plan if type(each) is Cluster else each for each in answers]
        elif flight is not None and kind in FORGETFUL and type(flight.effect) is AwaitBeat:
            return self._flight(flight)
        if flight is not None:
            return self._flight(flight), self._list(answers)
        due = [each for each in clock.ready if each.running is running]
        return self._operation(running), self._list(due), self._list(answers)

    def _playing(self, playing: Playing) -> object:
        told = self._walk(playing.ask), self._walk(playing.answer), self._walk(playing.machine.key())
        return playing.node, playing.gone, told

    def _flight(self, flight: Flight) -> object:
        due, beats = flight.due, flight.series is not None
        may_be_times = (
            flight.effect,
            flight.answer,
            flight.length if due is None or type(flight.effect) in MEASURED else None,
            flight.again if beats else None,
        )
        return (
            self._operation(flight.running),
            self._list(may_be_times),
            None if flight.parked or due is None else self._walk(due),
            flight.condition,
            (flight.series, flight.matters, flight.counting) if beats else None,
            flight.on_disk,
            flight.parked,
        )

    def _beats(self, beats: Beats) -> object:
        counted: list[object] = []
        for name, each in sorted(beats._series.items()):
            if self._polled or name[0] not in POLLS:
                counted += *name, each.since, each.interval
        return self._list(counted)

    def _disk(self, disk: QuorumDisk) -> object:
        known = self._frozen.get(id(disk.files))
        if known is None:
            files = frozenset(
                (folder, frozenset(zip(of, self._list(of.values()), strict=True))) for folder, of in disk.files.items()
            )
            known = disk.files, self._numbers.setdefault(files, len(self._numbers))
            if disk.shares_files:
                self._frozen[id(disk.files)] = known
        return self._object(disk), known[1]

    def _machine(self, machine: Machine) -> object:
        """Its registry, and what is watched and held open there; the numbers of handles do not count."""
        registry = machine.registry
        handles, watches = registry._handles, registry._watches
        flushed = None if machine.name in self._safe else (machine.flushed.digest, machine.unflushed, machine.dirty)
        stands = machine.name, registry.root.digest, flushed
        if not (handles or watches or machine.watches or machine.opened):
            return stands
        named = {*machine.watches.values(), *machine.opened.values()}
        return (
            stands,
            frozenset((checkpoint, watches.get(number)) for checkpoint, number in machine.watches.items()),
            frozenset((key, handles.get(number)) for key, number in machine.opened.items()),
            tuple(each for number, each in (*handles.items(), *watches.items()) if number not in named),
        )

    # --- everything else ------------------------------------------------------------------------------------

    def _moment(self, moment: Moment) -> object:
        terms, constant = moment.resolved()
        for variable, times in terms.items():
            if times == len(terms) == 1:
                return "time", self._time(variable, constant)
        return "sum", tuple((self._time(variable, 0), times) for variable, times in terms.items()), constant

    def _struct(self, found: msgspec.Struct) -> object:
        """Of a frozen one without times in it only a number, which is found again at once."""
        known = self._frozen.get(id(found))
        if known is not None:
            return known[1]
        before, kind = len(self._times), type(found)
        names, numbers = _counted(kind), {"command"} if isinstance(found, Operation) else NUMBERS.get(kind, ())
        if numbers:
            return kind, tuple(
                [
                    self._named(getattr(found, each)) if each in numbers else self._walk(getattr(found, each))
                    for each in names
                ]
            )
        key = kind, self._list(_fields(kind)(found))
        if len(self._times) > before or not kind.__struct_config__.frozen:
            return key
        number = self._numbers.setdefault(key, len(self._numbers))
        self._frozen[id(found)] = found, number
        return number

    def _named(self, number: Any) -> object:
        """A command's event, or several, as which of which step's commands they are."""
        if isinstance(number, tuple):
            return tuple(self._commands.get(each, each) for each in number)
        return self._commands.get(number, number)

    def _object(self, found: object) -> object:
        kind: type = type(found)
        return kind, self._list(_fields(kind, *getattr(found, "__dict__", ()))(found))


Walk = Callable[["Fingerprints", Any], object]

_WALKS: dict[type, Walk] = {
    Moment: Fingerprints._moment,
    Enum: lambda _, found: found,
    type: lambda _, found: found,
    KeyTree: lambda _, found: found.digest,
    KeyPath: lambda _, found: found.names,
    msgspec.Struct: Fingerprints._struct,
    dict: Fingerprints._dict,
    set: Fingerprints._set,
    frozenset: Fingerprints._set,
    tuple: Fingerprints._list,
    list: Fingerprints._list,
    Playing: Fingerprints._playing,
    Running: Fingerprints._operation,
    Flight: Fingerprints._flight,
    Beats: Fingerprints._beats,
    Machine: Fingerprints._machine,
    QuorumDisk: Fingerprints._disk,
}
"""How each kind of thing is walked; everything else is by its fields."""


@cache
def _walk_of(kind: type) -> Walk:
    return next((_WALKS[each] for each in kind.__mro__ if each in _WALKS), Fingerprints._object)


@cache
def _counted(kind: type) -> tuple[str, ...]:
    """The names of the fields that count; those of an object with a `__dict__` are not all here."""
    if issubclass(kind, msgspec.Struct):
        return tuple(name for name in kind.__struct_fields__ if name not in TIMES)
    left_out = NOT_COUNTED.get(kind, frozenset())
    return tuple(name for each in kind.__mro__ for name in getattr(each, "__slots__", ()) if name not in left_out)


@cache
def _fields(kind: type, *others: str) -> Callable[[object], tuple[object, ...]]:
    """What reads those fields, and those that count of the others in an object's `__dict__`."""
    names = (*_counted(kind), *sorted(set(others).difference(NOT_COUNTED.get(kind, ()))))
    return attrgetter(*names) if len(names) > 1 else lambda found: (getattr(found, *names),) if names else ()
