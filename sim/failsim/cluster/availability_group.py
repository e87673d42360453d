"""An availability group's reaction to a stopped SQL Server, and its failover from a lost primary (facts 199, 205).

Assumed:  the cluster notices a stopped instance at once, and fails over without trying a restart. The group comes
          online as soon as its primary's instance runs again.
"""

from failsim.checkpoint.effects import Op, log_event
from failsim.checkpoint.engine import SOURCE
from failsim.cluster import effects
from failsim.cluster.conditions import GroupCondition, NodeGone, NodeIs
from failsim.cluster.group import MoveGroup, OnlineGroup
from failsim.cluster.properties import resource_property
from failsim.cluster.records import NodeStatus, State
from failsim.cluster.resource import RESOURCE_FAILED, RESTART_THEN_FAIL_OVER, BringOnline, Recover, resource_failed_text
from failsim.cluster.state import ClusterState


class LosePrimary(effects.Operation):
    """SQL Server has stopped on the primary replica. `restarts`: the same command has started it again."""

    resource: str
    restarts: bool

    def run(self) -> Op[None]:
        name = self.resource
        cluster = yield from effects.look()
        group = cluster.plan.resources[name].group
        if cluster.state_of(name) is not State.ONLINE or cluster.groups[group].moving:
            return  # the start or stop that is in progress finds the process gone
        yield effects.SetMoving(group, True)  # until it is known where the group goes, so that the command waits
        yield effects.SetState(name, State.FAILED)
        yield from log_event(SOURCE, RESOURCE_FAILED, resource_failed_text(cluster, name))
        may_fail_over = resource_property(cluster.plan, name, "RestartAction") == RESTART_THEN_FAIL_OVER
        if may_fail_over and (yield from Recover(self.host, name, failure=0, within=0).fail_over()):
            return
        yield effects.SetMoving(group, False)
        if self.restarts:
            yield from effects.hand_over(RestartPrimary(self.host, name))


class RestartPrimary(effects.Operation):
    """SQL Server runs again on the primary replica. A paused node must be resumed first (CMRP 3.1.4.1.70)."""

    resource: str

    def run(self) -> Op[None]:
        assert self.host is not None
        cluster = yield from effects.wait_for(NodeIs(self.host, (NodeStatus.UP,)))
        seen = cluster.resources[self.resource]
        if seen.state is State.FAILED and seen.wanted and cluster.has_replica(self.host, self.resource):
            yield from effects.hand_over(BringOnline(self.host, self.resource))


class CanFollow(GroupCondition):
    """The group is at rest, on a node that answers or has been removed."""

    def holds(self, cluster: ClusterState) -> bool:
        seen = cluster.groups.get(self.group)
        return not seen or seen.owner not in cluster.view.members or (cluster.answers(seen.owner) and not seen.moving)


class FollowInstance(effects.Operation):
    """The failover cluster instance of the primary replica has started on the host. Its group goes there (fact 274).

    That is no failover of the group, so neither the replicas' modes nor its own FailoverThreshold apply (assumed).
    """

    group: str

    def run(self) -> Op[None]:
        assert self.host is not None
        cluster = yield from effects.wait_for(CanFollow(self.group))
        seen = cluster.groups.get(self.group)
        if not (seen and seen.instance) or cluster.find_instance(self.host, self.group) != seen.instance:
            return
        if seen.owner == self.host:
            yield from effects.hand_over(OnlineGroup(self.host, self.group))
        elif cluster.answers(seen.owner):
            yield effects.SetMoving(self.group, True)
            yield effects.Spawn(MoveGroup(seen.owner, self.group, self.host))
        else:
            yield from effects.hand_over(ReplacePrimary(self.host, self.group, seen.owner))


class ReplacePrimary(effects.Operation):
    """A manual failover to the host, from the node `lost`, which is no longer a member."""

    group: str
    lost: str

    def run(self) -> Op[None]:
        cluster = yield from effects.wait_for(NodeGone(self.lost))
        assert self.host is not None
        if cluster.groups[self.group].owner == self.lost and not cluster.answers(self.lost):
            yield effects.SetOwner(self.group, self.host)
            yield from effects.hand_over(OnlineGroup(self.host, self.group))
