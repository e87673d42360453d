"""Make the detection of a silent node a single timer, whether the node has crashed, is frozen or is cut off.

A run batches the heartbeats that only count, but leaves out the last of them. `Detection` batches that one too, and
every count is moved back into the batch, so that runs which have counted for different times are in one state.

Holds:    each regroup starts at the same time as before. When a silence ends, its counts are dropped at once instead of
          at the next beat, so they are missing if the node falls silent again before that beat. It cannot after a
          crash, because no failure remains. After a freeze or a partition, every new silence may be detected early.
Never:    used for a run that is reported, because the skipped beats can take part in ties, whose choices are numbered.
"""

from typing import ClassVar

from msgspec.structs import replace

from failsim.cluster.conditions import HeartbeatMatters, stays_unwatched
from failsim.cluster.effects import Operation
from failsim.cluster.membership import GoOn, HearNode
from failsim.cluster.network import Missed
from failsim.cluster.state import ClusterState
from failsim.driver.core.beats import BeatSeries
from failsim.driver.core.pending_effects import PendingEffect
from failsim.driver.core.world import World
from failsim.explore.checker.path import SymbolicPath
from failsim.explore.checker.recovery.stages import SEPARATIONS, is_separated, list_failures
from failsim.explore.checker.symbolic_time import InexactTimeError
from failsim.scenario.model import Fault


class Detection(HearNode):
    """A failure detector whose next wait ends with the beat that reaches the threshold."""

    def touches(self, world: World) -> frozenset[str]:
        return world.everything_at(None)


class ThresholdReached(HeartbeatMatters):
    UNBATCHED: ClassVar[int] = 1

    def count_now(self, before: ClusterState, after: ClusterState, batch: int) -> int:
        return super().count_now(before, after, batch) if after.silent(self.node) else 0


def skip_counting(world: World, path: SymbolicPath | None = None) -> None:
    """Batch all beats that only count. Without a `path`, add no runs: the caller only looks for their state."""
    waiting = [
        flight
        for flight in world.clock.flights
        if isinstance(flight.condition, HeartbeatMatters)
        and (not flight.parked or isinstance(flight.running.operation, Detection))
    ]
    if not waiting or list_failures(world):
        return
    separations = sum(isinstance(step.act, Fault) and step.act.kind in SEPARATIONS for step in world.steps)
    if separations > 1:
        return  # one can end while another lasts
    cluster = world.cluster
    has_healed = bool(separations) and not is_separated(cluster)

    for flight in waiting:
        node = flight.running.subject
        if cluster.silent(node):
            if type(flight.running.operation) is HearNode and _batch(world, flight) and has_healed and path:
                _detect_early(world, flight, path)
        elif (separations or not cluster.is_up(node)) and not cluster.outcasts(node):
            _restart(world, flight, HearNode, HeartbeatMatters, ())
            flight.parked, flight.matters, flight.counting = True, False, 0
        elif flight.counting == 0 and isinstance(flight.running.operation, Detection):
            _restart(world, flight, HearNode, HeartbeatMatters, ())  # its next beat only stops a removed node


def end_abandoned_regroups(world: World) -> None:
    """End the arbitration of a side whose nodes have all left its view. It could only notice a later freeze."""
    cluster = world.cluster

    def is_abandoned(operation: Operation) -> bool:
        return isinstance(operation, GoOn) and not any(
            cluster.nodes[node].view.has_membership_of(operation.view) for node in operation.nodes
        )

    # One that has installed the next view is past its last wait.
    if any(map(is_abandoned, world.operations)) and not list_failures(world):
        world.kill(is_abandoned)


def _batch(world: World, flight: PendingEffect) -> bool:
    """Move the beats that all links have counted back into the batch. Return False if no beat can be batched."""
    cluster, counted = world.cluster, flight.condition
    assert isinstance(counted, HeartbeatMatters)
    counts = dict.fromkeys(cluster.silent(counted.node), 0)
    if not all(link in counts or stays_unwatched(cluster, link) for link, _ in counted.missed):
        return False
    counts |= {link: count for link, count in counted.missed if link in counts}
    shared = min(counts.values())
    missed = tuple((link, count - shared) for link, count in counts.items() if count > shared)
    counting = ThresholdReached(counted.node, missed, counted.most).only_count(cluster)
    if counting < max(1, shared):  # the threshold has been reached
        return False

    _restart(world, flight, Detection, ThresholdReached, missed)
    interval = world.beats.interval_of(("heartbeat", counted.node))
    flight.first, flight.counting = flight.first - shared * interval, counting
    flight.due = flight.first + counting * interval
    return True


def _detect_early(world: World, flight: PendingEffect, path: SymbolicPath) -> None:
    """Let the count start from any number. The listeners must regroup together, whichever of them has kept a count."""
    cluster, name = world.cluster, ("heartbeat", flight.running.subject)
    listeners = (cluster.nodes[node] for node in cluster.listeners(flight.running.subject))
    if len({(each.view, each.stage) for each in listeners}) > 1:
        raise InexactTimeError("the nodes may have counted different numbers of heartbeats")
    old = world.beats._series[name]
    due: int = path.ends(path.draw("detection", 1, (flight.counting + 1) * old.interval))  # type: ignore[assignment]
    flight.first, flight.due = due - flight.counting * old.interval, due
    world.beats._series[name] = BeatSeries(due, old.interval, old.rank)


def _restart(
    world: World, flight: PendingEffect, kind: type[HearNode], condition: type[HeartbeatMatters], missed: Missed
) -> None:
    """Replace the waiting operation by one that has these counts."""
    running, counted = flight.running, flight.condition
    assert isinstance(counted, HeartbeatMatters)
    world.clock.flights.remove(running.number)
    del world.operations.numbers[running.operation]

    running.operation, running.live = kind(None, counted.node, missed), None
    flight.condition = condition(counted.node, missed, counted.most)
    flight.effect = replace(flight.effect, condition=flight.condition)
    world.operations.numbers[running.operation] = running.number
    world.clock.flights.add(flight)
