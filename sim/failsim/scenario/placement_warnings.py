"""Warnings about a cluster file whose roles cannot run, or do not start, where its author probably intends."""

from collections.abc import Iterator
from ipaddress import ip_interface
from itertools import combinations

from failsim.cluster.plan import ClusterPlan, ResourcePlan, ResourceType, names_in
from failsim.declarations.replica_modes import Failover
from failsim.history.notes import RISKY_SETTING, ScenarioNote, summarize_names, warn_of_failover, warn_of_setting
from failsim.json_types import JsonObject
from failsim.syntax.note_wording import Weight
from failsim.syntax.sequences import distinct


def list_address_warnings(plan: ClusterPlan) -> Iterator[ScenarioNote]:
    """Yield the loader's warnings, and one for each resource that needs addresses which no node may have together."""
    yield from (warn_of_failover(RISKY_SETTING, "networks", *parts) for parts in plan.subnet_warnings)
    yield from _list_missing_addresses(plan)
    yield from _list_replica_warnings(plan)
    has_sites = plan.since("2008") and len({plan.sites.get(node) for node in plan.nodes}) > 1
    for name, resource in plan.resources.items():
        required = (plan.resources[names[0]] for names in resource.requirements if len(names) == 1)
        for one, other in combinations((each for each in required if each.type is ResourceType.IP_ADDRESS), 2):
            is_known = all(each.possible_owners or each.subnet in plan.declared_networks for each in (one, other))
            if {*one.off_subnet, *other.off_subnet} == set(plan.nodes):
                effect = f"No node is in both, so {name} cannot come online."
                weight = None  # the simulation shows it
            elif has_sites and not is_known and _are_in_different_subnets(one, other):
                effect = (
                    f"If each site has its own subnet, {name} cannot come online on any node, although it does in the "
                    "simulation until you list each subnet's 'nodes' under 'networks'."
                )
                weight = Weight.LATENT
            else:
                continue
            text = f"{name} depends on {one.name} AND {other.name}, which are in different subnets. {effect}"
            fix = f"Write an OR dependency: depends_on: '[{one.name}] or [{other.name}]'."
            yield warn_of_setting("depends_on", text, fix, resource.group, weight=weight)
            break


def _list_replica_warnings(plan: ClusterPlan) -> Iterator[ScenarioNote]:
    """Yield a warning for each node that can get two replicas (fact 274), and for replicas that may be instances."""
    for role in plan.clustered_replicas:
        sharing: dict[tuple[str, ...], list[str]] = {}
        for node in plan.nodes:
            names = tuple(plan.list_instances_for(node, role))
            if plan.is_standalone(node, role):
                names += ("a standalone instance",)
            sharing.setdefault(names, []).append(node)
        for names, nodes in sharing.items():
            if names[1:]:
                text = (
                    f"{summarize_names(nodes)} can get two replicas of {role}: {' and '.join(names)}. "
                    "A node can host only one, and SQL Server can drop the other replica. "
                    "Limit each instance's possible owners to nodes of its own."
                )
                yield warn_of_setting("possible_owners", text, "", role)

    # The nearest description of that design has an instance on some nodes, and a manual replica on each of them.
    engines = (each for each in plan.resources.values() if each.type is ResourceType.SQL_SERVER)
    engine = next((each.name for each in engines if 1 < len(each.possible_owners or ()) < len(plan.nodes)), "")
    for role, modes in plan.replica_modes.items() if engine and not plan.clustered_replicas else ():
        if Failover.AUTOMATIC not in modes.values():
            text = f"{role} is simulated with a standalone replica on every node, independent of {engine}."
            fix = "If that instance is a replica, name it under 'replicas' instead of its nodes."
            yield warn_of_setting("sql_server.replicas", text, fix, role)


def _list_missing_addresses(plan: ClusterPlan) -> Iterator[ScenarioNote]:
    """Yield a warning for each role whose listed owner or replica is kept from it only by a stated subnet."""
    stated = {name for name, subnet in plan.subnets.items() if subnet.nodes and not subnet.is_inferred}
    for role, group in plan.groups.items() if stated else ():
        listed = {*group.preferred_owners, *(plan.list_first_replicas(role) if role in plan.replica_modes else ())}
        listed.update(*(each.possible_owners or () for each in plan.list_members(role)))
        lacking = []
        for node in filter(listed.__contains__, plan.nodes):
            excluding = [plan.resources[name] for name in plan.get_limits(role).list_excluding(node, node)]
            has_address = any(node in plan.subnet_of(name).nodes for name in group.resources)
            if excluding and not has_address and all(each.subnet in stated for each in excluding):
                lacking.append(node)
        if lacking:
            text = (
                f"{role} has no IP address in the subnet of {summarize_names(lacking)}, so it cannot come online there."
            )
            fix = "Add an 'address' for the subnet of each replica, preferred owner and possible owner."
            yield warn_of_setting("address", text, fix, role)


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
        is_started = any(each.online for each in plan.list_members(role))
        names = names_in(group.properties, "AntiAffinityClassNames") if is_started else ()
        for name in distinct(map(str.casefold, names)):
            classes.setdefault(name, []).append(role)

    for roles in classes.values():
        for node in plan.nodes if len(roles) <= len(plan.nodes) else ():
            sharing = [role for role in roles if str(stated.get(role, {}).get("owner")).casefold() == node.casefold()]
            if len(sharing) > 1:
                text = (
                    f"the roles {summarize_names(sharing)} share a class in AntiAffinityClassNames, but {node} is the "
                    f"owner of each, so a failure of {node} stops them together."
                )
                yield warn_of_setting("owner", text, "Give each role a different 'owner'.", *sharing)
