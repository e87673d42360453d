"""The effective settings of a role or the cluster, and the changes that weaken them.

Invariant: a value is the same wherever the file states it. A setting that is added to the declarations is guarded too,
           against any change unless this module names a harmless direction.
"""

from collections.abc import Container, Iterable, Iterator

from msgspec.structs import replace

from failsim.cluster.migration import CLUSTER_LIMIT, migration_limit
from failsim.cluster.network import WITNESS
from failsim.cluster.plan import ClusterPlan, ResourcePlan, ResourceType, StoragePlan, names_in
from failsim.cluster.properties import CROSS_SITE, CROSS_SUBNET, SAME_SUBNET, with_cluster_properties
from failsim.declarations import settings
from failsim.declarations.defaults import NEVER
from failsim.declarations.properties import Property, Situation, find_property, suggests_failover
from failsim.declarations.settings import SETTINGS, ObjectKind, effective_value, has_setting
from failsim.json_types import JsonObject
from failsim.registry import Value
from failsim.scenario.client_waits import read_name_settings
from failsim.scenario.schema import RELEASES
from failsim.scenario.suite.rows import CLUSTER, PolicyName, fold
from failsim.stored.suites import ALWAYS_RECORDED

Policies = dict[PolicyName, str]
"""The values as a table has them. A setting without a value is empty or missing."""


# The allowed direction can at most delay a recovery, which the downtime limits cover.
_MAY_RISE = (
    *("FailoverThreshold", "RestartThreshold", "PendingTimeout", "Priority", "QuarantineThreshold", "LeaseTimeout"),
    *(*SAME_SUBNET, *CROSS_SUBNET, *CROSS_SITE, "MaximumVirtualMachineMigrations", "SeparateMonitor"),
    *("DynamicQuorum", "dynamic_witness", "redundant", CLUSTER_LIMIT),
)
_MAY_FALL = (
    *("FailoverPeriod", "RestartPeriod", "RetryPeriodOnFailure", "QuarantineDuration"),
    *("LooksAlivePollInterval", "IsAlivePollInterval"),
    *("WitnessRestartInterval", "MoveTypeThreshold", "HostRecordTTL"),
)
_WAITS = ("ResiliencyPeriod", "ResiliencyDefaultPeriod", "RestartDelay")
"""Neither direction is harmless: a longer wait delays a recovery, and a shorter one outlasts fewer interruptions."""

_CLASSES = "AntiAffinityClassNames"
_SITE = "PreferredSite"
_WITNESS_HOST = "the witness's host or storage"

_OF_MACHINES = ("ResiliencyPeriod", CLUSTER_LIMIT, *settings.ONLY_IN_DEFAULTS)
"""Their defaults can change, which matters only to virtual machines."""

_REPORTS = ("DefaultOwner", "S2DEnabled")
"""Like a State, these only report something else."""

_Values = Iterable[tuple[str, object]]


def read_policies(plan: ClusterPlan, role: str) -> Policies:
    """Return the settings of a role and its resources, or those of the cluster, its storage and its networks."""
    resources = plan.resources if role == CLUSTER else plan.groups[role].resources
    has_machine = any(plan.resources[name].is_machine for name in resources)
    return {
        PolicyName(name, holder): _format(name, value)
        for holder, values in _list_holders(plan, role)
        for name, value in values
        if has_machine or name not in _OF_MACHINES
    }


def _list_holders(plan: ClusterPlan, role: str) -> Iterator[tuple[str, _Values]]:
    if role == CLUSTER:
        yield "", _read_cluster(plan)
        for name in plan.declared_networks:
            yield name, [("redundant", name in plan.redundant_networks)]
        for name, storage in plan.storage.items():
            has_volumes = storage.shared_volume is not False
            yield name, [("pool", storage.pool), ("shared_volume", has_volumes), ("redundant", storage.redundant)]
        return

    section = _descend(plan.section, "groups", role)
    yield "", _read_unsimulated(section, ObjectKind.ROLE)
    yield "", _read_simulated(plan, role, ObjectKind.ROLE)
    yield "", [(name, names_in(plan.groups[role].properties, name)) for name in (_SITE, _CLASSES)]
    for resource in plan.list_members(role):
        yield resource.name, _read_resource(plan, resource, _descend(section, "resources", resource.name))


def _read_cluster(plan: ClusterPlan) -> _Values:
    yield from _read_unsimulated(plan.section, ObjectKind.CLUSTER)
    yield from _read_simulated(plan, "", ObjectKind.CLUSTER)
    yield _SITE, names_in(plan.properties, _SITE)
    yield _WITNESS_HOST, plan.witness_network_name or plan.witness_host or plan.storage_of.get(WITNESS)
    yield "DynamicQuorum", plan.quorum.dynamic
    yield "dynamic_witness", plan.quorum.dynamic_witness
    yield "lower_priority", plan.quorum.lower_priority
    yield "site_aware", plan.site_aware
    yield "isolated_vms_run", plan.isolated_vms_run


def _read_resource(plan: ClusterPlan, resource: ResourcePlan, section: JsonObject) -> _Values:
    yield "SeparateMonitor", 0  # unless the section states it
    if resource.has_own_parameters:
        yield from (each for each in _descend(section, "parameters").items() if suggests_failover(each[0]))
    yield from _read_unsimulated(section, ObjectKind.RESOURCE, ObjectKind.PRIVATE)
    yield from _read_simulated(plan, resource.name, ObjectKind.RESOURCE, ObjectKind.PRIVATE)
    if resource.type is ResourceType.NETWORK_NAME:
        yield from zip(("RegisterAllProvidersIP", "HostRecordTTL"), read_name_settings(plan, resource), strict=True)


def _read_simulated(plan: ClusterPlan, holder: str, *kinds: ObjectKind) -> _Values:
    for name, setting in SETTINGS.items():
        if setting.holder in kinds and has_setting(plan, name):
            yield name, migration_limit(plan) if name == CLUSTER_LIMIT else effective_value(plan, name, holder)


def _read_unsimulated(section: JsonObject, *kinds: ObjectKind) -> _Values:
    """A property with several defaults is included even if it has one of them, because it could change to another."""
    for name, value in (_descend(section, "properties") | _descend(section, "parameters")).items():
        known = find_property(name, *kinds) or Property()
        is_status = Situation.ALWAYS in known.when or name in _REPORTS
        if not is_status and (known.matters(value) or known.defaults[1:]):
            yield name, known.read_value(value)


def _descend(section: JsonObject, *keys: str) -> JsonObject:
    for key in keys:
        section = section.get(key) or {}
    return section


def _format(name: str, value: object) -> str:
    if isinstance(value, list | tuple):
        return ", ".join(map(str, value))
    if value is None or (value == NEVER and name in SETTINGS and name not in (*_MAY_RISE, *_MAY_FALL, *_WAITS)):
        return ""
    return str(int(value) if isinstance(value, bool) else value).strip()


def read_defaults(plan: ClusterPlan, role: str, release: str) -> Policies:
    """Return the policies that the same objects would have in this release if the file stated no setting."""
    bare = ClusterPlan(
        nodes=plan.nodes,
        groups=plan.groups,
        resources=plan.resources,
        profile=RELEASES[release],
        release=release,
        networks=plan.networks,
        storage=dict.fromkeys(plan.storage, StoragePlan()),
    )
    return read_policies(_remove_properties(replace(bare, timing=bare.build_timing({})), role), role)


def read_unrecorded(plan: ClusterPlan, role: str) -> Policies:
    """Return the policies that a table without a release implies by having no row, or else today's."""
    implied = read_policies(_remove_properties(plan, role, ALWAYS_RECORDED), role)
    return {name: implied.get(name) or value for name, value in read_policies(plan, role).items()}


def _remove_properties(plan: ClusterPlan, role: str, names: Container[str] | None = None) -> ClusterPlan:
    """Return the plan without these properties, or all, of the role and its resources or of the cluster."""

    def keep(properties: dict[str, Value]) -> dict[str, Value]:
        return {name: value for name, value in properties.items() if names and name not in names}

    if role == CLUSTER:
        return with_cluster_properties(plan, keep(plan.properties))
    group = replace(plan.groups[role], properties=keep(plan.groups[role].properties))
    resources = {each.name: replace(each, properties=keep(each.properties)) for each in plan.list_members(role)}
    return replace(plan, groups=plan.groups | {role: group}, resources=plan.resources | resources)


def read_recorded(plan: ClusterPlan, name: str, text: str) -> str:
    """Return the effective value for a cell. A cell can have a property as it was stated, even if invalid."""
    if name not in SETTINGS:
        return text
    number = settings.read_number(name, text)
    if number is None:
        is_checked = text and SETTINGS[name].holder is not ObjectKind.PRIVATE
        return text if is_checked else _format(name, settings.default_value(plan, name))
    return _format(name, settings.resolve_value(plan, name, max(number, SETTINGS[name].lowest)))


def is_weaker(name: str, before: str, after: str) -> bool:
    """Return whether a change between two different values can do harm."""
    if before.isdecimal() and after.isdecimal() and name in (*_MAY_RISE, *_MAY_FALL):
        return int(after) < int(before) if name in _MAY_RISE else int(after) > int(before)
    if name == _CLASSES:
        had, has = ({each.strip() for each in fold(names).split(",") if each} for names in (before, after))
        return not had <= has
    if name == _WITNESS_HOST:
        return bool(after)
    known = None if name in SETTINGS else find_property(name)
    return known.matters(before or after) if known and not (before and after) else True
