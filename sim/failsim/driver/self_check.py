"""End-of-run audit: check that the history explains the final state.

Invariant: the state that the ledger derives from events alone equals every registry, the newest image of every
           checkpoint, every copy of the cluster database, and the database on the quorum disk.
"""

from failsim.checkpoint.policy import HIVE
from failsim.driver.core.backend import UnreachableError
from failsim.driver.core.world import World
from failsim.driver.handlers import nodes


def audit_run(world: World) -> None:
    """Run `check_ledger`, first processing the crash of any node that it finds dead."""
    while True:
        try:
            check_ledger(world)
            return
        except UnreachableError as gone:
            nodes.handle_unreachable(world, gone)


def check_ledger(world: World) -> None:
    """Assert that the state derived from the events equals the actual state."""
    for node, machine in world.machines.items():
        assert world.ledger.nodes[node].tree == machine.registry.root.without_key(HIVE), (
            f"the history does not explain the registry of {node}"
        )
    if world.database.underway is None:
        _check_databases(world)
    for (resource, key), image in world.ledger.newest.items():
        if resource not in world.plan.resources:
            continue  # it was deleted before its new checkpoint was listed
        for checkpoint in world.list_checkpoints(resource):
            stored = world.disk.newest(checkpoint) if checkpoint.key == key else None
            assert stored is None or stored == image.tree, (
                f"the history does not explain the image of {key} for {resource}"
            )


def _check_databases(world: World) -> None:
    ledger = world.ledger
    for node, copy in world.database.copies.items():
        assert ledger.copies[node].tree == copy.root, f"the history does not explain the cluster database of {node}"
    disk = world.database.disk
    assert (None if ledger.quorum is None else ledger.quorum.tree) == disk, (
        "the history does not explain the cluster database on the quorum disk"
    )
    active = [world.database.copies[node].sequence for node in world.cluster.active()]
    assert len(set(active)) <= 1, f"active nodes have different versions of the cluster database: {active}"
