"""Lifecycle of a node's Cluster service: boot, join or form, and graceful shutdown.

`failsim.cluster.membership` detects nodes that leave unannounced.
"""

from failsim.checkpoint.effects import Op, log_event
from failsim.checkpoint.engine import SOURCE
from failsim.cluster.components.volumes import find_named_volumes
from failsim.cluster.conditions import GroupLeft, MayStopWithCluster
from failsim.cluster.effects import (
    AgreeOnVotes,
    AwaitReboot,
    FormDatabase,
    JoinDatabase,
    Lapse,
    LoseVolume,
    NodeOperation,
    PickOwner,
    PowerUp,
    Prevail,
    SetForming,
    SetLeaving,
    SetNode,
    SetView,
    SetWaiting,
    Sleep,
    Spawn,
    StopService,
    forgo_auto_start,
    look,
    order_groups,
    wait_for,
)
from failsim.cluster.group import (
    FailBack,
    cold_start_nodes,
    list_contested_groups,
    plan_move,
    prefer_connected,
    start_cold,
    start_on_new_member,
)
from failsim.cluster.majority import QuorumStatus, quorum_status
from failsim.cluster.membership import TakeGroup, install_view, record_removals, stop_frozen_outsiders
from failsim.cluster.migration import is_running_machine, prefers_live
from failsim.cluster.properties import by_priority
from failsim.cluster.quorum import MayRestart, MayStart, acquire_quorum
from failsim.cluster.records import Mode, NodeStatus, State
from failsim.cluster.resource import TakeOffline
from failsim.cluster.state import ClusterState

NEITHER_JOINED_NOR_FORMED = 1009
NOT_THE_LATEST = 1561
NOT_THE_LATEST_TEXT = (
    "The Cluster service failed to start because this node detected that it does not have the latest copy of cluster "
    "configuration data."
)
WITNESS_NOT_ACCESSIBLE = 1573
WITNESS_NOT_ACCESSIBLE_TEXT = "Node '{}' failed to form a cluster. This was because the witness was not accessible."
"""WSFC events (fact 44); 1573: TechNet cc773517."""


class Boot(NodeOperation):
    """The node is switched on: its system starts, then its cluster service.

    If only the service was stopped, the system is already running.
    """

    def run(self) -> Op[None]:
        yield Sleep("node_boot", self.node)
        yield from self.start_system()

    def start_system(self) -> Op[None]:
        cluster = yield from look()
        if not cluster.nodes[self.node].system:
            yield PowerUp(self.node)
        if cluster.nodes[self.node].state is NodeStatus.DOWN:
            yield from StartService(self.host, self.node).run()


class Reboot(Boot):
    """The second half of a restart. It needs no other computer."""

    def run(self) -> Op[None]:
        yield AwaitReboot(self.node)
        yield from self.start_system()


class StartService(NodeOperation):
    """The cluster service starts: it joins the members, or else forms a cluster, if it has the quorum (KB 217147)."""

    def run(self) -> Op[None]:
        cluster = yield from look()
        if cluster.nodes[self.node].evicted:
            return  # it must be reinstalled (MSDN clusnode-evict)
        yield SetLeaving(self.node, leaving=False)
        yield SetNode(self.node, NodeStatus.JOINING)
        yield from self.await_startup()
        yield SetWaiting(self.node)
        # One that returns before the others have removed it joins only after they have.
        cluster = yield from wait_for(MayStart(self.node))
        if cluster.nodes[self.node].mode is Mode.SPLIT:
            return
        if not cluster.is_up(self.node):  # else those who counted its vote have taken it in
            yield from self.join() if cluster.hears_a_member(self.node) else self.form()
        cluster = yield from look()
        if self.node in cluster.members():
            yield from self.take_up_groups()

    def await_startup(self) -> Op[None]:
        yield Sleep("service_start", self.node)

    def take_up_groups(self) -> Op[None]:
        """Start the groups of a node that has just become a member, in whatever way, and let others fail back to it."""
        yield from stop_frozen_outsiders()
        cluster = yield from look()
        for group in by_priority(cluster.plan):
            if cluster.groups[group].owner == self.node:  # nobody was left to take it
                yield from start_on_new_member(self.node, group)
            yield Spawn(FailBack(None, group, self.node))

    def join(self) -> Op[None]:
        cluster = yield from look()
        yield JoinDatabase(self.node)
        yield SetNode(self.node, cluster.nodes[self.node].as_member)
        members = cluster.members()
        yield SetView((*members, self.node))
        # A node that just went down, and has not been detected yet, is removed too.
        yield from record_removals(members, [node for node in cluster.view.members if node not in members])

    def form(self) -> Op[None]:
        """Form a cluster; with vote-based quorum, together with all connected nodes that are waiting."""
        yield SetForming(self.node, forming=True)
        cluster = yield from look()
        nodes = cluster.gathered(self.node)
        answer = quorum_status(cluster, nodes)
        granted = yield from acquire_quorum(nodes)
        yield SetForming(self.node, forming=False)
        cluster = yield from look()
        left = tuple(node for node in nodes if node in cluster.gathered(self.node))
        if not granted or quorum_status(cluster, left) is not QuorumStatus.HELD:
            yield from self.give_up(cluster, answer)
            return
        prevails = yield Prevail(left)
        if prevails:
            yield FormDatabase(left)
        cluster = yield from look()  # the copy that prevails can have other pauses
        for node in left:
            yield SetNode(node, cluster.nodes[node].as_member)
        if not prevails:
            return
        yield from install_view(left)
        for volume in find_named_volumes(cluster.plan):
            yield LoseVolume(volume)  # a new cluster takes over no I/O from the former one
        cluster = yield from look()
        for group in (yield from order_groups(left, list_contested_groups(cluster, left))):
            owner = cluster.groups[group].owner
            if owner in left:
                yield from start_cold(group)
            else:
                has_home = bool(cold_start_nodes(cluster.plan, group))
                yield Spawn(TakeGroup(None, group, owner, is_cold_start=has_home))
        for node in left:
            if cluster.nodes[node].evicted:  # the recovered database has an eviction that was interrupted
                yield Spawn(LeaveCluster(node, node))

    def give_up(self, cluster: ClusterState, answer: QuorumStatus) -> Op[None]:
        if not cluster.counts_votes:
            text = "The Cluster service could neither join an existing cluster nor form a new one."
            yield from log_event(SOURCE, NEITHER_JOINED_NOR_FORMED, text)
        elif answer is QuorumStatus.STALE:
            yield from log_event(SOURCE, NOT_THE_LATEST, NOT_THE_LATEST_TEXT)
        else:
            yield from log_event(SOURCE, WITNESS_NOT_ACCESSIBLE, WITNESS_NOT_ACCESSIBLE_TEXT.format(self.node))
        yield StopService(self.node, known=True)


class StartServiceLate(StartService):
    """A start that takes `delay` microseconds longer, so that other nodes come first."""

    delay: int

    def await_startup(self) -> Op[None]:
        yield Sleep("service_start", self.node)
        yield Lapse(self.delay)


class RestartService(StartService):
    """A service that stopped by itself starts again (fact 204). Futile attempts are not simulated."""

    def run(self) -> Op[None]:
        yield from wait_for(MayRestart(self.node))
        yield Spawn(StartService(self.node, self.node))


class LeaveCluster(NodeOperation):
    """`net stop clussvc`: the groups move first, with all their saves; then the service ends.

    A group whose move fails stays offline, and the members take it over once the node has left.
    Virtual machines are live-migrated only if the computer is shutting down (`cuts_migrations_short`).

    `with_cluster` (`Stop-Cluster`): every member is leaving, so each group goes offline on its owner (the cmdlet's
    documentation; PowerChute help, "Hyper-V Failover Cluster with Cluster Stop and VM Migration").
    Assumed: the nodes then stop at one instant, so their votes and their copies of the database stay as they are.
    """

    with_cluster: bool = False

    def run(self) -> Op[None]:
        yield SetLeaving(self.node, leaving=True)
        cluster = yield from look()
        order = yield from order_groups(tuple(node for node in cluster.plan.nodes if node != self.node))
        mine = [group for group in order if cluster.groups[group].owner == self.node]
        mine.sort(key=lambda group: cluster.best_owner(group, besides=self.node) is None)  # the last resorts come last
        for group in mine:
            cluster = yield from look()  # a group avoids the targets of its rivals
            if cluster.groups[group].moving and is_running_machine(cluster, group):
                continue  # its live migration either finishes, or turns into an ordinary move
            target = cluster.heir(group, besides=self.node)
            names = cluster.resources_of(group)
            if target is not None:
                among = cluster.by_chance(group, target, besides=self.node, moved=True)
                if prefers_live(cluster.plan, group):
                    among = prefer_connected(cluster, group, among)
                target = yield PickOwner(group, among)
                if not cluster.may_own(target, group):  # it is not moved, but lost with its node
                    yield from forgo_auto_start(group)
                yield Spawn(plan_move(cluster.plan, self.node, group, target))
            else:
                for name in names:
                    if cluster.resources[name].state is not State.OFFLINE:
                        yield Spawn(TakeOffline(self.node, name))
        for group in mine:
            # Stopped here and handed over, or stopped here for good: the others may already be online there.
            yield from wait_for(GroupLeft(self.node, group))
        if self.with_cluster:
            yield from wait_for(MayStopWithCluster(self.node))
        elif cluster.counts_votes:
            yield AgreeOnVotes(self.node)
        yield StopService(self.node, known=True)
