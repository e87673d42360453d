"""Converts a collected cluster into a scenario that starts in the same state: a document and `.reg` files.

Notes:    functions that take `notes` append a sentence for the user about each thing that they omit or assume.
Offline:  a resource that is not online starts Offline, or Failed if it is Failed now. If an online resource depends on
          it without a known alternative, the dependency is omitted.
Assumed:  an offline resource's checkpoint matches its owner's registry, because the image itself was not collected.
Missing:  a checkpoint whose key is missing on the owner saves nothing, but its image is restored at the next online. An
          offline resource represents it, so that nothing below the key is reported as kept.
Unknown:  keys that were not collected on a node and are not checkpointed get placeholder values that equal no others,
          so they are never reported as the same on every node. So does a value on which two exports of a node disagree.
          `collected` lists the keys collected on each node; every other key is unknown.
"""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from failsim.declarations.replica_modes import CLUSTERED_REPLICAS
from failsim.declarations.resource_types import MANAGED_KEYS, ResourceType, service_of
from failsim.declarations.settings import NUMERIC_PROPERTIES, RESOURCE
from failsim.inventory import settings
from failsim.inventory.audit import FAILED, NO_CHECKPOINTS, ONLINE, strip_checkpointed_keys, uncheckpointed_keys
from failsim.inventory.cmdlet_output import is_truncated
from failsim.inventory.components import convert_networks, convert_storage
from failsim.inventory.model import (
    Cluster,
    ClusterError,
    Group,
    Resource,
    canonical_name,
)
from failsim.inventory.pending_times import PendingTimes
from failsim.inventory.replicas import list_groups, with_absent_instances, with_replicas
from failsim.json_types import Frozen, JsonObject, without_empty
from failsim.registry import KeyPath, KeyTree, Value, as_typed, upcase, write_reg
from failsim.registry.placeholders import MASKED, NOT_COLLECTED

RELEASES = (
    (26100, "wsfc", "2025"),
    (20348, "wsfc", "2022"),
    (17763, "wsfc", "2019"),
    (14393, "wsfc", "2016"),
    (9600, "wsfc", "2012 R2"),
    (9200, "wsfc", "2012"),
    (7600, "wsfc", "2008 R2"),
    (6000, "wsfc", "2008"),
    (3790, "nt4", "2003"),
    (2195, "nt4", "2000"),
    (1, "nt4", "NT 4.0"),
)
"""The minimum build, profile and name of each release."""
DATABASE = ("Cluster",)
UNKNOWN = NOT_COLLECTED
"""Placeholder data for a value that a node may or may not have."""
COMMON = frozenset(map(upcase, (*NUMERIC_PROPERTIES[RESOURCE], "Description")))
NAMES = frozenset(map(upcase, ("ServiceName", "InstanceName", "Name", "VirtualServerName")))
"""The private properties by which commands find a resource. A mask must not be mistaken for such a name."""


class ImportedScenario(Frozen):
    """A scenario document, its accompanying files, and notes on what was omitted or assumed.

    `contradictions`: the notes on collected data that is not simulated as it was collected.
    """

    document: JsonObject
    files: dict[str, bytes]
    notes: tuple[str, ...]
    collected: Cluster | None = None
    contradictions: tuple[str, ...] = ()


def build_scenario(cluster: Cluster, folder: str) -> ImportedScenario:
    """Build the scenario, with its `.reg` files in the relative path `folder`. Raises ClusterError."""
    nodes = [node.name for node in cluster.nodes]
    notes: list[str] = []
    collected = cluster
    contradictions: list[str] = []
    cluster = replace(cluster, groups=tuple(_settle_owner(cluster, group, contradictions) for group in cluster.groups))
    cluster = with_absent_instances(with_replicas(_with_defaults(cluster, notes)))
    notes += _describe_availability_groups(cluster)

    groups = {group.name: _convert_group(cluster, group, nodes, notes) for group in cluster.groups}
    times = PendingTimes(cluster)
    for resource in cluster.resources:
        if resource.name in times.timing and (group := cluster.group(resource.group)):
            groups[group.name]["resources"][resource.name]["timing"] = times.timing[resource.name]
    notes += times.describe()
    files = _build_reg_files(cluster, folder, notes)

    assumed = [*contradictions, *settings.list_assumptions(cluster), *times.list_assumptions()]
    for group in cluster.groups:
        _add_possible_owners(cluster, group, groups[group.name]["resources"], assumed)
    components = {"storage": convert_storage(cluster, assumed), "networks": convert_networks(cluster, assumed)}
    notes += _describe_resources(cluster)
    notes += assumed
    notes += [f"Not collected: {gap}." for gap in cluster.missed]
    notes += [f"{conflict}. The conflicting values are treated as unknown." for conflict in cluster.conflicts()]

    section = {
        "name": cluster.name,
        **_find_release(cluster),
        "nodes": nodes,
        "node_properties": settings.convert_node_ids(cluster, nodes),
        **settings.cluster_settings(cluster),
        **components,
        "assumed": assumed,
    }
    document: JsonObject = {"scenario": f"{cluster.name or 'The cluster'} as it was collected"}
    if notes:
        document["about"] = " ".join(notes)
    document["cluster"] = without_empty(section) | {
        "groups": groups,
        "collected": _list_collected_keys(cluster),
    }
    document["registry"] = {node: {"file": f"{folder}/{node}.reg"} for node in nodes if f"{folder}/{node}.reg" in files}
    return ImportedScenario(document, files, tuple(notes), collected, tuple(contradictions))


def _describe_availability_groups(cluster: Cluster) -> Iterator[str]:
    for group in list_groups(cluster):
        if "InstanceName" in group.parameters:
            note = f"is assumed to have replicas on {', '.join(cluster.listed_owners(group))}"
            if CLUSTERED_REPLICAS in group.parameters:
                note = "is assumed to have a replica in every instance that has Always On enabled"
            note += ". The commit mode of manual replicas is not collected, and is assumed to be synchronous"
        else:
            note = "has no single stand-alone instance in the collected data, so SQL Server commands cannot reach it"
            note += ". If a replica is a failover cluster instance, describe the group under 'sql_server:'"
        yield f"The availability group {group.name} {note}."


def _describe_resources(cluster: Cluster) -> Iterator[str]:
    """Yield the notes on resources that do not start online."""
    offline = [
        resource.name for resource in cluster.resources if resource.state != ONLINE and cluster.group(resource.group)
    ]
    failed = [resource.name for resource in cluster.resources if resource.state == FAILED and resource.name in offline]
    offline = [name for name in offline if name not in failed]
    for state, names in (("Offline", offline), (FAILED, failed)):
        if names:
            yield (
                f"These resources start in the {state} state because they were not online when collected: "
                f"{', '.join(names)}. Their checkpoints are assumed to match the owner node's registry."
            )


def _with_defaults(cluster: Cluster, notes: list[str]) -> Cluster:
    """Fill in missing data: by default a resource is online, and a group is on its first preferred owner."""
    without_state = [resource.name for resource in cluster.resources if not resource.state]
    if without_state:
        notes.append(
            "These resources are assumed to be online because their state was not collected: "
            f"{', '.join(without_state)}."
        )
    without_owner = [group.name for group in cluster.groups if not group.owner]
    if without_owner:
        notes.append(
            "These roles start on their preferred owner (or first possible owner) because their owner node was not "
            f"collected: {', '.join(without_owner)}."
        )

    uncollected: set[KeyPath] = set()
    for resource in cluster.resources:
        if local := cluster.registry.get(cluster.host(resource)):
            uncollected.update(key for key in resource.checkpoints if not local.known(key))
    if uncollected:
        names = ", ".join(sorted(map(str, uncollected)))
        notes.append(f"These checkpointed keys start empty because they were not collected on the owner node: {names}.")

    groups = (replace(group, owner=group.owner or _guess_owner(cluster, group)) for group in cluster.groups)
    resources = (replace(resource, state=resource.state or ONLINE) for resource in cluster.resources)
    return replace(cluster, groups=tuple(groups), resources=tuple(resources))


def _settle_owner(cluster: Cluster, group: Group, notes: list[str]) -> Group:
    """Replace an owner that is no node, or is outside the subnet of an online address.

    The collector reads the roles before their resources, so after a move, the addresses are more recent.
    """
    online = (each for each in cluster.members(group.name) if each.state == ONLINE)
    is_outside = any(group.owner in cluster.list_off_subnet(each) for each in online)
    if not is_outside and group.owner in ("", *cluster.registry):
        return group
    owner = _guess_owner(cluster, group)
    notes.append(
        f"{group.name} is assumed to be on {owner}. Its collected owner, {group.owner}, does not match the nodes or "
        "its online addresses, so it may have moved during the collection."
    )
    return replace(group, owner=owner)


def _guess_owner(cluster: Cluster, group: Group) -> str:
    """Return the first node, in order of preference, that the fewest online addresses and then resources exclude."""
    online = [each for each in cluster.members(group.name) if each.state in ("", ONLINE)]
    outside = [node for each in online for node in cluster.list_off_subnet(each)]
    listed = [node for each in online for node in cluster.listed_owners(each)]
    nodes = (node for node in (group.owner, *group.preferred_owners, *cluster.registry) if node in cluster.registry)
    return min(nodes, key=lambda node: (outside.count(node), -listed.count(node)))


def _list_collected_keys(cluster: Cluster) -> dict[str, list[str]]:
    """Return the fully collected keys: those common to all nodes under `all`, then each node's others."""
    keys_by_node = {
        node: dict.fromkeys(key for key in (*local.tops, *local.absent) if key.names and key.folded[0] != "CLUSTER")
        for node, local in cluster.registry.items()
    }
    common = {
        key: None for key in next(iter(keys_by_node.values())) if all(key in keys for keys in keys_by_node.values())
    }
    own = {node: [as_typed(key) for key in keys if key not in common] for node, keys in keys_by_node.items()}
    return {"all": [as_typed(key) for key in common], **without_empty(own)}


def _build_reg_files(cluster: Cluster, folder: str, notes: list[str]) -> dict[str, bytes]:
    """Return a `.reg` file for each node."""
    files = {}
    uncheckpointed = strip_checkpointed_keys(cluster).values()

    # A node on which one of these keys was not collected may have any value that another node has.
    merged_by_top = {
        top: _merge_trees(tree.at(top) for tree in uncheckpointed) for top, _ in uncheckpointed_keys(cluster)
    }
    incomplete_nodes: dict[str, None] = {}

    for node, local in cluster.registry.items():
        tree = _with_checkpoints(cluster, node)
        for top, merged in merged_by_top.items():
            if not local.known(top):
                tree = tree.with_key(top, _merge_trees((tree.at(top), _with_unknown_data(merged))))
                incomplete_nodes[node] = None
        for key, name in local.disputed:
            tree = tree.with_value(key, name, Value.sz(UNKNOWN))
        tree = tree.without_key(DATABASE)
        if tree.keys:
            try:
                files[f"{folder}/{node}.reg"] = write_reg(tree, KeyPath(()))
            except ValueError as error:
                raise ClusterError(f"{node}: {error}; remove that key from the collected files") from None

    if incomplete_nodes:
        notes.append(
            f"Some keys were not collected on {', '.join(incomplete_nodes)}. Their values there are treated as unknown."
        )
    return files


def _with_checkpoints(cluster: Cluster, node: str) -> KeyTree:
    """Return a node's registry plus its uncollected or missing checkpointed keys, which checkpoints need."""
    local = cluster.registry[node]
    tree = local.tree
    for resource in cluster.resources:
        for key in resource.checkpoints:
            if not local.known(key) and tree.at(key) is None:
                tree = tree.with_key(key)
        if cluster.host(resource) == node:
            for key in _missing_keys(cluster, resource):
                merged = _merge_trees(other.tree.at(key) for other in cluster.registry.values())
                tree = tree.with_key(key, _with_unknown_data(merged))
    return tree


def _merge_trees(trees: Iterable[KeyTree | None]) -> KeyTree:
    """On a conflict, the first tree wins."""
    values: dict[str, tuple[str, Value]] = {}
    keys: dict[str, tuple[str, list[KeyTree]]] = {}
    for tree in filter(None, trees):
        for name, value in tree.values.items():
            values.setdefault(upcase(name), (name, value))
        for name, below in tree.keys.items():
            _, same_key = keys.setdefault(upcase(name), (name, []))
            same_key.append(below)
    return KeyTree.built(values.values(), ((name, _merge_trees(below)) for name, below in keys.values()))


def _with_unknown_data(tree: KeyTree) -> KeyTree:
    """Return the tree with all data replaced by the unknown placeholder."""
    return KeyTree.built(
        ((name, Value.sz(UNKNOWN)) for name, _ in tree.values.items()),
        ((name, _with_unknown_data(below)) for name, below in tree.keys.items()),
    )


def _convert_properties(resource: Resource) -> JsonObject:
    """Return the resource's properties that scenarios support."""
    properties = settings.select_numbers(resource.properties, RESOURCE)
    if str(resource.properties.get("SeparateMonitor")).lower() in ("1", "true"):
        properties["SeparateMonitor"] = 1
    parameters = {name: value for name, value in resource.parameters.items() if not str(value).startswith(MASKED)}
    if service := service_of(resource.type, parameters.get):
        properties["ServiceName"] = service
    return properties


def _convert_parameters(resource: Resource, properties: JsonObject) -> JsonObject:
    """Return the private properties that are not in `properties`, in the scenario's notation for registry data."""
    parameters: JsonObject = {}
    taken = {*COMMON, *map(upcase, properties), ""}
    for name, value in resource.parameters.items():
        if resource.type == settings.CLOUD_WITNESS and name != "AccountName":
            continue  # the others can grant access to the storage account
        data = _convert_data(value)
        is_unknown = isinstance(data, str) and data.startswith((MASKED, UNKNOWN))
        if upcase(name) not in taken and not (is_unknown and upcase(name) in NAMES):
            parameters[name] = data
        taken.add(upcase(name))
    return parameters


def _convert_data(value: object) -> object:
    """Return a JSON value in the scenario's notation for registry data, or `UNKNOWN` if it has none."""
    match value:
        case int() if -(2**31) <= value < 2**32:
            return value % 2**32
        case int() if -(2**63) <= value < 2**64:
            return {"type": "REG_QWORD", "data": value % 2**64}
        case str() if not is_truncated(value) and value.isprintable():
            # The loader refuses plain text that looks like typed data.
            return {"type": "REG_SZ", "data": value} if value.lower().startswith(("dword:", "hex", "reg_")) else value
        case list() if all(isinstance(line, str) and line and line.isprintable() for line in value):
            return value
    return UNKNOWN


def _find_release(cluster: Cluster) -> JsonObject:
    """Return the profile and release of the oldest node, as the cluster does, or the default if no build is known."""
    build = settings.oldest_build(cluster)
    for first_build, profile, release in RELEASES:
        if build >= first_build:
            return {"profile": profile, "release": release}
    return {"profile": "wsfc"}


def _convert_group(cluster: Cluster, group: Group, nodes: list[str], notes: list[str]) -> JsonObject:
    members = cluster.members(group.name)
    preferred = [node for node in group.preferred_owners if node in nodes]
    section = without_empty(
        {"owner": group.owner, "preferred_owners": preferred, "properties": settings.role_properties(cluster, group)}
    )
    section["resources"] = {resource.name: _convert_resource(cluster, resource, members, notes) for resource in members}

    for resource in members:
        if keys := _missing_keys(cluster, resource):
            # The image still exists and is restored at the next online, but nothing is saved to it.
            name = f"Checkpoint of {resource.name} without its key"
            section["resources"][name] = {"state": "Offline", "checkpoints": [str(key) for key in keys]}
            key_list = ", ".join(map(str, keys))
            notes.append(
                f"{resource.name} has a checkpoint for {key_list}, but the key does not exist on "
                f"{cluster.host(resource)}, so changes to it are not saved. "
                f"The scenario represents this checkpoint as the offline resource '{name}'."
            )
    return section


def _missing_keys(cluster: Cluster, resource: Resource) -> list[KeyPath]:
    """Return the resource's checkpointed keys that are missing on its owner node."""
    local = cluster.registry.get(cluster.host(resource))
    if local is None or resource.type == "Physical Disk":
        return []
    return [key for key in resource.checkpoints if local.tree.at(key) is None and local.known(key)]


def _convert_resource(cluster: Cluster, resource: Resource, members: list[Resource], notes: list[str]) -> JsonObject:
    properties = _convert_properties(resource)
    section = without_empty(
        {"type": resource.type, "properties": properties, "parameters": _convert_parameters(resource, properties)}
    )
    if resource.state != ONLINE:
        section["state"] = FAILED if resource.state == FAILED else "Offline"
    if needs := _convert_dependencies(resource, members, notes):
        section["depends_on"] = needs

    missing = _missing_keys(cluster, resource)
    kept = [key for key in resource.checkpoints if key not in missing]
    if kept and resource.type != "Physical Disk":
        section["checkpoints"] = [str(key) for key in kept]
    elif resource.type == ResourceType.SQL_SERVER and _has_no_checkpoints(cluster, members):
        section["checkpoints"] = []  # without the key, the loader takes them for unknown
    elif resource.type in MANAGED_KEYS and _has_no_checkpoints(cluster, [resource]):
        section["checkpoints"] = []
    return section


def _add_possible_owners(cluster: Cluster, group: Group, sections: JsonObject, assumed: list[str]) -> None:
    """Add each resource's list to its section. In a scenario, only an offline alternative can exclude the owner."""
    nodes = [node.name for node in cluster.nodes]
    members = cluster.members(group.name)
    host = group.owner
    needs = (need for section in sections.values() for need in section.get("depends_on", ()))
    alternatives = {name for need in needs if isinstance(need, list) for name in need}
    has_expressions = all(each.requires is not None for each in members)

    for resource in members:
        name = resource.name
        is_online = resource.state == ONLINE
        listed = set(cluster.listed_owners(resource)).intersection(nodes)
        is_spare = name in alternatives and not is_online  # such as the address of another subnet
        if host not in listed and not (listed and is_spare):
            may_be_spare = not (is_online or has_expressions)
            if may_be_spare or not listed:
                assumed.append(
                    f"The possible owners of {name} omit its owner {host}, and are assumed not to limit its role."
                )
                continue
            listed.add(host)
            assumed.append(
                f"{host} owns {name}, so it is assumed to be a possible owner although the collected list omits it."
            )
        if len(listed) < len(nodes):
            sections[name]["possible_owners"] = [node for node in nodes if node in listed]


def _convert_dependencies(resource: Resource, members: list[Resource], notes: list[str]) -> list[object]:
    """Return the resource's `depends_on`, in which a nested list contains alternatives."""
    states = {member.name: member.state for member in members}
    requires = resource.requires or [(name,) for name in resource.depends_on]
    depends_on: list[object] = []
    for names in requires:
        spelled = (canonical_name(name, states) for name in names)
        alternatives = [name for name in spelled if name in states]
        if resource.state == ONLINE and all(states[name] != ONLINE for name in alternatives):
            notes += [
                f"{resource.name} is online although its dependency {name} is not, so that dependency is omitted."
                for name in alternatives
            ]
        elif alternatives:
            depends_on.append(alternatives if len(alternatives) > 1 else alternatives[0])
    return depends_on


def _has_no_checkpoints(cluster: Cluster, members: list[Resource]) -> bool:
    """Whether the checkpoints of all these resources could be listed, and there are none."""
    unlisted = tuple(f"{NO_CHECKPOINTS}{member.name}: " for member in members)
    is_listed = not any(gap.startswith(unlisted) for gap in cluster.missed)
    return is_listed and not any(member.checkpoints for member in members)
