"""Converts a collected cluster's storage and networks. Each function adds what it cannot know to `assumed`."""

from pathlib import PureWindowsPath

from failsim.declarations.resource_types import ResourceType
from failsim.history.notes import summarize_names
from failsim.inventory import settings
from failsim.inventory.json_values import as_number, as_text
from failsim.inventory.model import Cluster, Resource
from failsim.json_types import JsonObject, without_empty

POOL = "Storage Spaces Direct"
ANY_VOLUME = "Cluster Shared Volumes"
_VOLUME_USERS = (ResourceType.VIRTUAL_MACHINE, ResourceType.SQL_SERVER, ResourceType.SCALE_OUT_FILE_SERVER)
"""The types that need storage even if their role has no disk."""
_ROLES = {"Cluster": "internal", "ClusterAndClient": "mixed"}


def convert_storage(cluster: Cluster, assumed: list[str]) -> JsonObject:
    """Return the scenario's `storage`. Other disks are not listed, so each is storage of its own."""
    resources = [resource for resource in cluster.resources if cluster.group(resource.group)]
    disks = [resource for resource in resources if resource.type == ResourceType.PHYSICAL_DISK]
    has_pool = as_number(cluster.properties.get("S2DEnabled")) == 1
    witness = settings.find_witness(cluster)
    holds: dict[str, list[str]] = {}
    for resource in resources:
        if resource not in disks:
            if resource.type in _VOLUME_USERS and all(disk.group != resource.group for disk in disks):
                holds.setdefault(_find_storage(cluster, resource, has_pool=has_pool), []).append(resource.name)
        elif resource is witness:
            holds[resource.name] = [resource.name]  # the loader adds the witness itself
        elif has_pool:
            holds.setdefault(POOL, []).append(resource.name)

    for name, consequence in (("", "never fails"), (ANY_VOLUME, "is simulated as one shared volume")):
        if name in holds:
            assumed.append(
                f"The storage of {summarize_names(holds[name])} is unknown, so it {consequence}. "
                "Describe it under 'storage'."
            )
    if has_pool:
        assumed.append(f"{POOL} is assumed to be one pool with all disks and volumes, and equal drives in every node.")
    elif disks or cluster.volumes:
        assumed.append(
            "The array, site and replication of each disk or volume are unknown, so each fails separately. "
            "Describe them under 'storage'."
        )
    return {
        name: without_empty({"holds": held, "pool": name == POOL, "shared_volume": name in cluster.volumes})
        for name, held in holds.items()
        if name
    }


def _find_storage(cluster: Cluster, resource: Resource, *, has_pool: bool) -> str:
    """Return the storage of a resource whose role has no disk, or "" if it is unknown.

    Assumed: a virtual machine's disks are with its configuration (MSDN virtual-machine-configurations-vmstorerootpath).
    """
    role = (other for other in cluster.resources if other.group == resource.group)
    folder = max(as_text(other.parameters.get("VmStoreRootPath")) for other in role)
    if folder.startswith("\\\\"):  # a file share
        return ""
    if has_pool:
        return POOL
    volumes = (name for name, path in cluster.volumes.items() if path and PureWindowsPath(folder).is_relative_to(path))
    return next(volumes, ANY_VOLUME if cluster.volumes else "")


def convert_networks(cluster: Cluster, assumed: list[str]) -> JsonObject:
    """Return the scenario's `networks`. An address names its own in the parameter Network.

    Without their nodes, the subnets of two sites would pass for two redundant paths.
    """
    used = [network for network in cluster.networks if network.role != "None"]
    if used and not (cluster.has_interfaces and all(network.role in _ROLES for network in used)):
        assumed.append(
            f"The networks ({summarize_names([network.name for network in used])}) are simulated as one, because their "
            "nodes or roles were not collected. To test their failure, list them under 'networks'."
        )
        return {}

    sections: JsonObject = {}
    for network in used:
        nodes = [node.name for node in cluster.nodes if node.name in network.nodes]
        section = {"role": _ROLES[network.role], "subnet": network.subnet, "nodes": nodes}
        sections[network.name] = without_empty(section)
    return sections
