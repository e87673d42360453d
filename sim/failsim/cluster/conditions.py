"""What the cluster's operations wait for: conditions on its state.

A condition is data that holds or does not hold of a state, so that a driver can wait for it and a copy of the
world waits for the same.
"""

from __future__ import annotations

import msgspec

from failsim.cluster.network import Link, Missed
from failsim.cluster.reservation import Reservation
from failsim.cluster.state import PENDING, Cluster, NodeState, Stage, State

MEMBERSHIP = ""
"""In `Condition.reads`, no resource's name: the nodes, their views, what connects them, and who holds the disk."""


class Condition(msgspec.Struct, frozen=True):
    """Something that one can wait for."""

    @property
    def reads(self) -> tuple[str, ...] | None:
        """The resources whose state alone decides it, or `MEMBERSHIP`; None: it may be anything."""
        return None

    def holds(self, cluster: Cluster) -> bool:
        raise NotImplementedError

    def counts(self, cluster: Cluster) -> object:
        """What each beat counts that passes while the cluster stands like this."""
        return None

    def only_count(self, cluster: Cluster) -> int:
        """How many beats in a row, from the next one on, do nothing but count, and so does the one after them.

        If the cluster stays like this; one fewer is as right.
        """
        return 0


class Settled(Condition, frozen=True):
    """None of the resources is pending."""

    resources: tuple[str, ...]

    @property
    def reads(self) -> tuple[str, ...]:
        return self.resources

    def holds(self, cluster: Cluster) -> bool:
        return PENDING.isdisjoint(map(cluster.state_of, self.resources))


class Stopped(Condition, frozen=True):
    """Each of the resources is Offline or Failed."""

    resources: tuple[str, ...]

    @property
    def reads(self) -> tuple[str, ...]:
        return self.resources

    def holds(self, cluster: Cluster) -> bool:
        return all(cluster.state_of(name) in (State.OFFLINE, State.FAILED) for name in self.resources)


class Hosted(Condition, frozen=True):
    """The group is on no way to another node, and none of its resources is pending."""

    group: str

    def holds(self, cluster: Cluster) -> bool:
        group = cluster.groups.get(self.group)
        if group is None:
            return True  # it was deleted
        return not group.moving and Settled(cluster.plan.groups[self.group].resources).holds(cluster)


class AllHosted(Condition, frozen=True):
    """Each of the groups is."""

    groups: tuple[str, ...]

    def holds(self, cluster: Cluster) -> bool:
        return all(Hosted(group).holds(cluster) for group in self.groups)


class MayJoin(Condition, frozen=True):
    """There is a sponsor, or the node hears no member and nobody whom it hears is forming a cluster (KB 217147).

    Assumed: it joins once the members have removed it, all that do not stand still hear it and are heard, and none of
    them is in a regroup. One in quarantine does not join (fact 169).
    """

    node: str

    @property
    def reads(self) -> tuple[str, ...]:
        return (MEMBERSHIP,)

    def holds(self, cluster: Cluster) -> bool:
        if not cluster.hears_a_member(self.node):
            return not any(cluster.connected(self.node, other) for other in cluster.forming)
        settled = all(cluster.nodes[member].stage is Stage.STABILIZED for member in cluster.active())
        heard = all(cluster.connected(self.node, member) for member in cluster.active())
        kept_out = self.node in cluster.view.members or cluster.nodes[self.node].quarantine
        return settled and heard and not kept_out


class Left(Condition, frozen=True):
    """The group is handed over to another node, or nothing of it runs on this one any more."""

    node: str
    group: str

    def holds(self, cluster: Cluster) -> bool:
        group = cluster.groups.get(self.group)
        if group is None:
            return True  # it was deleted
        names = cluster.plan.groups[self.group].resources
        return not group.moving and (group.owner != self.node or Stopped(names).holds(cluster))


class NodeIs(Condition, frozen=True):
    """The node's cluster service is in one of the states."""

    node: str
    states: tuple[NodeState, ...]

    @property
    def reads(self) -> tuple[str, ...]:
        return (MEMBERSHIP,)

    def holds(self, cluster: Cluster) -> bool:
        return cluster.nodes[self.node].state in self.states


class Started(Condition, frozen=True):
    """The node's cluster service, which was started, is a member; or it waits for the end of its quarantine.

    `or_down`: or it has given up.
    """

    node: str
    or_down: bool = False

    @property
    def reads(self) -> tuple[str, ...]:
        return (MEMBERSHIP,)

    def holds(self, cluster: Cluster) -> bool:
        seen = cluster.nodes[self.node]
        kept_out = seen.waits and bool(seen.quarantine) and cluster.hears_a_member(self.node)
        return cluster.is_up(self.node) or kept_out or (self.or_down and seen.state is NodeState.DOWN)


class Missing(Condition, frozen=True):
    """A heartbeat of the node now would tell somebody something: one more is missed or one is heard again, a node that
    has missed enough of them can start a regroup, or one that was put out hears of that. `most`: nobody counts further.
    """

    node: str
    missed: Missed
    most: int

    @property
    def reads(self) -> tuple[str, ...]:
        return (MEMBERSHIP,)

    def holds(self, cluster: Cluster) -> bool:
        silent = cluster.silent(self.node)
        if not silent and not self.missed and not cluster.losses:
            return bool(cluster.outcasts(self.node))
        counted_out = tuple([link for link, count in self.missed if count >= self.most])
        if silent != counted_out or len(silent) != len(self.missed):
            return True
        if any(loses(cluster, self.node)) or cluster.outcasts(self.node):
            return True
        return any(may_regroup(cluster, link.listener, self.node, self.missed) for link in silent)

    def counts(self, cluster: Cluster) -> tuple[Link, ...]:
        return cluster.silent(self.node)

    def only_count(self, cluster: Cluster) -> int:
        silent = cluster.silent(self.node)
        if not silent or cluster.plan.reports_networks or cluster.losses or cluster.outcasts(self.node):
            return 0
        if any(count >= self.most - 1 for _, count in self.missed):
            return 0
        missed = dict(self.missed)
        return self.most - 2 - max(missed.get(link, 0) for link in silent)


def loses(cluster: Cluster, node: str) -> tuple[Link, ...]:
    """The links over which a heartbeat of the node may be lost."""
    if not cluster.losses or not cluster.is_active(node):
        return ()
    links = (Link(node, other, name) for other in cluster.listeners(node) for name in cluster.losses)
    return tuple(link for link in links if cluster.carries(link))


def may_regroup(cluster: Cluster, listener: str, node: str, missed: Missed) -> bool:
    """Whether the listener misses the node: on every network between nodes, often enough, and it can start a regroup.

    "Six consecutive heartbeats over all network interfaces that are enabled for internal cluster communications" (KB
    892422; fact 74).
    """
    stable = cluster.nodes[listener].stage is Stage.STABILIZED
    if not (stable and cluster.is_active(listener) and cluster.expects(listener, node)):
        return False
    counts, enough = dict(missed), cluster.plan.timing.counts["heartbeats_missed"]
    return all(counts.get(Link(node, listener, network), 0) >= enough for network in cluster.plan.internal_networks)


class Gone(Condition, frozen=True):
    """A node whose groups others are to take: it runs none any more, or goes on as if there were no others.

    One that was cut off does neither until it has withdrawn; the owner of an NT 4.0 quorum does not wait for that
    (KB 289863; fact 167).
    """

    node: str

    @property
    def reads(self) -> tuple[str, ...]:
        return (MEMBERSHIP,)

    def holds(self, cluster: Cluster) -> bool:
        back = self.node in cluster.view.members
        waits = cluster.counts_votes or cluster.plan.since("2000")
        return back or not waits or not cluster.is_active(self.node) or cluster.goes_on_apart(self.node)


class HasHeir(Condition, frozen=True):
    """Somebody can take the group of a node that is gone: that node again, or another one; or it is another's by now.

    At worst a paused one, which "MUST NOT bring those groups online" (CMRP 3.1.4.1.70).
    """

    group: str
    node: str

    def holds(self, cluster: Cluster) -> bool:
        if self.group not in cluster.groups or cluster.groups[self.group].owner != self.node:
            return True
        return cluster.answers(self.node) or (cluster.heir(self.group) or cluster.keeper()) is not None


class HasHost(Condition, frozen=True):
    """The group that a paused node keeps can come online: there, since it was resumed, or on another one."""

    group: str
    node: str

    def holds(self, cluster: Cluster) -> bool:
        if self.group not in cluster.groups or cluster.groups[self.group].owner != self.node:
            return True
        return not cluster.is_paused(self.node) or cluster.best_owner(self.group) is not None


class ProcessGone(Condition, frozen=True):
    """The resource is online, and its process is no more."""

    resource: str

    @property
    def reads(self) -> tuple[str, ...]:
        return (self.resource,)

    def holds(self, cluster: Cluster) -> bool:
        seen = cluster.resources.get(self.resource)
        return seen is not None and seen.state is State.ONLINE and not seen.process


class Unwell(Condition, frozen=True):
    """The resource is online, and its process is no more, or answers nothing."""

    resource: str

    @property
    def reads(self) -> tuple[str, ...]:
        return (self.resource,)

    def holds(self, cluster: Cluster) -> bool:
        seen = cluster.resources.get(self.resource)
        return seen is not None and seen.state is State.ONLINE and (seen.hung or not seen.process)


class Unrenewed(Condition, frozen=True):
    """The node's next renewal of its reservation is no mere repetition: somebody has broken it, or the disk is gone.

    Once the node is the owner no more there is none; who waits for it goes on when the node owns the disk again.
    """

    node: str

    @property
    def reads(self) -> tuple[str, ...]:
        return (MEMBERSHIP,)

    def holds(self, cluster: Cluster) -> bool:
        if not cluster.owns_quorum(self.node) or cluster.nodes[self.node].frozen:
            return False
        if cluster.counts_votes:
            held = cluster.reservation
            return cluster.witness_there and held != Reservation(frozenset({self.node}), self.node)
        return cluster.disk_gone or (cluster.reserved_by != self.node and not cluster.ignores)


class WitnessLost(Condition, frozen=True):
    """The owner of the core group takes the witness for online, and it does not answer."""

    node: str

    @property
    def reads(self) -> tuple[str, ...]:
        return (MEMBERSHIP,)

    def holds(self, cluster: Cluster) -> bool:
        if not cluster.owns_quorum(self.node):
            return False
        lost = cluster.plan.quorum.has_witness and cluster.witness_online and not cluster.witness_there
        return lost and not cluster.nodes[self.node].frozen
