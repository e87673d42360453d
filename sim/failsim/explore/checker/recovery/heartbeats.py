"""Turns the detection of a silent node into a single timer, so that a search can merge more runs.

A node is *silent* while its heartbeats are expected but cannot arrive, because it has crashed, is frozen or is cut off.
Its *failure detector* (`HearNode`) counts the missed heartbeats on each link. At the threshold, a *listener* (a node
that expects them) starts a *regroup*, in which the nodes agree on the new members.

Most ticks of the detector only increment the counts, so a run waits for a whole *batch* of them at once
(`driver.core.ticks`). Even so, runs with different counts are in different states. This module makes them equal:

1. The batch extends up to the tick that reaches the threshold. An ordinary run also stops at the tick before it.
2. The ticks that were already counted move back into the batch. With a threshold of 20, "5 missed, and 15 to come"
   becomes "0 missed, and 20 to come, starting 5 ticks earlier".

Invariant: each regroup starts at the same time as without this module. When a silence ends, its counts are dropped at
           once instead of at the next tick, so they would be missing if the node fell silent again before that tick.
           After a crash it cannot, because this applies only when no node failure is still to come. After a freeze or
           a partition it can, so every new silence may then be detected early, which only adds runs.
Never:     used for a run that is reported. The skipped ticks can take part in ties, whose choices are numbered, so a
           replay would apply those choices to other ties.
"""

from typing import ClassVar

from msgspec.structs import replace

from failsim.cluster.conditions import HeartbeatMatters, stays_unwatched
from failsim.cluster.effects import Operation
from failsim.cluster.membership import GoOn, HearNode
from failsim.cluster.network import Missed
from failsim.cluster.state import ClusterState
from failsim.driver.core.pending_effects import PendingEffect
from failsim.driver.core.ticks import TickSeries
from failsim.driver.core.world import World
from failsim.explore.checker.path import SymbolicPath
from failsim.explore.checker.recovery.stages import SEPARATIONS, is_separated, list_failures
from failsim.explore.checker.symbolic_time import InexactTimeError
from failsim.scenario.model import Fault


class Detection(HearNode):
    """A failure detector whose next wait ends with the tick that reaches the threshold."""

    def touches(self, world: World) -> frozenset[str]:
        # Its tick can start a regroup, so it is not independent of other operations, whatever the counts are.
        return world.everything_at(None)


class ThresholdReached(HeartbeatMatters):
    """The condition that a `Detection` waits for."""

    UNBATCHED: ClassVar[int] = 1  # only the tick that reaches the threshold

    def count_now(self, before: ClusterState, after: ClusterState, batch: int) -> int:
        # If the silence has ended, the elapsed ticks are dropped instead of counted.
        return super().count_now(before, after, batch) if after.silent(self.node) else 0


def skip_counting(world: World, path: SymbolicPath | None = None) -> None:
    """Give each silent node a single timer, and clear the counts of nodes that are no longer silent.

    With a `path`, this also adds the runs in which a silence is detected early. A caller that only looks up the state
    of existing runs passes none.
    """
    # The waits of the failure detectors, except ordinary ones that are idle.
    waiting = [
        pending
        for pending in world.clock.pending
        if isinstance(pending.condition, HeartbeatMatters)
        and (not pending.parked or isinstance(pending.running.operation, Detection))
    ]
    if not waiting or list_failures(world):
        return
    # A separation is a freeze or a partition: the node keeps its state, and can be heard again.
    separations = sum(isinstance(step.act, Fault) and step.act.kind in SEPARATIONS for step in world.steps)
    if separations > 1:
        return  # one can end while another lasts, and `has_healed` would miss that
    cluster = world.cluster
    has_healed = bool(separations) and not is_separated(cluster)

    for pending in waiting:
        node = pending.running.subject
        if cluster.silent(node):
            if type(pending.running.operation) is HearNode and _extend_batch(world, pending) and has_healed and path:
                _allow_early_detection(world, pending, path)
        elif (separations or not cluster.is_up(node)) and not cluster.outcasts(node):
            # The next tick would only clear the counts, so do that now, and let the detector idle.
            _replace_detector(world, pending, HearNode, HeartbeatMatters, ())
            pending.parked = True
            pending.matters = False
            pending.counting = 0
        elif pending.counting == 0 and isinstance(pending.running.operation, Detection):
            # The next tick can only tell a removed node of its removal (`outcasts`), as an ordinary detector does.
            _replace_detector(world, pending, HearNode, HeartbeatMatters, ())


def end_abandoned_regroups(world: World) -> None:
    """End each side of a regroup (`GoOn`) whose nodes have all moved on to another membership.

    Such an operation could only notice a later freeze. If no node failure is to come, it only keeps states apart.
    """
    cluster = world.cluster

    def is_abandoned(operation: Operation) -> bool:
        return isinstance(operation, GoOn) and not any(
            cluster.nodes[node].view.has_membership_of(operation.view) for node in operation.nodes
        )

    # An operation that has itself installed the next membership never waits again, so it is not found here.
    if any(map(is_abandoned, world.operations)) and not list_failures(world):
        world.kill(is_abandoned)


def _extend_batch(world: World, pending: PendingEffect) -> bool:
    """Replace an ordinary detector by a `Detection`. Return False, and change nothing, if that is not possible."""
    cluster = world.cluster
    old_condition = pending.condition
    assert isinstance(old_condition, HeartbeatMatters)
    counts = dict.fromkeys(cluster.silent(old_condition.node), 0)
    if not all(link in counts or stays_unwatched(cluster, link) for link, _ in old_condition.missed):
        return False  # a link that is no longer silent has a count, which could still matter
    counts |= {link: count for link, count in old_condition.missed if link in counts}
    shared = min(counts.values())  # the ticks that every link has missed, which move back into the batch
    missed = tuple((link, count - shared) for link, count in counts.items() if count > shared)
    counting = ThresholdReached(old_condition.node, missed, old_condition.most).only_count(cluster)
    if counting < max(1, shared):  # the new batch is empty, or the threshold has already been reached
        return False

    _replace_detector(world, pending, Detection, ThresholdReached, missed)
    interval = world.ticks.interval_of(("heartbeat", old_condition.node))
    pending.first -= shared * interval  # the time of the batch's first tick
    pending.counting = counting  # the number of ticks in the batch
    pending.due = pending.first + counting * interval
    return True


def _allow_early_detection(world: World, pending: PendingEffect, path: SymbolicPath) -> None:
    """Let a `Detection` end at any time up to its full length, as if an earlier silence had left any count.

    That covers every run only if all listeners would regroup together, whichever of them has kept a count.
    Otherwise, raise InexactTimeError.
    """
    cluster = world.cluster
    name = "heartbeat", pending.running.subject
    listeners = (cluster.nodes[node] for node in cluster.listeners(pending.running.subject))
    if len({(each.view, each.stage) for each in listeners}) > 1:
        raise InexactTimeError("the nodes may have counted different numbers of heartbeats")
    old = world.ticks._series[name]
    due: int = path.ends(path.draw("detection", 1, (pending.counting + 1) * old.interval))  # type: ignore[assignment]
    pending.first = due - pending.counting * old.interval
    pending.due = due
    world.ticks._series[name] = TickSeries(due, old.interval, old.rank)  # later ticks count from that time


def _replace_detector(
    world: World, pending: PendingEffect, kind: type[HearNode], condition: type[HeartbeatMatters], missed: Missed
) -> None:
    """Replace a waiting detector in place by one of this kind, with the counts `missed`. Its due time stays.

    The world indexes the effect and the operation, so both are removed before the change and added again after it.
    """
    running = pending.running
    old_condition = pending.condition
    assert isinstance(old_condition, HeartbeatMatters)
    world.clock.pending.remove(running.number)
    del world.operations.numbers[running.operation]

    running.operation = kind(None, old_condition.node, missed)
    running.live = None  # the generator is rebuilt from the new operation when it resumes
    pending.condition = condition(old_condition.node, missed, old_condition.most)
    pending.effect = replace(pending.effect, condition=pending.condition)
    world.operations.numbers[running.operation] = running.number
    world.clock.pending.add(pending)
