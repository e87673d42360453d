"""Data collected from real clusters, and an audit of what the next failover would revert."""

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
