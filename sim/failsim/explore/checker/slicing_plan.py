"""Which groups a search may leave unsimulated, as far as the scenario's text decides it (see `slicing`)."""

from collections.abc import Iterable

from failsim.checkpoint.policy import Policy
from failsim.cluster.application import check_service_disabled, service_key
from failsim.cluster.components.interfaces import may_lose_routes
from failsim.cluster.plan import ClusterPlan, ResourcePlan
from failsim.cluster.profile import longest, shortest
from failsim.cluster.properties import group_property, isolation_period, pending_timeout, priority
from failsim.cluster.transitions import initial_cluster
from failsim.declarations.faults import BLOCKING
from failsim.declarations.service_values import SERVICES
from failsim.driver.core.witness_holder import CORE_GROUP, list_acts, may_holder_matter
from failsim.explore.parts.influence import affects_all, find_parts, saves_when_disturbed
from failsim.explore.parts.own import list_named_groups
from failsim.json_types import Frozen
from failsim.registry import KeyPath, KeyTree, overlap, physical
from failsim.scenario.model import Fault, FaultKind, Scenario
from failsim.syntax.sequences import select_instances

FEWEST = 2
"""Removing fewer groups saves less than the replays on the full cluster cost."""

PLAIN_FAULTS = frozenset(
    {FaultKind.CRASH, FaultKind.BOOT, FaultKind.STOP_SERVICE, FaultKind.START_SERVICE, FaultKind.FAIL, FaultKind.HANG}
)
"""Faults under which a takeover affects only its own group, and every restore succeeds in its usual time."""

STATED_PREFIXES = ("step/", "may/", "for/", "quorum-slow/")
"""Name prefixes of the choices that a scenario declares itself."""


class GroupKey(Frozen):
    """A key that a group reads or restores. `varies`: a restore can change it, because the nodes differ."""

    group: str
    key: KeyPath
    varies: bool = False


class Slice(Frozen):
    """The assumption that no run needs the `removed` groups.

    `fixed`: those of them whose failover has effects without a known bound. `keys`: their registry keys.
    `volatile`: one of them may also fail or move at any time.
    """

    removed: frozenset[str]
    fixed: frozenset[str]
    keys: tuple[GroupKey, ...]
    volatile: bool = False


def _find_removable(scenario: Scenario, candidates: Iterable[str]) -> frozenset[str]:
    """Return the candidate groups that are outside the parts of all groups that must be simulated."""
    plan = scenario.cluster
    removed = frozenset(candidates).difference(list_named_groups(scenario), plan.rivals, _exposed_groups(scenario))
    needed = (part for name, part in find_parts(plan).items() if name not in removed or affects_all(plan, name))

    # The core group affects quorum only because the witness moves with it, and votes only while its resource is online.
    is_stopped = plan.witness_resource and not plan.resources[plan.witness_resource].online
    needs_core = is_stopped or may_holder_matter(plan, list_acts(scenario), scenario.expect)
    return removed - {name for part in needed for name in part if needs_core or name.lower() != CORE_GROUP}


def plan_slice(
    scenario: Scenario, policy: Policy | None, candidates: Iterable[str], *, volatile: bool = False
) -> Slice | None:
    """Return the slice without as many of the candidate groups as possible; None if that is not worthwhile."""
    plan = scenario.cluster
    removed = _find_removable(scenario, candidates)
    if scenario.expect.in_steps:
        return None  # any group can delay the one that a step checks
    if plan.witness_network_name:
        return None  # quorum depends on a role
    if len(removed) < FEWEST or not all(name.startswith(STATED_PREFIXES) for name in scenario.choices):
        return None  # a pinned order refers to the operations of the full cluster

    keys = _list_keys(scenario, removed)
    used = [expected.key for expected in scenario.expect.registry]
    fixed = set()
    for resource in plan.resources.values():
        if resource.group not in removed:
            used += map(physical, (*resource.checkpoints, *(need.key for need in resource.needs)))
        elif not _starts_plainly(scenario, policy or plan.policy, resource):
            fixed.add(resource.group)

    # A group is also fixed if it shares a key with the rest, fails back, or is not started automatically.
    fixed |= {own.group for own in keys if any(overlap(own.key, key) for key in used)}
    fixed |= {
        name for name in removed if group_property(plan, name, "AutoFailbackType") == 1 or priority(plan, name) == 0
    }
    faults = select_instances(Fault, scenario.acts)
    if any(act.kind not in PLAIN_FAULTS or act.affects_witness for act in faults) or scenario.expect.events is not None:
        fixed |= removed

    if plan.witness_host or (plan.witness_storage and plan.has_local_storage):
        fixed |= removed  # a plain fault can take the witness

    if volatile and _saves_change_votes(plan):
        return None
    if volatile and fixed:
        return plan_slice(scenario, policy, removed - fixed, volatile=True)
    return Slice(removed, frozenset(fixed), keys, volatile)


def plan_unknown_groups(scenario: Scenario, groups: frozenset[str]) -> Slice:
    """Return a slice that raises as soon as a run looks at one of these groups or changes it."""
    return Slice(groups, frozenset(), _list_keys(scenario, groups), volatile=True)


def _exposed_groups(scenario: Scenario) -> set[str]:
    """Return the groups with an expected resource, and those that can fail although their own node does not."""
    plan = scenario.cluster
    faults = select_instances(Fault, scenario.acts)
    if any(fault.kind in BLOCKING and not fault.resource for fault in faults):
        return set(plan.groups)  # any group may need that storage or network
    exposed = set(plan.storage_of) if plan.has_local_storage else set()
    for name, resource in plan.resources.items():
        if resource.needs or name in scenario.expect.resources or not resource.spec.is_reducible:
            exposed.add(name)
        if resource.volumes:  # a command that names only the volume can stop it
            exposed.update((name, *resource.volumes))
    for role, engines in plan.clustered_replicas.items():
        exposed.update((*plan.groups[role].resources, *engines))
    if not scenario.expect.accepts_rejections and (faults or scenario.expect.changes is None):
        exposed.update(plan.availability_groups)  # a failover may need a replica that has just reconnected
    if may_lose_routes(plan) and any(fault.network for fault in faults):
        exposed.update(plan.address_networks)  # a partition can fail these
    return {resource.group for name, resource in plan.resources.items() if name in exposed}


def _list_keys(scenario: Scenario, groups: frozenset[str]) -> tuple[GroupKey, ...]:
    """Return the service key and the checkpointed keys of each resource in these groups."""
    plan = scenario.cluster
    keys = []
    for resource in plan.resources.values():
        if resource.group not in groups:
            continue
        keys.append(GroupKey(resource.group, service_key(plan.service_name(resource.name))))
        for key in map(physical, resource.checkpoints):
            image = scenario.machines[plan.first_owner(resource.group)].at(key)
            roots = scenario.list_copies(key)
            is_uniform = image is not None and all(root.at(key) == image.without_volatile() for root in roots)
            keys.append(GroupKey(resource.group, _with_missing_parents(key, roots), varies=not is_uniform))
    return tuple(keys)


def _with_missing_parents(key: KeyPath, roots: list[KeyTree]) -> KeyPath:
    """Return the topmost key that a restore of this one may create."""
    parents = (KeyPath(key.names[:depth]) for depth in range(1, len(key)))
    return next((parent for parent in parents if any(root.at(parent) is None for root in roots)), key)


def _starts_plainly(scenario: Scenario, policy: Policy, resource: ResourcePlan) -> bool:
    """Return whether the resource comes online on any node without a failure or a save."""
    plan = scenario.cluster
    if resource.expression or isolation_period(plan, resource.group):
        return False
    if resource.checkpoints and policy is not Policy.OVERWRITE:
        return False
    if any(overlap(physical(key), SERVICES) for key in resource.checkpoints):
        return False
    if any(check_service_disabled(plan.service_name(resource.name), root) for root in scenario.machines.values()):
        return False

    start = plan.timer_of(resource.name, "resource_online")
    return longest(start) <= shortest(pending_timeout(plan, resource.name))


def _saves_change_votes(plan: ClusterPlan) -> bool:
    """Return whether a group that moves or fails changes the database revision, which decides who may form."""
    return saves_when_disturbed(plan) and initial_cluster(plan).counts_votes
