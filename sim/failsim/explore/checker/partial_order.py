"""What comes due at one instant: which of it has to be tried first, since an order that nobody can tell apart is none.

The world says of many things that they may touch the whole cluster. Here it is said of the few that make up nearly all
ties what they really read and write until they wait again, and of everything else that it touches everything.

Holds:    what is left out leads to the same state, and to the same verdict, as what is tried. Be `alone` those that are
          tried first. Whatever the others do at this instant while none of them has gone on, by themselves or by waking
          somebody, neither writes what `alone` read or write, nor reads what they write; so it may as well come after.
Checked:  `tests/explore/test_ties.py` carries both orders out, and compares the states and what the judge keeps.
Never:    a guess: what is not listed here, a node that stands still and what takes no time are tried in every order.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from msgspec import Struct

from failsim.checkpoint import effects as engine
from failsim.checkpoint.policy import Policy
from failsim.cluster import database, state
from failsim.cluster.conditions import Settled, may_regroup
from failsim.cluster.effects import Await, AwaitBeat, Operation, StartProcess, StopProcess
from failsim.cluster.membership import REPORTED, HearNode, RenewReservation, WatchWitness
from failsim.cluster.network import counted
from failsim.cluster.profile import Span, Window
from failsim.cluster.properties import of_resource
from failsim.cluster.resource import BringOnline, LetFailureLapse, TakeOffline
from failsim.cluster.state import Cluster, State
from failsim.driver.core.flights import Flight
from failsim.driver.core.world import World
from failsim.driver.execution.completion import AwaitUntil
from failsim.driver.execution.steps import RunStep
from failsim.driver.handlers.node_registries import Flush
from failsim.scenario.model import After, Do

DISK = "quorum disk"
"""The queue for the disk, and the lists and images of checkpoints."""

MEMBERSHIP = "membership"
"""Nodes, views, votes, who owns the quorum and the groups."""


STEPS = "steps"
"""Which steps are done."""


class Touched(Struct, frozen=True):
    """What an operation reads, and what it writes (and may read), until it waits again."""

    reads: frozenset[str]
    writes: frozenset[str]

    def meets(self, other: Touched) -> bool:
        """Whether the order of the two may matter."""
        return not (
            self.writes.isdisjoint(other.writes)
            and self.writes.isdisjoint(other.reads)
            and self.reads.isdisjoint(other.writes)
        )


def to_be_first(world: World, ready: Sequence[Flight]) -> list[int]:
    """The numbers of those that have to be tried first, the first of them always."""
    everything = list(range(len(ready)))
    if any(node.frozen for node in world.cluster.nodes.values()) or not _all_take_time(world):
        return everything
    found: list[Touched] = []
    for flight in ready:
        touched = touches(world, flight.running.operation, flight.effect)
        if touched is None:
            return everything
        found.append(touched)
    alone = [0]
    for number in alone:  # it grows meanwhile
        alone += [each for each in everything if each not in alone and found[each].meets(found[number])]
    others = [touched for number, touched in enumerate(found) if number not in alone]
    if not others or _comes_between(world, [found[number] for number in alone], others):
        return everything
    return sorted(alone)


def undisturbed(world: World, ready: Sequence[Flight], taken: int, others: Sequence[int]) -> list[int]:
    """The numbers of those others that come to the same whether they go on before the one that is taken or after it."""
    if not others or any(node.frozen for node in world.cluster.nodes.values()):
        return []
    one, *found = (touches(world, ready[each].running.operation, ready[each].effect) for each in (taken, *others))
    if one is None:
        return []
    return [each for each, touched in zip(others, found, strict=True) if touched is not None and not touched.meets(one)]


def may_matter(world: World, flight: Flight, ready: Iterable[Flight]) -> bool:
    """Whether it may make a difference that this one comes due before all that is ready has gone on."""
    if any(node.frozen for node in world.cluster.nodes.values()) or not _all_take_time(world):
        return True
    one = touches(world, flight.running.operation, flight.effect)
    if one is None:
        return True
    found: list[Touched] = []
    for each in ready:
        touched = touches(world, each.running.operation, each.effect)
        if touched is None or touched.meets(one):
            return True
        found.append(touched)
    return _comes_between(world, found, [one])


def _comes_between(world: World, alone: Iterable[Touched], others: Iterable[Touched]) -> bool:
    """Whether what the others wake at this instant, without those that are to go first, may touch what these touch.

    Whoever waits for resources waits until they have settled, and for none to be online: what holds at all holds where
    all that the others touch is Offline.
    """
    cluster = world.cluster
    for touched in others:
        cluster = _settled(cluster, touched)
    waiting = [flight for flight in world.clock.flights if flight.condition is not None and flight.series is None]
    while True:
        woken = [flight for flight in waiting if flight.condition is not None and flight.condition.holds(cluster)]
        if not woken:
            return False
        waiting = [flight for flight in waiting if flight not in woken]
        for flight in woken:
            more = touches(world, flight.running.operation, flight.effect)
            if more is None or any(more.meets(each) for each in alone):
                return True
            cluster = _settled(cluster, more)


def _settled(cluster: Cluster, touched: Touched) -> Cluster:
    for name in sorted(touched.writes & cluster.resources.keys()):
        cluster = state.with_resource(cluster, name, state=State.OFFLINE)
    return cluster


def _all_take_time(world: World) -> bool:
    """Whether processes start and stop at no instant: what they lead to then comes later."""
    timing = world.plan.timing
    lengths = [timing[name] for name in ("resource_online", "resource_offline", "pending_timeout")]
    stated = [name for name, each in world.plan.resources.items() if "PendingTimeout" in each.properties]
    return all(_takes_time(length) for length in lengths) and all(
        of_resource(world.plan, name, "PendingTimeout") > 0 for name in stated
    )


def _takes_time(length: Span) -> bool:
    return (length.low if isinstance(length, Window) else length) > 0


def touches(world: World, operation: Operation, effect: Any) -> Touched | None:
    """What the operation touches when it goes on after this effect; None: perhaps everything."""
    cluster = world.cluster
    match operation:
        case BringOnline(resource=name) | TakeOffline(resource=name) if name not in cluster.resources:
            return None
        case BringOnline(resource=name):
            return _brought_online(world, name, effect)
        case TakeOffline(resource=name):
            return _taken_offline(world, name, effect)
        case HearNode(node=node, missed=missed) if isinstance(effect, AwaitBeat):
            if cluster.losses or cluster.plan.reports_networks or cluster.outcasts(node):
                return None
            most = max(REPORTED, cluster.plan.timing.counts["heartbeats_missed"])
            # However many beats have passed together: the most that can have been counted.
            now = counted(missed, cluster.silent(node), most, most)
            if any(may_regroup(cluster, listener, node, now) for listener in cluster.listeners(node)):
                return None
            return Touched(frozenset({MEMBERSHIP}), frozenset({f"heartbeats of {node}"}))
        case LetFailureLapse(resource=name):
            return Touched(frozenset(), frozenset({f"failures of {name}"}))
        case Flush(node=node):
            # Whoever writes a registry when it goes on also reads an image, or is not listed here.
            return Touched(frozenset({DISK}), frozenset({f"flushed registry of {node}"}))
        case RunStep(index=index) if isinstance(effect, AwaitUntil):
            return _command_ended(world, index)
        case RenewReservation(node=node) | WatchWitness(node=node) if isinstance(effect, AwaitBeat):
            if cluster.owns_quorum(node):
                return None
            return Touched(frozenset({MEMBERSHIP}), frozenset({f"{type(operation).__name__} of {node}"}))
    return None


def _command_ended(world: World, index: int) -> Touched | None:
    """The step's last command says how all is, and the next step begins to wait, unless it follows at once."""
    act = world.steps[index].act
    if not isinstance(act, Do) or len(act.commands) > 1:
        return None
    following = [step.when for step in world.steps[index + 1 : index + 2]]
    if any(isinstance(when, After) and not _takes_time(when.delay) for when in following):
        return None
    return Touched(frozenset({MEMBERSHIP, *world.cluster.resources}), frozenset({STEPS}))


def _brought_online(world: World, name: str, effect: Any) -> Touched | None:
    """Started, it is online, and polled from now on. Else it brings what it needs, restores its keys, and starts."""
    cluster = world.cluster
    if isinstance(effect, StartProcess):
        seen = cluster.resources[name]
        return _touched({name}) if seen.process and not seen.hung else None
    if not isinstance(effect, Await):
        return None
    needs = cluster.all_dependencies(name)
    if not all(cluster.resources[need].wanted for need in needs):
        return None  # whether it brings them along is a choice
    return _touched({name, *needs, *_on_disk(world, (name, *needs))})


def _taken_offline(world: World, name: str, effect: Any) -> Touched | None:
    """Stopped, it saves its keys and is offline. Else it takes offline what depends on it, and stops."""
    cluster = world.cluster
    dependents = cluster.all_dependents(name)
    if isinstance(effect, StopProcess):
        on_disk = _on_disk(world, (name,))
        retried = bool(world.clock.flights.under(engine.AwaitRetry))
        if cluster.resources[name].hung or (on_disk and (retried or world.plan.policy is not Policy.OVERWRITE)):
            return None
        return _touched({name, *on_disk})
    if not isinstance(effect, Await):
        return None
    if isinstance(effect.condition, Settled):
        return _touched({name, *dependents})
    return _touched({name}, dependents)


def _touched(writes: Iterable[str], reads: Iterable[str] = ()) -> Touched:
    return Touched(frozenset({MEMBERSHIP, *reads}), frozenset(writes))


def _on_disk(world: World, names: Iterable[str]) -> tuple[str, ...]:
    """The disk, if one of the resources has checkpoints by any copy of the database."""
    roots = (world.database.root, *(copy.root for copy in world.database.copies.values()))
    return (DISK,) if any(database.listed(world.plan, root, name) for name in names for root in roots) else ()
