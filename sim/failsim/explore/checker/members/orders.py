"""Skip equivalent orders of the membership events of one instant.

When a site fails or is cut off, all its nodes miss their last heartbeat at once. The order matters only for which side
regroups first.

Invariant: a skipped order has the same outcomes as one that is tried.
Proof:     if `_has_whole_sides`, each side stops or installs its view as a whole during this instant. So no link falls
           silent or recovers: a link can only cease to be watched. A heartbeat then has two effects.
           1. It counts the silent links. The order decides only whether it also counts those that are about to be
              dropped. The next tick clears those counts, before a node can have started and joined again.
           2. It starts regroups. A side regroups at most once, because its new view has no silent member. A heartbeat
              that would start none now is thus independent of all else, and two that would start the same can swap.
           A non-member cannot depart at this instant, so the expiry of its earlier departure is independent too.
"""

from collections.abc import Sequence

from failsim.cluster.conditions import may_regroup
from failsim.cluster.effects import Sleep
from failsim.cluster.membership import GoOn, HearNode, Regroup, RenewReservation, TakeGroup, WatchWitness, most_missed
from failsim.cluster.network import count_missed
from failsim.cluster.node import Boot
from failsim.cluster.profile import longest, shortest
from failsim.cluster.quarantine import LetDepartureLapse
from failsim.cluster.quorum import MayRestart
from failsim.cluster.records import Mode, NodeStatus, Stage
from failsim.cluster.state import ClusterState
from failsim.driver.core.pending_effects import PendingEffect
from failsim.driver.core.world import World
from failsim.driver.execution.steps import AwaitFaultEnd, AwaitStep, RunStep

BY_SIDE = (HearNode, GoOn, TakeGroup, RenewReservation, WatchWitness, LetDepartureLapse)
"""Operations that stop all nodes of a whole side, or none. So does everything that they start or wake."""


def drop_equivalent(world: World, tied: Sequence[PendingEffect], possible: Sequence[int]) -> Sequence[int]:
    """Return those of the `possible` indexes that must still be tried first. The first one always remains."""
    if len(possible) == 1 or _are_all_booting(world):
        return possible[:1]
    if not _is_undisturbed(world) or not _has_whole_sides(world):
        return possible
    first_by_effect: dict[object, int] = {}
    for index in possible:
        if effect := _describe_effect(world.cluster, tied[index]):
            first_by_effect.setdefault(effect, index)
        elif not first_by_effect:
            return [index]
    return list(first_by_effect.values())


def _are_all_booting(world: World) -> bool:
    """Return whether nodes only launch their Cluster services at this instant, which wakes no other operation."""
    for pending in world.clock.ready:
        if not isinstance(pending.running.operation, Boot) or pending.effect != Sleep(
            "node_boot", pending.running.subject
        ):
            return False
    is_watched = any(isinstance(pending.condition, MayRestart) for pending in world.clock.pending)
    return (
        not (is_watched or world.scripts or world.plan.witness_host)
        and shortest(world.plan.timing["service_start"]) > 0
    )


def _describe_effect(cluster: ClusterState, pending: PendingEffect) -> object:
    """Return a value that is equal for operations that can swap, and false for one that is independent of all."""
    match pending.running.operation:
        case HearNode(node=node, missed=missed):
            missed = count_missed(missed, cluster.silent(node), most_missed(cluster.plan), pending.counting + 1)
            return tuple(other for other in cluster.listeners(node) if may_regroup(cluster, other, node, missed))
        case LetDepartureLapse(node=node) if node not in cluster.view.members and not cluster.runs(node):
            return None
    return pending


def _is_undisturbed(world: World) -> bool:
    """Return whether no step, update or lost heartbeat can single out a node at this instant, and joins take time."""
    if not all(isinstance(pending.running.operation, BY_SIDE) for pending in world.clock.ready):
        return False
    cluster = world.cluster
    timing = world.plan.timing
    if not cluster.counts_votes or cluster.losses or world.plan.clocks or world.scripts or world.database.underway:
        return False
    return shortest(timing["service_start"]) > longest(timing["heartbeat"]) and all(
        isinstance(pending.effect, AwaitStep | AwaitFaultEnd)
        for pending in world.clock.pending
        if isinstance(pending.running.operation, RunStep | Regroup)
    )


def _has_whole_sides(world: World) -> bool:
    """Return whether the running nodes form sides that hear only themselves, and that are at one point of a regroup."""
    cluster = world.cluster
    active = tuple(filter(cluster.is_active, cluster.nodes))
    sides = {node: tuple(other for other in active if cluster.hears(node, other)) for node in active}
    if any(record.frozen or record.state is NodeStatus.JOINING for record in cluster.nodes.values()):
        return False
    for node, side in sides.items():
        own = cluster.nodes[node]
        first = cluster.nodes[side[0]]
        if own.leaving or own.mode is not Mode.NORMAL or (own.view, own.stage) != (first.view, first.stage):
            return False
        if any(sides[other] != side for other in side) or cluster.outcasts(node):
            return False
    regrouping = (operation for operation in world.operations if isinstance(operation, GoOn))
    return all(
        operation.still_at(cluster, stage) in ((), *sides.values()) for operation in regrouping for stage in Stage
    )
