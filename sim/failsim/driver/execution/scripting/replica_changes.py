"""Records which replicas of an availability group a script changes, for `judge.findings.uneven_nodes` (fact 258)."""

from fnmatch import fnmatchcase
from typing import NamedTuple

from failsim.commands.arguments import find_name
from failsim.driver.core.world import World
from failsim.history.instance_changes import CREATE, DROP, UNKNOWN, InstanceChange, InstanceCopy, ReplicaChange
from failsim.scenario.script_protocol import Note
from failsim.sql_server.instance import DEFAULT_INSTANCE, split_server_name
from failsim.windows.filesystem import FileSystem


class _Server(NamedTuple):
    """As in `ReplicaChange`."""

    node: str | None
    instance: str


def record_replica_changes(world: World, note: Note) -> None:
    """Record the nodes on which the note's command changes an instance."""
    ledger = world.ledger
    for each in note.changes:
        if world.plan.clustered_replicas and _is_other_instance(world, each.server):
            continue
        for server in _list_covered(world, _find_server(world, each.server, note.node)):
            if isinstance(each.change, InstanceCopy):
                source = _find_server(world, each.change.source, note.node)
                ledger.learn_more(replica_changes=_copy(ledger.facts.replica_changes, each.change, source, server))
            else:
                ledger.learn_more(
                    replica_changes={ReplicaChange(note.entry.location, each.title, each.change, *server)}
                )


def _is_other_instance(world: World, server: str) -> bool:
    """Return whether the server is a failover cluster instance that is no replica."""
    plan = world.plan
    name = find_name(split_server_name(server)[0].partition(".")[0], plan.network_names)
    engines = plan.list_engines(plan.resources[plan.network_names[name]].group) if name else ()
    return not all(plan.hosts_replica(each.name) for each in engines)


def _list_covered(world: World, server: _Server) -> list[_Server]:
    """Return the server. With clustered replicas, whose names differ, add each node that can host no other replica."""
    plan = world.plan
    node = server.node
    if not (node and plan.clustered_replicas):
        return [server]
    others = {
        other
        for role in plan.replica_modes
        for other in plan.nodes
        if plan.is_standalone(other, role)
        or any(world.cluster.owner(engine) != node for engine in plan.list_instances_for(other, role))
    }
    return [_Server(each, "") for each in plan.nodes if each == node or each not in others]


def _find_server(world: World, server: str, here: str) -> _Server:
    host, instance = split_server_name(server)
    listeners = {name: world.cluster.owner(resource) for name, resource in world.plan.network_names.items()}
    node = FileSystem(world.plan.nodes, {}, listeners).machine(host, here)

    # A name without an instance means port 1433, which a named instance or its listener can have.
    has_default = find_name(DEFAULT_INSTANCE, world.plan.availability_groups.values())
    is_open = instance == DEFAULT_INSTANCE and (not has_default or find_name(host.partition(".")[0], listeners))
    return _Server(node, "" if is_open or UNKNOWN in instance else instance.upper())


def _copy(
    made: frozenset[ReplicaChange], copy: InstanceCopy, source: _Server, destination: _Server
) -> set[ReplicaChange]:
    """Return the earlier changes that the copy takes to its destination. An unknown source can be any replica."""
    of_kind = (each for each in made if each.change.kind == copy.kind)
    on_source = [each for each in of_kind if source.node in (None, each.node) and each.may_be_on(source.instance)]
    created = {each.change.name for each in on_source if each.change.action == CREATE}
    existing = {each.change for each in made if each.node == destination.node and each.may_be_on(destination.instance)}

    def is_copied(change: InstanceChange) -> bool:
        name = change.name
        is_selected = _matches(name, copy.included) and not _matches(name, copy.excluded)
        # Without -Force, an object that the destination has is skipped. One that is older than the script may be there.
        is_new = name in created and InstanceChange(copy.kind, name, CREATE) not in existing
        is_part = copy.has_permissions or change.action == CREATE or change.action.startswith("alter")
        return is_selected and is_part and change.action != DROP and (is_new or copy.replaces)

    return {each._replace(**destination._asdict()) for each in on_source if is_copied(each.change)}


def _matches(name: str, patterns: tuple[str, ...]) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in patterns)
