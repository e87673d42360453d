"""When a cluster has come to rest: nothing is under way any more that would move anything in it.

What only waits to be woken is at rest, and so is a beat that would find all well. Timers that go on for ever, or for
days, change nothing by themselves: a failure that lapses, a registry that is written to its own disk, a save that is
tried again in vain.
"""

from __future__ import annotations

from failsim.checkpoint import effects as engine
from failsim.cluster import effects
from failsim.cluster.membership import HearNode, WatchWitness
from failsim.cluster.resource import LetFailoverLapse, LetFailureLapse
from failsim.driver.core.flights import Flight
from failsim.driver.core.world import World
from failsim.driver.execution.steps import TakeUp
from failsim.driver.handlers.database_disk import AwaitInterval
from failsim.driver.handlers.node_registries import Flush
from failsim.registry import physical


def at_rest(world: World) -> bool:
    """Whether everything that somebody would wait for is over. Steps that have not begun do not count."""
    return not world.clock.ready and not any(_moves(world, flight) for flight in world.clock.flights)


def _moves(world: World, flight: Flight) -> bool:
    """Whether something would happen in the cluster once this is over."""
    if not flight.on_disk and (flight.parked or not flight.matters):
        return False
    match flight.running.operation:
        case LetFailureLapse() | LetFailoverLapse() | Flush():
            return False
        case HearNode():
            return not world.cluster.losses  # else one or the other is missed for ever
        case WatchWitness() if isinstance(flight.effect, effects.Sleep):
            return world.cluster.witness_there
        case _:
            pass
    match flight.effect:
        case TakeUp() | AwaitInterval() | effects.AwaitHour():
            return False
        case engine.AwaitRetry(checkpoint=checkpoint):
            host = flight.running.operation.host
            assert host is not None, f"{flight.running.operation} saves on no node"
            there = world.machines[host].registry.root.at(physical(checkpoint.key)) is not None
            return there and not world.disk.offline and not world.disk.refuses
        case _:
            return True
