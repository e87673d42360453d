"""Tracks which replicas of an availability group are synchronized, and so can be failover targets (fact 222).

Assumed: a replica misses changes whenever its engine or its Cluster service is down while the primary runs.
"""

from collections.abc import Iterable

from failsim.cluster import state
from failsim.cluster.components.copies import Replica, Resynchronize
from failsim.driver.core.assumptions import add_notes
from failsim.driver.core.copies import mark, warn_if_recent
from failsim.driver.core.world import World
from failsim.history import events
from failsim.history.notes import warn_of_forced_failover
from failsim.history.replica_modes import Failover


def disconnect_replica(world: World, node: str, resource: str) -> None:
    """Process the stop of a replica's engine or Cluster service."""
    owner = world.cluster.owner(resource)
    if node == owner or (world.cluster.has_primary(resource) and world.cluster.answers(owner)):
        mark(world, Replica(resource, node), is_synchronized=False)
    operation = Resynchronize(None, Replica(resource, node))
    world.kill(lambda running: running == operation)
    world.start(operation, ())


def set_engine(world: World, node: str, resource: str, *, runs: bool) -> None:
    """Record whether the replica's engine runs."""
    group = world.plan.resources[resource].group
    stopped = set(world.cluster.groups[group].stopped_replicas)
    stopped = stopped - {node} if runs else stopped | {node}
    world.changed(state.with_group(world.cluster, group, stopped_replicas=tuple(sorted(stopped))))
    if world.cluster.synchronizes_at_once(node, resource):
        mark(world, Replica(resource, node), is_synchronized=True)


def change_primary(world: World, node: str, group: str, because: tuple[int, ...]) -> None:
    """The node is about to get the group. If that had to be forced, suspend all other copies (fact 228)."""
    record = world.cluster.groups[group]
    if (record.attended or record.forced_to == node) and world.cluster.failover_to(node, group) is Failover.FORCED:
        world.emit(events.ForcedFailover, node, because, group=group, can_lose_data=node != record.owner)
        _set_suspended(world, group, ((other, "") for other in world.plan.nodes if other != node))
        world.changed(state.with_group(world.cluster, group, resolving=False))
        if node != record.owner:
            add_notes(world, warn_of_forced_failover(group, node))
    elif node != record.owner:
        for name in filter(world.plan.availability_groups.__contains__, world.plan.groups[group].resources):
            if world.cluster.synchronizes_at_once(node, name):
                mark(world, Replica(name, node), is_synchronized=True)
            warn_if_recent(world, Replica(name, node))


def set_data_movement(world: World, node: str, group: str, database: str, *, suspends: bool) -> None:
    """Suspend or resume one copy (fact 230). Assumed: after a forced failover, it stands for all on its replica."""
    before = world.cluster
    copies = set(before.groups[group].suspended)
    _set_suspended(world, group, copies | {(node, database)} if suspends else copies - {(node, database), (node, "")})
    start_catching_up(world, before)


def start_catching_up(world: World, before: state.ClusterState) -> None:
    """A replica that was suspended or asynchronous `before`, and no longer is, must first become synchronized."""
    for name in filter(before.plan.availability_groups.__contains__, world.plan.availability_groups):
        group = world.plan.resources[name].group
        for node in world.plan.nodes:
            if world.cluster.can_synchronize(node, group) and not before.can_synchronize(node, group):
                mark(world, Replica(name, node), is_synchronized=False)
                disconnect_replica(world, node, name)


def _set_suspended(world: World, group: str, copies: Iterable[tuple[str, str]]) -> None:
    suspended = tuple(sorted(copies))
    before, after = dict(world.cluster.groups[group].suspended), dict(suspended)
    for node in sorted(before.keys() ^ after.keys()):
        world.emit(events.DataMovement, node, group=group, suspended=node in after)
    world.changed(state.with_group(world.cluster, group, suspended=suspended))
