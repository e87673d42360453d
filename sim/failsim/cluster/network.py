"""Cluster networks, their roles, and counts of missed heartbeats.

A heartbeat goes "from each network interface for each node to each network interface for every other node" (KB 892422;
fact 74). A `NetworkLink` is one direction between two nodes on one network, or on a route between two.
Roles (KB 892422): `internal` (internal cluster communications only, a private network), `mixed` (all communications),
`client` (client access only: monitored, but never used between nodes). `none` is for storage traffic only (fact 232).
Units: outages of a link are counted in heartbeats.
"""

from enum import StrEnum
from functools import lru_cache
from itertools import product

from failsim.history.names import NetworkNames, NodeNames
from failsim.json_types import Frozen


class Role(StrEnum):
    INTERNAL = "internal"
    MIXED = "mixed"
    CLIENT = "client"
    NONE = "none"

    @property
    def between_nodes(self) -> bool:
        return self in (Role.INTERNAL, Role.MIXED)


UNNAMED = ""
"""The name of the default network, for which no events are logged."""
DEFAULT: dict[str, Role] = {UNNAMED: Role.MIXED}
"""The networks of a scenario that lists none: one mixed network (assumed)."""


WITNESS = "(witness)"
"""The witness as a member of a site, and as one end of a link."""


class NetworkLink(Frozen, order=True, cache_hash=True):
    speaker: str
    listener: str
    network: str
    far: str = ""
    """The listener's network, if the link is routed."""

    @property
    def networks(self) -> NetworkNames:
        return (self.network, self.far) if self.far else (self.network,)

    def is_broken(self, cuts: frozenset[NetworkLink], delayed: frozenset[str] = frozenset()) -> bool:
        """Faults affect single networks, and a routed link needs both of its own."""
        if not self.far:
            return self in cuts or self.network in delayed
        return any(NetworkLink(self.speaker, self.listener, name).is_broken(cuts, delayed) for name in self.networks)

    def is_cut(self, cuts: frozenset[NetworkLink]) -> bool:
        """Return whether it is broken in either direction."""
        return self.is_broken(cuts) or NetworkLink(self.listener, self.speaker, *self.networks).is_broken(cuts)

    @property
    def loss_choice(self) -> str:
        """The subject of the choices that decide whether its heartbeats are lost."""
        route = f"{self.network}/{self.far}" if self.far else self.network
        return f"heartbeat-lost/{route}/{self.speaker}/{self.listener}"


class Topology(Frozen, cache_hash=True):
    """The role of each network, and the members of those that only some nodes are on, which may include `WITNESS`."""

    roles: tuple[tuple[str, str], ...]
    members: tuple[tuple[str, NodeNames], ...]

    @property
    def internal(self) -> NetworkNames:
        return tuple(name for name, role in self.roles if Role(role).between_nodes)

    def select(self, node: str | None, networks: NetworkNames) -> tuple[str, ...]:
        """Return those of the networks on which the node has an adapter; all of them without a node."""
        if not self.members or node is None:
            return networks
        absent = {name for name, nodes in self.members if node not in nodes}
        return tuple(name for name in networks if name not in absent)

    def list_exits(self, node: str, networks: NetworkNames) -> NetworkNames:
        """Like `select`, but a node that is on none of the networks sends through its cluster networks (assumed)."""
        return self.select(node, networks) or self.select(node, self.internal) or networks


@lru_cache(maxsize=16384)
def list_routes(topology: Topology, speaker: str, listener: str, networks: NetworkNames) -> tuple[NetworkLink, ...]:
    """Return the links over these networks: those that both are on, and routes between their others (fact 272).

    Assumed: only networks for clients have a gateway, unless the nodes would have no link at all.
    """
    public = {name for name, role in topology.roles if role in (Role.MIXED, Role.CLIENT)}
    near, far = (topology.list_exits(end, networks) for end in (speaker, listener))
    shared = [NetworkLink(speaker, listener, name) for name in near if name in far]
    pairs = ((one, other) for one, other in product(near, far) if one not in far and other not in near)
    routed = [NetworkLink(speaker, listener, *pair) for pair in pairs]
    return tuple(shared + [link for link in routed if public.issuperset(link.networks)] or routed)


@lru_cache(maxsize=1024)
def list_heartbeat_links(topology: Topology, speaker: str, listeners: NodeNames) -> tuple[NetworkLink, ...]:
    """Return the links that the listeners watch, sorted like `Missed`."""
    uses = product(listeners, (topology.internal, tuple(name for name, _ in topology.roles)))
    return tuple(sorted({link for use in uses for link in list_routes(topology, speaker, *use)}))


class Loss(Frozen):
    """A network's loss rate: `lost` out of `of` heartbeats."""

    lost: int
    of: int

    def loses(self, option: int) -> bool:
        """Return whether this option of a choice among `of` loses the heartbeat. The last `lost` options do."""
        return self.of - self.lost <= option < self.of


Missed = tuple[tuple[NetworkLink, int], ...]
"""Consecutive missed heartbeats per link, in link order. Links with none are omitted."""


def count_missed(missed: Missed, silent: tuple[NetworkLink, ...], most: int, ticks: int = 1) -> Missed:
    """Return the counts after `ticks` more heartbeats were missed on the `silent` links, capped at `most`."""
    before = dict(missed)
    return tuple((link, min(before.get(link, 0) + ticks, most)) for link in silent)
