"""The links that a failed network or adapter disconnects, and when the cluster fails a working adapter (fact 231).

Assumed:  a network that all nodes are on is routed between sites, and a file share or cloud witness is reached through
          the networks that clients use. Within a subnet, both sides of a partition reach the gateway.
"""

from collections.abc import Container
from itertools import permutations

from failsim.cluster.network import WITNESS, NetworkLink, list_routes
from failsim.cluster.plan import ClusterPlan, per_plan
from failsim.cluster.state import ClusterState
from failsim.history.names import NetworkNames


def list_lost_links(plan: ClusterPlan, network: str, node: str | None) -> frozenset[NetworkLink]:
    """Return the links that fail with the node's adapter, or without a node, with the whole network."""
    has_outside_share = plan.quorum.model.is_share and not plan.witness_host
    ends = (*plan.nodes, WITNESS) if has_outside_share else plan.nodes
    pairs = permutations(ends, 2)
    return frozenset(NetworkLink(one, other, network) for one, other in pairs if node in (None, one, other))


def has_lost_paths(networks: NetworkNames, node: str | None, unavailable: Container[object]) -> bool:
    """Return whether all of these networks are unavailable on the node, or for None, everywhere (fact 232)."""
    return bool(networks) and all(
        ("network", network, None) in unavailable or ("network", network, node) in unavailable for network in networks
    )


@per_plan
def may_lose_routes(plan: ClusterPlan) -> bool:
    """Return whether `has_lost_routes` can ever fail an address in this cluster."""
    has_second = any(len(plan.networks_of(node)) > 1 for node in plan.nodes)
    return bool(has_second and (plan.sites or plan.network_nodes) and plan.address_networks and plan.since("2008"))


def has_lost_routes(cluster: ClusterState, network: str, node: str) -> bool:
    """Return whether the node's partners are all in other subnets, and only other networks still lead to them.

    The cluster cannot tell which end is at fault, and marks the node's adapter as failed.
    """
    if not (cluster.cuts and may_lose_routes(cluster.plan)):
        return False
    plan = cluster.plan
    partners = (other for other in cluster.touched(node) if other != node)
    routes = (link for other in partners for link in list_routes(plan.topology, node, other, tuple(plan.networks)))
    tested = [link for link in routes if link.network == network]
    return bool(tested) and all(
        (link.far or plan.sites.get(link.listener) != plan.sites.get(node)) and link.is_cut(cluster.cuts)
        for link in tested
    )
