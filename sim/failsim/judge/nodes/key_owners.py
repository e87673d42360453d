r"""Which resource a registry key belongs to, and so which nodes need a change to it if no checkpoint covers it.

    The key is                                    The nodes are
    that of an instance that some node lacks      those that have the instance, and can run it
    below `SYSTEM\CurrentControlSet\Services`     the possible owners of each role that runs the service
    that of a stand-alone SQL Server instance     those of its availability groups, and each node that has the instance
    any other key                                 all nodes

An evicted node never counts.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from functools import partial

from failsim.declarations.replica_modes import CLUSTERED_REPLICAS, COMMIT_MODE, mode_property
from failsim.declarations.resource_types import ResourceType, service_of
from failsim.declarations.service_values import SERVICES
from failsim.declarations.type_specs import WITHOUT_SETTINGS
from failsim.history.events import Write
from failsim.history.names import NodeNames
from failsim.judge.nodes.database_copies import effective_copies, list_nodes, read_property
from failsim.judge.nodes.role_owners import list_hosts
from failsim.judge.tracking.monitor import Monitor
from failsim.registry import KeyPath, upcase
from failsim.registry.values import plain_data

_ROOT_DEPTH = 4
r"""The number of names in a service's key, and in an instance's: SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.X."""


def possible_owners(monitor: Monitor, event: Write) -> NodeNames:
    """Return the nodes that need the write, as the module's docstring defines them."""
    root = KeyPath(event.key.names[:_ROOT_DEPTH])
    instance = monitor.find_instance(event)
    if instance is not None:
        hosts = list_hosts(monitor, instance.resource) if instance.resource in monitor.around else instance.nodes
        return tuple(node for node in list_nodes(monitor) if node in hosts)
    owners = _collect_hosts(monitor, _find_services(monitor, event.key))
    groups = [] if owners else list(_find_availability_groups(monitor, root))
    if listed := _collect_hosts(monitor, groups):
        # SQL Server does not list a replica with manual failover as a possible owner (fact 199).
        owners = listed | {node for node, tree in monitor.begin.registry.items() if tree.at(root) is not None}
        readers = [_make_parameter_reader(monitor, name) for name in groups]
        if all(read(CLUSTERED_REPLICAS) for read in readers):  # only the listed nodes have this instance
            owners = {node for node in owners for read in readers if read(mode_property(COMMIT_MODE, node))}
    return tuple(node for node in list_nodes(monitor) if not owners or node in owners)


def _collect_hosts(monitor: Monitor, resources: Iterable[str]) -> set[str]:
    return {node for name in resources for node in list_hosts(monitor, name)}


def find_service_resource(monitor: Monitor, key: KeyPath) -> str | None:
    """Return the resource that runs the service that the key belongs to, if any."""
    return next(_find_services(monitor, key), None)


def find_successor(monitor: Monitor, resource: str) -> str | None:
    """Return the resource that now runs the service that a deleted one ran at the start, if any."""
    deleted = monitor.begin.resources[resource]

    def read_parameter(name: str) -> object:
        return plain_data(monitor.begin.database.value_at(KeyPath(("Resources", deleted.guid, "Parameters")), name))

    service = _get_service(resource, deleted.type, read_parameter)
    return next(_find_resources_running(monitor, upcase(service)), None) if service else None


def _get_service(resource: str, kind: str, read_parameter: Callable[[str], object]) -> str | None:
    """A service is named after its resource by default. A network name or a disk runs none, whatever it is called."""
    return None if kind in WITHOUT_SETTINGS else service_of(kind, read_parameter) or resource


def is_root_of_service(key: KeyPath) -> bool:
    """Return whether the key is a service's root key or above it: never a checkpoint (facts 48, 49)."""
    return key.covers(SERVICES) or (len(key) == _ROOT_DEPTH and SERVICES.covers(key))


def _find_services(monitor: Monitor, key: KeyPath) -> Iterator[str]:
    """Yield each resource that runs the key's service."""
    if len(key) >= _ROOT_DEPTH and SERVICES.covers(key):
        yield from _find_resources_running(monitor, key.folded[len(SERVICES)])


def _find_resources_running(monitor: Monitor, folded_service: str) -> Iterator[str]:
    for name, resource in monitor.resources.items():
        if name not in monitor.deleted:
            service = _get_service(name, resource.type, _make_parameter_reader(monitor, name))
            if service and upcase(service) == folded_service:
                yield name


def _find_availability_groups(monitor: Monitor, root: KeyPath) -> Iterator[str]:
    """Yield the availability groups of the instance that has this root key or service key."""
    for name, resource in monitor.resources.items():
        is_group = resource.type == ResourceType.SQL_SERVER_AVAILABILITY_GROUP and name not in monitor.deleted
        if is_group and _is_key_of_instance(root, _make_parameter_reader(monitor, name)):
            yield name


def _is_key_of_instance(root: KeyPath, read_parameter: Callable[[str], object]) -> bool:
    services = (service_of(kind, read_parameter) for kind in (ResourceType.SQL_SERVER, ResourceType.SQL_SERVER_AGENT))
    if any(service and root == SERVICES / service for service in services):
        return True
    instance = re.escape(str(read_parameter("InstanceName")))
    return bool(re.fullmatch(rf"(?i)SOFTWARE\\Microsoft\\Microsoft SQL Server\\MSSQL\d+\.{instance}", str(root)))


def _make_parameter_reader(monitor: Monitor, resource: str) -> Callable[[str], object]:
    """Return a function that reads the resource's private properties, as they are now."""
    path = "Resources", monitor.resources[resource].guid, "Parameters"
    return partial(read_property, effective_copies(monitor)[0].tree, path)
