"""Bounds the time that other writers to replicated storage add to an outage (point 5 of `explore.parts`).

When a site is cut off and removed, the first write elsewhere leaves its copy behind. Roles that still run there lose
their storage then, before their nodes stop. A search without the other roles would miss that time.

Invariant: no member commits without a site before the new view, so an outage that counts from there is never too short.
           A role that runs in the winning site leaves the same copy behind by its own writes. So the other roles must
           be searched with it only if a cut link can keep it down, or if there are more sites (`has_many_sites`).
"""

from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import longest
from failsim.cluster.properties import isolation_period


def find_shared_resources(whole: ClusterPlan, part: ClusterPlan) -> dict[str, bool]:
    """Return the part's resources on such storage, and whether a split alone lets another role write first."""
    shared = {}
    for name, resource in part.resources.items():
        storage = whole.storage.get(whole.storage_of.get(name, ""))
        role = resource.group
        if (
            storage
            and storage.replication == "synchronous"
            and (writers := _list_writers(whole, storage.holds) - {role})
        ):
            sites = {whole.sites.get(whole.first_owner(each)) for each in (role, *writers)}
            soonest = min(isolation_period(whole, each) for each in writers)
            shared[name] = len(sites) > 1 or soonest < isolation_period(whole, role)
    return shared


def has_many_sites(plan: ClusterPlan) -> bool:
    """Return whether a role that survives a cut link can still need a copy that only other roles have left behind.

    With a third site, it can need that copy before it has resynchronized.
    With a fourth, there may be no node that reaches both copies, so even an instant resynchronization is too late.
    """
    sites = set(plan.sites.values()).union(*(each.sites for each in plan.storage.values()))
    return len(sites) >= (3 if longest(plan.timing["replica_synchronization"]) else 4)


def _list_writers(plan: ClusterPlan, held: tuple[str, ...]) -> set[str]:
    return {each.group for each in map(plan.resources.get, held) if each and each.online}
