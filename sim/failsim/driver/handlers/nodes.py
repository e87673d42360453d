"""Nodes that crash, stop, stand still and wake, and who takes what they leave.

A node that goes down takes its operations with it: nothing is sent to them any more.

Holds:   nothing is saved by a node that goes; one that stood still finds at once that the others went on without it.
Facts:   fact 44 (an owner that is challenged off its disk), 79 (a slow owner), 81 (what dies with the service).
"""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from failsim.checkpoint import effects as engine
from failsim.checkpoint.effects import Checkpoint
from failsim.checkpoint.engine import OWN_SOURCE, SOURCE, STORE_DAMAGED
from failsim.checkpoint.policy import HIVE
from failsim.checkpoint.store import Contested, Tenure
from failsim.cluster import state
from failsim.cluster.membership import QUORUM_LOST, QUORUM_LOST_TEXT, RESERVATION_LOST, RenewLate, TakeGroup
from failsim.cluster.state import Cluster, NodeState, Stage, State, View
from failsim.driver.core.ground import UnreachableError
from failsim.driver.core.recorder import error_code
from failsim.driver.core.world import DiskReported, Notices, World
from failsim.driver.handlers import membership, updates
from failsim.driver.handlers.node_registries import Flush
from failsim.history import events
from failsim.history.events import Trigger
from failsim.registry import KeyTree
from failsim.scenario.model import FaultKind


def stop_service(world: World, node: str, because: tuple[int, ...], *, known: bool) -> None:
    """The cluster service of a node is gone; whatever it hosted is gone with it, and nothing is saved.

    A node that leaves unannounced has to be missed by the others first. Its reservation of the quorum disk stays until
    somebody breaks it; one that leaves in order releases it (KB 309186; fact 77).
    """
    if world.cluster.nodes[node].state is NodeState.DOWN:
        return
    down = world.emit(events.NodeState, node, because, state=NodeState.DOWN)
    if world.cluster.nodes[node].frozen and node in world.late:
        world.late[node][1].extend(_on_their_way(world, node))
    world.kill(lambda operation: operation.host == node and not isinstance(operation, Flush))
    world.machines[node].stop_service()
    updates.departed(world, node)
    world.claims = {place: key for place, key in world.claims.items() if world.cluster.owner(place[0]) != node}
    owned = world.cluster.quorum_owner == node
    cluster = _end_resources(world, _gone(world.cluster, node), node, (down,))
    if owned:
        world.emit(events.QuorumOwner, None, (down,), owner=None)
        world.disk.owner = ""
        cluster = replace(cluster, quorum_owner=None, reserved_by=None if known else cluster.reserved_by)
    if not cluster.members():
        cluster = replace(cluster, view=replace(cluster.view, members=()))
    if not known:
        world.changed(cluster, (down,))
        if not cluster.members():
            updates.missed(world, (down,))
        return
    world.changed(cluster)
    if node in cluster.view.members:
        _take_over(world, node, owned, (down,))


def _gone(cluster: Cluster, node: str) -> Cluster:
    """The cluster when the node's service is gone: it has no view, and is on no way to one."""
    known = cluster.nodes[node].view
    view = View(known.epoch, votes=known.votes)
    cluster = state.with_node(cluster, node, state=NodeState.DOWN, view=view, stage=Stage.STABILIZED, waits=False)
    forming = tuple(each for each in cluster.forming if each != node)
    for name, group in cluster.groups.items():
        if group.owner == node:
            cluster = state.with_group(cluster, name, moving=False)
    return replace(cluster, forming=forming)


def freeze(world: World, node: str, because: tuple[int, ...]) -> None:
    """Nothing on the node moves any more: it sends no heartbeat, renews no reservation, and does not know it."""
    if not world.cluster.is_up(node) or world.cluster.nodes[node].frozen:
        return
    if world.cluster.quorum_owner == node:
        world.late[node] = (world.disk.tenure, [])
    world.changed(state.with_node(world.cluster, node, frozen=True), because)


def thaw(world: World, node: str, because: tuple[int, ...]) -> None:
    """The node goes on where it stood; where the others went on without it, it finds that out at once (fact 79)."""
    if not world.cluster.nodes[node].frozen:
        return
    up = world.cluster.is_up(node)
    world.changed(state.with_node(world.cluster, node, frozen=False))
    tenure, late = world.late.pop(node, (None, []))
    if not up:
        if tenure is not None:
            for checkpoint, tree in late:
                _land_late(world, node, tenure, checkpoint, tree, because)
        text = "The node was not part of the cluster any more when it went on; its Cluster service stopped."
        world.log_event(node, because, SOURCE, RESERVATION_LOST, text)
    held, world.held = world.held, []
    for running, flight, answer in held:
        if running.operation.host != node:
            world.held.append((running, flight, answer))
        elif running.number in world.running:
            if flight is None:
                world.proceed(running, answer)
            else:
                world.land(flight)
    if up:
        world.start(RenewLate(None, node), because)


def _on_their_way(world: World, node: str) -> Iterator[tuple[Checkpoint, KeyTree]]:
    """The images that had left the node when it froze."""
    held = (flight for _, flight, _ in world.held if flight is not None and isinstance(flight.effect, engine.SaveImage))
    for flight in (*world.clock.flights.under(engine.SaveImage), *held):
        if flight.running.operation.host == node:
            yield flight.effect.checkpoint, flight.effect.tree


def _land_late(
    world: World, node: str, tenure: Tenure, checkpoint: Checkpoint, tree: KeyTree, because: tuple[int, ...]
) -> None:
    """A write that had left the node before it stood still reaches the disk, which has another owner by now."""
    error = world.disk.save_late(checkpoint, tree, node, tenure)
    world.emit(
        events.SaveFailed,
        node,
        because,
        resource=checkpoint.resource,
        key=checkpoint.key,
        version=world.disk.next_version(checkpoint),
        trigger=Trigger.CHANGE,
        error=error_code(error),
    )


def lost(world: World, gone: UnreachableError) -> None:
    """A node, or its cluster service alone, was found gone: that was a fault, whoever made it."""
    assert world.is_news(gone), f"{gone.node} received a request although it is down"
    kind = FaultKind.STOP_SERVICE if gone.service else FaultKind.CRASH
    because = (world.emit(events.Fault, gone.node, fault=kind, parameters={"found": "gone"}),)
    if gone.service:
        stop_service(world, gone.node, because, known=False)
    else:
        crash(world, gone.node, because)


def crash(world: World, node: str, because: tuple[int, ...]) -> None:
    """A power loss: the node's service and processes are gone, its registry is what was flushed."""
    if not world.cluster.nodes[node].system:
        return
    machine, ledger = world.machines[node], world.recorder.ledger
    machine.lose_power()
    stop_service(world, node, because, known=False)
    world.kill(lambda operation: operation.host == node)
    left = machine.on_disk.without_key(HIVE)
    if left != ledger.nodes[node].tree.without_volatile() and left != ledger.flushed[node].tree:
        raise AssertionError(f"the disk of {node} contains data that was never flushed")
    if left != ledger.nodes[node].tree:
        world.emit(events.HiveReverted, node, because, to="flush")
    world.by_hand = frozenset(each for each in world.by_hand if each[0] != node)
    for playing in world.scripts.values():
        playing.gone = playing.gone or playing.node == node
    world.late.pop(node, None)
    world.changed(state.with_node(world.cluster, node, system=False, frozen=False))


def _take_over(world: World, node: str, owned: bool, because: tuple[int, ...]) -> None:
    """A node left by itself: the members take what it still owned, if they can reach the quorum disk."""
    members = [member for member in world.cluster.active() if state.hears_of(world.cluster, member, node)]
    if not members:
        return
    if not membership.may_go_on_without(world.cluster, tuple(members)):
        _lose_quorum(world, tuple(members), because)
        return
    if owned and not world.disk.offline:
        membership.take_quorum(world, members[0], because)
    because = (membership.settle(world, state.with_departure(world.cluster, node), because),)
    if not world.disk.offline:
        for name, group in world.cluster.groups.items():
            if group.owner == node:
                world.start(TakeGroup(None, name, node), because)


def _lose_quorum(world: World, members: tuple[str, ...], because: tuple[int, ...]) -> None:
    """Those who are left have no majority any more, and stop."""
    for node in members:
        told = world.log_event(node, because, SOURCE, QUORUM_LOST, QUORUM_LOST_TEXT)
        stop_service(world, node, (told,), known=False)


def _heed_disk(world: World, reported: DiskReported) -> None:
    """Log what the store has found; an owner that somebody else's claim has put out stops its service (fact 44)."""
    while world.disk.reports:
        report = world.disk.reports.pop(0)
        match report.what:
            case str(damage):
                world.log_event(report.node, reported.because, OWN_SOURCE, STORE_DAMAGED, f"Quorum disk: {damage}.")
            case Contested(by=rival, epoch=epoch):
                text = (
                    "Ownership of the quorum disk has been unexpectedly lost by this node: "
                    f"{rival} {f'claims it in epoch {epoch}' if epoch else 'has reserved it'}."
                )
                told = world.log_event(report.node, reported.because, SOURCE, RESERVATION_LOST, text)
                try:
                    stop_service(world, report.node, (told,), known=True)
                except UnreachableError as gone:  # whoever was to have the disk next
                    lost(world, gone)


def _end_resources(world: World, cluster: Cluster, node: str, because: tuple[int, ...]) -> Cluster:
    for name, resource in cluster.resources.items():
        if name in cluster.nodes[node].clings:
            world.emit(events.ProcessEnded, node, because, resource=name, reason="killed")
        if cluster.owner(name) != node:
            continue
        if resource.process:
            world.emit(events.ProcessEnded, node, because, resource=name, reason="killed")
        if resource.state is not State.OFFLINE:
            world.emit(events.ResourceState, node, because, resource=name, state=State.OFFLINE)
        cluster = state.with_resource(cluster, name, state=State.OFFLINE, process=False, hung=False, failures=())
    return state.with_node(cluster, node, clings=())


NOTICES: Notices = {UnreachableError: lost, DiskReported: _heed_disk}
"""What follows from what the loop of operations meets."""
