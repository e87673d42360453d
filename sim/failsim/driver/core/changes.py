"""The difference between two cluster states, so that an event takes no time for the roles that it does not concern.

Invariant: a naive run (`failsim.driver.core.ticks`), which looks at every role after each event, has the same history.
"""

from collections.abc import Iterable, Mapping
from itertools import compress
from operator import is_not

from msgspec.structs import replace

from failsim.cluster.components.volumes import find_named_volumes
from failsim.cluster.conditions import MEMBERSHIP
from failsim.cluster.state import ClusterState


def list_changed_parts(before: ClusterState, after: ClusterState) -> list[str]:
    """Return the parts of the cluster state that may have changed, named as in `Condition.reads`."""
    if before.plan is not after.plan:
        return [MEMBERSHIP, *(before.resources | after.resources)]
    of_roles = replace(before, groups=after.groups, resources=after.resources, unreachable=after.unreachable)
    shared = () if before.nodes is after.nodes and of_roles == after else (MEMBERSHIP,)
    return [*shared, *_list_replaced(before.resources, after.resources)]


def find_concerned(before: ClusterState, after: ClusterState, parts: Iterable[str]) -> set[str] | None:
    """Return the roles that changed and their rivals, with their resources; None if any role may be concerned.

    *Rivals* are roles that anti-affinity keeps apart (`ClusterPlan.rivals`).
    """
    plan = after.plan
    resources = {*parts, *(before.unreachable ^ after.unreachable)}
    if MEMBERSHIP in resources or plan.witness_network_name:
        return None
    groups = {each.group for each in map(plan.resources.get, resources) if each}
    groups.update(_list_replaced(before.groups, after.groups))
    if any(before.groups[group].copying_to for group in groups):
        return None  # it may have made room for a queued migration
    groups |= {rival for group in groups for rival in plan.rivals.get(group, ())}
    names = groups.union(*(plan.groups[group].resources for group in groups))
    return names if names.isdisjoint(find_named_volumes(plan)) else None


def _list_replaced(before: Mapping[str, object], after: Mapping[str, object]) -> Iterable[str]:
    assert len(before) == len(after), "states with the same plan have the same names, in the same order"
    return () if before is after else compress(after, map(is_not, before.values(), after.values(), strict=False))
