"""The roles that serve clients, and the kind of failover that each node needs to take one over."""

from failsim.cluster.plan import ClusterPlan, StoragePlan
from failsim.declarations.replica_modes import Failover
from failsim.driver.core.witness_holder import CORE_GROUP
from failsim.history.names import RoleNames
from failsim.history.service_state import AVAILABLE_STORAGE
from failsim.scenario.cases import list_possible_owners
from failsim.syntax.sequences import distinct


def list_running_roles(plan: ClusterPlan) -> RoleNames:
    """Return the roles that have a resource online, without the cluster's own groups."""
    running = distinct(each.group for each in plan.resources.values() if each.online)
    return tuple(role for role in running if role.lower() not in (CORE_GROUP, AVAILABLE_STORAGE))


def list_standby_instances(plan: ClusterPlan) -> set[str]:
    """Return the roles of the clustered SQL Server instances that host only secondary replicas."""
    hosts: dict[bool, set[str]] = {True: set(), False: set()}
    for group, engines in plan.clustered_replicas.items():
        for role in (plan.resources[engine].group for engine in engines):
            hosts[plan.first_owner(role) == plan.first_owner(group)].add(role)
    return hosts[False] - hosts[True]


def find_targets(plan: ClusterPlan, role: str) -> dict[str, Failover]:
    """Return the nodes that can take the role from its owner. A forced failover can lose data (facts 227, 228)."""
    owner = plan.first_owner(role)
    if modes := plan.replica_modes.get(role):
        replicas = filter(plan.get_limits(role).can_run_on, plan.list_first_replicas(role))
        return {node: max(modes[node], modes[owner]) for node in replicas if node != owner}

    storage = find_storage(plan, role).values()
    lagging = {site for each in storage for site in each.lagging}
    return {
        node: Failover.FORCED if plan.sites.get(node) in lagging else Failover.AUTOMATIC
        for node in list_possible_owners(plan, role)
        if node != owner
    }


def list_lossless_targets(plan: ClusterPlan, role: str) -> list[str]:
    """Return the targets that have all of the role's committed data in their own site."""
    placed = [each.sites for each in find_storage(plan, role).values() if each.sites]
    return [
        node
        for node, failover in find_targets(plan, role).items()
        if failover is not Failover.FORCED and all(plan.sites.get(node) in sites for sites in placed)
    ]


def find_storage(plan: ClusterPlan, role: str) -> dict[str, StoragePlan]:
    """Return the declared storage that holds a resource of the role."""
    resources = set(plan.groups[role].resources)
    return {name: each for name, each in plan.storage.items() if resources.intersection(each.holds)}
