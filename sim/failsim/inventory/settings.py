"""Converts the collected settings that affect availability, and lists those that have to be assumed.

Unknown: a setting that was not collected gets the release's default. Every result of the scenario says so.
"""

from collections.abc import Iterable, Iterator

from failsim.declarations.defaults import NEVER
from failsim.declarations.properties import list_relevant
from failsim.declarations.resource_types import ResourceType
from failsim.declarations.settings import (
    CLUSTER,
    NUMERIC_PROPERTIES,
    ONLY_IN_DEFAULTS,
    ROLE,
    SETTINGS,
    ObjectKind,
    read_number,
)
from failsim.history.notes import NODES_NOT_UP
from failsim.inventory.json_values import as_number, as_text, as_texts
from failsim.inventory.model import Cluster, Group, Resource, canonical_name, is_same_name
from failsim.json_types import JsonObject
from failsim.judge.wording import join_with_and
from failsim.registry.placeholders import MASKED

SERVER_2008, SERVER_2012, SERVER_2016, SERVER_2022 = 6000, 9200, 14393, 20348
"""The first build of each release."""
CLOUD_WITNESS = ResourceType.CLOUD_WITNESS
NODES = "NodeMajority"
DISK = "NodeAndDiskMajority"
SHARE = "NodeAndFileShareMajority"
CLOUD = "CloudWitness"
QUORUMS = (NODES, DISK, SHARE, "DiskOnly")
"""The quorum types, as Get-ClusterQuorum names them."""
WITNESS_MODELS: dict[str, str] = {CLOUD_WITNESS: CLOUD, ResourceType.FILE_SHARE_WITNESS: SHARE}
"""The resource types that exist only as a witness."""


def select_numbers(properties: dict[str, object], kind: ObjectKind) -> JsonObject:
    """Return an object's settings, and the other relevant numbers that are no default, so that results name them."""
    selected = _select_settings(properties, NUMERIC_PROPERTIES[kind])
    for name, known in list_relevant(kind).items():
        number = as_number(known.read_value(as_text(properties.get(name))))
        if number is not None and 0 <= number < NEVER and known.matters(number):
            selected[name] = number
    return selected


def _select_settings(properties: dict[str, object], names: Iterable[str]) -> JsonObject:
    """Return the settings that are set. For one that is not, Windows lists `NEVER`, or 0 if that is out of range."""
    selected: JsonObject = {}
    for name in names:
        setting = SETTINGS[name]
        number = read_number(name, as_text(properties.get(name)).strip())
        if number is not None and (setting.lowest <= number < NEVER or (number == NEVER and setting.can_be_never)):
            selected[name] = number
    return selected


def cluster_settings(cluster: Cluster) -> JsonObject:
    """Return the scenario's `quorum`, `sites`, `properties` and `defaults`. Each is empty if nothing is known."""
    properties = select_numbers(cluster.properties, CLUSTER)
    if preferred := _preferred_sites(cluster, cluster.properties):
        properties["PreferredSite"] = preferred[0]
    sites = {_site_name(cluster, site): list(nodes) for site, nodes in (cluster.sites or {}).items()}
    quorum = _convert_quorum(cluster)
    defaults = _select_settings(cluster.properties, ONLY_IN_DEFAULTS)
    return {"quorum": quorum, "sites": sites, "properties": properties, "defaults": defaults}


def role_properties(cluster: Cluster, group: Group) -> JsonObject:
    """Return the role's properties that scenarios support."""
    properties = select_numbers(group.properties, ROLE)
    if "Priority" in properties:  # the cluster's own groups have priorities above High
        properties["Priority"] = min(properties["Priority"], SETTINGS["Priority"].highest)
    if classes := as_texts(group.properties.get("AntiAffinityClassNames")):
        properties["AntiAffinityClassNames"] = list(classes)
    if preferred := _preferred_sites(cluster, group.properties):
        properties["PreferredSite"] = preferred
    return properties


def _preferred_sites(cluster: Cluster, properties: dict[str, object]) -> list[str]:
    """Return the preferred sites that have nodes."""
    sites = cluster.sites or {}
    names = (canonical_name(name, sites) for name in as_texts(properties.get("PreferredSite")))
    return [_site_name(cluster, name) for name in names if name in sites]


def _site_name(cluster: Cluster, site: str) -> str:
    """In a scenario, a site cannot have the name of a node."""
    return f"Site {site}" if any(is_same_name(site, node.name) for node in cluster.nodes) else site


def find_witness(cluster: Cluster) -> Resource | None:
    if cluster.quorum is None:
        return next((resource for resource in cluster.resources if resource.type in WITNESS_MODELS), None)
    return next(
        (resource for resource in cluster.resources if is_same_name(resource.name, cluster.quorum.witness)), None
    )


def _quorum_model(cluster: Cluster) -> str | None:
    """Return the quorum model, or None if it is unknown. Recent releases report only the type 'Majority'."""
    quorum = cluster.quorum
    witness = find_witness(cluster)
    # The type of the witness resource takes precedence. Before Server 2016, there is no cloud witness.
    if witness is not None and witness.type in WITNESS_MODELS:
        return WITNESS_MODELS[witness.type] if _has_release(cluster, SERVER_2016) else SHARE
    if quorum is None:
        return None
    if quorum.type in QUORUMS:
        return quorum.type
    if not quorum.witness:
        return NODES
    return DISK if witness is not None and witness.type == ResourceType.PHYSICAL_DISK else None


def _convert_quorum(cluster: Cluster) -> JsonObject:
    """Return the scenario's `quorum` section. A witness of unknown type is simulated as a file share."""
    section: JsonObject = {}
    quorum_model = _quorum_model(cluster)
    witness = find_witness(cluster)
    witness_name = cluster.quorum.witness if cluster.quorum else ""
    if witness is not None:
        account = as_text(witness.parameters.get("AccountName"))
        witness_name = account if account and not account.startswith(MASKED) else witness.name
    if quorum_model == NODES:
        section["model"] = quorum_model
    elif quorum_model or witness_name:
        section = {"model": quorum_model or SHARE, "witness": witness_name or "Witness"}

    without_vote = [node.name for node in cluster.nodes if node.weight == 0]
    if without_vote and len(without_vote) < len(cluster.nodes):
        section["without_vote"] = without_vote

    if as_number(cluster.properties.get("DynamicQuorum")) == 0:
        section["dynamic"] = False
    elif lower_priority_id := as_number(cluster.properties.get("LowerQuorumPriorityNodeId")):
        for node in cluster.nodes:
            if as_number(node.id) == lower_priority_id:
                section["lower_priority"] = node.name
    return section


def convert_node_ids(cluster: Cluster, nodes: list[str]) -> JsonObject:
    """Return the `node_properties` with the collected IDs, unless these are the positions in `nodes`."""
    ids = {node.name: as_number(node.id) for node in cluster.nodes}
    if all(ids.get(node) in (None, position) for position, node in enumerate(nodes, 1)):
        return {}
    return {node: {"Id": ids[node]} for node in nodes if ids.get(node) is not None}


def oldest_build(cluster: Cluster) -> int:
    """Return the build of the oldest node. If none is known, return the first that has the cluster's features, or 0."""
    is_recent = cluster.sites is not None or _quorum_model(cluster) == CLOUD
    is_recent |= not _lacks(cluster.properties, "ResiliencyDefaultPeriod") or "S2DEnabled" in cluster.properties
    first = SERVER_2016 if is_recent else 0
    if not _lacks(cluster.properties, "MaximumParallelMigrations"):
        first = SERVER_2022
    return min((node.build for node in cluster.nodes if node.build), default=first)


def _has_release(cluster: Cluster, build: int) -> bool:
    """Whether no node is known to be older than this build."""
    return all(node.build >= build for node in cluster.nodes if node.build)


def describe_unknown_settings(cluster: Cluster) -> Iterator[str]:
    if unknown := list(_unknown_settings(cluster)):
        yield (
            f"These settings were not collected, so defaults are assumed: {join_with_and(unknown)}. "
            "To get them, run the script from 'failsim collector'."
        )


def list_assumptions(cluster: Cluster) -> Iterator[str]:
    """Yield a sentence for each assumption that can decide whether the cluster or a role stays up."""
    yield from describe_unknown_settings(cluster)
    if down := [node.name for node in cluster.nodes if node.state not in ("", "Up")]:
        yield f"{NODES_NOT_UP}: {', '.join(down)}."

    if _has_release(cluster, SERVER_2016) and len(cluster.groups) > 1:
        yield (
            "Affinity rules and group sets are not collected or simulated, but can keep a role from starting. "
            "Check for them with Get-ClusterAffinityRule and Get-ClusterGroupSet."
        )

    has_alternatives = any(len(names) > 1 for resource in cluster.resources for names in resource.requires or ())
    if has_alternatives and not (cluster.sites or cluster.has_interfaces):
        yield "All nodes are assumed to be in one subnet. If they are not, list each one's 'nodes' in 'networks'."

    witness = find_witness(cluster)
    if witness is not None and witness.state not in ("", "Online") and _quorum_model(cluster) != "DiskOnly":
        yield f"The witness {witness.name} was {witness.state} when collected, so it has no vote until it is started."
    if witness is not None and witness.type != CLOUD_WITNESS and len(cluster.sites or ()) > 1:
        yield "The witness is assumed to be outside all sites. If it is in one, add 'witness' to that site in 'sites'."


def _unknown_settings(cluster: Cluster) -> Iterator[str]:
    """Yield the name of each setting that the cluster's release has, but that was not collected."""
    nodes = cluster.nodes
    groups = cluster.groups
    resources = cluster.resources
    if not any(node.build for node in nodes):
        yield "the Windows Server version"

    has_votes = _has_release(cluster, SERVER_2008)
    if has_votes and any(node.weight is None for node in nodes):
        yield "node votes"
    if has_votes and _quorum_model(cluster) is None:
        yield "the witness type"
    if _has_release(cluster, SERVER_2012) and _lacks(cluster.properties, "DynamicQuorum"):
        yield "dynamic quorum"
    between_sites = ("CrossSiteDelay", "CrossSiteThreshold") if cluster.sites else ()
    if has_votes and _lacks(cluster.properties, "SameSubnetDelay", "SameSubnetThreshold", *between_sites):
        yield "heartbeat settings"

    if any(_lacks(resource.properties, "RestartAction", "RestartThreshold", "RestartPeriod") for resource in resources):
        yield "restart settings"
    if any(_lacks(group.properties, "FailoverThreshold", "FailoverPeriod") for group in groups):
        yield "failover limits"
    if any(resource.requires is None for resource in resources):
        if not any(resource.depends_on for resource in resources):
            yield "dependencies"
        elif any(resource.requires is None and len(resource.depends_on) > 1 for resource in resources):
            yield "OR dependencies"
    yield from _unknown_placement(cluster)
    if not cluster.networks:
        yield "networks"
    if _has_release(cluster, SERVER_2016) and _lacks(cluster.properties, "S2DEnabled"):
        yield "whether Storage Spaces Direct is enabled"


def _unknown_placement(cluster: Cluster) -> Iterator[str]:
    witness = find_witness(cluster)
    if witness and witness.type == ResourceType.FILE_SHARE_WITNESS and "SeparateMonitor" not in witness.properties:
        yield "SeparateMonitor"

    if _has_release(cluster, SERVER_2012):
        if any(_lacks(group.properties, "Priority") for group in cluster.groups):
            yield "role priority"
        if any("AntiAffinityClassNames" not in group.properties for group in cluster.groups):
            yield "anti-affinity"

    if _has_release(cluster, SERVER_2016):
        if cluster.sites is None:
            yield "sites"
        has_machines = any(resource.type == ResourceType.VIRTUAL_MACHINE for resource in cluster.resources)
        if has_machines and _lacks(cluster.properties, "ResiliencyDefaultPeriod"):
            yield "the isolation period of virtual machines"


def _lacks(properties: dict[str, object], *names: str) -> bool:
    """Whether any of these numeric properties is missing or is not a number."""
    return any(as_number(properties.get(name)) is None for name in names)
