"""The replicas of a collected cluster's availability groups, and the settings that differ between them.

Sources:  facts 193 and 199. A group's possible owners are not its replicas, so these are found in each node's registry.
Assumed:  stand-alone instances with Always On enabled and the same name and id are replicas of each other.
"""

from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from failsim.declarations.replica_modes import CLUSTERED_REPLICAS, COMMIT_MODE, FAILOVER_MODE, mode_property
from failsim.declarations.resource_types import ResourceType
from failsim.inventory.model import Cluster, Resource, is_same_name
from failsim.inventory.sql_instances import engines, instance_roots
from failsim.registry import EMPTY, KeyPath
from failsim.sql_server.instance import INSTANCE_NAMES, SERVICES_KEY, SqlInstance, has_always_on, instance_id

COMPARED = ("MSSQLServer", "Providers", "Setup", "SQLServerAgent")
"""The keys below a replica's root that the collector reads."""


class Replicas(NamedTuple):
    """The nodes of each stand-alone instance with Always On enabled, and those on which that is `unknown`."""

    nodes: dict[SqlInstance, list[str]]
    unknown: list[str]


def list_groups(cluster: Cluster) -> list[Resource]:
    """Return the availability group resources."""
    return [resource for resource in cluster.resources if resource.type == ResourceType.SQL_SERVER_AVAILABILITY_GROUP]


def list_keys(sql: SqlInstance) -> list[KeyPath]:
    """Return the keys that are compared between the replicas."""
    return [*(sql.root / name for name in COMPARED), SERVICES_KEY / sql.service, SERVICES_KEY / sql.agent_service]


def find_replicas(cluster: Cluster) -> Replicas:
    """Search each node's registry for replicas, if the cluster has an availability group."""
    replicas = Replicas({}, [])
    if not list_groups(cluster):
        return replicas

    for node, local in cluster.registry.items():
        is_known = local.known(INSTANCE_NAMES)
        for name, _ in (local.key(INSTANCE_NAMES) or EMPTY).values:
            clustered = (engine for engine, other in engines(cluster) if is_same_name(name, other))
            if any(node in cluster.listed_owners(engine) for engine in clustered):
                continue  # a failover cluster instance, not a stand-alone one
            sql = SqlInstance(name=name.upper(), id=instance_id(name, (), local.tree))
            # Without a usable id, or without the key HADR, it is unknown whether Always On is enabled.
            if not sql.id or "\\" in sql.id + name or not local.known(sql.root / "MSSQLServer" / "HADR"):
                is_known = False
            elif has_always_on(local.tree, sql.root):
                replicas.nodes.setdefault(sql, []).append(node)
        if not is_known:
            replicas.unknown.append(node)
    return replicas


def with_replicas(cluster: Cluster) -> Cluster:
    """Give each group its replicas as possible owners, and its instance if only one can host it.

    The collected possible owners are the replicas with automatic failover. Without an instance, they are kept.
    """
    replicas = find_replicas(cluster)
    groups = list_groups(cluster)
    clustered = _clustered_replicas(cluster)
    if clustered and len(groups) == 1 and len(replicas.nodes) < 2 and not replicas.unknown:
        return _with_clustered_replicas(cluster, groups[0], clustered, replicas)
    if not replicas.nodes:
        return cluster
    hosts = set(replicas.unknown).union(*replicas.nodes.values())
    has_one_instance = len(replicas.nodes) == 1 and not clustered

    changed = {}
    for group in groups:
        owners = group.possible_owners
        parameters = dict(group.parameters)
        if has_one_instance and cluster.host(group) in hosts:
            owners = tuple(node for node in cluster.registry if node in hosts)
            parameters["InstanceName"] = next(iter(replicas.nodes)).name
            if len(group.possible_owners) > 1:
                parameters[FAILOVER_MODE] = "Automatic"
                for node in owners:
                    if not any(is_same_name(node, other) for other in group.possible_owners):
                        parameters[mode_property(FAILOVER_MODE, node)] = "Manual"
        changed[group.name] = replace(group, possible_owners=owners, parameters=parameters)
    return replace(cluster, resources=tuple(changed.get(resource.name, resource) for resource in cluster.resources))


def _with_clustered_replicas(cluster: Cluster, group: Resource, clustered: list[str], replicas: Replicas) -> Cluster:
    """With only one group, every instance that has Always On enabled is assumed to be one of its replicas."""
    added = {mode_property(COMMIT_MODE, node): "Synchronous" for nodes in replicas.nodes.values() for node in nodes}
    name = next((sql.name for sql in replicas.nodes), group.name)
    parameters = group.parameters | added | {"InstanceName": name, CLUSTERED_REPLICAS: clustered}
    changed = replace(group, possible_owners=(), parameters=parameters)
    return replace(cluster, resources=tuple(changed if each is group else each for each in cluster.resources))


def with_absent_instances(cluster: Cluster) -> Cluster:
    """A node that does not list an instance has none of its keys, although the collector did not look for them."""
    registry = dict(cluster.registry)
    for sql in find_replicas(cluster).nodes:
        for node, local in registry.items():
            if local.known(INSTANCE_NAMES) and local.tree.value_at(INSTANCE_NAMES, sql.name) is None:
                registry[node] = replace(local, absent=[*local.absent, sql.root, *list_keys(sql)])
    return replace(cluster, registry=registry)


def _clustered_replicas(cluster: Cluster) -> list[str]:
    """Return the failover cluster instances that have Always On enabled, if the cluster has an availability group."""
    trees = [local.tree for local in cluster.registry.values()] if list_groups(cluster) else []
    return [engine.name for engine, root in instance_roots(cluster) if any(has_always_on(tree, root) for tree in trees)]


def list_gaps(cluster: Cluster) -> Iterator[str]:
    """Yield the reasons why the replicas cannot all be compared."""
    replicas = find_replicas(cluster)
    if not replicas.nodes:
        for group in list_groups(cluster):
            yield f"No stand-alone replica of {group.name} was collected. Use the current collector, without -Only."
    for name in _clustered_replicas(cluster):
        yield f"{name} is a failover cluster instance with Always On enabled. Compare it with other replicas yourself."
    for sql, nodes in replicas.nodes.items():
        unread = [node for node in nodes if not cluster.registry[node].known(sql.root / "MSSQLServer")]
        unread += replicas.unknown
        if unread:
            yield f"The settings of the replica {sql.id} were not read on {', '.join(unread)}. Collect them again."
        elif len(nodes) == 1:
            yield f"Only {nodes[0]} has the replica {sql.id}. Compare it with replicas of other names yourself."
