"""Warnings about a cluster file whose roles cannot run, or do not start, where its author probably intends."""

from collections.abc import Iterator
from ipaddress import ip_interface
from itertools import combinations

from failsim.cluster.plan import ClusterPlan, ResourcePlan, ResourceType, names_in
from failsim.history.notes import RISKY_SETTING, ScenarioNote, make_warning, summarize_names
from failsim.json_types import JsonObject


def list_address_warnings(plan: ClusterPlan) -> Iterator[ScenarioNote]:
    """Yield a warning for each resource that needs addresses in two subnets, in a cluster with several sites.

    Only the alternatives of an OR dependency, which is new in Server 2008, are assigned to sites (fact 219).
    Other addresses are simulated as valid on every node.
    """
    if not plan.since("2008") or len({plan.sites.get(node) for node in plan.nodes}) < 2:
        return
    for name, resource in plan.resources.items():
        required = (plan.resources[names[0]] for names in resource.requirements if len(names) == 1)
        for one, other in combinations((each for each in required if each.type is ResourceType.IP_ADDRESS), 2):
            if not (one.possible_owners and other.possible_owners) and _are_in_different_subnets(one, other):
                text = (
                    f"{name} depends on {one.name} AND {other.name}, which are in different subnets. If each site has "
                    f"its own subnet, {name} cannot come online on any node, although it does in the simulation. "
                    f"Write an OR dependency: depends_on: '[{one.name}] or [{other.name}]'. If the nodes are in both "
                    "subnets, give each address its 'possible_owners'."
                )
                yield make_warning(RISKY_SETTING, "depends_on", text)
                break


def _are_in_different_subnets(*addresses: ResourcePlan) -> bool:
    """The addresses' networks decide, or else their masks. Assumed: a subnet without a mask is a /24."""
    networks = [str(each.read_property("Network") or "").lower() for each in addresses]
    if all(networks):
        return len(set(networks)) > 1
    mask = next(filter(None, (each.read_property("SubnetMask") for each in addresses)), 24)
    try:
        return len({ip_interface(f"{each.read_property('Address')}/{mask}").network for each in addresses}) > 1
    except ValueError:  # the file does not state an address
        return False


def list_owner_warnings(plan: ClusterPlan, cluster: JsonObject) -> Iterator[ScenarioNote]:
    """Yield a warning for the roles of an anti-affinity class that share a stated owner, although nodes are free.

    The owners come from the file's `cluster` section, because a search also puts other owners in the plan.
    """
    stated = cluster.get("groups") or {}
    classes: dict[str, list[str]] = {}
    for role, group in plan.groups.items():
        is_started = any(plan.resources[name].online for name in group.resources)
        names = names_in(group.properties, "AntiAffinityClassNames") if is_started else ()
        for name in dict.fromkeys(map(str.casefold, names)):
            classes.setdefault(name, []).append(role)

    for roles in classes.values():
        for node in plan.nodes if len(roles) <= len(plan.nodes) else ():
            sharing = [role for role in roles if str(stated.get(role, {}).get("owner")).casefold() == node.casefold()]
            if len(sharing) > 1:
                text = (
                    f"the roles {summarize_names(sharing)} share a class in AntiAffinityClassNames, but {node} is the "
                    f"owner of each, so a failure of {node} stops them together. Give each role a different 'owner'."
                )
                yield make_warning(RISKY_SETTING, "owner", text)
