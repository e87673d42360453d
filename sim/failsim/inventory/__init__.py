"""Real clusters: what was collected of them, and what the next failover would undo today.

What the other rooms say `from failsim.inventory import ...` for.
"""

from failsim.inventory.audit import Audit, Finding, Kind, audited
from failsim.inventory.model import Cluster, ClusterError, Group, Node, Resource, StateChange, Unread
from failsim.inventory.reader import read_cluster

__all__ = [
    "Audit",
    "Cluster",
    "ClusterError",
    "Finding",
    "Group",
    "Kind",
    "Node",
    "Resource",
    "StateChange",
    "Unread",
    "audited",
    "read_cluster",
]
