"""The order in which `Start-Cluster` starts the nodes. The first to have quorum take the roles of the others.

Assumed: the order is not documented. It is the listed one, but a search lets any one node start last.
"""

from failsim.cluster.node import StartServiceLate
from failsim.driver.core.world import World
from failsim.driver.handlers.scripting.varied_times import COMMAND_GAP, has_running_script


def starts_last(world: World, node: str) -> bool:
    """Choose whether the node's service starts after all others."""
    if any(isinstance(operation, StartServiceLate) for operation in world.operations):
        return False
    if has_running_script(world):
        world.ledger.learn(has_open_timing=True)
    return bool(world.choices.pick(f"starts-last/{node}", 2, drawn=0))


def start_last(world: World, node: str) -> None:
    world.start(StartServiceLate(node, node, len(world.plan.nodes) * COMMAND_GAP), ())
