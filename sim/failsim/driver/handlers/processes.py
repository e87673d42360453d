"""Effect handlers for resource processes, which start, stop, read their registry keys, hang and die.

A process reports nothing while it starts or stops, for at most PendingTimeout (assumed). Only one that is slow in a
script's varied timing can take longer (`varied_times`).

Facts:   fact 64 (PendingTimeout), fact 233 (paused virtual machines).
Units:   microseconds.
"""

from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.cluster.application import check_service_disabled, first_unmet_need
from failsim.cluster.components.blockers import find_blocker, find_io_wait, find_unavailable
from failsim.cluster.components.critical_pause import ACTION, find_pause_limits
from failsim.cluster.components.volumes import find_lost_volumes, find_volume_users
from failsim.cluster.effects import LoseVolume, Operation, StartProcess, StopProcess, TerminateProcess
from failsim.cluster.generation import SECOND
from failsim.cluster.group import LeaveDisconnectedHost
from failsim.cluster.migration import is_protected
from failsim.cluster.plan import ResourceType
from failsim.cluster.properties import pending_timeout
from failsim.cluster.state import Process, State
from failsim.declarations import assumptions
from failsim.declarations.resource_types import service_of
from failsim.driver.core.assumptions import add_notes, list_for_volumes
from failsim.driver.core.pending_effects import PendingEffect, RunningOperation, require_host
from failsim.driver.core.world import BlockersPossible, CompletionHandlers, EffectHandlers, Listeners, World
from failsim.driver.handlers.start_failures import ask_whether_start_fails, is_assumed_to_fail, stop_saving
from failsim.driver.handlers.varied_times import draw_pending_time, extend_pending_time
from failsim.history import events
from failsim.json_types import Frozen
from failsim.scenario.times import MAX_TIME


class Overdue(Frozen):
    """Effect: wait for the PendingTimeout of a process that does not finish starting or stopping."""

    resource: str
    interrupted: StartProcess | StopProcess | None = None
    """The effect that completes if the process's hang ends in time."""


class AwaitStorage(Operation):
    """Operation and effect: a resource is paused while this runs. Hyper-V needs no Cluster service for that.

    `minutes`: a virtual machine is then turned off; 0 for a resource that only waits while its pool does.
    """

    resource: str
    minutes: int

    def run(self) -> Op[None]:
        yield self


STOP_CHOICE = "application_stop"
"""The choice of how long a recorded application takes to stop. Only a scenario's `choices:` make it more than 0."""


class PendingStop(Frozen):
    """A stop that waits for a Python application: at least for the `usual` time, and at most for `patience`."""

    running: RunningOperation
    effect: StopProcess
    began: int
    usual: int
    patience: int

    def finish(self, world: World, length: int) -> None:
        """Let the stop complete as if it had been known from the beginning to take this long."""
        pending, length = world.clock.flights.of(self.running.number), max(length, self.usual)
        if pending is not None and isinstance(pending.effect, Overdue) and length <= self.patience:
            pending.effect, pending.length = self.effect, length
            world.clock.reschedule(pending, self.began + length - world.now, pending.order)


def is_running(world: World, node: str, resource: str) -> bool:
    """Return whether the resource's process runs on the node, started by the cluster or manually."""
    if resource in world.plan.replica_services:
        return (node, resource) not in world.by_hand
    seen = world.cluster.resources.get(resource)
    hosted = seen is not None and seen.process and not seen.hung and world.cluster.owner(resource) == node
    return hosted or (node, resource) in world.by_hand


def is_instance_stopped(world: World, node: str, resource: str) -> bool:
    """Return whether the resource is an availability group whose SQL Server instance is stopped on the node."""
    return resource in world.plan.availability_groups and (node, get_engine_service(world, resource)) in world.by_hand


def get_engine_service(world: World, resource: str) -> str:
    """Return the service of an availability group's stand-alone instance."""
    return str(service_of(ResourceType.SQL_SERVER, {"InstanceName": world.plan.availability_groups[resource]}.get))


def is_hung(world: World, node: str, resource: str) -> bool:
    """Return whether the resource's process hangs on the node; for an availability group, its replica's instance."""
    return any((node, resource) in places for _, places, _ in world.hangs)


def needs_reboot(world: World, resource: str) -> bool:
    """Return whether a hang of the resource outlasts its process. The groups of one instance share a process."""
    names = {resource, *world.plan.list_instance_groups(resource)}.intersection(world.plan.resources)
    return any(world.plan.resources[name].restart_ends_hang is False for name in names)


def forget_hang(world: World, node: str, resource: str, *, is_reboot: bool = False) -> None:
    """Record that a new process replaces the one that may have hung. A fault that hangs every start remains."""
    if not world.hangs or (needs_reboot(world, resource) and not is_reboot):
        return
    world.hangs = tuple(
        (fault, tuple(place for place in places if hangs_starts or place != (node, resource)), hangs_starts)
        for fault, places, hangs_starts in world.hangs
    )


def resume_process(world: World, node: str, resource: str) -> None:
    """Let a hung process continue, and finish a start or stop that has been waiting for it."""
    if world.cluster.owner(resource) != node:
        return
    world.machines[node].hang_process(resource, is_hung=False)
    world.change_resource(resource, hung=False)
    for pending in world.clock.flights.under_any((Overdue,)):
        if pending.effect.resource == resource and pending.effect.interrupted:
            world.clock.wake(pending, None)


def _start_on_hung_instance(world: World, node: str, resource: str, because: tuple[int, ...]) -> int | None:
    """The start waits (fact 250). Returns like `read_keys`.

    An availability group may instead fail to log in. That is tried only if it could fail over (assumed).
    """
    target = world.cluster.best_owner(world.plan.resources[resource].group, besides=node, after=node)
    if target and resource in world.plan.availability_groups and world.choices.pick(f"start-fails/{resource}", 2):
        return end_process(world, node, resource, because, "terminated")
    world.change_resource(resource, hung=True)
    return None


def read_keys(world: World, node: str, resource: str, because: tuple[int, ...]) -> int | None:
    """Let the process read its settings. If they are unusable, end it and return the event id."""
    planned = world.plan.resources.get(resource)
    if planned is None or not planned.needs:
        return None
    found = first_unmet_need(planned.needs, world.machines[node].registry.root)
    return None if found is None else end_process(world, node, resource, because, "died", found)


def read_keys_at_start(world: World, node: str, resource: str, because: tuple[int, ...]) -> int | None:
    """Like `read_keys`, for a process that has just started. A case may assume that changed settings are unusable."""
    ask_whether_start_fails(world, node, resource)
    return read_keys(world, node, resource, because)


def refuse_disabled(world: World, node: str, resource: str, because: tuple[int, ...]) -> int | None:
    """If the resource's service is disabled on the node, end its process and return the event id."""
    planned = world.plan.resources.get(resource)
    if planned is None or planned.type is ResourceType.GENERIC_APPLICATION:
        return None
    found = check_service_disabled(world.plan.service_name(resource), world.machines[node].registry.root)
    return None if found is None else end_process(world, node, resource, because, "died", found)


def refuse_blocked(world: World, node: str, resource: str, because: tuple[int, ...]) -> int | None:
    """If the resource cannot run on the node, end its process and return the event id."""
    blocker = find_blocker(world.cluster, resource, node)
    return None if blocker is None else end_process(world, node, resource, because, "died", blocker=blocker)


def end_blocked_processes(world: World, because: tuple[int, ...] = ()) -> None:
    """End each process that can no longer run on its node. The next poll notices it. A virtual machine pauses."""
    if (lost := find_lost_volumes(world.cluster)) != world.cluster.lost_volumes:
        world.changed(replace(world.cluster, lost_volumes=lost))

    limits = find_pause_limits(world.plan)
    add_notes(world, *list_for_volumes(world.cluster))
    for name, seen in world.cluster.resources.items():
        is_paused = name in world.plan.storage_of and _update_pause(world, name, limits.get(name, 0), because)
        if seen.process and not is_paused:
            refuse_blocked(world, world.cluster.owner(name), name, because)
        if world.plan.resources[name].type is ResourceType.VIRTUAL_MACHINE:
            _update_client_access(world, name, because)


def _lose_volume(world: World, _: RunningOperation, effect: LoseVolume) -> None:
    world.changed(replace(world.cluster, lost_volumes=world.cluster.lost_volumes | {effect.resource}))


def _update_client_access(world: World, name: str, because: tuple[int, ...]) -> None:
    """Assumed: a virtual machine needs any one client network. Without one, it moves if it is protected (fact 235)."""
    cluster, node = world.cluster, world.cluster.owner(name)
    lost = [find_unavailable(cluster, "network", network, node) for network in world.plan.client_networks]
    is_online = cluster.state_of(name) is State.ONLINE
    blocker = lost[0] if is_online and lost and all(lost) else None
    if (blocker is not None) != (name in cluster.unreachable):
        if is_online:
            because = (world.emit(events.ClientAccess, node, because, resource=name, blocker=blocker),)
        world.changed(replace(cluster, unreachable=cluster.unreachable ^ {name}))
        if not blocker:
            world.kill(lambda operation: isinstance(operation, LeaveDisconnectedHost), name)
        elif is_protected(world.plan, name):
            world.start(LeaveDisconnectedHost(None, name), because)


def _update_pause(world: World, name: str, minutes: int, because: tuple[int, ...]) -> bool:
    """Pause or resume a resource that outlasts a loss of its storage by `minutes`. Return whether it is paused now."""
    cluster, node = world.cluster, world.cluster.owner(name)
    current = next((each.operation for each in world.about(name) if isinstance(each.operation, AwaitStorage)), None)
    runs = cluster.resources[name].process and cluster.state_of(name) is State.ONLINE
    wait = find_io_wait(cluster, name, node) if runs else None
    if not (minutes or current or wait):
        return False

    blocker = find_blocker(cluster, name, node)
    needed = None
    if runs and blocker:
        if minutes and _is_paused_by(world, name, blocker, was_paused=bool(current and current.minutes)):
            needed = AwaitStorage(None, name, minutes)
    elif wait:
        needed = AwaitStorage(None, name, 0)
    elif runs and cluster.nodes[node].frozen:
        needed = current
    if needed == current:
        return needed is not None

    world.kill(lambda operation: isinstance(operation, AwaitStorage), name)
    fields = {"resource": name, "blocker": blocker or wait}
    if needed:
        planned = world.plan.resources[name]
        if needed.minutes and planned.type is ResourceType.VIRTUAL_MACHINE and ACTION not in planned.properties:
            add_notes(world, assumptions.PAUSE.note())
        paused = world.emit(events.CriticalPause, node, because, state="paused", minutes=needed.minutes, **fields)
        world.start(needed, (paused,))
    elif current and runs and not blocker:
        world.emit(events.CriticalPause, node, because, state="resumed", minutes=current.minutes, **fields)
    return needed is not None


def _is_paused_by(world: World, name: str, blocker: events.Blocker, *, was_paused: bool) -> bool:
    """Return whether a virtual machine that can pause does so for this blocker, instead of failing."""
    if blocker.kind != "storage":
        return False
    if was_paused or not blocker.node or blocker.state != "unavailable":
        return True
    # The other members of a pool still have the data. On a volume, a blocker means that none of them can help.
    return name in find_volume_users(world.plan) or not world.plan.all_storage[blocker.name].pool


def _await_storage(world: World, running: RunningOperation, effect: AwaitStorage) -> object:
    return world.fly(running, effect, effect.minutes * 60 * SECOND) if effect.minutes else world.park(running, effect)


def _turn_off(world: World, running: RunningOperation, pending: PendingEffect) -> None:
    name, minutes = pending.effect.resource, pending.effect.minutes
    node = world.cluster.owner(name)
    world.report(running, events.CriticalPause, node, resource=name, state="turned off", minutes=minutes)
    end_process(world, node, name, running.because, "died", blocker=find_blocker(world.cluster, name, node))


def end_process(
    world: World,
    node: str,
    resource: str,
    because: tuple[int, ...],
    reason: str,
    why: events.Misfit | None = None,
    traceback: str = "",
    blocker: events.Blocker | None = None,
) -> int:
    """End the resource's process on the node and return the event id."""
    world.machines[node].end_process(resource)
    ended = world.emit(
        events.ProcessEnded,
        node,
        because,
        resource=resource,
        reason=reason,
        misfit=why,
        traceback=traceback,
        blocker=blocker,
    )
    world.by_hand -= {(node, resource)}
    seen = world.cluster.resources.get(resource)
    if seen is not None and seen.process and world.cluster.owner(resource) == node:
        world.change_resource(resource, (ended,), process=False, hung=False)
        # A start or stop no longer waits for a hung process.
        for pending in world.clock.flights.under_any((Overdue, StopProcess)):
            if seen.hung and pending.effect.resource == resource:
                world.clock.wake(pending, None)
    return ended


def _start_process(world: World, running: RunningOperation, effect: StartProcess) -> object:
    name, node, owner = effect.resource, require_host(running), world.cluster.owner(effect.resource)
    assert owner == node, f"{name} starts on {node}, its group is owned by {owner}"
    world.machines[node].start_process(name)
    world.started_with.pop(name, None)
    world.by_hand -= {(node, name)}  # a service has one process, which the cluster now controls
    world.report(running, events.ProcessStarted, node, resource=name)
    world.change_resource(name, process=True, hung=False)
    died = refuse_blocked(world, node, name, running.because) or refuse_disabled(world, node, name, running.because)
    if died is None and is_instance_stopped(world, node, name):
        died = end_process(world, node, name, running.because, "died")
    if name not in world.plan.availability_groups:
        forget_hang(world, node, name)
    if died is None and is_hung(world, node, name):
        died = _start_on_hung_instance(world, node, name, running.because)
    if died is None:
        died = read_keys_at_start(world, node, name, running.because)
    if died is not None:
        running.because = (died,)  # detected when it should be ready (assumed)
        if is_assumed_to_fail(world, name):
            stop_saving(world, node, name)
    return _while_pending(world, running, effect, "resource_online")


def _while_pending(world: World, running: RunningOperation, effect: StartProcess | StopProcess, timer: str) -> object:
    """Wait for a process to start or stop, for at most PendingTimeout."""
    length = draw_pending_time(world, effect.resource, timer)
    patience = _pending_timeout(world, effect.resource)
    if effect.resource in world.applications and isinstance(effect, StopProcess):
        length = max(length, world.choices.between(f"{STOP_CHOICE}/{effect.resource}", 0, MAX_TIME, drawn=0))
        if world.on_stop is not None and world.on_stop(PendingStop(running, effect, world.now, length, patience)):
            return world.fly(running, Overdue(effect.resource), patience)
    if length > patience:
        return world.fly(running, Overdue(effect.resource), patience)
    return world.fly(running, effect, length)


def _pending_timeout(world: World, resource: str) -> int:
    return world.draw(f"pending_timeout/{resource}", pending_timeout(world.plan, resource))


def _process_started(world: World, running: RunningOperation, pending: PendingEffect) -> object:
    name = pending.effect.resource
    seen = world.cluster.resources[name]
    if seen.hung:
        return _await_overdue(world, running, pending)
    if seen.process and extend_pending_time(world, pending):
        return world.fly(running, pending.effect, pending.length)
    return Process.READY if seen.process else Process.GONE


def _await_overdue(world: World, running: RunningOperation, pending: PendingEffect) -> object:
    """Wait out the rest of a hung process's PendingTimeout."""
    name = pending.effect.resource
    return world.fly(running, Overdue(name, pending.effect), max(0, _pending_timeout(world, name) - pending.length))


def _overdue(world: World, running: RunningOperation, pending: PendingEffect) -> object:
    seen = world.cluster.resources[pending.effect.resource]
    if pending.effect.interrupted and seen.process and not seen.hung:
        return world.fly(running, pending.effect.interrupted, 0)
    return Process.SILENT if seen.process else Process.GONE


def _stop_process(world: World, running: RunningOperation, effect: StopProcess) -> object:
    return _while_pending(world, running, effect, "resource_offline")


def _process_stopped(world: World, running: RunningOperation, pending: PendingEffect) -> object:
    name = pending.effect.resource
    seen = world.cluster.resources[name]
    if seen.hung:
        return _await_overdue(world, running, pending)
    if seen.process and extend_pending_time(world, pending):
        return world.fly(running, pending.effect, pending.length)
    if seen.process:
        world.machines[require_host(running)].end_process(name)
        world.report(running, events.ProcessEnded, require_host(running), resource=name, reason="stopped")
        world.change_resource(name, process=False)
    return Process.GONE


def _terminate_process(world: World, running: RunningOperation, effect: TerminateProcess) -> None:
    if world.cluster.resources[effect.resource].process:
        running.because = (end_process(world, require_host(running), effect.resource, running.because, "terminated"),)


PERFORMERS: EffectHandlers = {
    StartProcess: _start_process,
    StopProcess: _stop_process,
    TerminateProcess: _terminate_process,
    LoseVolume: _lose_volume,
    AwaitStorage: _await_storage,
}
NOTICES: Listeners = {BlockersPossible: lambda world, _: end_blocked_processes(world)}
LANDINGS: CompletionHandlers = {
    StartProcess: _process_started,
    StopProcess: _process_stopped,
    Overdue: _overdue,
    AwaitStorage: _turn_off,
}
