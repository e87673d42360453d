"""The order in which `Start-Cluster` starts the nodes. The first to have quorum take the roles of the others.

Assumed: the order is not documented. It is the listed one, but a search lets any nodes with quorum come first.
"""

from failsim.cluster.majority import QuorumStatus, quorum_status
from failsim.cluster.node import StartServiceLate
from failsim.cluster.records import NodeStatus
from failsim.driver.core.world import World
from failsim.driver.handlers.scripting.varied_times import COMMAND_GAP, has_running_script


def choose_early_nodes(world: World, first: str) -> list[str]:
    """Choose the nodes without a vote that start before the first. The voters would not wait for them."""
    cluster = world.cluster
    nodes = cluster.belonging()
    if not cluster.counts_votes or any(cluster.nodes[node].state is not NodeStatus.DOWN for node in nodes):
        return []
    voters = cluster.votes.nodes
    reached = (node for node in nodes if cluster.nodes[node].system and cluster.connected(first, node))
    return [node for node in reached if node not in (first, *voters) and _choose(world, f"starts-early/{node}")]


def starts_late(world: World, node: str) -> bool:
    """Choose whether the node's service starts after the others, if that decides which nodes form the cluster."""
    cluster = world.cluster
    late = {operation.node for operation in world.operations if isinstance(operation, StartServiceLate)}
    others = tuple(each for each in cluster.belonging() if each != node and each not in late)
    started = tuple(each for each in others if cluster.nodes[each].state is not NodeStatus.DOWN)
    if quorum_status(cluster, others) is QuorumStatus.LACKING:
        return False
    if quorum_status(cluster, started) in (QuorumStatus.HELD, QuorumStatus.CONTESTED):
        return False
    return _choose(world, f"starts-late/{node}")


def start_late(world: World, node: str) -> None:
    world.start(StartServiceLate(node, node, len(world.plan.nodes) * COMMAND_GAP), ())


def _choose(world: World, subject: str) -> bool:
    if has_running_script(world):
        world.ledger.learn(has_open_timing=True)
    return bool(world.choices.pick(subject, 2, drawn=0))
