"""The images of checkpoints on their way between a node and the quorum disk: saves, loads, and what is kept aside.

Holds:   the version of a save is known when it starts; one that dies with its node leaves the store as it was or, on a
         real disk, may have landed whole.
Assumed: a node reaches the quorum disk by way of the disk's owner.
"""

from __future__ import annotations

from typing import Any

from failsim.checkpoint import effects as engine
from failsim.checkpoint.effects import Checkpoint
from failsim.checkpoint.engine import save_on_change
from failsim.checkpoint.policy import Policy
from failsim.checkpoint.store import Contested
from failsim.cluster import database, effects, state
from failsim.cluster.effects import Operation
from failsim.cluster.quorum import in_majority
from failsim.commands.requests import QUORUM
from failsim.driver.core.flights import IN_FLIGHT, Flight, Running, host_of
from failsim.driver.core.quorum_disk import Report
from failsim.driver.core.recorder import error_code
from failsim.driver.core.world import Ended, Killed, Landings, Notices, Performers, Save, World
from failsim.history import events
from failsim.history.events import Trigger
from failsim.registry import Change, ChangeKind, KeyPath, RegFile, Win32, entries_of, physical

CHANGES = {
    ChangeKind.CREATED: events.Change.CREATE,
    ChangeKind.SET: events.Change.SET,
    ChangeKind.DELETED: events.Change.DELETE,
}


class SaveOnChange(Operation, frozen=True):
    """The engine's answer to a watch that fired."""

    checkpoint: Checkpoint

    @property
    def subject(self) -> str:
        return self.checkpoint.resource

    def run(self) -> engine.Op[None]:
        cluster = yield from effects.look()
        yield from save_on_change(self.checkpoint, cluster.plan.policy)

    def touches(self, world: World) -> frozenset[str]:
        """The resource whose checkpoint it saves."""
        return frozenset({f"resource {self.checkpoint.resource}"})

    def sets_off(self, world: World) -> frozenset[str]:
        """Whoever waits for its end goes on; and but for `overwrite` the node notes in its registry what it saved."""
        if any(
            each.effect.resource == self.checkpoint.resource for each in world.clock.flights.under(engine.AwaitSaves)
        ):
            return world.everything()
        return frozenset() if world.plan.policy is Policy.OVERWRITE else frozenset({f"registry {self.host}"})


def _abandon_saves(world: World, killed: Killed) -> None:
    """A save in flight dies with its node: the store holds what it held, or, on a real disk, all of it landed."""
    save = world.saves.pop(killed.number, None)
    if save is None:
        return
    checkpoint, saving = save.checkpoint, world.recorder.ledger.saving
    known = checkpoint in database.listed(world.plan, world.database.root, checkpoint.resource)
    claimed = world.claims.get((checkpoint.resource, checkpoint.number)) == checkpoint.key
    if (known or claimed) and world.disk.landed(checkpoint, saving[save.event].tree, save.version):
        world.emit(events.Saved, save.node, (save.event,), **_said_of(save, save.version))
    else:
        saving.pop(save.event)


def _said_of(save: Save, version: int) -> dict[str, Any]:
    """What events say of a save."""
    checkpoint = save.checkpoint
    common = {"resource": checkpoint.resource, "key": checkpoint.key, "version": version}
    return {**common, "trigger": save.trigger, "save": save.event}


def _let_go(world: World, ended: Ended) -> None:
    """The save that an operation waits for, before it saves itself, may have been this one."""
    if type(ended.operation) is not SaveOnChange:
        return
    for flight in world.clock.flights.under(engine.AwaitSaves):
        if not _is_saving(world, flight.effect.resource, flight.running.operation.host):
            world.clock.wake(flight, None)


def _is_saving(world: World, resource: str, node: str | None) -> bool:
    return any(
        isinstance(running.operation, SaveOnChange) and running.operation.host == node
        for running in world.about(resource)
    )


def _transfer(world: World, running: Running, effect: Any, timer: str, checkpoint: Checkpoint) -> object:
    """Let an effect take its turn at the quorum disk; a disk that is gone answers at once."""
    flight = Flight(running, effect)
    if not world.disk.offline:
        subject = f"{timer}/{checkpoint.resource}/{database.file_number(checkpoint)}"
        flight.length = world.draw(subject, world.plan.timing[timer]) + world.disk.slower
        flight.on_disk = True
    world.clock.launch(flight)
    return IN_FLIGHT


def _cut_off(world: World, running: Running) -> Win32 | None:
    """Why a node does not reach the quorum disk: it does so by way of the disk's owner (assumed: through its share).

    Where the images are kept with the database, a majority of the votes has to be in touch for a change (assumed).
    """
    cluster, host = world.cluster, host_of(running)
    if not cluster.counts_votes:
        return None if cluster.reaches_quorum(host) else Win32.BAD_NETPATH
    return None if in_majority(cluster, host) else Win32.BAD_NETPATH


def _saved_apart(world: World, running: Running, effect: engine.SaveImage) -> Win32 | None:
    """Why the store refuses a save of a node that goes on as if no others had taken the disk; None for all others.

    It lands under a tenure that has ended, and whoever believed to own the disk by it learns that in this instant.
    """
    node = host_of(running)
    owner = world.cluster.nodes[node].view.owner
    if owner is None or owner not in world.late or not world.cluster.goes_on_apart(node):
        return None
    error = world.disk.save_late(effect.checkpoint, effect.tree, node, world.late[owner][0])
    world.disk.reports.append(Report(owner, Contested(world.disk.owner, world.disk.tenure.epoch)))
    return error


def _save_image(world: World, running: Running, effect: engine.SaveImage) -> object:
    checkpoint, node, trigger = effect.checkpoint, host_of(running), Trigger(effect.trigger)
    version = world.disk.next_version(checkpoint)
    fields = {"resource": checkpoint.resource, "key": checkpoint.key, "version": version, "trigger": trigger}
    event = world.report(running, events.SaveStarted, node, **fields)
    world.saves[running.number] = Save(event, node, checkpoint, version, trigger)
    return _transfer(world, running, effect, "checkpoint_save", checkpoint)


def _image_saved(world: World, running: Running, flight: Flight) -> Win32 | None:
    effect: engine.SaveImage = flight.effect
    checkpoint = effect.checkpoint
    common = _said_of(world.saves[running.number], world.disk.next_version(checkpoint))
    error = _saved_apart(world, running, effect)
    if error is None:
        error = _cut_off(world, running) or world.disk.save(checkpoint, effect.tree, host_of(running))
    del world.saves[running.number]  # only now: a node that dies in it leaves a save that may have landed
    if error is None:
        if world.cluster.counts_votes:
            world.changed(state.recorded(world.cluster, world.cluster.touched(host_of(running))))
        world.report(running, events.Saved, host_of(running), **common)
    else:
        world.report(running, events.SaveFailed, host_of(running), error=error_code(error), **common)
    return error


def _save_impossible(world: World, running: Running, effect: engine.SaveImpossible) -> None:
    world.report(
        running,
        events.SaveFailed,
        host_of(running),
        resource=effect.checkpoint.resource,
        key=effect.checkpoint.key,
        version=world.disk.next_version(effect.checkpoint),
        trigger=Trigger(effect.trigger),
        error=error_code(effect.error),
    )


def _load_image(world: World, running: Running, effect: engine.LoadImage) -> object:
    return _transfer(world, running, effect, "checkpoint_restore", effect.checkpoint)


def _image_loaded(world: World, running: Running, flight: Flight) -> Any:
    return _cut_off(world, running) or world.disk.load(flight.effect.checkpoint, host_of(running))


def _quarantine(world: World, running: Running, effect: engine.Quarantine) -> object:
    return _transfer(world, running, effect, "checkpoint_save", effect.checkpoint)


def _quarantined(world: World, running: Running, flight: Flight) -> str | Win32:
    effect: engine.Quarantine = flight.effect
    checkpoint, node = effect.checkpoint, host_of(running)
    entries = tuple(entries_of(effect.lost, physical(checkpoint.key)))
    name = _cut_off(world, running) or world.disk.quarantine(checkpoint, RegFile(5, entries), node)
    if isinstance(name, Win32):
        return name
    file = f"{QUORUM}\\{world.plan.resources[checkpoint.resource].guid}\\{name}"
    fields = {"resource": checkpoint.resource, "key": checkpoint.key, "file": file}
    world.report(running, events.Quarantined, node, changes=_local_changes(effect.lost, checkpoint), **fields)
    return file


def _record_merge(world: World, running: Running, effect: engine.RecordMerge) -> None:
    checkpoint = effect.checkpoint
    changes = _local_changes(effect.taken, checkpoint)
    fields = {"resource": checkpoint.resource, "key": checkpoint.key, "changes": changes}
    world.report(running, events.Merged, host_of(running), **fields)


def _local_changes(changes: tuple[Change, ...], checkpoint: Checkpoint) -> tuple[events.LocalChange, ...]:
    names = physical(checkpoint.key).names
    return tuple(
        events.LocalChange(KeyPath((*names, *each.path)), each.name, CHANGES[each.kind], each.after) for each in changes
    )


def _await_saves(world: World, running: Running, effect: engine.AwaitSaves) -> object:
    return world.park(running, effect) if _is_saving(world, effect.resource, running.operation.host) else None


PERFORMERS: Performers = {
    engine.SaveImage: _save_image,
    engine.SaveImpossible: _save_impossible,
    engine.LoadImage: _load_image,
    engine.Quarantine: _quarantine,
    engine.RecordMerge: _record_merge,
    engine.AwaitSaves: _await_saves,
}
LANDINGS: Landings = {
    engine.SaveImage: _image_saved,
    engine.LoadImage: _image_loaded,
    engine.Quarantine: _quarantined,
}
NOTICES: Notices = {Ended: _let_go, Killed: _abandon_saves}
