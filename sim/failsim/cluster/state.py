"""The state of a cluster as frozen data, and the questions one asks of it.

One copy of what membership and global update keep equal on every member (fact 87). Who is a member is each node's
own view; `Cluster.view` is the one of those who go on, and at most one is active (see `active_views`). What a node
still runs after others have taken it, because it knows nothing of them, is what it `clings` to.

Units: none; nothing here knows a time.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import StrEnum
from functools import lru_cache
from itertools import filterfalse

import msgspec

from failsim.cluster.network import Link, Loss
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import Profile
from failsim.cluster.reservation import Reservation
from failsim.cluster.votes import Model, Votes, adjusted, configured, newest


class NodeState(StrEnum):
    """The documented node states (MSDN clusnode-state; fact 60)."""

    UP = "Up"
    DOWN = "Down"
    PAUSED = "Paused"
    JOINING = "Joining"


_UP = (NodeState.UP, NodeState.PAUSED)


class State(StrEnum):
    """The documented resource states that a resource can be seen in (MSDN clusresource-state; fact 58)."""

    ONLINE = "Online"
    OFFLINE = "Offline"
    FAILED = "Failed"
    ONLINE_PENDING = "OnlinePending"
    OFFLINE_PENDING = "OfflinePending"


class Process(StrEnum):
    """How a process was found that had been asked to start or to end."""

    READY = "ready"
    GONE = "gone"
    SILENT = "silent"


PENDING = frozenset({State.ONLINE_PENDING, State.OFFLINE_PENDING})


class Stage(StrEnum):
    """The stages of a regroup (Vogels et al., FTCS 1998; fact 76); a node that is in none is stabilized."""

    ACTIVATE = "activate"
    CLOSING = "closing"
    PRUNING = "pruning"
    CLEANUP_1 = "cleanup 1"
    CLEANUP_2 = "cleanup 2"
    STABILIZED = "stabilized"


class View(msgspec.Struct, frozen=True):
    """Whom a node takes for the cluster: `epoch` counts regroups, joins and departures; `owner`: of the quorum disk.

    `votes`: who has a vote, as these members agreed (`failsim.cluster.votes`); a node that is none any more remembers
    them.
    """

    epoch: int = 0
    members: tuple[str, ...] = ()
    owner: str | None = None
    votes: Votes = Votes(frozenset())


class Node(msgspec.Struct, frozen=True):
    """`system`: the operating system runs, whatever its cluster service does.

    `paused`: it was told to pause, and comes back Paused until it is resumed (MSDN clusnode-pause).
    `frozen`: nothing on it moves (a debugger, a stall of its hardware), and it knows nothing of that.
    `evicted`: it belongs to the cluster no more, and its cluster service cannot start.
    `view` and `stage`: whom it takes for members, and how far it is in a regroup. `clings`: the resources that run here
    though others, whom it does not hear, have taken their groups. `waits`: its cluster service has started, and can
    neither join nor form yet. `revision`: the last change of the cluster database that it has.
    `drained`: the groups that went elsewhere when it was paused.
    `departed`: how often it ever left without a word. `departures`: which of those still count. `quarantine`: the one
    for which it may not join (`failsim.cluster.quarantine`); 0: it may.
    """

    state: NodeState = NodeState.UP
    system: bool = True
    paused: bool = False
    frozen: bool = False
    evicted: bool = False
    view: View = View()
    stage: Stage = Stage.STABILIZED
    clings: tuple[str, ...] = ()
    waits: bool = False
    revision: int = 0
    drained: tuple[str, ...] = ()
    departed: int = 0
    departures: tuple[int, ...] = ()
    quarantine: int = 0

    @property
    def as_member(self) -> NodeState:
        """What it is once it has joined or formed a cluster."""
        return NodeState.PAUSED if self.paused else NodeState.UP


class Resource(msgspec.Struct, frozen=True):
    """`wanted`: brought online by whoever brings its group online. `hung`: its process is there, and answers nothing.

    `failed`: how often it ever failed. `failures`: which of those were within the restart period, on this node.
    """

    state: State = State.ONLINE
    wanted: bool = True
    process: bool = True
    hung: bool = False
    failed: int = 0
    failures: tuple[int, ...] = ()


OFFLINE = Resource(State.OFFLINE, wanted=False, process=False)
"""A resource that nobody has brought online, or that was taken offline by command."""

FAILED = Resource(State.FAILED, process=False)
"""A resource that is Failed when time starts. It is not restarted until it, or its group, is brought online."""


class Group(msgspec.Struct, frozen=True):
    """`moving`: on its way to another node.

    `failed_over`: how often it ever was for failure. `failovers`: which of those were within the failover period.
    """

    owner: str
    moving: bool = False
    failed_over: int = 0
    failovers: tuple[int, ...] = ()


class Cluster(msgspec.Struct, frozen=True):
    """The cluster: what those in `view` agree on, and how it is with each node and with what connects them.

    `quorum_owner`: the node that was granted the quorum disk last, if it is up. `reserved_by`: who holds the
    reservation on the disk; `resets`: how often it was broken; `ignores`: the disk grants it to everybody.
    `disk_gone`: whoever accesses it finds it gone.
    `cuts`: what nobody hears; `delayed`: networks on which nothing arrives yet; `losses`: by network.
    `forming`: the nodes that arbitrate for the quorum disk to form a cluster.

    `reservation`: who has registered with the disk, and holds it, where that is persistent
    (`failsim.cluster.reservation`).
    `share_gone`: nobody reaches the share that is the witness. `witness_online`: what the members know of the witness,
    `witness`: the votes that it was told of last, and `witness_revision` the last change of the cluster database.

    `plan` is the one place where the cluster's setup stands: commands change it (`failsim.cluster.reconfiguration`).
    """

    plan: ClusterPlan
    nodes: dict[str, Node]
    groups: dict[str, Group]
    resources: dict[str, Resource]
    quorum_owner: str | None
    view: View
    reserved_by: str | None
    resets: int = 0
    ignores: bool = False
    disk_gone: bool = False
    cuts: frozenset[Link] = frozenset()
    delayed: frozenset[str] = frozenset()
    losses: dict[str, Loss] = {}
    forming: tuple[str, ...] = ()
    reservation: Reservation = Reservation()
    share_gone: bool = False
    witness_online: bool = True
    witness: Votes = Votes(frozenset())
    witness_revision: int = 0

    def owner(self, resource: str) -> str:
        """The node that owns the resource's group."""
        return self.groups[self.plan.resources[resource].group].owner

    # --- who hears whom ---

    def carries(self, link: Link) -> bool:
        """Whether what is sent there arrives, loss aside."""
        return link not in self.cuts and link.network not in self.delayed

    def hears(self, listener: str, speaker: str) -> bool:
        """Whether a network between nodes carries what one says to the other, if both run."""
        if listener == speaker or not (self.cuts or self.delayed):
            return True
        between = self.plan.internal_networks
        return any(self.carries(Link(speaker, listener, network)) for network in between)

    def connected(self, one: str, other: str) -> bool:
        """Whether the two nodes hear each other, if both run."""
        return self.hears(one, other) and self.hears(other, one)

    def listeners(self, node: str) -> tuple[str, ...]:
        """The nodes that take this one for a member, and wait for its heartbeats."""
        found: tuple[str, ...] = ()
        for other in self.plan.nodes:
            if other != node and self.expects(other, node) and self.is_active(other):
                found += (other,)
        return found

    def expects(self, listener: str, node: str) -> bool:
        """Whether the one takes the other for a member."""
        return node in self.nodes[listener].view.members

    def silent(self, node: str) -> tuple[Link, ...]:
        """The links over which the node's heartbeats are waited for, and cannot be heard."""
        active = self.is_active(node)
        if active and not (self.cuts or self.delayed):
            return ()
        links = _links(node, self.listeners(node), *self.plan.networks)
        return tuple(filterfalse(self.carries, links)) if active else links

    def outcasts(self, node: str) -> tuple[str, ...]:
        """Those who hear this member of the cluster, and are none of it: they hear that they were put out."""
        if len(self.view.members) == len(self.nodes) or node not in self.view.members or not self.is_active(node):
            return ()
        found: tuple[str, ...] = ()
        for other in self.plan.nodes:
            if other not in self.view.members and self.is_active(other) and self.hears(other, node):
                found += (other,)
        return found

    # --- who is a member ---

    def is_up(self, node: str) -> bool:
        """Whether the node takes itself for a member: Up, or Paused, which hosts no new groups (fact 60)."""
        return self.nodes[node].state in _UP

    def is_paused(self, node: str | None) -> bool:
        """Whether the node is a member that takes no groups, and brings nothing online (CMRP 3.1.4.1.70)."""
        return node is not None and self.nodes[node].state is NodeState.PAUSED

    def is_active(self, node: str) -> bool:
        """Whether it takes itself for a member, and does not stand still."""
        seen = self.nodes[node]
        return seen.state in _UP and not seen.frozen

    def runs(self, node: str) -> bool:
        """Whether a cluster service runs on the node, as a member or on its way to be one, and does not stand still."""
        return self.nodes[node].state is not NodeState.DOWN and not self.nodes[node].frozen

    def arbitrates(self, node: str) -> bool:
        """Whether the node's side challenges for the quorum disk, or the node does to form a cluster."""
        return self.runs(node) and (self.nodes[node].stage is Stage.PRUNING or node in self.forming)

    def members(self) -> tuple[str, ...]:
        """The nodes of the cluster's view that are up, in the plan's order."""
        return tuple(filter(self.is_up, self.view.members))

    def active(self) -> tuple[str, ...]:
        """The members that do not stand still."""
        return tuple(filter(self.is_active, self.view.members))

    def hears_a_member(self, node: str) -> bool:
        """Whether the node and any member hear each other: one that can be its sponsor (KB 217147)."""
        return any(self.connected(node, member) for member in self.active())

    def active_views(self) -> frozenset[View]:
        """The views by which somebody can act: held by each of their members that moves, with the owner of the quorum
        disk among them, and not by all of them in a regroup.

        A node that was stalled may hold an older one, by which nobody acts any more, until it finds that out.
        """
        views = {seen.view for node, seen in self.nodes.items() if self.is_active(node)}
        return frozenset(view for view in views if self._acts_by(view))

    def _acts_by(self, view: View) -> bool:
        if view.owner is None or not self.is_active(view.owner):
            return False
        acting = [self.nodes[node] for node in view.members if self.is_active(node)]
        return any(each.stage is Stage.STABILIZED for each in acting) and all(each.view == view for each in acting)

    # --- the quorum disk ---

    def owns_quorum(self, node: str) -> bool:
        """Whether the node takes itself for the owner of the quorum disk."""
        seen = self.nodes[node]
        return seen.state is not NodeState.DOWN and node in (self.quorum_owner, seen.view.owner)

    def goes_on_apart(self, node: str) -> bool:
        """Whether the node, and an owner whom it reaches, go on as if no others had taken the quorum disk."""
        owner = self.nodes[node].view.owner
        if not self.is_active(node) or node in self.view.members or owner in (None, self.quorum_owner):
            return False
        if self.counts_votes:
            return False  # it has no majority, and will have noticed in a moment
        return self.owns_quorum(owner) and self.is_active(owner) and self.connected(node, owner)

    def reaches_quorum(self, node: str) -> bool:
        """Whether a network connects the node with the owner of the quorum disk, if there is one."""
        return self.quorum_owner is None or self.connected(node, self.quorum_owner)

    def answers(self, node: str) -> bool:
        """Whether the node is a member that the owner of the quorum disk, and so the cluster, reaches."""
        return node in self.view.members and self.is_active(node) and self.reaches_quorum(node)

    # --- votes ---

    @property
    def votes(self) -> Votes:
        """Who has a vote, as the members last agreed."""
        return self.view.votes

    @property
    def counts_votes(self) -> bool:
        """Whether a majority of votes is the quorum, not a disk alone."""
        return self.plan.profile is not Profile.NT4

    @property
    def witness_there(self) -> bool:
        """Whether whoever asks the witness for its vote gets an answer; False where there is none."""
        match self.plan.quorum.model:
            case Model.NODE_AND_SHARE:
                return not self.share_gone
            case Model.NODE_AND_DISK | Model.DISK_ONLY:
                return not self.disk_gone
        return False

    def holds_witness(self, nodes: tuple[str, ...]) -> bool:
        """Whether the witness is there, and held by one of these nodes."""
        return self.witness_there and self.reservation.holder in nodes

    def is_behind_share(self, nodes: tuple[str, ...]) -> bool:
        """Whether the share that is the witness bears a later time stamp than the database of any of these nodes."""
        return max(self.nodes[node].revision for node in nodes) < self.witness_revision

    def touched(self, node: str) -> tuple[str, ...]:
        """The members that this one hears, and that hear it: those who get a change that it makes."""
        return tuple(other for other in self.active() if self.connected(node, other))

    def in_touch(self, nodes: tuple[str, ...]) -> tuple[str, ...]:
        """Those of the nodes that run and hear the owner of the core group, or else the first of them that runs."""
        running = [node for node in nodes if self.runs(node)]
        first = self.quorum_owner if self.quorum_owner in running else next(iter(running), None)
        return tuple(node for node in running if first is not None and self.connected(first, node))

    def gathered(self, node: str) -> tuple[str, ...]:
        """The nodes that wait to form a cluster, and hear this one and each other; it is one of them.

        Where a disk alone is the quorum each tries by itself, and the others join whoever was granted it.
        """
        found = [node]
        if not self.counts_votes:
            return (node,)
        for other in self.plan.nodes:
            waits = other != node and self.nodes[other].waits and self.runs(other)
            if waits and all(self.connected(other, each) for each in found):
                found.append(other)
        return tuple(each for each in self.plan.nodes if each in found)

    def belonging(self) -> tuple[str, ...]:
        """The nodes that belong to the cluster, whatever their state, in the plan's order."""
        return tuple(node for node in self.plan.nodes if not self.nodes[node].evicted)

    # --- groups and resources ---

    def state_of(self, resource: str) -> State:
        """The resource's state; one that was deleted meanwhile is online nowhere."""
        seen = self.resources.get(resource)
        return State.OFFLINE if seen is None else seen.state

    def may_host(self, node: str, resource: str) -> bool:
        """Whether the node is a possible owner of the resource (KB 197047; fact 70)."""
        possible = self.plan.resources[resource].possible_owners
        return possible is None or node in possible

    def may_own(self, node: str, group: str) -> bool:
        """Whether the node is a possible owner of every resource of the group (MSDN clusresgroup-move)."""
        return all(self.may_host(node, name) for name in self.plan.groups[group].resources)

    def best_owner(self, group: str, *, besides: str | None = None, after: str | None = None) -> str | None:
        """The best member to own the group: preferred owners first, then the plan's order; None where there is none.

        Only a node that is a possible owner of all its resources is one. `after`: the node that failed, or on which the
        group did: "the whole group would fail to the next node down in the Node List" (KB 299631).
        """
        return next((node for node in self._owners(group, besides, after) if self.may_own(node, group)), None)

    def heir(self, group: str, *, besides: str | None = None, after: str | None = None) -> str | None:
        """Who takes the group of a node that is gone: the best owner, or else any member.

        Where no possible owner is active, a resource "MUST be hosted on another node but MUST remain" Offline
        (CMRP 3.1.4.1.25).
        """
        return self.best_owner(group, besides=besides, after=after) or next(self._owners(group, besides, after), None)

    def by_chance(self, group: str, found: str, *, besides: str | None = None, moved: bool = False) -> tuple[str, ...]:
        """The nodes of which chance decides who takes the group, `found` first, which an unseeded run takes.

        A group without preferred owners goes to any node that is up when its own has failed, or when it is moved and
        nobody says where to; one with preferred owners too, when it is `moved` and none of them is up (KB 299631;
        facts 152, 153).
        """
        preferred = self.plan.groups[group].preferred_owners
        if preferred and not (moved and found not in preferred):
            return (found,)
        others = (node for node in self._owners(group, besides, None) if self.may_own(node, group))
        return tuple(dict.fromkeys((found, *others))) if self.may_own(found, group) else (found,)

    def keeper(self) -> str | None:
        """A paused member: it takes a group for which nobody else is left, and keeps it offline (CMRP 3.1.4.1.70)."""
        return next((node for node in self.plan.nodes if self.is_paused(node) and self.answers(node)), None)

    def _owners(self, group: str, besides: str | None, after: str | None) -> Iterator[str]:
        listed = tuple(dict.fromkeys((*self.plan.groups[group].preferred_owners, *self.plan.nodes)))
        start = 0 if after is None else listed.index(after) + 1
        for node in (*listed[start:], *listed[:start]):
            seen = self.nodes[node]
            if node != besides and seen.state is NodeState.UP and not seen.evicted and self.answers(node):
                yield node

    def dependents(self, resource: str) -> tuple[str, ...]:
        """The resources that depend on this one directly."""
        return tuple(name for name, plan in self.plan.resources.items() if resource in plan.depends_on)

    def all_dependents(self, resource: str) -> tuple[str, ...]:
        """The resources that depend on this one, directly or not, in the plan's order."""
        found = {resource}
        grown = True
        while grown:
            more = {name for each in found for name in self.dependents(each)} - found
            found |= more
            grown = bool(more)
        return tuple(name for name in self.plan.resources if name in found and name != resource)

    def all_dependencies(self, resource: str) -> tuple[str, ...]:
        """What this resource depends on, directly or not, in the plan's order."""
        planned, found = self.plan.resources, [resource]
        for name in found:  # it grows meanwhile
            found += [need for need in planned[name].depends_on if need not in found] if name in planned else ()
        return tuple(filter(set(found[1:]).__contains__, planned))


@lru_cache(maxsize=1024)
def _links(speaker: str, listeners: tuple[str, ...], *networks: str) -> tuple[Link, ...]:
    return tuple(Link(speaker, listener, network) for listener in listeners for network in networks)


def at_start(plan: ClusterPlan) -> Cluster:
    """The cluster when time starts: formed, quorum disk at the first node, online what the plan has online."""
    votes = adjusted(plan.quorum, plan.nodes, configured(plan.quorum, plan.nodes), plan.nodes, plan.quorum.has_witness)
    view = View(1, plan.nodes, plan.nodes[0], votes)
    return Cluster(
        plan=plan,
        nodes={node: Node(view=view) for node in plan.nodes},
        groups={name: Group(plan.first_owner(name)) for name in plan.groups},
        resources={
            name: Resource() if each.online else FAILED if each.failed else OFFLINE
            for name, each in plan.resources.items()
        },
        quorum_owner=plan.nodes[0],
        view=view,
        reserved_by=plan.nodes[0],
        reservation=Reservation(frozenset({plan.nodes[0]}), plan.nodes[0]),
        witness=votes,
    )


# --- transitions --------------------------------------------------------------------------------------------


def with_node(cluster: Cluster, name: str, **changed: object) -> Cluster:
    """The cluster with one node changed."""
    node = msgspec.structs.replace(cluster.nodes[name], **changed)
    return msgspec.structs.replace(cluster, nodes={**cluster.nodes, name: node})


def with_view(cluster: Cluster, members: tuple[str, ...]) -> Cluster:
    """The cluster whose members these are from now on: each that is up has the new view, and is in no regroup.

    Where they have quorum, they agree on who has a vote from now on.
    """
    owner = cluster.quorum_owner if cluster.quorum_owner in members else None
    epoch = 1 + max(cluster.view.epoch, *(cluster.nodes[node].view.epoch for node in cluster.plan.nodes))
    cluster = with_votes(cluster, members, agreeing=cluster.in_touch(members))
    view = View(epoch, tuple(node for node in cluster.plan.nodes if node in members), owner, cluster.votes)
    latest = max((cluster.nodes[node].revision for node in view.members), default=0)
    nodes = {
        name: msgspec.structs.replace(node, view=view, stage=Stage.STABILIZED, revision=latest)
        if name in members and cluster.is_up(name)
        else node
        for name, node in cluster.nodes.items()
    }
    return msgspec.structs.replace(cluster, view=view, nodes=nodes)


def with_departure(cluster: Cluster, node: str) -> Cluster:
    """The cluster after a member has left in order: all who hear of it have a view without it.

    Those in a regroup, and those who do not hear it, find out for themselves.
    """
    told = tuple(other for other in cluster.active() if other != node and hears_of(cluster, other, node))
    if not told:
        return cluster
    owner = cluster.quorum_owner if cluster.quorum_owner in told else None
    members = tuple(member for member in cluster.view.members if member != node)
    cluster = with_votes(cluster, members, agreeing=told)
    view = View(cluster.view.epoch + 1, members, owner, cluster.votes)
    nodes = {
        name: msgspec.structs.replace(seen, view=view) if name in told else seen for name, seen in cluster.nodes.items()
    }
    return msgspec.structs.replace(cluster, view=view, nodes=nodes)


def hears_of(cluster: Cluster, other: str, node: str) -> bool:
    """Whether a member hears what another one says to all who share the cluster's view with it."""
    seen = cluster.nodes[other]
    return seen.stage is Stage.STABILIZED and seen.view == cluster.view and cluster.connected(other, node)


def with_votes(
    cluster: Cluster, members: tuple[str, ...], *, agreeing: tuple[str, ...], before: Cluster | None = None
) -> Cluster:
    """The cluster when those who agree have given the votes to these members; as it was where they have no quorum.

    What they agree on, each of them knows from then on, and the witness, if it is there. `before`: the cluster in which
    they must have quorum, where it is set to count otherwise from now on.
    """
    if not cluster.counts_votes:
        return cluster
    votes = newest(cluster.nodes[node].view.votes for node in agreeing) if agreeing else cluster.votes
    witness = cluster.witness_online and cluster.holds_witness(agreeing)
    old = cluster if before is None else before
    if votes.suffice(agreeing, old.witness_online and old.holds_witness(agreeing)):
        votes = adjusted(cluster.plan.quorum, cluster.belonging(), votes, members, witness)
    view = msgspec.structs.replace(cluster.view, votes=votes)
    nodes = dict(cluster.nodes)
    for node in agreeing:
        known = msgspec.structs.replace(nodes[node].view, votes=votes)
        nodes[node] = msgspec.structs.replace(nodes[node], view=known)
    changed = msgspec.structs.replace(cluster, view=view, nodes=nodes, witness=votes if witness else cluster.witness)
    return recorded(changed, agreeing) if votes.held != cluster.votes.held else changed


def without_vote(cluster: Cluster, node: str) -> Cluster:
    """The cluster if of the nodes that drew lots for the votes this one has none: all who agreed know it so."""
    votes = cluster.votes
    drawn = votes.without(node)
    nodes = dict(cluster.nodes)
    for name, seen in nodes.items():
        if seen.view.votes == votes:
            nodes[name] = msgspec.structs.replace(seen, view=msgspec.structs.replace(seen.view, votes=drawn))
    view = msgspec.structs.replace(cluster.view, votes=drawn)
    witness = drawn if cluster.witness == votes else cluster.witness
    return msgspec.structs.replace(cluster, nodes=nodes, view=view, witness=witness)


def recorded(cluster: Cluster, nodes: tuple[str, ...]) -> Cluster:
    """The cluster after a change of its database that these nodes have, and the witness, if one of them holds it."""
    revision = 1 + max(node.revision for node in cluster.nodes.values())
    told = cluster.witness_online and cluster.holds_witness(nodes)
    return msgspec.structs.replace(
        cluster,
        nodes={
            name: msgspec.structs.replace(node, revision=revision) if name in nodes else node
            for name, node in cluster.nodes.items()
        },
        witness_revision=revision if told else cluster.witness_revision,
    )


def with_group(cluster: Cluster, name: str, **changed: object) -> Cluster:
    """The cluster with one group changed."""
    group = msgspec.structs.replace(cluster.groups[name], **changed)
    return msgspec.structs.replace(cluster, groups={**cluster.groups, name: group})


def with_resource(cluster: Cluster, name: str, **changed: object) -> Cluster:
    """The cluster with one resource changed."""
    resource = msgspec.structs.replace(cluster.resources[name], **changed)
    return msgspec.structs.replace(cluster, resources={**cluster.resources, name: resource})
