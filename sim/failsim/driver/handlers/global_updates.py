r"""Effect handlers for global updates of the cluster database, including recovery when nodes fail.

A change through the cluster API (cluster.exe, cmdlets, a resource's process, the checkpoint list) is a global update.
A change by reg.exe affects only one node's hive (`Databases.hive`).

Invariant: apart from local edits, all members have equal copies when no update is in progress.
Assumed:   reg.exe below `HKLM\Cluster` notifies no other node ("Never use the registry functions to access or change
           the cluster database": MSDN cluster-database); an update is durable in CLUSDB as soon as it completes.
Facts:     facts 86, 87 and 91; KB 217147.
"""

from msgspec.structs import asdict, replace

from failsim.checkpoint import effects as engine
from failsim.checkpoint.files import LogRecord
from failsim.cluster import database, effects, global_update, quorum_log, transitions
from failsim.cluster.components import health
from failsim.cluster.effects import Operation
from failsim.cluster.global_update import CompleteUpdate, GlobalUpdate, apply_update, can_deliver
from failsim.cluster.quorum import in_majority
from failsim.cluster.reconfiguration import ConfigChange, with_properties
from failsim.commands.requests import SetParameters
from failsim.driver.core.assumptions import warn_of_settings
from failsim.driver.core.databases import ActiveUpdate, AwaitListing, UpdatePurpose
from failsim.driver.core.outcomes import Edit
from failsim.driver.core.pending_effects import RunningOperation, due_order, require_host
from failsim.driver.core.world import CompletionHandlers, World, index_by_effect, perform_again
from failsim.driver.handlers import cluster_changes, database_disk, node_registries, polls
from failsim.driver.handlers.replicas import start_catching_up
from failsim.history import events
from failsim.history.events import EventIds
from failsim.history.names import NodeNames
from failsim.registry import KeyTree, Value, Win32
from failsim.registry.reg_text import RegCreate, RegDeleteKey, RegDeleteValue, RegEntry, RegFile, RegSet, apply_reg
from failsim.syntax.sequences import select_keys

LOCKER_FAILED = (Win32.RPC_S_SERVER_UNAVAILABLE, Win32.TIMEOUT)
"""The errors that a sender gets when the locker node has failed (codes assumed)."""


def send(world: World, sender: str, purpose: UpdatePurpose, because: EventIds) -> int:
    """Start a global update. Return the ticket under which `StepProgress.replies` gets its result."""
    entries = tuple(map(_entry, purpose.edits)) if purpose.listing is None else (_listing(world, purpose.listing),)
    ticket = world.database.sent(purpose)
    world.start(GlobalUpdate(sender, ticket, entries), because)
    return ticket


def _entry(edit: Edit) -> RegEntry:
    if edit.name is None:
        return RegCreate(edit.key) if edit.change is events.Change.CREATE else RegDeleteKey(edit.key)
    return RegDeleteValue(edit.key, edit.name) if edit.value is None else RegSet(edit.key, edit.name, edit.value)


def _listing(world: World, effect: engine.EnterList | engine.LeaveList) -> RegEntry:
    checkpoint = effect.checkpoint
    key = database.checkpoint_list_key(world.plan, checkpoint.resource)
    name = database.format_file_number(checkpoint)
    if isinstance(effect, engine.EnterList):
        return RegSet(key, name, Value.sz(str(checkpoint.key)))
    return RegDeleteValue(key, name)


# --- an update, step by step ------------------------------------------------------------------------------------


def _ask(world: World, running: RunningOperation, effect: global_update.Ask) -> object:
    """Acquire the lock once it is free. If the locker is unreachable, fail and make the next node locker (fact 87).

    Assumed: a majority of the votes continues with the next locker instead, so that no single node can block it.
    """
    databases = world.database
    cluster = world.cluster
    if databases.underway is not None:
        return world.park(running, effect)
    if not cluster.answers(effect.sender) or (cluster.counts_votes and not in_majority(cluster, effect.sender)):
        return Win32.CLUSTER_NODE_UNREACHABLE
    if error := _check_listing(world, databases.purposes.get(effect.ticket)):
        return error
    if not cluster.is_up(databases.locker):
        databases.locker = min(cluster.active(), key=world.plan.nodes_by_id.index)
    locker = databases.locker
    if not can_deliver(cluster, effect.sender, locker):
        databases.locker = next(node for node in cluster.active() if can_deliver(cluster, effect.sender, node))
        if not cluster.counts_votes:
            return Win32.TIMEOUT if cluster.nodes[locker].frozen else Win32.RPC_S_SERVER_UNAVAILABLE
        locker = databases.locker
    update = LogRecord(databases.copies[locker].sequence + 1, effect.entries)
    databases.underway = ActiveUpdate(effect.ticket, effect.sender, update)
    return (locker, *(node for node in cluster.members() if node != locker))


def _check_listing(world: World, purpose: UpdatePurpose | None) -> Win32 | None:
    """Refuse a change of a checkpoint list if an earlier update has meanwhile removed its resource or its entry."""
    if purpose is None or purpose.listing is None:
        return None
    checkpoint = purpose.listing.checkpoint
    if checkpoint.resource not in world.plan.resources:
        return Win32.RESOURCE_NOT_FOUND
    if isinstance(purpose.listing, engine.LeaveList) and checkpoint not in world.list_checkpoints(checkpoint.resource):
        return Win32.FILE_NOT_FOUND  # fact 17
    return None


def _write_ahead(world: World, _: RunningOperation, effect: global_update.WriteAhead) -> Win32 | None:
    underway = _underway(world, effect.ticket)
    owner = world.cluster.quorum_owner
    if not database_disk.is_logging(world) or owner is None:
        return None  # the disk's next owner checkpoints its own copy
    error = None
    if not database_disk.is_log_current(world, world.database.copies[owner]):
        error = database_disk.force_checkpoint(world, owner, "node-down", ())
    error = error or world.disk.append(underway.update, owner)
    if error is None:
        world.database.underway = replace(underway, logged=True)
    return error


def _apply(world: World, running: RunningOperation, effect: global_update.Apply) -> Win32 | None:
    databases = world.database
    node = effect.node
    underway = _underway(world, effect.ticket)
    if node in underway.has:
        return None
    if not can_deliver(world.cluster, require_host(running), node):
        return Win32.TIMEOUT if world.cluster.nodes[node].frozen else Win32.RPC_S_SERVER_UNAVAILABLE
    before = databases.copies[node]
    after = apply_update(before, underway.update)
    if isinstance(after, Win32):
        return after
    databases.copies[node] = after
    databases.underway = replace(underway, before=(*underway.before, (node, before)))
    return None


def _underway(world: World, ticket: int) -> ActiveUpdate:
    underway = world.database.underway
    assert underway is not None, f"update {ticket} continues without the lock"
    assert underway.ticket == ticket, f"update {ticket} continues while {underway.ticket} has the lock"
    return underway


def _conclude(world: World, running: RunningOperation, effect: global_update.Conclude) -> None:
    conclude(world, effect.ticket, effect.error, running.because)


def conclude(world: World, ticket: int, error: Win32 | None, because: EventIds, *, may_checkpoint: bool = True) -> None:
    """Commit or abort the update, release the lock and wake the waiters."""
    databases = world.database
    held = databases.underway
    underway = held if held is not None and held.ticket == ticket else None
    purpose = databases.purposes.get(ticket)
    if purpose is not None:
        if error is None and isinstance(purpose.request, ConfigChange):
            error = purpose.request.refusal(world.cluster)  # the cluster may have changed since the command began
        if error is None:
            assert underway is not None, f"update {ticket} was acknowledged but never applied"
            _commit(world, ticket, purpose, underway)
        else:
            _abort(world, purpose, underway)
        del databases.purposes[ticket]
    if underway is not None:
        databases.underway = None
    _wake_next(world)  # also after a waiter that was given the lock has been refused
    world.reply(ticket, error)
    if underway is not None and may_checkpoint:
        _checkpoint_if_due(world, because)
    if purpose is not None and error is None:
        cluster_changes.finish_config_change(world, purpose.request, because)


def _commit(world: World, ticket: int, purpose: UpdatePurpose, underway: ActiveUpdate) -> None:
    databases = world.database
    sender = underway.sender
    nodes = world.plan.order_nodes(underway.has)
    plan_before = world.plan
    match purpose.request:
        case SetParameters(resource=resource, values=values, common=common):
            if resource in world.plan.resources:
                settings = health.read_settings(world.plan, resource)
                before = world.cluster
                world.changed(with_properties(before, resource, values, common=common))
                cluster_changes.record_changes(world, before, (purpose.command,))
                start_catching_up(world, before)
                is_changed = health.read_settings(world.plan, resource) != settings
                if is_changed:
                    world.processes.started_with.setdefault(resource, settings)
                if is_changed or (common and any(name.endswith("PollInterval") for name, _ in values)):
                    polls.restart_polls(world, resource, (purpose.command,))
        case None:
            pass
        case change:
            cluster_changes.apply_change(world, change, sender, (purpose.command,))
            databases.known = databases.known | world.plan.resources
    if purpose.request is not None:
        warn_of_settings(world, plan_before, purpose.command)
    if world.cluster.counts_votes:
        world.changed(transitions.with_new_revision(world.cluster, nodes))
    if underway.logged:
        databases.disk = apply_update_to_root(databases.disk, underway.update)
    databases.root = apply_update_to_root(databases.root, underway.update)
    for edit in purpose.edits:
        write = record_write(world, sender, edit, purpose.command, nodes=nodes, logged=underway.logged)
        node_registries.notify_changed(world, sender, (write,))
    if purpose.listing is not None:
        checkpoint = purpose.listing.checkpoint
        fields = asdict(checkpoint) | {"nodes": nodes, "logged": underway.logged}
        kind: type[events.AnyEvent] = events.CheckpointAdded
        if isinstance(purpose.listing, engine.LeaveList):
            world.note_image_change(checkpoint, nodes)
            fields["image_left"] = world.disk.delete(checkpoint, sender) is not None
            kind = events.CheckpointRemoved
        databases.caused[ticket] = world.emit(kind, sender, purpose.because, **fields)


def _abort(world: World, purpose: UpdatePurpose, underway: ActiveUpdate | None) -> None:
    """Undo a failed update, and record its intended writes. If it was logged, recovery may still apply it."""
    if underway is not None:
        world.database.copies.update(underway.before)
    logged = underway is not None and underway.logged
    for edit in purpose.edits:
        node = world.recorder.typed_on[purpose.command]
        record_write(
            world, node, edit, purpose.command, rejected=not logged, nodes=() if logged else None, logged=logged
        )
    if logged and underway is not None:
        world.database.disk = apply_update_to_root(world.database.disk, underway.update)
        if purpose.listing is not None:
            fields = asdict(purpose.listing.checkpoint) | {"added": isinstance(purpose.listing, engine.EnterList)}
            world.emit(events.ListChangeLogged, underway.sender, purpose.because, **fields)


def abandon_update(world: World, ticket: int) -> None:
    """Abort an update whose sender got an error, unless it still holds the lock."""
    databases = world.database
    purpose = databases.purposes.get(ticket)
    if purpose is not None and (databases.underway is None or databases.underway.ticket != ticket):
        del databases.purposes[ticket]
        _abort(world, purpose, None)


def apply_update_to_root(root: KeyTree | None, update: LogRecord) -> KeyTree:
    assert root is not None, f"update {update.sequence} changes a database that does not exist"
    return apply_reg(root, RegFile(5, update.entries))


def record_write(
    world: World,
    node: str,
    edit: Edit,
    command: int,
    *,
    rejected: bool = False,
    nodes: NodeNames | None = None,
    logged: bool = False,
    is_direct: bool = False,
) -> int:
    """Record a write and return its event id. `is_direct`: an operator edits one node's copy of the database."""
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
        nodes=(node,) if is_direct else nodes,
        logged=logged,
        # The event omits this where the command's name implies it.
        direct=is_direct and not world.ledger.commands[command].names_registry_tool,
    )


def _wake_next(world: World) -> None:
    """If the lock is free, pass it to the longest waiter, and wake joining nodes."""
    if world.database.underway is not None:
        return
    waiting = world.clock.pending.under(global_update.Ask)
    for pending in sorted(waiting, key=due_order):
        world.clock.wake(pending, None)
        if not world.cluster.nodes[pending.effect.sender].frozen:  # a frozen one asks again when it resumes
            break
    for pending in world.clock.pending.under(effects.JoinDatabase):
        world.clock.wake(pending, None)


def _checkpoint_if_due(world: World, because: EventIds) -> None:
    """After an update, take or schedule a checkpoint if the log is full or the disk is behind (fact 85)."""
    if owed := world.database.owed:
        world.database.owed = None
        database_disk.checkpoint(world, owed, because)
    log = world.disk.log
    if log is not None and quorum_log.size(log) >= world.plan.timing.counts["quorum_log_size"]:
        database_disk.checkpoint(world, "log-full", because)
    if world.database.disk != world.database.root and not world.cluster.counts_votes:
        world.start(database_disk.TakeCheckpoints(None), because)


# --- node failures ------------------------------------------------------------------------------------------------


def roll_back_node(world: World, node: str) -> None:
    """Remove the update in progress from the copy of a node that went down."""
    databases = world.database
    if databases.underway is not None:
        databases.copies |= select_keys(dict(databases.underway.before), {node})
        databases.underway = databases.underway.forgotten_by(node)


def handle_node_loss(world: World, because: EventIds) -> None:
    """Complete or drop the update of a node now known to be down, and take a checkpoint (fact 85)."""
    databases = world.database
    view = world.cluster.view.members
    if databases.underway is not None:
        ticket = databases.underway.ticket  # ignore a frozen sender that is no longer a member
        world.kill(lambda each: _carries(each, ticket) and each.host not in view)
        for node in databases.underway.has - {*view}:
            roll_back_node(world, node)
    underway = databases.underway
    if underway is not None and not any(_carries(each, underway.ticket) for each in world.operations):
        members = world.cluster.active()
        holders = [node for node in members if node in underway.has]
        holder = databases.locker if databases.locker in holders else next(iter(holders), None)
        if holder is None:
            conclude(world, underway.ticket, Win32.HOST_NODE_NOT_AVAILABLE, because)
        else:
            world.start(CompleteUpdate(holder, underway.ticket, world.cluster.members()), because)
    if world.cluster.members():
        database_disk.checkpoint(world, "node-down", because)


def abort_current_update(world: World, because: EventIds) -> None:
    """End the update of a former cluster, whose sender is frozen, before a node reads the quorum log."""
    if underway := world.database.underway:
        world.kill(lambda each: _carries(each, underway.ticket))
        world.database.owed = None  # a checkpoint would replace the log with that node's outdated copy
        conclude(world, underway.ticket, Win32.HOST_NODE_NOT_AVAILABLE, because, may_checkpoint=False)


def _carries(operation: Operation, ticket: int) -> bool:
    return isinstance(operation, GlobalUpdate | CompleteUpdate) and operation.ticket == ticket


# --- the list of checkpoints --------------------------------------------------------------------------------------


def _change_list(world: World, running: RunningOperation, effect: engine.EnterList | engine.LeaveList) -> object:
    """Update a checkpoint list for the engine. If the locker fails, retry at once with the next one."""
    checkpoint = effect.checkpoint
    if isinstance(effect, engine.EnterList):
        world.checkpoints.claims.pop((checkpoint.resource, checkpoint.number), None)
    purpose = UpdatePurpose(listing=effect, because=running.because)
    wait = AwaitListing(send(world, require_host(running), purpose, running.because), effect)
    if wait.command not in world.progress.replies:
        return world.park(running, wait)
    return _list_changed(world, running, wait)


def _list_changed(world: World, running: RunningOperation, effect: AwaitListing) -> object:
    error = world.progress.replies.pop(effect.command)
    if error is None:
        running.because = (world.database.caused.pop(effect.command),)
    elif error in LOCKER_FAILED and world.cluster.answers(require_host(running)):
        return _change_list(world, running, effect.effect)
    return error


PERFORMERS = index_by_effect(_ask, _write_ahead, _apply, _conclude, _change_list)
COMPLETIONS: CompletionHandlers = {global_update.Ask: perform_again(_ask), AwaitListing: perform_again(_list_changed)}
