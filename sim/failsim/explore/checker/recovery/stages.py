"""How far a maintenance run has got: which failures are still to come, and whether the cluster has recovered."""

from failsim.cluster.records import Stage
from failsim.cluster.state import ClusterState
from failsim.driver.core.world import World
from failsim.scenario.model import Fault, FaultKind, Script

NODE_FAILURES = frozenset({FaultKind.CRASH, FaultKind.STOP_SERVICE})
SEPARATIONS = frozenset({FaultKind.FREEZE, FaultKind.PARTITION})
"""Faults that stop a node, and those that silence one that keeps running."""


def list_failures(world: World) -> list[Fault]:
    """Return the failures of nodes that are still to come."""
    remaining = [step.act for step in world.list_remaining_steps()]
    return [act for act in remaining if isinstance(act, Fault) and act.kind in NODE_FAILURES | SEPARATIONS]


def awaits_script(world: World) -> bool:
    """Return whether a script is still to come that may do more than restart a node."""
    remaining = (step.act for step in world.list_remaining_steps())
    return any(isinstance(act, Script) and not act.only_restarts(world.plan.nodes) for act in remaining)


def is_separated(cluster: ClusterState) -> bool:
    return bool(cluster.cuts) or any(node.frozen for node in cluster.nodes.values())


def is_united(cluster: ClusterState) -> bool:
    """Return whether all nodes that are up reach each other, and agree on the members and their votes."""
    views = (node.view for name, node in cluster.nodes.items() if cluster.is_up(name))
    return not is_separated(cluster) and all(view == cluster.view for view in views)


def is_regrouping(cluster: ClusterState) -> bool:
    return bool(cluster.forming) or any(node.stage is not Stage.STABILIZED for node in cluster.nodes.values())


def is_settled(world: World) -> bool:
    """Return whether every failure of a node has occurred and was noticed, and the cluster has kept a member."""
    return is_calm(world) and world.cluster.active() == world.cluster.view.members != ()


def is_calm(world: World) -> bool:
    return not list_failures(world) and not is_regrouping(world.cluster) and is_united(world.cluster)
