"""The losses that a failure causes at any timing, so that a review need not search for a recovery.

Invariant: a role that needs a resource that no node can start stays down, so one run is enough to explain why.
           That is true for any FailoverThreshold, so a run need not use up a high one.
Checked:   `tests/design/test_against_check.py`.
"""

from msgspec.structs import replace

from failsim.cluster.components.blockers import find_blocker
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.properties import failover_threshold
from failsim.cluster.records import State
from failsim.cluster.transitions import initial_cluster, with_resources
from failsim.design.failures import Combination, Kind
from failsim.registry import Value
from failsim.scenario.cases import list_possible_owners
from failsim.scenario.model import Scenario


def find_lost_roles(plan: ClusterPlan, combination: Combination) -> set[str]:
    """Return the roles that need a resource that no node can start."""
    # In the best case, all nodes that are not stopped stay members. The others have no path to any storage.
    unavailable = set[tuple[str, str, str | None]]()
    sites = set[str]()
    for failure in combination.failures:
        unavailable.update(("storage", name, node) for name in plan.storage for node in failure.stops)
        if Kind.LOCAL in combination.kinds or failure.kind in (Kind.STORAGE, Kind.NETWORK):
            unavailable.add((failure.kind, failure.names[0], failure.node or failure.site))
        elif failure.kind is Kind.SITE:
            sites.update(failure.names)
    cluster = replace(initial_cluster(plan), unavailable=frozenset(unavailable), failed_sites=frozenset(sites))
    cluster = with_resources(cluster, plan.resources, state=State.ONLINE_PENDING)

    blocked = {name for name in plan.resources if all(find_blocker(cluster, name, node) for node in plan.nodes)}
    if not plan.alternatives <= blocked:  # a failover can bring another member of an OR dependency online
        blocked -= plan.alternatives
    return {each.group for each in map(plan.resources.__getitem__, blocked) if each.online and not each.auxiliary}


def find_unplaced_storage(plan: ClusterPlan, role: str, combination: Combination) -> str | None:
    """Return storage of the role whose site is unknown, if a failed site or link could take it away.

    Assumed: the storage is in the site of one of the role's possible owners.
    """
    used = (plan.storage_of.get(name) for name in plan.groups[role].resources)
    storage = next(filter(plan.unplaced_storage.__contains__, used), None)
    splits = [failure.names for failure in combination.failures if failure.kind in (Kind.SITE, Kind.LINK)]
    if not (storage and splits):
        return None
    sites = set(map(plan.sites.get, list_possible_owners(plan, role)))
    return storage if any(map(sites.issuperset, splits)) else None


def loses_quorum(plan: ClusterPlan, combination: Combination) -> bool:
    """Return whether all nodes are isolated at once, and one node with the witness is no majority."""
    failed = {failure.names[0] for failure in combination.failures if failure.kind is Kind.NETWORK and not failure.node}
    voters = set(plan.nodes).difference(plan.quorum.without_vote)
    return failed.issuperset(plan.internal_networks) and len(voters) > 2 and not plan.quorum.is_disk_only


def limit_failovers(scenario: Scenario, lost: set[str]) -> Scenario:
    """Return the scenario in which these lost roles give up once they have tried every node."""
    plan = scenario.cluster
    groups = dict(scenario.cluster.groups)
    limit = {"FailoverThreshold": Value.dword(len(plan.nodes))}
    for name, group in plan.groups.items():
        if name in lost and failover_threshold(plan, name) > len(plan.nodes):
            groups[name] = replace(group, properties=group.properties | limit)
    return scenario if groups == plan.groups else replace(scenario, cluster=replace(plan, groups=groups))
