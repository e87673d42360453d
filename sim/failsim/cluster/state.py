"""Immutable cluster state, with queries and transitions.

There is one copy of the state that membership and global update keep equal on all members (fact 87). Each node has its
own view of the membership; `ClusterState.view` is the surviving side's, and at most one is active (see `active_views`).
Units: none; this module has no notion of time.
"""

from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from enum import StrEnum
from functools import lru_cache
from itertools import chain, filterfalse, permutations
from typing import TypeVar

from msgspec.structs import replace

from failsim.cluster import replicas
from failsim.cluster.network import WITNESS, Loss, NetworkLink, Topology, list_heartbeat_links, list_routes
from failsim.cluster.plan import ClusterPlan, per_plan
from failsim.cluster.properties import enforces_anti_affinity, site_order
from failsim.cluster.reservation import DiskReservation
from failsim.cluster.votes import Model, VoteAssignment, adjust_votes, configured_votes, newest_votes
from failsim.declarations.obstacles import (
    OWNER_RULES,
    Obstacle,
    ObstacleKind,
    list_obstacles,
    list_owner_obstacles,
)
from failsim.history.names import NetworkNames, NodeNames, ResourceNames, RoleNames
from failsim.json_types import Frozen
from failsim.syntax.sequences import distinct


class NodeStatus(StrEnum):
    """The documented node states (MSDN clusnode-state; fact 60)."""

    UP = "Up"
    DOWN = "Down"
    PAUSED = "Paused"
    JOINING = "Joining"


_UP = (NodeStatus.UP, NodeStatus.PAUSED)


class Mode(StrEnum):
    """How a node's Cluster service was started, or will be. A stop resets it."""

    NORMAL = "normal"
    FORCED = "forced"  # -ForceQuorum: its side has quorum, until the members have a majority
    PREVENTED = "prevented"  # -PreventQuorum: it only joins
    RESTARTS = "restarts"  # it stopped by itself, and starts again when it can join or form a cluster
    DEFERRED = "deferred"  # it stopped by itself, and its start is left to a later step
    SPLIT = "split"  # it belongs to a second cluster, beside one that was forced


class State(StrEnum):
    """The documented resource states that a resource can be seen in (MSDN clusresource-state; fact 58)."""

    ONLINE = "Online"
    OFFLINE = "Offline"
    FAILED = "Failed"
    ONLINE_PENDING = "OnlinePending"
    OFFLINE_PENDING = "OfflinePending"


class Process(StrEnum):
    """The outcome of asking a process to start or stop."""

    READY = "ready"
    GONE = "gone"
    SILENT = "silent"


PENDING = frozenset({State.ONLINE_PENDING, State.OFFLINE_PENDING})
STOPPED = frozenset({State.OFFLINE, State.FAILED})


class Stage(StrEnum):
    """The stages of a regroup (Vogels et al., FTCS 1998; fact 76); a node that is in none is stabilized."""

    ACTIVATE = "activate"
    CLOSING = "closing"
    PRUNING = "pruning"
    CLEANUP_1 = "cleanup 1"
    CLEANUP_2 = "cleanup 2"
    STABILIZED = "stabilized"


class MembershipView(Frozen, cache_hash=True):
    """A node's view of the membership. `epoch` counts regroups, joins and departures; `owner` has the quorum disk.

    `votes`: the vote assignment of these members (`failsim.cluster.votes`). A node remembers it after leaving.
    """

    epoch: int = 0
    members: NodeNames = ()
    owner: str | None = None
    votes: VoteAssignment = VoteAssignment(frozenset())

    def has_membership_of(self, other: "MembershipView") -> bool:
        """Return whether the views differ at most in their votes, which a briefly cut-off member may have missed."""
        return (self.epoch, self.members, self.owner) == (other.epoch, other.members, other.owner)


class NodeRecord(Frozen, cache_hash=True):
    """The state of a node. `system`: the operating system is running, even if the Cluster service is not.

    `paused`: it rejoins as Paused until it is resumed (MSDN clusnode-pause). `drained`: groups moved by the pause.
    `frozen`: it is stalled (by a debugger or its hardware) and unaware of that.
    `evicted`: it no longer belongs to the cluster, and its service cannot start.
    `view`, `stage`: its view of the membership and its regroup stage. `revision`: its last cluster database change.
    `clings`: resources that still run here although unreachable nodes have taken their groups (split brain).
    `waits`: its service has started but can neither join nor form yet.
    `leaving`: its service is stopping gracefully, so it takes no groups and brings nothing online (assumed).
    `shut_down`: the computer turns off once its Cluster service has stopped. `restarts`: it then starts again.
    `departed`: its total of unannounced departures. `departures`: those that still count. `quarantine`: the one for
    which it is quarantined (`failsim.cluster.quarantine`), or 0.
    """

    state: NodeStatus = NodeStatus.UP
    system: bool = True
    paused: bool = False
    frozen: bool = False
    evicted: bool = False
    view: MembershipView = MembershipView()
    stage: Stage = Stage.STABILIZED
    clings: tuple[str, ...] = ()
    waits: bool = False
    revision: int = 0
    drained: tuple[str, ...] = ()
    departed: int = 0
    departures: tuple[int, ...] = ()
    quarantine: int = 0
    mode: Mode = Mode.NORMAL
    leaving: bool = False
    shut_down: bool = False
    restarts: bool = False
    boots_slowest: bool = False  # that restart takes the longest `node_boot` time

    @property
    def is_running(self) -> bool:
        """Whether the computer can act, with or without its Cluster service."""
        return self.system and not self.frozen

    @property
    def as_member(self) -> NodeStatus:
        """The node's state after it joins or forms a cluster."""
        return NodeStatus.PAUSED if self.paused else NodeStatus.UP


class Resource(Frozen, cache_hash=True):
    """The state of a resource. `wanted`: it comes online with its group. `hung`: its process does not respond.

    `failed`: its total of failures. `failures`: those within the restart period, on this node.
    `awaits`: while it is OnlinePending, the dependencies that were going offline when its start began.
    """

    state: State = State.ONLINE
    wanted: bool = True
    process: bool = True
    hung: bool = False
    failed: int = 0
    failures: tuple[int, ...] = ()
    awaits: tuple[str, ...] = ()

    @property
    def is_running(self) -> bool:
        return self.process and self.state is State.ONLINE

    @property
    def is_unhealthy(self) -> bool:
        return (self.hung or not self.process) and self.state is State.ONLINE


OFFLINE = Resource(State.OFFLINE, wanted=False, process=False)
"""A resource that was never brought online, or was taken offline by command."""

FAILED = Resource(State.FAILED, process=False)
"""A resource that is Failed when time starts. It is not restarted until it, or its group, is brought online."""


class Group(Frozen, cache_hash=True):
    """The state of a group.

    `failed_over`: its total of failovers caused by failures. `failovers`: those within the failover period.
    `failed_on`: the node that each of those left, oldest first; recorded only if sites are fault domains.
    `attended`: an operator stands by to fail it over manually, until it has a new owner or is online again.
    `stopped_replicas`, `unsynchronized`: of an availability group, the nodes whose engine was stopped by a command,
    and those that have missed changes. `suspended`: the node and database of each suspended copy; an empty name stands
    for all databases. `resolving`: quorum was forced, and no failover since. `forced_to`: a forced failover's target.
    `instance`: the SQL Server resource of its primary replica, if that is a failover cluster instance.
    `bound_for`: the target of its move; recorded only if it has anti-affined rivals.
    `copying_to`: the target of a live migration that has left the queue; see `ClusterPlan.queues_migrations`.
    """

    owner: str
    moving: bool = False
    failed_over: int = 0
    failovers: tuple[int, ...] = ()
    attended: bool = False
    stopped_replicas: NodeNames = ()
    unsynchronized: NodeNames = ()
    suspended: tuple[tuple[str, str], ...] = ()
    resolving: bool = False
    forced_to: str | None = None
    failed_on: NodeNames = ()
    bound_for: str | None = None
    copying_to: str | None = None
    instance: str = ""


class ClusterState(Frozen):
    """The state that the members of `view` agree on, plus the state of each node, network and witness.

    `quorum_owner`: the node last granted the quorum disk, if it is up. `reserved_by`: the reservation's holder.
    `resets`: the number of bus resets. `ignores`: the disk grants every reservation. `disk_gone`: it is inaccessible.
    `cuts`: broken links. `delayed`: networks whose traffic is held back. `losses`: loss rates by network.
    `forming`: the nodes that are arbitrating to form a cluster.
    `reservation`: the disk's persistent reservation (`failsim.cluster.reservation`).
    `share_gone`: a file share witness is unreachable. `gone_shares`: on which servers; none, or "", stands for any.
    `witness_online`: the members consider the witness online.
    `witness_stopped`: its resource was taken offline, or was not online at the start. Only a command starts it.
    `witness`, `witness_revision`: the last votes and database revision written to the witness.
    `unavailable`: each a kind (resource, start, storage or network), a name, and a node or site; None: everywhere.
    `failed_sites`: those whose storage is down. `storage_sources`: by resource, the site that a command switched to.
    `lost_volumes`: the named volumes that were stopped, unavailable or left Failed, and are not Online again yet.
    `stale_copies`: the storage, and the site or pool member, of each copy that has missed writes.
    `unreachable`: the virtual machines that run on a node without a client network.
    `plan`: the only copy of the configuration; commands replace it (`failsim.cluster.reconfiguration`).
    """

    plan: ClusterPlan
    nodes: dict[str, NodeRecord]
    groups: dict[str, Group]
    resources: dict[str, Resource]
    quorum_owner: str | None
    view: MembershipView
    reserved_by: str | None
    resets: int = 0
    ignores: bool = False
    disk_gone: bool = False
    cuts: frozenset[NetworkLink] = frozenset()
    delayed: frozenset[str] = frozenset()
    losses: dict[str, Loss] = {}
    forming: NodeNames = ()
    reservation: DiskReservation = DiskReservation()
    share_gone: bool = False
    witness_online: bool = True
    witness_stopped: bool = False
    witness: VoteAssignment = VoteAssignment(frozenset())
    witness_revision: int = 0
    unavailable: frozenset[tuple[str, str, str | None]] = frozenset()
    gone_shares: frozenset[str] = frozenset()
    failed_sites: frozenset[str] = frozenset()
    storage_sources: dict[str, str] = {}
    stale_copies: frozenset[tuple[str, str]] = frozenset()
    unreachable: frozenset[str] = frozenset()
    lost_volumes: frozenset[str] = frozenset()

    def owner(self, resource: str) -> str:
        return self.groups[self.plan.resources[resource].group].owner

    def group_of(self, resource: str) -> Group:
        return self.groups[self.plan.resources[resource].group]

    def owns(self, node: str | None, group: str) -> bool:
        """Return whether the group still exists, and the node is its owner."""
        return group in self.groups and self.groups[group].owner == node

    # --- connectivity ---

    def carries(self, link: NetworkLink) -> bool:
        """Return whether the link delivers messages, ignoring random loss."""
        return not link.is_broken(self.cuts, self.delayed)

    def loss_on(self, link: NetworkLink) -> Loss:
        """Return the loss rate of a lossy link. Of two networks, the worse applies."""
        if not link.far:
            return self.losses[link.network]
        return max(filter(None, map(self.losses.get, link.networks)), key=lambda loss: loss.lost / loss.of)

    def hears(self, listener: str, speaker: str) -> bool:
        """Return whether an internal network delivers from `speaker` to `listener`, assuming both run."""
        if listener == speaker or not (self.cuts or self.delayed):
            return True
        return (listener, speaker) not in self._unheard()

    def _unheard(self) -> frozenset[tuple[str, str]]:
        return _find_unheard(self.plan.nodes, self.plan.topology, self.cuts, self.delayed)

    def connected(self, one: str, other: str) -> bool:
        """Return whether the two nodes hear each other, assuming both run."""
        return not (self.cuts or self.delayed) or (self.hears(one, other) and self.hears(other, one))

    def is_cut(self, one: str, other: str, *networks: str) -> bool:
        """Return whether the link between the two is broken on all these networks; by default, on every one."""
        return bool(self.cuts) and _is_cut(
            self.plan.topology, self.cuts, networks or tuple(self.plan.networks), one, other
        )

    def listeners(self, node: str) -> NodeNames:
        """Return the active nodes that expect heartbeats from this one."""
        listeners = []
        members = None
        is_member = False
        for other in self.plan.nodes:
            record = self.nodes[other]
            if record.view.members is not members:  # most nodes share one list, which is searched only once
                members = record.view.members
                is_member = node in record.view.members
            if other != node and is_member and record.state in _UP and not record.frozen:
                listeners.append(other)
        return tuple(listeners)

    def expects(self, listener: str, node: str) -> bool:
        """Return whether `node` is in `listener`'s view."""
        return node in self.nodes[listener].view.members

    def silent(self, node: str) -> tuple[NetworkLink, ...]:
        """Return the links on which the node's heartbeats are expected but cannot arrive, sorted like `Missed`."""
        active = self.is_active(node)
        if active and not (self.cuts or self.delayed):
            return ()
        links = list_heartbeat_links(self.plan.topology, node, self.listeners(node))
        return tuple([link for link in links if link.is_broken(self.cuts, self.delayed)]) if active else links

    def outcasts(self, node: str) -> NodeNames:
        """Return the non-members that hear this member and so learn that they were removed."""
        if len(self.view.members) == len(self.nodes) or node not in self.view.members or not self.is_active(node):
            return ()
        outcasts: NodeNames = ()
        for other in filterfalse(set(self.view.members).__contains__, self.plan.nodes):
            is_listening = self.is_active(other) and self.hears(other, node)
            if is_listening and (self.nodes[other].mode is not Mode.SPLIT or self.plan.since("2012 R2")):
                outcasts += (other,)
        return outcasts

    # --- membership ---

    def is_up(self, node: str) -> bool:
        """Return whether the node considers itself a member: Up, or Paused, which takes no new groups (fact 60)."""
        return self.nodes[node].state in _UP

    def status_of(self, node: str) -> NodeStatus:
        """Return the node's state as the members see it, which is what every command reports and acts on (fact 60).

        A node that has failed is Up until they remove it. It is then Down, even if it has not noticed.
        """
        record = self.nodes[node]
        if node in self.view.members:
            return record.as_member
        return NodeStatus.DOWN if record.state in _UP else record.state

    def is_paused(self, node: str | None) -> bool:
        """Return whether the node is a member that takes no groups, and brings nothing online (CMRP 3.1.4.1.70)."""
        return node is not None and self.nodes[node].state is NodeStatus.PAUSED

    def is_active(self, node: str) -> bool:
        """Return whether the node is up and not frozen."""
        record = self.nodes[node]
        return record.state in _UP and not record.frozen

    def runs(self, node: str) -> bool:
        """Return whether the node's service is up or joining, and not frozen."""
        return self.nodes[node].state is not NodeStatus.DOWN and not self.nodes[node].frozen

    def arbitrates(self, node: str) -> bool:
        """Return whether the node's side challenges for the quorum disk, or the node does to form a cluster."""
        return self.runs(node) and (self.nodes[node].stage is Stage.PRUNING or node in self.forming)

    def members(self) -> NodeNames:
        """Return the nodes of the cluster's view that are up, in plan order."""
        return tuple(filter(self.is_up, self.view.members))

    def active(self) -> NodeNames:
        """Return the members that are not frozen."""
        nodes = self.nodes
        return tuple([name for name in self.view.members if nodes[name].state in _UP and not nodes[name].frozen])

    def hears_a_member(self, node: str) -> bool:
        """Return whether the node is connected to an active member, which can sponsor it (KB 217147)."""
        return bool(self.touched(node))

    def active_views(self) -> frozenset[MembershipView]:
        """Return the views that can act: shared by all their active members, who include the quorum owner and are not
        all in a regroup.

        A node that was frozen may hold an older, inactive view until it notices.
        """
        views = {record.view for node, record in self.nodes.items() if self.is_active(node)}
        return frozenset(view for view in views if self._acts_by(view))

    def _acts_by(self, view: MembershipView) -> bool:
        if view.owner is None or not self.is_active(view.owner):
            return False
        acting = [self.nodes[node] for node in view.members if self.is_active(node)]
        is_stable = any(record.stage is Stage.STABILIZED for record in acting)
        return is_stable and all(record.view.has_membership_of(view) for record in acting)

    # --- storage ---

    def usable_copies(self, name: str, held: str) -> tuple[str, ...]:
        """Return the sites that can serve something on the storage. An asynchronous copy does so only as the source."""
        storage = self.plan.all_storage[name]
        source = self.storage_sources.get(held)
        return (source,) if source in storage.lagging else storage.mirrored if storage.lagging else storage.sites

    def reaches_storage(self, node: str, name: str, held: str) -> bool:
        """Return whether the node has a path to the storage. Assumed: without a site, it outlives every site."""
        if (
            self.unavailable & {("storage", name, None), ("storage", name, node)}
            or (name, node) in self.plan.missing_paths
        ):
            return False
        sites = self.usable_copies(name, held)
        return not sites or any(self.reaches_copy(node, name, site) for site in sites)

    def reaches_copy(self, node: str, name: str, site: str) -> bool:
        if self.unavailable and any(("storage", name, where) in self.unavailable for where in (None, node, site)):
            return False
        return self._reaches_site(node, site, *self.plan.all_storage[name].networks)

    def _reaches_site(self, node: str, site: str, *networks: str) -> bool:
        """Assumed: a node that is cut off from all members of a site is also cut off from its storage."""
        if site in self.failed_sites:
            return False
        if not self.cuts or self.plan.sites.get(node) == site:
            return True
        members = self.plan.nodes_at(site) or (WITNESS,)
        return not _is_cut(self.plan.topology, self.cuts, networks or tuple(self.plan.networks), node, *members)

    # --- the quorum disk ---

    def owns_quorum(self, node: str) -> bool:
        """Return whether the node believes that it owns the quorum disk."""
        record = self.nodes[node]
        return record.state is not NodeStatus.DOWN and node in (self.quorum_owner, record.view.owner)

    def goes_on_apart(self, node: str) -> bool:
        """Return whether the node is in a split brain: it follows a stale quorum disk owner, or missed a force."""
        owner = self.nodes[node].view.owner
        if self.nodes[node].mode is Mode.SPLIT:
            return True
        if not self.is_active(node) or node in self.view.members or owner in (None, self.quorum_owner):
            return False
        if self.counts_votes:
            return False  # it has no majority, and will have noticed in a moment
        return self.owns_quorum(owner) and self.is_active(owner) and self.connected(node, owner)

    def reaches_quorum(self, node: str) -> bool:
        """Return whether a network connects the node with a majority, or with the quorum disk's owner, if any."""
        if self.counts_votes and (self.cuts or self.delayed):
            side = self.touched(node)
            return side == self.active() or self.has_forced(side) or self.votes.suffice(side, self.holds_witness(side))
        return self.quorum_owner is None or self.connected(node, self.quorum_owner)

    def answers(self, node: str) -> bool:
        """Return whether the node is an active member on the side that has quorum."""
        return node in self.view.members and self.is_active(node) and self.reaches_quorum(node)

    # --- votes ---

    @property
    def votes(self) -> VoteAssignment:
        return self.view.votes

    @property
    def counts_votes(self) -> bool:
        """Whether quorum is vote-based rather than decided by a disk alone."""
        return not self.plan.is_nt4

    @property
    def share_server(self) -> str:
        """The witness's file server, without its domain, or its storage account; "" if it has neither."""
        if not self.plan.quorum.model.is_share:
            return ""
        server = (self.plan.witness_server or self.plan.quorum.witness).casefold()
        is_address = server.replace(".", "").isdecimal()
        return server if is_address else server.partition(".")[0]

    @property
    def _is_share_gone(self) -> bool:
        """Whether the file share witness is unreachable. Assumed: the shares of one server fail together."""
        return self.share_gone and any(server in ("", self.share_server) for server in self.gone_shares or [""])

    @property
    def witness_there(self) -> bool:
        """Whether a witness exists and responds. One whose resource is offline has no vote (fact 221)."""
        if self.witness_stopped:
            return False
        match self.plan.quorum.model:
            case Model.NODE_AND_SHARE | Model.CLOUD:
                return not self._is_share_gone
            case Model.NODE_AND_DISK | Model.DISK_ONLY:
                return not self.disk_gone
        return False

    def is_cut_from_witness(self, node: str) -> bool:
        """Return whether the node cannot reach the witness's site, its storage, or the node that serves it."""
        host = self.plan.witness_host
        storage = self.plan.witness_storage
        if not (host or storage or self.cuts or self.unavailable):  # a shortcut for the usual case
            return False
        paths = self.plan.client_networks if self.cuts and self.plan.quorum.model.is_share else ()
        if network_name := self.plan.witness_network_name:
            host = self.owner(network_name)
            if self.state_of(network_name) is not State.ONLINE or not self.is_active(host):
                return True
        if any(("resource", self.plan.witness_resource, where) in self.unavailable for where in (None, node)):
            return True
        if host and (not self.nodes[host].is_running or self.is_cut(node, host, *paths)):
            return True
        lacks_storage = storage is not None and not self.reaches_storage(host or node, storage, WITNESS)
        return lacks_storage or self.is_cut(node, WITNESS, *paths)

    def reaches_witness(self, *nodes: str) -> bool:
        """Return whether the witness responds to one of these nodes."""
        return self.witness_there and not all(map(self.is_cut_from_witness, nodes))

    def holds_witness(self, nodes: NodeNames) -> bool:
        """Return whether the witness is available and held by one of these nodes.

        Only the core group's owner defends it, so a former holder's reservation does not count beside another owner.
        """
        holder = self.reservation.holder
        owner = self.quorum_owner
        is_defensible = holder == owner or owner not in nodes
        return holder is not None and holder in nodes and is_defensible and self.reaches_witness(holder)

    def needs_witness(self, nodes: Sequence[str]) -> bool:
        """Return whether these nodes lack quorum without the witness's vote."""
        return self.counts_votes and not (self.has_forced(nodes) or self.votes.suffice(nodes, witness=False))

    def list_possible_holders(self, nodes: Sequence[str]) -> Sequence[str]:
        """Return those of the nodes that can own the core group: if they need the witness, those that reach it."""
        return (self.needs_witness(nodes) and tuple(filter(self.reaches_witness, nodes))) or nodes

    def is_behind_share(self, nodes: NodeNames) -> bool:
        """Return whether the witness share has a later timestamp than the database of any of these nodes."""
        return max(self.nodes[node].revision for node in nodes) < self.witness_revision

    def touched(self, node: str) -> NodeNames:
        """Return the active members that are connected to the node and so receive its changes."""
        active = self.active()
        if not (self.cuts or self.delayed):
            return active
        unheard = self._unheard()
        return tuple([other for other in active if (node, other) not in unheard and (other, node) not in unheard])

    def has_forced(self, nodes: Iterable[str]) -> bool:
        """Return whether any of the nodes was started with forced quorum."""
        return any(self.nodes[node].mode is Mode.FORCED for node in nodes)

    def in_touch(self, nodes: NodeNames) -> NodeNames:
        """Return the running `nodes` that are on the side with quorum, or else on that of the core group's owner."""
        running = [node for node in nodes if self.runs(node)]
        if not running or not (self.cuts or self.delayed):
            return tuple(running)
        first = max(running, key=lambda node: (self.reaches_quorum(node), node == self.quorum_owner))
        return tuple(node for node in running if self.connected(first, node))

    def gathered(self, node: str) -> NodeNames:
        """Return a fully connected set of nodes, including this one, that are waiting to form a cluster.

        Without vote-based quorum each node tries alone, and the others join the winner. So does a forced node.
        """
        if not self.counts_votes or self.nodes[node].mode is Mode.FORCED:
            return (node,)

        chosen = [node]
        for other in self.plan.nodes:
            record = self.nodes[other]
            may_join = other != node and record.waits and record.mode is Mode.NORMAL and self.runs(other)
            if may_join and all(self.connected(other, member) for member in chosen):
                chosen.append(other)
        return tuple(name for name in self.plan.nodes if name in chosen)

    def belonging(self) -> NodeNames:
        """Return the nodes that are not evicted, in plan order."""
        return tuple(node for node in self.plan.nodes if not self.nodes[node].evicted)

    # --- groups and resources ---

    def state_of(self, resource: str) -> State:
        """Return the resource's state; Offline if it was deleted."""
        record = self.resources.get(resource)
        return State.OFFLINE if record is None else record.state

    def may_host(self, node: str, resource: str) -> bool:
        """Return whether the resource's own list of possible owners has the node (KB 197047; fact 70)."""
        limits = self.plan.get_limits(self.plan.resources[resource].group)
        return limits.resources[resource].lists(node, self.owner(resource))

    def find_obstacle(
        self, node: str, group: str, resource: str | None = None, *, ignoring: Container[ObstacleKind] = ()
    ) -> Obstacle | None:
        """Return the first reason why the group, or only this resource of it, cannot come online on the node."""
        return next((each for each in list_obstacles(self, node, group, resource) if each.kind not in ignoring), None)

    def may_own(self, node: str, group: str) -> bool:
        """Return whether possible owners and anti-affinity let the group run on the node (MSDN clusresgroup-move)."""
        return not any(list_owner_obstacles(self, node, group))

    def may_start(self, node: str, resource: str) -> bool:
        """Return whether the node is a possible owner of the resource, and of enough of its dependencies."""
        return not self.list_excluding(node, self.plan.resources[resource].group, resource)

    # --- `declarations.obstacles.ClusterFacts` ---

    def list_node_obstacles(self, node: str, role: str) -> Iterator[Obstacle]:
        record = self.nodes[node]
        if record.evicted or self.status_of(node) not in _UP:
            yield Obstacle(node, ObstacleKind.DOWN)
        elif not self.answers(node):
            yield Obstacle(node, ObstacleKind.SILENT)
        if record.paused:  # it takes no groups, and brings nothing online (CMRP 3.1.4.1.70)
            yield Obstacle(node, ObstacleKind.PAUSED)
        if record.leaving:
            yield Obstacle(node, ObstacleKind.LEAVING)

    def list_excluding(self, node: str, role: str, resource: str | None = None) -> list[str]:
        return self.plan.get_limits(role).list_excluding(node, self.groups[role].owner, resource)

    def find_barring_rival(self, node: str, role: str) -> str | None:
        """Of two groups that are already on one node, the first to start may run (facts 155, 217).

        A group that is offline leaves the node to one that is moving there.
        """
        rivals = self.rivals_on(node, role)
        if rivals and self.groups[role].owner == node:
            is_offline = all(self.state_of(name) is State.OFFLINE for name in self.plan.groups[role].resources)
            rivals = tuple(
                name
                for name in rivals
                if (self.state_of(name) is not State.OFFLINE if self.owner(name) == node else is_offline)
            )
        return rivals[0] if rivals and enforces_anti_affinity(self.plan) else None

    # --- availability groups ---

    is_pinned = replicas.is_pinned
    find_instance = replicas.find_instance
    has_replica = replicas.has_replica
    has_primary = replicas.has_primary
    runs_with_primary = replicas.runs_with_primary
    synchronizes_at_once = replicas.synchronizes_at_once
    can_synchronize = replicas.can_synchronize
    failover_to = replicas.failover_to
    is_behind = replicas.is_behind
    may_take_over = replicas.may_take_over
    list_replica_obstacles = replicas.list_replica_obstacles

    # --- dependencies and placement ---

    def is_supported(self, resource: str) -> bool:
        """Return whether enough of the resource's dependencies are online."""
        return all(State.ONLINE in map(self.state_of, group) for group in self.plan.resources[resource].requirements)

    def stopping_with(self, resource: str) -> ResourceNames:
        """Return the direct and indirect dependents that cannot stay online without the resource, in plan order."""
        dependents = self.all_dependents(resource)
        if not self.plan.alternatives:
            return dependents

        # A dependent stops when it loses a member of an OR group and no other member stays online.
        # One that is still starting waits for a member that is starting too.
        lost = [resource]
        for name in lost:  # it grows meanwhile
            for dependent in self.dependents(name):
                is_starting = self.state_of(dependent) is State.ONLINE_PENDING
                enough = {State.ONLINE, State.ONLINE_PENDING} if is_starting else {State.ONLINE}
                for group in self.plan.resources[dependent].requirements:
                    remaining = (self.state_of(need) for need in group if need not in lost)
                    if name in group and dependent not in lost and enough.isdisjoint(remaining):
                        lost.append(dependent)
        return tuple(name for name in dependents if name in lost)

    def is_spare(self, resource: str) -> bool:
        """Return whether the resource is part of an OR dependency that another, online resource satisfies."""
        return resource in self.plan.alternatives and not self.stopping_with(resource)

    def rivals_on(self, node: str, group: str) -> RoleNames:
        """Return the resources on the node that should be online, and whose groups are anti-affined with this one.

        Assumed: a moving group counts on both nodes.
        """
        rivals = self.plan.rivals.get(group, ())
        here = (rival for rival in rivals if node in (self.groups[rival].owner, self.groups[rival].bound_for))
        return tuple(
            name for rival in here for name in self.plan.groups[rival].resources if self.resources[name].wanted
        )

    def candidates(
        self,
        group: str,
        *,
        besides: str | None = None,
        after: str | None = None,
        is_cold_start: bool = False,
        avoid: tuple[str, ...] = (),
    ) -> NodeNames:
        """Return the most suitable members to own the group, in the order of its node list (facts 214, 216, 217).

        Assumed: anti-affinity counts first, and a preferred owner that is next in the list counts before any site.
        The nodes to `avoid` come after every other site, so a group leaves a site in which it has failed on every node.
        """
        possible = tuple(self._owners(group, besides, after))
        nodes = tuple(node for node in possible if not self.rivals_on(node, group)) or possible
        if not nodes or nodes[0] in self.plan.groups[group].preferred_owners:
            return nodes

        nodes = tuple(node for node in nodes if node not in avoid) or nodes
        first = site_order(self.plan, group, None) if is_cold_start else ()
        for site in (*first, *site_order(self.plan, group, self.groups[group].owner)):
            if inside := tuple(node for node in nodes if node in self.plan.nodes_in(site)):
                return inside
        return nodes

    def best_owner(self, group: str, *, besides: str | None = None, after: str | None = None) -> str | None:
        """Return the best member to own the group: preferred owners first, then plan order; None if there is none.

        Only a node that is a possible owner of all its resources is one. `after`: the node that failed, or on which the
        group did: "the whole group would fail to the next node down in the Node List" (KB 299631).
        """
        return next(iter(self.candidates(group, besides=besides, after=after)), None)

    def heir(self, group: str, *, besides: str | None = None, after: str | None = None) -> str | None:
        """Return the node that takes over a lost node's group: the best owner, or else any member.

        If no possible owner is active, a resource "MUST be hosted on another node but MUST remain" Offline (CMRP
        3.1.4.1.25).
        """
        others = self._owners(group, besides, after, ignoring=OWNER_RULES)
        return self.best_owner(group, besides=besides, after=after) or next(others, None)

    def by_chance(self, group: str, found: str, *, besides: str | None = None, moved: bool = False) -> NodeNames:
        """Return the candidates for a random choice of owner. `found`, which an unseeded run picks, comes first.

        A group without preferred owners goes to any candidate, after a node failure or a move without a target.
        So does a group with preferred owners, if it is `moved` and none of them is up (KB 299631; facts 152, 153).
        """
        preferred = self.plan.groups[group].preferred_owners
        if preferred and not (moved and found not in preferred):
            return (found,)
        others = self.candidates(group, besides=besides)
        return distinct((found, *others)) if self.may_own(found, group) else (found,)

    def keeper(self, group: str = "") -> str | None:
        """Return a paused member, the last resort for a group, which it keeps offline (CMRP 3.1.4.1.70)."""
        paused = (node for node in self.plan.nodes_by_id if self.is_paused(node) and self.answers(node))
        return next((node for node in paused if self.may_take_over(node, group)), None)

    def _owners(
        self, group: str, besides: str | None, after: str | None, ignoring: Container[ObstacleKind] = ()
    ) -> Iterator[str]:
        """Yield the members that can take the group, in the order of its node list, starting after the node `after`."""
        listed = distinct((*self.plan.groups[group].preferred_owners, *self.plan.nodes_by_id))
        start = 0 if after is None else listed.index(after) + 1
        for node in (*listed[start:], *listed[:start]):
            if node != besides and not self.find_obstacle(node, group, ignoring=ignoring):
                yield node

    def dependents(self, resource: str) -> ResourceNames:
        return self.plan.dependents.get(resource, ())

    def all_dependents(self, resource: str) -> ResourceNames:
        """Return the resources that depend on this one, directly or not, in plan order."""
        reached = find_reachable(resource, self.dependents)
        return tuple(name for name in self.plan.resources if name in reached and name != resource)

    def all_dependencies(self, resource: str) -> ResourceNames:
        """Return the resource's transitive dependencies, in plan order."""
        planned = self.plan.resources
        reached = find_reachable(resource, lambda name: planned[name].depends_on if name in planned else ())
        return tuple(name for name in planned if name in reached and name != resource)


_Item = TypeVar("_Item")


def find_reachable(start: str, neighbors: Callable[[str], Iterable[str]]) -> set[str]:
    """Return `start` and every name that is reached from it, directly or not."""
    return find_all_reachable([start], neighbors)


def find_all_reachable(starts: Iterable[_Item], neighbors: Callable[[_Item], Iterable[_Item]]) -> set[_Item]:
    """As `find_reachable`, from several items."""
    reached = set(starts)
    frontier = set(reached)
    while frontier:
        frontier = set(chain.from_iterable(map(neighbors, frontier))) - reached
        reached |= frontier
    return reached


@lru_cache(maxsize=64)
def _find_unheard(
    nodes: NodeNames, topology: Topology, cuts: frozenset[NetworkLink], delayed: frozenset[str]
) -> frozenset[tuple[str, str]]:
    """Return the pairs (listener, speaker) for which no internal network delivers."""
    networks = topology.internal
    return frozenset(
        (listener, speaker)
        for listener, speaker in permutations((*nodes, WITNESS), 2)
        if all(link.is_broken(cuts, delayed) for link in list_routes(topology, speaker, listener, networks))
    )


@lru_cache(maxsize=1024)
def _is_cut(topology: Topology, cuts: frozenset[NetworkLink], networks: NetworkNames, one: str, *others: str) -> bool:
    return all(link.is_cut(cuts) for other in others for link in list_routes(topology, one, other, networks))


@per_plan
def initial_cluster(plan: ClusterPlan) -> ClusterState:
    """Return the initial state: a formed cluster whose first node owns the quorum disk."""
    first = plan.nodes[0]
    configured = configured_votes(plan.quorum, plan.nodes)
    is_stopped = plan.stopped_witness is not None
    votes = adjust_votes(plan.quorum, plan.nodes, configured, plan.nodes, plan.quorum.has_witness and not is_stopped)
    view = MembershipView(1, plan.nodes, first, votes)
    return ClusterState(
        plan=plan,
        nodes={node: NodeRecord(view=view) for node in plan.nodes},
        groups={name: _initial_group(plan, name) for name in plan.groups},
        resources={name: _initial_resource(plan, name) for name in plan.resources},
        quorum_owner=first,
        view=view,
        reserved_by=first,
        reservation=DiskReservation(frozenset({first}), first),
        witness=votes,
        witness_online=not is_stopped,
        witness_stopped=is_stopped,
    )


def _initial_group(plan: ClusterPlan, name: str) -> Group:
    owner = plan.first_owner(name)
    if name not in plan.clustered_replicas:
        return Group(owner)
    hosts = plan.list_first_replicas(name)
    idle = tuple(sorted(set(plan.nodes) - hosts.keys()))
    return Group(owner, stopped_replicas=idle, unsynchronized=idle, instance=hosts.get(owner, ""))


def _initial_resource(plan: ClusterPlan, name: str) -> Resource:
    planned = plan.resources[name]
    if planned.online:
        return Resource()
    if planned.failed:
        return FAILED
    # The other address of an online multi-subnet role was not taken offline: it waits for a node in its subnet.
    waits = name in plan.alternatives and any(plan.resources[each].online for each in plan.dependents[name])
    return replace(OFFLINE, wanted=True) if waits else OFFLINE


# --- transitions --------------------------------------------------------------------------------------------


def with_node(cluster: ClusterState, name: str, **changed: object) -> ClusterState:
    return replace(cluster, nodes={**cluster.nodes, name: replace(cluster.nodes[name], **changed)})


def with_nodes(cluster: ClusterState, names: Iterable[str], **changed: object) -> ClusterState:
    nodes = cluster.nodes.copy()
    for name in names:
        nodes[name] = replace(nodes[name], **changed)
    return replace(cluster, nodes=nodes)


def with_view(cluster: ClusterState, members: NodeNames) -> ClusterState:
    """Install a new view on each member that is up, which ends its regroup.

    If the members have quorum, they also reassign the votes.
    """
    owner = cluster.quorum_owner if cluster.quorum_owner in members else None
    epoch = 1 + max(cluster.view.epoch, *(cluster.nodes[node].view.epoch for node in cluster.plan.nodes))
    cluster = with_votes(cluster, members, agreeing=cluster.in_touch(members))
    view = MembershipView(epoch, tuple(node for node in cluster.plan.nodes if node in members), owner, cluster.votes)
    latest = max((cluster.nodes[node].revision for node in view.members), default=0)
    up = filter(cluster.is_up, view.members)
    cluster = with_nodes(cluster, up, view=view, stage=Stage.STABILIZED, revision=latest)
    return replace(cluster, view=view)


def with_departure(cluster: ClusterState, node: str) -> ClusterState:
    """Return the cluster after a graceful departure: members that are notified get a view without the node.

    Members that are in a regroup, or not connected to the node, must detect it themselves.
    """
    informed = tuple(other for other in cluster.active() if other != node and can_receive_from(cluster, other, node))
    if not informed:
        return cluster
    owner = cluster.quorum_owner if cluster.quorum_owner in informed else None
    members = tuple(member for member in cluster.view.members if member != node)
    cluster = with_votes(cluster, members, agreeing=informed)
    view = MembershipView(cluster.view.epoch + 1, members, owner, cluster.votes)
    return replace(with_nodes(cluster, informed, view=view), view=view)


def can_receive_from(cluster: ClusterState, other: str, node: str) -> bool:
    """Return whether `other` receives the messages that `node` sends to the current view."""
    seen = cluster.nodes[other]
    return (
        seen.stage is Stage.STABILIZED and seen.view.has_membership_of(cluster.view) and cluster.connected(other, node)
    )


def with_votes(
    cluster: ClusterState, members: NodeNames, *, agreeing: NodeNames, before: ClusterState | None = None
) -> ClusterState:
    """Reassign the votes to `members`, provided that the `agreeing` nodes have quorum.

    The agreeing nodes learn the result, as does the witness if it is available. If the quorum settings are changing,
    `before` is the cluster in which they must have quorum.
    """
    if not cluster.counts_votes:
        return cluster
    votes = newest_votes(cluster.nodes[node].view.votes for node in agreeing) if agreeing else cluster.votes
    has_witness = cluster.witness_online and cluster.holds_witness(agreeing)

    # Only a majority may reassign the votes. A forced node that is part of one no longer needs to be forced.
    old = cluster if before is None else before
    if votes.suffice(agreeing, old.witness_online and old.holds_witness(agreeing)):
        votes = adjust_votes(cluster.plan.quorum, cluster.belonging(), votes, members, has_witness)
        for node in agreeing:
            if cluster.nodes[node].mode is Mode.FORCED:
                cluster = with_node(cluster, node, mode=Mode.NORMAL)

    # Even without a majority, the agreeing nodes share the newest assignment that any of them knows.
    view = replace(cluster.view, votes=votes)
    nodes = dict(cluster.nodes)
    for node in agreeing:
        nodes[node] = replace(nodes[node], view=replace(nodes[node].view, votes=votes))
    changed = replace(cluster, view=view, nodes=nodes, witness=votes if has_witness else cluster.witness)
    return with_new_revision(changed, agreeing) if votes.held != cluster.votes.held else changed


def without_vote(cluster: ClusterState, node: str) -> ClusterState:
    """Return the cluster in which `node` lost the random tie-break for votes, in every copy of that assignment."""
    votes = cluster.votes
    drawn = votes.without(node)
    nodes = dict(cluster.nodes)
    for name, seen in nodes.items():
        if seen.view.votes == votes:
            nodes[name] = replace(seen, view=replace(seen.view, votes=drawn))
    view = replace(cluster.view, votes=drawn)
    witness = drawn if cluster.witness == votes else cluster.witness
    return replace(cluster, nodes=nodes, view=view, witness=witness)


def with_new_revision(cluster: ClusterState, nodes: NodeNames) -> ClusterState:
    """Record a new database revision on `nodes`, and on the witness if one of them holds it."""
    revision = 1 + max(node.revision for node in cluster.nodes.values())
    witness_informed = cluster.witness_online and cluster.holds_witness(nodes)
    cluster = with_nodes(cluster, nodes, revision=revision)
    return replace(cluster, witness_revision=revision) if witness_informed else cluster


def with_resources_reset(cluster: ClusterState, names: list[str]) -> ClusterState:
    """Return the cluster after it has lost the owner of these resources: they are Offline, with no failure counted."""
    return with_resources(cluster, names, state=State.OFFLINE, process=False, hung=False, failures=(), awaits=())


def with_group(cluster: ClusterState, name: str, **changed: object) -> ClusterState:
    return replace(cluster, groups={**cluster.groups, name: replace(cluster.groups[name], **changed)})


def with_resources(cluster: ClusterState, names: Iterable[str], **changed: object) -> ClusterState:
    resources = {name: replace(cluster.resources[name], **changed) for name in names}
    return replace(cluster, resources=cluster.resources | resources) if resources else cluster


def with_resource(cluster: ClusterState, name: str, **changed: object) -> ClusterState:
    return with_resources(cluster, (name,), **changed)
