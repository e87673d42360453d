"""The SQL Server instances of a collected cluster, and their keys that each node has its own copy of."""

from collections.abc import Iterator

from failsim.declarations.resource_types import ResourceType, service_of
from failsim.inventory.model import Cluster, Resource
from failsim.registry import EMPTY, KeyPath
from failsim.sql_server.instance import PRODUCT_KEY, SERVICES_KEY, instance_id


def engines(cluster: Cluster) -> Iterator[tuple[Resource, str]]:
    """Yield each SQL Server resource whose instance name was collected, with that name."""
    for resource in cluster.resources:
        name = resource.parameters.get("InstanceName")
        if resource.type == ResourceType.SQL_SERVER and isinstance(name, str) and name:
            yield resource, name


def instance_roots(cluster: Cluster) -> Iterator[tuple[Resource, KeyPath]]:
    """Yield each SQL Server resource whose instance id is known, with the key of its settings."""
    for engine, name in engines(cluster):
        checkpoints = (key for member in cluster.members(engine.group) for key in member.checkpoints)
        owner = cluster.registry.get(cluster.host(engine))
        key_name = instance_id(name, checkpoints, owner.tree if owner else EMPTY)
        if key_name and "\\" not in key_name:
            yield engine, PRODUCT_KEY / key_name


def node_keys(cluster: Cluster) -> Iterator[tuple[Resource, KeyPath]]:
    """Yield the `Setup` key of each instance and the keys of its services. No checkpoint covers them."""
    for engine, root in instance_roots(cluster):
        yield engine, root / "Setup"
    for resource in cluster.resources:
        if resource.type in (ResourceType.SQL_SERVER, ResourceType.SQL_SERVER_AGENT):
            service = service_of(resource.type, resource.parameters.get)
            if service and "\\" not in service:
                yield resource, SERVICES_KEY / service
