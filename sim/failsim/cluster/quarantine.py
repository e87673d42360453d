"""Node quarantine: from Server 2016 on, a node that repeatedly drops out cannot rejoin for a time (fact 169).

Numbers:  the timers `quarantine_period` and `quarantine_duration`, the count `quarantine_threshold`.
Assumed:  a departure counts when the members remove the node. If no member is left, a quarantined node can form a
          cluster with others, which ends its quarantine. Each departure counts for an hour, cleared or not.
          If more nodes are due at once than may be quarantined, it can be any of them.
"""

from collections.abc import Sequence

from failsim.checkpoint.effects import Op
from failsim.cluster.effects import (
    BreakTie,
    CountDeparture,
    ForgetDeparture,
    LogOn,
    NodeOperation,
    SetQuarantine,
    Sleep,
    Spawn,
    look,
)
from failsim.cluster.state import ClusterState

SINCE = "2016"
QUARANTINED = 1672
"""EVENT_NODE_QUARANTINED (page Failover Clustering system log events)."""
SHARE = 4
"""One in this many nodes may be quarantined at a time, and always at least one (page urtech.ca 2018-03)."""


class LetDepartureLapse(NodeOperation):
    """Expire a departure after an hour."""

    departure: int

    def run(self) -> Op[None]:
        yield Sleep("quarantine_period", self.node)
        yield ForgetDeparture(self.node, self.departure)


class EndQuarantine(NodeOperation):
    """End the quarantine that followed the departure, unless it was already cleared."""

    departure: int

    def run(self) -> Op[None]:
        yield Sleep("quarantine_duration", self.node)
        cluster = yield from look()
        if cluster.nodes[self.node].quarantine == self.departure:
            yield SetQuarantine(self.node, 0)


def count_departures(lost: Sequence[str]) -> Op[None]:
    """Count the unannounced departure of each lost node, and quarantine those that reach the threshold."""
    cluster = yield from look()
    if not cluster.plan.since(SINCE):
        return
    due: list[str] = []
    for node in lost:
        cluster = yield CountDeparture(node)
        seen = cluster.nodes[node]
        yield Spawn(LetDepartureLapse(None, node, seen.departed))
        if len(seen.departures) >= cluster.plan.timing.counts["quarantine_threshold"] and not seen.quarantine:
            due.append(node)

    room = count_free_places(cluster)
    has_choice = len(due) > room
    for _ in range(min(room, len(due))):
        node = (yield BreakTie("quarantined", tuple(due))) if has_choice else due[0]
        due.remove(node)
        yield from begin_quarantine(node)


def begin_quarantine(node: str) -> Op[None]:
    cluster = yield from look()
    departure = cluster.nodes[node].departed
    yield SetQuarantine(node, departure)
    yield Spawn(EndQuarantine(None, node, departure))
    for member in cluster.view.members:
        yield LogOn(member, QUARANTINED, f"Cluster node '{node}' has been quarantined.")


def count_free_places(cluster: ClusterState) -> int:
    """Return how many more nodes may be quarantined."""
    nodes = cluster.belonging()
    return max(1, len(nodes) // SHARE) - sum(bool(cluster.nodes[node].quarantine) for node in nodes)
