"""The nodes on which each SQL Server instance exists. An instance's name is unique on a node, not in the cluster."""

from failsim.cluster.plan import ClusterPlan
from failsim.history.events import InstanceAtStart
from failsim.registry import EMPTY, KeyTree
from failsim.sql_server.instance import INSTANCE_NAMES, SERVICES_KEY, SqlInstance, find_instances


def list_installed(plan: ClusterPlan, registry: KeyTree, node: str) -> tuple[SqlInstance, ...]:
    """Return the instances that exist on a node. `registry`: that node's HKEY_LOCAL_MACHINE.

    A failover cluster instance exists where its engine can run, whatever else its role has. Another node has it only if
    its registry lists that name, and no standalone instance explains the entry. A standalone instance exists on its
    replicas, unless the registry lists only others.
    """
    instances = find_instances(plan, registry)
    listed = registry.at(INSTANCE_NAMES) or EMPTY
    standalone = [sql for sql in instances if plan.list_standalone_groups(node, sql.availability_group)]

    def is_installed(sql: SqlInstance) -> bool:
        is_listed = listed.value(sql.name) is not None
        if sql.availability_group:
            return sql in standalone and (is_listed or not listed.values)
        excluding = plan.get_limits(sql.group).list_excluding(node, owner=node, resource=sql.resource)
        if node == plan.first_owner(sql.group) or not excluding:
            return True
        return is_listed and all(each.service.upper() != sql.service.upper() for each in standalone)

    return tuple(filter(is_installed, instances))


def find_local_service(plan: ClusterPlan, registry: KeyTree, node: str, resource: str) -> str | None:
    """Return the resource or replica's service that has this one's service name on a node; None if none has."""
    if not any(resource in (sql.resource, sql.agent) for sql in find_instances(plan, registry)):
        return resource
    service = plan.service_name(resource).upper()
    local = (name for sql in list_installed(plan, registry, node) for name in (sql.resource, sql.agent))
    return min(
        (name for name in local if plan.service_name(name).upper() == service), key=resource.__ne__, default=None
    )


def find_hosts(plan: ClusterPlan, registries: dict[str, KeyTree]) -> list[dict[str, SqlInstance]]:
    """Return each instance, as each of its nodes has it."""
    hosts: dict[str, dict[str, SqlInstance]] = {}
    for node, registry in registries.items():
        for sql in list_installed(plan, registry, node):
            hosts.setdefault(sql.resource, {})[node] = sql
    return list(hosts.values())


def describe_instances(plan: ClusterPlan, registries: dict[str, KeyTree]) -> tuple[InstanceAtStart, ...]:
    """Return the instances whose keys are known; none if every node has them all, and no replica is clustered."""
    hosts = find_hosts(plan, registries)
    if not plan.clustered_replicas and all(len(nodes) == len(registries) for nodes in hosts):
        return ()

    described = []
    for nodes in hosts:
        sql = max(nodes.values(), key=lambda each: each.id)
        clustered = [
            name
            for name in plan.availability_groups
            if sql.resource in plan.clustered_replicas.get(plan.resources[name].group, ())
        ]
        if sql.id:
            keys = sql.root, SERVICES_KEY / sql.service, SERVICES_KEY / sql.agent_service
            groups = (*clustered, *plan.list_instance_groups(sql.availability_group))
            described.append(
                InstanceAtStart(keys, tuple(nodes), "" if sql.availability_group else sql.resource, groups)
            )
    return tuple(described)
