"""Loads `properties:` and `parameters:`. Raises ScenarioError.

The plan keeps the simulated properties and all private ones. Other documented ones are accepted with any value, and
`unsimulated` turns the relevant ones into assumptions.
"""

from msgspec.structs import replace

from failsim.cluster import database
from failsim.cluster.migration import CLUSTER_LIMIT, HOST_LIMIT, THRESHOLD
from failsim.cluster.plan import ClusterPlan, QuorumPlan, names_in
from failsim.cluster.profile import timing
from failsim.cluster.properties import timing_of, with_cluster_properties
from failsim.commands.arguments import find_name
from failsim.declarations.defaults import NEVER
from failsim.declarations.properties import find_property
from failsim.declarations.replica_modes import CLUSTERED_REPLICAS, MODES, mode_property, spell_mode
from failsim.declarations.settings import SETTINGS, ObjectKind
from failsim.history.names import NodeNames
from failsim.registry import Value
from failsim.scenario.loading.source import NO_SETTINGS, Source, alike, describe_duplicate, get_mapping_items, get_value
from failsim.scenario.property_spelling import KEYS, SIMULATED, describe_misplaced, list_names
from failsim.syntax.note_wording import Weight
from failsim.syntax.yaml_document import YamlNode, quoted, suggest_closest

_RESOURCE_PROPERTIES = SIMULATED[ObjectKind.RESOURCE] | SIMULATED[ObjectKind.PRIVATE]

_LIMITS = database.LIMITS | {"Priority": 13_000, "DynamicQuorum": 1, "NodeWeight": 1}
"""Windows gives its own groups a priority above High, which no command can set."""

_IN_DATABASE = """
    ClusSvcHangTimeout HangRecoveryAction QuorumArbitrationTimeMax ClusterGroupWaitDelay ShutdownTimeoutInMinutes
    AutoBalancerMode IgnorePersistentStateOnStartup PreventQuorum FixQuorum PlumbAllCrossSubnetRoutes
    MinimumPreemptorPriority MinimumNeverPreemptPriority RequestReplyTimeout PlacementOptions LockedFromMoving
    DeadlockTimeout EmbeddedFailureAction MaintenanceMode
"""
"""The common properties that are not simulated, but are in the cluster database, which tokens hash."""

_LENIENT = {"DrainOnShutdown": "0 or 1", CLUSTER_LIMIT: "a whole number"}
"""The properties for which a token can have any value, and what each must be in a file."""

_ZERO_IS_DEFAULT = ("QuarantineThreshold", "ResiliencyLevel", "WitnessRestartInterval")
"""Windows can print 0 for these if they were never set (assumed)."""


def load_properties(source: Source, section: YamlNode | None, kind: ObjectKind) -> dict[str, Value]:
    """Load the properties of one object."""
    known = _RESOURCE_PROPERTIES if kind is ObjectKind.RESOURCE else SIMULATED[kind]
    properties = {}
    for name, item in get_mapping_items(section):
        assert section is not None
        if name in _LENIENT and not (isinstance(item.value, int) and 0 <= item.value <= NEVER):
            if item.value is not None:
                item.warn(f"properties.{name}", f"{name} must be {_LENIENT[name]}", Weight.FAILURE)
        elif name in known:
            is_unset = (item.value, known[name]) in ((None, "text"), (None, "list"), ([], "text"))
            if not is_unset and not (name in _ZERO_IS_DEFAULT and item.value == 0):
                properties[name] = _load_property(source, name, item, known[name])
        elif key := KEYS.get(kind, {}).get(name):
            raise source.fail(item, f"property '{name}' conflicts with the key '{key}'; remove one of them")
        elif documented := find_property(name, kind):
            number = documented.read_value(item.value)
            if name in _IN_DATABASE.split() and isinstance(number, int) and 0 <= number <= NEVER:
                properties[name] = Value.dword(number)
        elif (kind is ObjectKind.RESOURCE and find_property(name, ObjectKind.PRIVATE)) or find_property(name):
            if item.value is not None:
                properties[name] = source.value(item)
        else:
            raise source.fail(section.keys[name], describe_misplaced(name, kind) or _describe_unknown(name, kind))
    return properties


def _describe_unknown(name: str, kind: ObjectKind) -> str:
    """There are too many properties to list them."""
    if name.lower() == THRESHOLD.lower():
        return f"{THRESHOLD} is a property of a resource type; move it to the cluster's 'defaults:'"
    if name.lower() == HOST_LIMIT.lower():
        return f"{HOST_LIMIT} is a Hyper-V setting; move it to the cluster's 'defaults:'"
    is_resource = kind is ObjectKind.RESOURCE
    guess = suggest_closest(name, list_names(kind, ObjectKind.PRIVATE) if is_resource else list_names(kind))
    advice = "use the name that 'Format-List *' prints, or remove it"
    if is_resource:
        advice = "put a private property of any other name under 'parameters'"
    return f"unknown property {quoted(name)}{f'{guess} Otherwise,' if guess else ';'} {advice}"


def load_resource_properties(source: Source, resource: str, item: YamlNode) -> dict[str, Value]:
    """Return a resource's `properties`, followed by its `parameters` (private properties of any name)."""
    combined = load_properties(source, item.get("properties"), ObjectKind.RESOURCE)
    parameters = item.get("parameters") or NO_SETTINGS

    if "Name" in combined and is_own_name(
        combined["Name"].plain(), resource, has_other=find_name("Name", parameters.value)
    ):
        del combined["Name"]

    for name, value in parameters.items():
        if find_name(name, database.COMMON) is not None:
            raise source.fail(parameters.keys[name], f"{quoted(name)} is a common property; move it to 'properties'")
        if find_name(name, combined) is not None:
            raise source.fail(parameters.keys[name], describe_duplicate("parameter", name))
        if value.value is not None:
            combined[database.spell_private(name)] = source.value(value)
    return combined


def spell_replica_modes(properties: dict[str, Value], item: YamlNode, nodes: NodeNames) -> None:
    """Respell an availability group's modes as failsim reads them. Warn about those that it cannot read."""
    nodes += names_in(properties, CLUSTERED_REPLICAS)
    for typed, value in get_mapping_items(item.get("parameters")):
        prefix, _, replica = typed.partition(".")
        name = find_name(prefix, MODES.values())
        if name is None or typed not in properties:
            continue

        mode = spell_mode(str(value.value))
        node = find_name(replica, nodes)
        if MODES.get(mode) != name:
            allowed = " or ".join(each for each in MODES if MODES[each] == name)
            value.warn(f"parameters.{typed}", f"{quoted(typed)} has an invalid value; set it to {allowed}")
        elif replica and node is None:
            value.warn(f"parameters.{typed}", f"{quoted(typed)} has an unknown node; name one of the cluster's nodes")
        else:
            stored = mode_property(name, node) if node else name
            if stored != typed:
                del properties[typed]
            properties[stored] = Value.sz(mode)


def is_own_name(stated: object, resource: str, *, has_other: object) -> bool:
    """Whether Name under `properties` is the resource's own, as Get-ClusterResource prints it.

    As a private property, Name is a computer name, which has no space. `has_other`: true if that is known already.
    """
    return alike(str(stated), resource) and bool(" " in resource or has_other)


def with_stated_properties(source: Source, cluster: YamlNode, plan: ClusterPlan) -> ClusterPlan:
    """Return the plan with the properties of the cluster and its nodes, which must agree with `timing` and `quorum`."""
    section = cluster.get("properties") or NO_SETTINGS
    properties = load_properties(source, section, ObjectKind.CLUSTER)
    for name, value in properties.items():
        if name in SETTINGS and SETTINGS[name].lowest and value.plain() == 0:
            raise source.fail(section.value[name], f"property '{name}' is 0; it must be at least 1")
        for setting, span in timing_of({name: value}).items():
            if plan.timing.stated.get(setting, span) != span:
                problem = f"property '{name}' conflicts with '{setting}' in 'timing'; remove one"
                raise source.fail(section.value[name], problem)

    # Only the earlier generation has a quorum log.
    if properties.pop("QuorumLogFileSize", None) and plan.is_nt4:
        stated = {"quorum_log_size": max(get_value(section, "QuorumLogFileSize"), 1)} | plan.timing.stated
        plan = replace(plan, timing=timing(plan.profile, plan.release, stated))

    # Tokens hash the database without this property. A command's value still takes precedence.
    if properties.pop(CLUSTER_LIMIT, None):
        plan = replace(plan, defaults=plan.defaults | {CLUSTER_LIMIT: get_value(section, CLUSTER_LIMIT)})

    for name in ("DynamicQuorum", "LowerQuorumPriorityNodeId"):
        properties.pop(name, None)
    nodes = source.known_keys(cluster.get("node_properties") or NO_SETTINGS, plan.nodes, "node")
    ids = {node: str(get_value(listed, "Id")) for node, listed in nodes if "Id" in listed.value}
    plan = replace(plan, stated_ids={node: int(text) for node, text in ids.items() if text.isdecimal()})
    return with_cluster_properties(replace(plan, stated_quorum=_with_votes(source, cluster, nodes, plan)), properties)


def _with_votes(source: Source, cluster: YamlNode, nodes: list[tuple[str, YamlNode]], plan: ClusterPlan) -> QuorumPlan:
    """Return the quorum settings, with those that properties state. `nodes`: the properties of each node."""
    quorum = plan.stated_quorum
    section = cluster.get("properties") or NO_SETTINGS
    stated = cluster.get("quorum") or NO_SETTINGS
    fix = "state the setting in only one place"

    def require_agreement(item: YamlNode, key: str, *, agrees: bool) -> None:
        if not agrees:
            raise source.fail(item, f"this property conflicts with '{key}' in 'quorum'; remove one of them")

    for node, listed in nodes:
        load_properties(source, listed, ObjectKind.NODE)
        if (weight := listed.get("NodeWeight")) and weight.value:
            require_agreement(weight, "without_vote", agrees=node not in quorum.without_vote)
        elif weight:
            without_vote = tuple(each for each in plan.nodes if each == node or each in quorum.without_vote)
            if without_vote == plan.nodes:
                raise source.fail(weight, "at least one node must have a vote; set its NodeWeight to 1")
            if (voteless := stated.get("without_vote")) and node not in plan.stated_quorum.without_vote:
                voteless.warn("quorum.without_vote", f"'without_vote' omits {node}, but its NodeWeight is 0; {fix}")
            quorum = replace(quorum, without_vote=without_vote)

    if dynamic := section.get("DynamicQuorum"):
        require_agreement(dynamic, "dynamic", agrees=quorum.dynamic in (None, bool(dynamic.value)))
        quorum = replace(quorum, dynamic=bool(dynamic.value))

    if (lower := section.get("LowerQuorumPriorityNodeId")) and lower.value:
        ids = {str(number): node for node, number in plan.node_ids.items()}
        if (first_to_yield := ids.get(str(lower.value))) is None:
            raise source.fail(lower, f"no node has the ID {lower.value}; give the node's 'Id' under 'node_properties'")
        require_agreement(lower, "lower_priority", agrees=quorum.lower_priority in (None, first_to_yield))
        quorum = replace(quorum, lower_priority=first_to_yield)
    elif lower and (named := stated.get("lower_priority")):
        named.warn("quorum.lower_priority", f"'lower_priority' names a node, but LowerQuorumPriorityNodeId is 0; {fix}")
    return quorum


def _load_property(source: Source, name: str, item: YamlNode, kind: str) -> Value:
    value = item.value
    if isinstance(value, int) != (kind == "number"):
        wanted = "a number" if kind == "number" else "a string"
        if unit := database.TIME_UNITS.get(name):
            wanted = f"a whole number (its unit is 1{unit})"
        elif name.startswith("FailbackWindow"):
            wanted = "a whole hour from 0 to 23"
        raise source.fail(
            item, f"property '{name}' is {'empty' if value is None else quoted(value)}; it must be {wanted}"
        )
    if name in ("PreferredSite", "AntiAffinityClassNames") and not isinstance(value, str):
        if kind != "list":
            raise source.fail(item, f"property '{name}' must be one name")
        if not isinstance(value, list):
            raise source.fail(item, f"property '{name}' must be a list of names")
    return Value.dword(load_number(source, name, item)) if name in _LIMITS else source.value(item)


def load_number(source: Source, name: str, item: YamlNode) -> int:
    """Load a numeric property, which must be in its documented range."""
    if database.is_unset_hour(name, str(item.value)):
        return NEVER
    limit = _LIMITS.get(name, NEVER)
    if not 0 <= item.value <= limit:
        raise source.fail(item, f"property '{name}' is {item.value}; it must be from 0 to {limit}")
    return int(item.value)
