"""The state of the networks, storage, quorum disk and witness share, derived from the faults in effect.

An active fault lists `nodes` only if it is the outage of a whole site. That lasts even if single nodes return.

Invariant: nothing else sets this state, so the end of one fault cannot repair what another still breaks.
"""

from collections.abc import Iterator
from functools import lru_cache
from itertools import combinations, product

from msgspec.structs import replace

from failsim.cluster.components.interfaces import has_lost_paths, list_lost_links
from failsim.cluster.network import WITNESS, NetworkLink
from failsim.declarations.faults import TARGETS
from failsim.driver.core.world import World
from failsim.driver.core.world_parts import ActiveFault
from failsim.history.events import EventIds
from failsim.history.names import NetworkNames
from failsim.scenario.model import Fault, FaultKind


class WitnessOutage(ActiveFault):
    """A fault of the witness. It stays with the server or disk that it hit, even if the witness is replaced."""

    holder: str = ""  # the share's server or the disk, if known


def update_components(world: World, because: EventIds = ()) -> None:
    """Derive the state from the faults and the configuration. Of several slowdowns or losses, the worst applies."""
    faults = [active.fault for active in world.faults.active if list_networks(world, active.fault)]
    kinds = {fault.kind for fault in faults}
    unavailable = _find_unavailable(world, faults)

    if not world.cluster.counts_votes:  # otherwise the disk is only a witness, and every node has its data
        storage = world.plan.storage.get(world.plan.witness_storage or "")
        if storage and has_lost_paths(storage.networks, None, unavailable):
            kinds.add(FaultKind.QUORUM_OFFLINE)
        world.disk.offline = FaultKind.QUORUM_OFFLINE in kinds
        world.disk.refuses = FaultKind.QUORUM_WRITE_ERROR in kinds
        world.disk.slower = max((active.by for active in world.faults.active), default=0)
        if world.disk.offline and not world.cluster.disk_gone:
            for pending in world.clock.pending:
                if pending.on_disk:
                    world.clock.abort(pending)

    def list_holders(kind: FaultKind) -> frozenset[str]:
        outages = (active for active in world.faults.active if isinstance(active, WitnessOutage))
        return frozenset(outage.holder for outage in outages if outage.fault.kind is kind)

    gone_disks = list_holders(FaultKind.QUORUM_OFFLINE) or {""}
    losses = [(name, fault.share) for fault in faults if fault.share for name in list_networks(world, fault)]
    cluster = replace(
        world.cluster,
        cuts=_intern(frozenset(link for fault in faults for link in _list_cuts(world, fault))),
        losses=dict(sorted(losses, key=lambda loss: loss[1].lost / loss[1].of)),
        unavailable=unavailable,
        failed_sites=frozenset(fault.site for fault in faults if fault.nodes),
        gone_shares=list_holders(FaultKind.SHARE_OFFLINE),
        share_gone=FaultKind.SHARE_OFFLINE in kinds,
        disk_gone=FaultKind.QUORUM_OFFLINE in kinds
        and not gone_disks.isdisjoint(("", world.plan.quorum.witness.lower())),
        ignores=FaultKind.IGNORE_RESERVATIONS in kinds,
    )
    if cluster != world.cluster:
        world.changed(cluster, because)


@lru_cache(maxsize=256)
def _intern(cuts: frozenset[NetworkLink]) -> frozenset[NetworkLink]:
    """Return one object for equal sets, so that the caches of connectivity need not compare their links."""
    return cuts


def _find_unavailable(world: World, faults: list[Fault]) -> frozenset[tuple[str, str, str | None]]:
    """Return the components that the faults name, and the storage to which no network leads any more."""
    named = frozenset(
        (target, name, fault.node or fault.site)
        for fault, target in product(faults, TARGETS)
        if fault.kind is FaultKind.UNAVAILABLE and (name := getattr(fault, target))
    )
    named |= {("start", str(fault.resource), fault.node) for fault in faults if fault.kind is FaultKind.BLOCK_START}
    for node in (str(fault.node) for fault in faults if fault.kind is FaultKind.UNPLUG):
        named |= {("node", node, None), *(("network", name, node) for name in world.plan.networks)}
    return named | {
        ("storage", name, where)
        for (name, storage), where in product(world.plan.storage.items(), (None, *world.plan.nodes))
        if has_lost_paths(world.plan.topology.select(where, storage.networks), where, named)
    }


def list_networks(world: World, fault: Fault) -> NetworkNames:
    """Return the network that the fault names, or all networks, without those that its node is not on."""
    named = tuple(world.plan.networks) if fault.network is None else (fault.network,)
    return world.plan.topology.select(fault.node, named) if fault.disconnects else named


def _list_cuts(world: World, fault: Fault) -> Iterator[NetworkLink]:
    """Yield the links that the fault cuts. A one-way partition cuts those from a later side to an earlier one."""
    if fault.disconnects:
        for network in list_networks(world, fault):
            yield from list_lost_links(world.plan, network, fault.node or (fault.site and WITNESS))
    for sides in combinations(fault.between, 2):
        for earlier, later, network in product(*sides, list_networks(world, fault)):
            yield NetworkLink(later, earlier, network)
            if not fault.one_way:
                yield NetworkLink(earlier, later, network)
