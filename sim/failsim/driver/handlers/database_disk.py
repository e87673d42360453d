"""The cluster database on the quorum disk: a checkpoint and a log of later updates.

Updates are logged only while a node is known to be down. A checkpoint is taken only if it would change something.

Invariant: a node that forms a cluster gets the last checkpoint plus the log.
Assumed:   a checkpoint takes no time; the interval counts from when the cluster formed.
Facts:     facts 85, 86.
"""

from failsim.checkpoint.effects import Op
from failsim.checkpoint.engine import SAVE_FAILED, SOURCE
from failsim.cluster import quorum_log
from failsim.cluster.effects import Operation
from failsim.cluster.global_update import DatabaseCopy
from failsim.driver.core.backend import UnreachableError
from failsim.driver.core.pending_effects import RunningOperation
from failsim.driver.core.quorum_disk import InitialImages
from failsim.driver.core.world import EffectHandlers, World
from failsim.history import events
from failsim.history.events import EventIds
from failsim.json_types import Frozen
from failsim.registry import Win32

INTERVAL = ("database_checkpoint", "quorum")
"""Name of the tick series for periodic checkpoints."""


def begin(world: World, images: InitialImages) -> None:
    """Write the initial database and checkpoint images to the quorum disk."""
    owner = world.cluster.quorum_owner
    assert owner is not None
    world.database.disk = world.database.root
    if world.cluster.counts_votes:  # every node keeps the database; of a witness disk, only its vote is modelled
        world.disk.form(owner, None, images)
    else:
        world.disk.form(owner, world.database.copies[owner], images)
        world.begin_ticks(*INTERVAL, owner)


def is_logging(world: World) -> bool:
    """Return whether updates are logged, which is only while a node is known to be down (fact 86)."""
    cluster = world.cluster
    missing = [node for node in world.plan.nodes if node not in cluster.view.members]
    return not cluster.counts_votes and any(not cluster.nodes[node].evicted for node in missing)


def is_log_current(world: World, copy: DatabaseCopy) -> bool:
    """Return whether the owner's log ends exactly at this copy."""
    log = world.disk.log
    return log is not None and quorum_log.last_sequence(log) == copy.sequence and world.database.disk == copy.root


def checkpoint(world: World, trigger: str, because: EventIds) -> None:
    """Checkpoint the quorum owner's copy, unless the disk is up to date."""
    owner = world.cluster.quorum_owner
    if owner is None or world.cluster.counts_votes:
        return
    if world.database.underway is not None:
        world.database.owed = trigger  # a checkpoint never contains half an update
        return
    log = world.disk.log
    copy = world.database.copies[owner]
    if log is not None and not log.records and is_log_current(world, copy):
        return
    try:
        force_checkpoint(world, owner, trigger, because)
    except UnreachableError:
        return  # the next request to that node detects the crash


def force_checkpoint(world: World, owner: str, trigger: str, because: EventIds) -> Win32 | None:
    """Take a checkpoint unconditionally. Return an error or None."""
    databases = world.database
    copy = databases.copies[owner]
    news = databases.disk != copy.root
    error = world.disk.checkpoint(copy, owner)
    if error is None:
        databases.disk = copy.root
        if news:
            world.emit(events.DatabaseSaved, owner, because, trigger=trigger, sequence=copy.sequence)
    elif news:
        text = f"The Cluster service could not write the checkpoint of the cluster database: error {error.value}."
        world.log_event(owner, because, SOURCE, SAVE_FAILED, text)
    return error


class AwaitInterval(Frozen):
    """Effect: wait until the next periodic checkpoint is due."""


class TakeCheckpoint(Frozen):
    """Effect: take a checkpoint. Returns True if the quorum disk is now up to date or has no owner."""


class TakeCheckpoints(Operation):
    """Periodic checkpoints, until the quorum disk has caught up (CheckpointInterval; fact 85).

    They are not simulated while the disk is up to date, because they would change nothing.
    """

    @property
    def subject(self) -> str:
        return "quorum"

    def run(self) -> Op[None]:
        taken = False
        while not taken:
            yield AwaitInterval()
            taken = yield TakeCheckpoint()


def _await_interval(world: World, running: RunningOperation, effect: AwaitInterval) -> object:
    return world.suspend(running, effect, world.ticks.next_of(INTERVAL) - world.now)


def _take_checkpoint(world: World, running: RunningOperation, _: TakeCheckpoint) -> bool:
    checkpoint(world, "interval", running.because)
    owner = world.cluster.quorum_owner
    return owner is None or world.database.disk == world.database.copies[owner].root


PERFORMERS: EffectHandlers = {AwaitInterval: _await_interval, TakeCheckpoint: _take_checkpoint}
