"""Reads the signs of subnets in a file that does not list the nodes of its networks.

The addresses of an OR dependency suggest a `Split` of the nodes (fact 219). If it is certain, it holds for their
subnets, and so for every role. Otherwise, it holds only for these addresses, and other roles get a warning.
"""

import re
from collections.abc import Collection, Iterator
from itertools import chain
from typing import NamedTuple

from failsim.cluster.plan import ClusterPlan, ResourcePlan, ResourceType
from failsim.history.names import NodeNames
from failsim.history.notes import summarize_names
from failsim.syntax.sequences import distinct


class Split(NamedTuple):
    """The nodes of each address. `is_clear`: no other split fits. `is_ordered`: neither do swapped addresses."""

    nodes: dict[str, NodeNames]
    is_clear: bool
    is_ordered: bool = True


def list_splits(plan: ClusterPlan, unplaced: Collection[str]) -> Iterator[Split]:
    """`unplaced`: the addresses whose state is generated."""
    for dependent in plan.resources.values():
        for names in dependent.expression:
            addresses = [plan.resources[name] for name in names if plan.resources[name].type is ResourceType.IP_ADDRESS]
            owner = plan.first_owner(dependent.group)
            listed = {each.name: each.possible_owners or plan.nodes for each in addresses}
            if len(set(listed.values())) > 1 and plan.nodes not in listed.values():
                yield Split(listed, is_clear=True)
            elif any(name in unplaced for name in listed):
                yield _split_by_order(plan, addresses, owner)
            elif dependent.online and not all(each.online or each.failed for each in addresses):
                yield _split_by_state(plan, {each.name: each.online for each in addresses}, owner)


def _split_by_order(plan: ClusterPlan, addresses: list[ResourcePlan], owner: str) -> Split:
    """Assumed: without sites, every node is on every declared network.

    With one address for each site, an address belongs to the site that its network is named after. Otherwise, the
    owner's site is first, and the others keep their order.
    """
    names = [each.name for each in addresses]
    networks = [str(each.read_property("Network")).lower() for each in addresses]
    has_sites = len({plan.sites.get(node) for node in plan.nodes}) > 1
    if set(map(str.lower, plan.networks)) >= set(networks) and not (has_sites and len(set(networks)) > 1):
        return Split(dict.fromkeys(names, plan.nodes), is_clear=False)

    sites = distinct(plan.sites.get(node, "") for node in (owner, *plan.sites, *plan.nodes))
    named = [site for network in networks for site in sites if re.search(rf"(?i)\b{re.escape(site)}\b", network)]
    is_named = sorted(named) == sorted(sites)
    if "" in sites or len(sites) != len(names):
        split = _split_by_state(plan, {name: name == names[0] for name in names}, owner)
    else:
        nodes = (
            tuple(node for node in plan.nodes if plan.sites[node] == site) for site in (named if is_named else sites)
        )
        split = Split(dict(zip(names, nodes, strict=True)), is_named or len(sites) == 2)
    # People also list addresses in the order of the nodes, whichever is the owner.
    return split._replace(is_ordered=is_named or plan.nodes[0] in split.nodes[names[0]])


def _split_by_state(plan: ClusterPlan, online: dict[str, bool], owner: str) -> Split:
    """Assumed: an Offline address belongs to another subnet than the owner and its site.

    The Online one belongs to no other site, nor to the second of two nodes. A node in no site is a site of its own.
    """
    sites = plan.sites if len(set(plan.sites.values())) > 1 else {}
    far = tuple(node for node in plan.nodes if sites.get(node, node) != sites.get(owner, owner))
    near = tuple(node for node in plan.nodes if node not in far) if sites or len(far) == 1 else plan.nodes
    is_clear = len(online) == 2 and len({sites.get(node, node) for node in far}) == 1
    return Split({name: near if is_online else far for name, is_online in online.items()}, is_clear)


def infer_nodes(plan: ClusterPlan, splits: list[Split]) -> dict[str, NodeNames]:
    """Return the nodes of the subnets that a split assigns each node to exactly one of. The splits must agree."""
    inferred: dict[str, NodeNames] = {}
    for split in splits:
        found = {plan.resources[name].subnet: nodes for name, nodes in split.nodes.items()}
        is_partition = len(found) > 1 and sorted(chain(*found.values())) == sorted(plan.nodes)
        are_alike = "" not in found and len({plan.networks.get(name) for name in found}) == 1
        if split.is_clear and split.is_ordered and is_partition and are_alike:
            if any(inferred.get(name, nodes) != nodes for name, nodes in found.items()):
                return {}
            inferred |= found
    return inferred


def _list_sides(plan: ClusterPlan, splits: list[Split]) -> Iterator[NodeNames]:
    """Yield the sets of nodes that may be a subnet. Possible owners alone show none."""
    yield from map(plan.nodes_on, plan.client_networks)
    for split in splits:
        addresses = [plan.resources[name] for name in split.nodes]
        if len({each.subnet for each in addresses}) > 1 or all(
            each.off_subnet and not each.subnet for each in addresses
        ):
            yield from split.nodes.values()


def has_several_ranges(plan: ClusterPlan) -> bool:
    return sum(bool(each.prefix) for name, each in plan.subnets.items() if name in plan.client_networks) > 1


def is_stretched(plan: ClusterPlan) -> bool:
    """Whether every client network lists all nodes."""
    return all(name in plan.subnets and plan.subnets[name].nodes == plan.nodes for name in plan.client_networks)


def list_doubts(plan: ClusterPlan, splits: list[Split]) -> Iterator[tuple[str, ...]]:
    """Return a warning for each subnet that a possible owner of one of its addresses may not be in."""
    has_ranges = has_several_ranges(plan)
    has_partial = not plan.network_nodes.keys().isdisjoint(plan.client_networks)
    sides = [*_list_sides(plan, splits), *map(plan.nodes_at, plan.sites.values() if has_ranges else ())]

    placed = {name: nodes for split in splits for name, nodes in split.nodes.items()}
    doubts: dict[tuple[str, NodeNames], list[str]] = {}
    for name, address in plan.resources.items():
        is_address = address.type is ResourceType.IP_ADDRESS or (
            has_partial and address.type is ResourceType.IPV6_ADDRESS
        )
        if not is_address or plan.subnet_of(name).nodes:
            continue
        owner = plan.first_owner(address.group)
        limits = plan.get_limits(address.group)
        near = tuple(node for node in plan.nodes if all((node in side) == (owner in side) for side in sides))
        hosts = limits.list_possible_owners(name, plan.nodes, owner)
        if name in placed:  # the guess has no effect on its network, which stays on every node
            if address.off_subnet not in ((), plan.nodes) and (has_ranges or has_partial):
                doubts.setdefault((address.subnet, placed[name]), []).append(name)
        elif not set(hosts) <= set(near):
            # An alternative to an address that is known to be the owner's is probably for the other nodes.
            if name in plan.alternatives and any(owner in nodes for nodes in plan.network_nodes.values()):
                near = tuple(node for node in plan.nodes if node not in near)
            doubts.setdefault((address.subnet, near), []).append(name)

    return (_describe_doubt(plan, *place, names) for place, names in doubts.items())


def _describe_doubt(plan: ClusterPlan, subnet: str, near: NodeNames, names: list[str]) -> tuple[str, ...]:
    """Return the problem, the fix, and then the roles."""
    key = f"nodes: [{', '.join(near)}]"
    if subnet in plan.declared_networks:
        edit = f"add '{key}' to the network {subnet}, and likewise to the others"
    elif any(plan.resources[name].type is ResourceType.IPV6_ADDRESS for name in names):
        edit = "set 'Network' under the 'parameters:' of each address"
    elif plan.network_nodes:
        edit = "give each network its 'subnet', and the role an 'address' in each"
    else:
        edit = f"add each subnet to 'networks', as in 'Subnet 1: {{role: mixed, subnet: {subnet or 'RANGE'}, {key}}}'"
    others = summarize_names([node for node in plan.nodes if node not in near])
    return (
        f"{others} may be outside the subnet of {summarize_names(names)}, and an address comes online only in its "
        "subnet.",
        f"If so, {edit}. If the subnet is stretched, list all nodes in its network's 'nodes'.",
        *distinct(plan.resources[name].group for name in names),
    )
