r"""Global updates of the cluster database, as a run performs them, and what becomes of one whose nodes go down.

A change through the cluster's own interface (cluster.exe, cmdlets, a resource's own process, the list of checkpoints)
is a global update; one by reg.exe is made in the hive of one node (`Databases.hive`).

Holds:    the copies of all members are equal when no update is under way, local edits aside.
Assumed:  that an operator's reg.exe below `HKLM\Cluster` tells nobody ("Never use the registry functions to access or
          change the cluster database": MSDN cluster-database); that CLUSDB has an update on its disk as soon as that
          is over.
Facts:    facts 86, 87 and 91; KB 217147.
"""

from __future__ import annotations

from msgspec.structs import replace

from failsim.checkpoint import effects as engine
from failsim.checkpoint.files import LogRecord
from failsim.cluster import database, effects, global_update, quorum_log, state
from failsim.cluster.effects import Operation
from failsim.cluster.global_update import CompleteUpdate, GlobalUpdate, applied
from failsim.cluster.quorum import in_majority
from failsim.cluster.reconfiguration import with_properties
from failsim.cluster.state import Cluster
from failsim.commands.requests import SetParameters
from failsim.driver.core.databases import AwaitListing, Purpose, Underway
from failsim.driver.core.flights import Flight, Running, host_of
from failsim.driver.core.outcomes import Edit
from failsim.driver.core.world import Landings, Performers, World
from failsim.driver.handlers import cluster_changes, database_disk, node_registries
from failsim.history import events
from failsim.registry import (
    KeyTree,
    RegCreate,
    RegDeleteKey,
    RegDeleteValue,
    RegEntry,
    RegFile,
    RegSet,
    Value,
    Win32,
    apply_reg,
)

LOCKER_FAILED = (Win32.RPC_S_SERVER_UNAVAILABLE, Win32.TIMEOUT)
"""What a sender is told whose locker has failed (the numbers are assumed)."""


def send(world: World, sender: str, purpose: Purpose, because: tuple[int, ...]) -> int:
    """Send an update for this purpose; the ticket under which its end is told (`World.replies`)."""
    entries = tuple(map(_entry, purpose.edits)) if purpose.listing is None else (_listing(world, purpose.listing),)
    ticket = world.database.sent(purpose)
    world.start(GlobalUpdate(sender, ticket, entries), because)
    return ticket


def _entry(edit: Edit) -> RegEntry:
    match edit.change:
        case events.Change.SET:
            assert edit.name is not None
            assert edit.value is not None
            return RegSet(edit.key, edit.name, edit.value)
        case events.Change.CREATE:
            return RegCreate(edit.key)
        case events.Change.DELETE if edit.name is None:
            return RegDeleteKey(edit.key)
        case events.Change.DELETE:
            assert edit.name is not None
            return RegDeleteValue(edit.key, edit.name)


def _listing(world: World, effect: engine.EnterList | engine.LeaveList) -> RegEntry:
    checkpoint = effect.checkpoint
    key, name = database.list_key(world.plan, checkpoint.resource), database.file_number(checkpoint)
    if isinstance(effect, engine.EnterList):
        return RegSet(key, name, Value.sz(str(checkpoint.key)))
    return RegDeleteValue(key, name)


# --- an update, step by step ------------------------------------------------------------------------------------


def _ask(world: World, running: Running, effect: global_update.Ask) -> object:
    """The lock, once it is free, where the sender reaches the locker; where not, the next one is the locker (87)."""
    databases, cluster = world.database, world.cluster
    if databases.underway is not None:
        return world.park(running, effect)
    if not cluster.answers(effect.sender) or (cluster.counts_votes and not in_majority(cluster, effect.sender)):
        return Win32.CLUSTER_NODE_UNREACHABLE
    if not cluster.is_up(databases.locker):
        databases.locker = cluster.active()[0]
    locker = databases.locker
    if not _reaches(cluster, effect.sender, locker):
        databases.locker = next(node for node in cluster.active() if _reaches(cluster, effect.sender, node))
        return Win32.TIMEOUT if cluster.nodes[locker].frozen else Win32.RPC_S_SERVER_UNAVAILABLE
    update = LogRecord(databases.copies[locker].sequence + 1, effect.entries)
    databases.underway = Underway(effect.ticket, effect.sender, update)
    return (locker, *(node for node in cluster.members() if node != locker))


def _asked(world: World, running: Running, flight: Flight) -> object:
    return _ask(world, running, flight.effect)


def _reaches(cluster: Cluster, here: str, node: str) -> bool:
    return node == here or (cluster.answers(node) and cluster.connected(here, node))


def _write_ahead(world: World, _: Running, effect: global_update.WriteAhead) -> Win32 | None:
    underway, owner = _underway(world, effect.ticket), world.cluster.quorum_owner
    if not database_disk.is_logging(world) or owner is None:
        return None  # who takes the disk over takes a checkpoint of what it has
    error = None
    if not database_disk.goes_on(world, world.database.copies[owner]):
        error = database_disk.checkpoint_of(world, owner, "node-down", ())
    error = error or world.disk.append(underway.update, owner)
    if error is None:
        world.database.underway = replace(underway, logged=True)
    return error


def _apply(world: World, running: Running, effect: global_update.Apply) -> Win32 | None:
    databases, node = world.database, effect.node
    underway = _underway(world, effect.ticket)
    if node in underway.has:
        return None
    if not _reaches(world.cluster, host_of(running), node):
        return Win32.TIMEOUT if world.cluster.nodes[node].frozen else Win32.RPC_S_SERVER_UNAVAILABLE
    before = databases.copies[node]
    after = applied(before, underway.update)
    if isinstance(after, Win32):
        return after
    databases.copies[node] = after
    databases.underway = replace(underway, before=(*underway.before, (node, before)))
    return None


def _underway(world: World, ticket: int) -> Underway:
    underway = world.database.underway
    assert underway is not None, f"update {ticket} continues without the lock"
    assert underway.ticket == ticket, f"update {ticket} continues while {underway.ticket} has the lock"
    return underway


def _conclude(world: World, running: Running, effect: global_update.Conclude) -> None:
    conclude(world, effect.ticket, effect.error, running.because)


def conclude(world: World, ticket: int, error: Win32 | None, because: tuple[int, ...]) -> None:
    """The update is over: what it was for comes to be, or is refused; the lock is free, and whoever waits is told."""
    databases = world.database
    held = databases.underway
    underway = held if held is not None and held.ticket == ticket else None
    purpose = databases.purposes.get(ticket)
    if purpose is not None:
        if error is None:
            assert underway is not None, f"update {ticket} was acknowledged but never applied"
            _come_to_be(world, ticket, purpose, underway)
        else:
            _come_to_nothing(world, purpose, underway)
        del databases.purposes[ticket]
    if underway is not None:
        databases.underway = None
        _wake_next(world)
    world.reply(ticket, error)
    if underway is not None:
        _keep_up(world, because)
    if purpose is not None and error is None:
        cluster_changes.follow_up(world, purpose.request, because)


def _come_to_be(world: World, ticket: int, purpose: Purpose, underway: Underway) -> None:
    databases, sender = world.database, underway.sender
    nodes = tuple(node for node in world.plan.nodes if node in underway.has)
    match purpose.request:
        case SetParameters(resource=resource, values=values):
            if resource in world.plan.resources:
                world.changed(with_properties(world.cluster, resource, values))
        case None:
            pass
        case change:
            cluster_changes.carry_out(world, change, sender, (purpose.command,))
            databases.known.update(world.plan.resources)
    if world.cluster.counts_votes:
        world.changed(state.recorded(world.cluster, nodes))
    if underway.logged:
        databases.disk = applied_to(databases.disk, underway.update)
    databases.root = applied_to(databases.root, underway.update)
    for edit in purpose.edits:
        write = record(world, sender, edit, purpose.command, nodes=nodes, logged=underway.logged)
        node_registries.touched(world, sender, (write,))
    if purpose.listing is not None:
        checkpoint = purpose.listing.checkpoint
        fields = {
            "resource": checkpoint.resource,
            "key": checkpoint.key,
            "number": checkpoint.number,
            "nodes": nodes,
            "logged": underway.logged,
        }
        kind: type[events.AnyEvent] = events.CheckpointAdded
        if isinstance(purpose.listing, engine.LeaveList):
            fields["image_left"] = world.disk.delete(checkpoint, sender) is not None
            kind = events.CheckpointRemoved
        databases.caused[ticket] = world.emit(kind, sender, purpose.because, **fields)


def _come_to_nothing(world: World, purpose: Purpose, underway: Underway | None) -> None:
    """A refused update leaves the writes that it intended; one that was logged first may yet come back from the log."""
    logged = underway is not None and underway.logged
    for edit in purpose.edits:
        node = world.recorder.typed_on[purpose.command]
        if logged:
            record(world, node, edit, purpose.command, nodes=(), logged=True)
        else:
            record(world, node, edit, purpose.command, rejected=True)
    if logged and underway is not None:
        world.database.disk = applied_to(world.database.disk, underway.update)


def give_up(world: World, ticket: int) -> None:
    """Whoever waits has been told that the update failed: one that nobody carries leaves what it intended."""
    databases = world.database
    purpose = databases.purposes.get(ticket)
    if purpose is not None and (databases.underway is None or databases.underway.ticket != ticket):
        del databases.purposes[ticket]
        _come_to_nothing(world, purpose, None)


def applied_to(root: KeyTree | None, update: LogRecord) -> KeyTree:
    """HKEY_LOCAL_MACHINE with the update in it."""
    assert root is not None, f"update {update.sequence} changes a database that does not exist"
    return apply_reg(root, RegFile(5, update.entries))


def record(
    world: World,
    node: str,
    edit: Edit,
    command: int,
    *,
    rejected: bool = False,
    nodes: tuple[str, ...] | None = None,
    logged: bool = False,
) -> int:
    """Record a write; the id of its event."""
    return world.emit(
        events.Write,
        node,
        (command,),
        write=world.recorder.next_write(),
        command=command,
        key=edit.key,
        value=edit.name,
        change=edit.change,
        data=edit.value,
        rejected=rejected,
        nodes=nodes,
        logged=logged,
    )


def _wake_next(world: World) -> None:
    """Whoever has waited longest for the lock has it next."""
    waiting = world.clock.flights.under(global_update.Ask)
    if waiting:
        world.clock.wake(min(waiting, key=lambda flight: flight.order), None)
    for flight in world.clock.flights.under(effects.JoinDatabase):
        world.clock.wake(flight, None)


def _keep_up(world: World, because: tuple[int, ...]) -> None:
    """After an update: a log that is full, or a disk that is behind, calls for a checkpoint, now or later (85)."""
    if world.database.owed is not None:
        owed, world.database.owed = world.database.owed, None
        database_disk.checkpoint(world, owed, because)
    log = world.disk.log
    if log is not None and quorum_log.size(log) >= world.plan.timing.counts["quorum_log_size"]:
        database_disk.checkpoint(world, "log-full", because)
    if world.database.disk != world.database.root and not world.cluster.counts_votes:
        world.start(database_disk.TakeCheckpoints(None), because)


# --- who goes, and what is left undone ----------------------------------------------------------------------------


def departed(world: World, node: str) -> None:
    """The node is down: an update that is under way is in its copy no more."""
    databases = world.database
    if databases.underway is not None:
        for name, before in databases.underway.before:
            if name == node:
                databases.copies[node] = before
        databases.underway = databases.underway.forgotten_by(node)


def missed(world: World, because: tuple[int, ...]) -> None:
    """The members know that a node is down: what it had begun is completed or dropped, and a checkpoint taken (85)."""
    databases, view = world.database, world.cluster.view.members
    if databases.underway is not None:
        ticket = databases.underway.ticket  # who stands still, and is a member no more, sends nothing that counts
        world.kill(lambda each: _carries(each, ticket) and each.host not in view)
        for node in databases.underway.has - {*view}:
            departed(world, node)
    underway = databases.underway
    if underway is not None and not any(_carries(each, underway.ticket) for each in world.by_operation):
        members = world.cluster.active()
        holders = [node for node in members if node in underway.has]
        holder = databases.locker if databases.locker in holders else next(iter(holders), None)
        if holder is None:
            conclude(world, underway.ticket, Win32.HOST_NODE_NOT_AVAILABLE, because)
        else:
            world.start(CompleteUpdate(holder, underway.ticket, world.cluster.members()), because)
    if world.cluster.members():
        database_disk.checkpoint(world, "node-down", because)


def _carries(operation: Operation, ticket: int) -> bool:
    return isinstance(operation, GlobalUpdate | CompleteUpdate) and operation.ticket == ticket


# --- the list of checkpoints --------------------------------------------------------------------------------------


def _change_list(world: World, running: Running, effect: engine.EnterList | engine.LeaveList) -> object:
    """An update that the engine asks for; where the locker fails, the next one is asked at once."""
    checkpoint = effect.checkpoint
    if isinstance(effect, engine.EnterList):
        world.claims.pop((checkpoint.resource, checkpoint.number), None)
    while True:
        purpose = Purpose(listing=effect, because=running.because)
        ticket = send(world, host_of(running), purpose, running.because)
        if ticket not in world.replies:
            return world.park(running, AwaitListing(ticket, effect))
        error = world.replies.pop(ticket)
        if error is None:
            running.because = (world.database.caused.pop(ticket),)
        if error not in LOCKER_FAILED or not world.cluster.answers(host_of(running)):
            return error


def _list_changed(world: World, running: Running, flight: Flight) -> object:
    effect: AwaitListing = flight.effect
    error = world.replies.pop(effect.command)
    if error is None:
        running.because = (world.database.caused.pop(effect.command),)
    elif error in LOCKER_FAILED and world.cluster.answers(host_of(running)):
        return _change_list(world, running, effect.effect)
    return error


PERFORMERS: Performers = {
    global_update.Ask: _ask,
    global_update.WriteAhead: _write_ahead,
    global_update.Apply: _apply,
    global_update.Conclude: _conclude,
    engine.EnterList: _change_list,
    engine.LeaveList: _change_list,
}
LANDINGS: Landings = {global_update.Ask: _asked, AwaitListing: _list_changed}
