"""Execution of cluster commands: the requests of cluster.exe, the cluster cmdlets and `net`.

`compute_response` checks a request against the current state, and returns its error or the operations to start. It also
makes the changes that take no time, such as stopping a service. `run_cluster_command` records the command and starts
the operations, and `completion.complete_command` waits for them.

Sources:  facts 14-22 (checkpoint control codes), 118-126. Undocumented error codes are marked as assumed there.
"""

from functools import partial
from itertools import chain

from msgspec import Struct
from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.checkpoint.engine import add_checkpoint, remove_checkpoint
from failsim.cluster import database, quarantine
from failsim.cluster.application import check_service_disabled
from failsim.cluster.availability_group import LosePrimary, ReplacePrimary, RestartPrimary
from failsim.cluster.components.calls import Call, Needs
from failsim.cluster.components.health import is_unmonitored
from failsim.cluster.conditions import (
    AllHosted,
    AllStarted,
    Condition,
    Hosted,
    NodeIs,
    NodeRestarted,
    NodeStarted,
    ProcessGone,
    Settled,
)
from failsim.cluster.effects import PLACED_FIRST, Operation, ResourceOperation, list_first_to_place, look
from failsim.cluster.group import FailBack, LiveMigration, MoveGroup, plan_move, prefer_connected
from failsim.cluster.majority import QuorumStatus, quorum_status
from failsim.cluster.membership import FailWitness
from failsim.cluster.migration import find_machine, prefers_live
from failsim.cluster.node import LeaveCluster
from failsim.cluster.properties import by_priority
from failsim.cluster.records import STOPPED, UP_STATES, Mode, NodeStatus, State
from failsim.cluster.resource import BringOnline, HandleFailure, TakeOffline, find_start_obstacle
from failsim.cluster.state import ClusterState
from failsim.cluster.transitions import with_group, with_node, with_nodes, with_resources, with_votes, without_vote
from failsim.cluster.witness import WitnessTried, name_generated_witness, show_witness
from failsim.commands.requests import (
    ALLOW_DATA_LOSS,
    FOREVER,
    AddCheckpoints,
    Command,
    Failback,
    GroupVerb,
    MigrationType,
    NodeVerb,
    OnCluster,
    OnGroup,
    OnNode,
    OnResource,
    OnService,
    ReadEventLog,
    ReadProperty,
    Reconfigure,
    RemoveCheckpoints,
    Request,
    ResourceVerb,
    ServiceVerb,
    Shell,
    Shutdown,
)
from failsim.declarations.assumptions import OUTSIDE_SUBNET
from failsim.declarations.obstacles import OWNER_RULES, ObstacleKind
from failsim.declarations.replica_modes import Failover
from failsim.declarations.type_specs import Runs
from failsim.driver.core.assumptions import add_notes
from failsim.driver.core.copies import force_storage
from failsim.driver.core.databases import UpdatePurpose
from failsim.driver.core.outcomes import Edit, RegistryOutcome
from failsim.driver.core.witness_holder import CORE_GROUP
from failsim.driver.core.world import Reply, World
from failsim.driver.execution import listings
from failsim.driver.execution.results import (
    CLUSTER_SERVICE,
    IssuedCommand,
    check_call,
    format_net_message,
    note_unhandled_error,
    record_command,
    reject,
)
from failsim.driver.execution.scripting.initial_state import (
    assumes_healthy_cluster,
    note_forced_start,
    note_needless_start,
)
from failsim.driver.execution.scripting.temporary_changes import track_command
from failsim.driver.execution.start_order import choose_early_nodes, start_late, starts_late
from failsim.driver.execution.unknown_keys import record_uncertainty
from failsim.driver.execution.unlisted_entries import add_assumed_key, check_checkpoint_key
from failsim.driver.handlers import global_updates, processes, replicas
from failsim.driver.handlers.cluster import pick_owner
from failsim.driver.handlers.cluster_changes import intended_edits
from failsim.driver.handlers.failed_starts import ServiceRuns, refuse_start
from failsim.driver.handlers.faults import start_service
from failsim.driver.handlers.membership import cancel_restart
from failsim.driver.handlers.nodes import plan_restart, schedule_restart, shut_down, stop_service
from failsim.driver.handlers.persistent_states import note_persistent_change
from failsim.driver.handlers.scripting.unnoticed_stops import vary_next_poll
from failsim.driver.handlers.scripting.varied_times import delay_moves
from failsim.driver.handlers.witness_retry import set_witness_stopped
from failsim.history import events
from failsim.history.account import Location, Status
from failsim.history.names import NodeNames, RoleNames
from failsim.registry import KeyPath, Win32, physical
from failsim.sql_server.placement import find_local_service
from failsim.syntax.sequences import distinct

_ALREADY_IN_STATE = (Win32.SERVICE_ALREADY_RUNNING, Win32.SERVICE_NOT_ACTIVE)
"""The errors that Start-Service and Stop-Service do not report."""

_START_ERRORS = {
    ObstacleKind.PAUSED: Win32.SHARING_PAUSED,
    ObstacleKind.LEAVING: Win32.CLUSTER_NODE_SHUTTING_DOWN,
    ObstacleKind.FORCED_QUORUM: Win32.RESOURCE_FAILED,
    **dict.fromkeys(OWNER_RULES, Win32.NODE_CANT_HOST_RESOURCE),
}
_MOVE_ERRORS = {
    ObstacleKind.DOWN: Win32.CLUSTER_NODE_DOWN,
    ObstacleKind.PAUSED: Win32.CLUSTER_NODE_PAUSED,
    ObstacleKind.LEAVING: Win32.CLUSTER_NODE_SHUTTING_DOWN,
    **dict.fromkeys(OWNER_RULES, Win32.HOST_NODE_NOT_RESOURCE_OWNER),
}
"""The error for each obstacle on the owner node, and on the target of a move (CMRP 3.1.4.2.50, 3.1.4.1.53).

Assumed: all numbers, except those for starting a group on a paused node or beside a rival.
"""


class ChangeList(ResourceOperation):
    """Add or remove one checkpoint of a resource, normally on the node that owns its group."""

    key: KeyPath
    command: int
    adds: bool
    online_here: bool

    def run(self) -> Op[None]:
        if self.adds:
            plan = (yield from look()).plan
            here = self.online_here
            error = yield from add_checkpoint(self.resource, self.key, plan.policy, plan.obligations, online_here=here)
        else:
            error = yield from remove_checkpoint(self.resource, self.key)
        yield Reply(self.command, error)


class ClusterResponse(Struct):
    """The cluster's response to a request: an error, or the output and the condition to wait for.

    `node`: the node to pause or resume, and its new state. `start`: the operations to start.
    `lists`: the checkpoints to add or remove, still without the number of their reply.
    `wanted`: the state that the resource must have after the wait. `destination`: where a moved group must then be.
    """

    error: Win32 | None = None
    output: str = ""
    condition: Condition | None = None
    wait: int | None = None
    node: tuple[str, NodeStatus] | None = None
    start: tuple[Operation, ...] = ()
    lists: tuple[ChangeList, ...] = ()
    edits: tuple[Edit, ...] = ()
    wanted: State | None = None
    destination: str | None = None
    groups: RoleNames = ()  # the roles whose owner nodes send the reply
    step_awaits: Condition | None = None  # the command returns on acceptance, but its step waits for this
    unmoved: RoleNames = ()  # the roles for which a drain finds no target
    doubts: list[tuple[Status, str, str]] = []  # what is assumed or unknown about the keys of new checkpoints
    assumed_keys: list[KeyPath] = []  # those of them that no node has yet


def run_cluster_command(world: World, index: int, command: Command, node: str, location: Location) -> IssuedCommand:
    """Record a cluster command and its response, and start the operations that it requests."""
    request = command.request
    before = world.cluster
    if world.bystanders is not None:
        world.bystanders.check_request(world, request, location.main_line)
    if assumes_healthy_cluster(world, index):
        note_needless_start(world, index, command, location)
        note_forced_start(world, index, command, location)

    response = compute_response(world, node, command, index)
    track_command(world, index, command, node, location, before, accepted=response.error is None)
    outcome = RegistryOutcome(
        response.edits, output=response.output or listings.format_progress(command.shell, request)
    )
    if response.error is not None:
        outcome = reject(command.shell, response.error, response.edits)
    number = record_command(world, index, command, node, outcome)
    for doubt in response.doubts:
        record_uncertainty(world, index, node, command, doubt)
    if response.error is not None:
        return IssuedCommand(number, node)

    if response.unmoved and response.wait is None:  # the command has returned, so it cannot report this
        note_unhandled_error(world, index, command.text, f"the drain cannot move {', '.join(response.unmoved)}")
    if isinstance(request, Reconfigure):
        update = global_updates.send(world, node, UpdatePurpose(number, response.edits, request.change), (number,))
        return IssuedCommand(number, node, update=update, shell=command.shell)
    call = _plan_call(node, command)
    if command.shutdown:
        call = _shut_down(world, index, call, command.shutdown, number)
    elif world.progress.issuers.get(index, node) not in world.cluster.nodes:
        call = call.from_anywhere  # from outside the cluster, any node can send the reply
    if response.node is not None:
        changed_node, status_after = response.node
        world.emit(events.NodeState, changed_node, (number,), state=status_after)
        note_persistent_change(world, "paused", changed_node)
        world.change_node(changed_node, state=status_after, paused=status_after is NodeStatus.PAUSED)
    if world.plan.has_local_storage and isinstance(request, OnGroup | OnResource):
        switch_storage(world, response.start)
    for operation in delay_moves(world, index, request, response.start):
        world.start(operation, (number,))
    if response.step_awaits:
        return IssuedCommand(number, node, wait=FOREVER, condition=response.step_awaits)

    for key in response.assumed_keys:
        add_assumed_key(world, key, number)
    replies = []
    for position, change in enumerate(response.lists):
        reply = -(number * 1000 + position)  # negative, so that it is never the id of a command
        world.start(replace(change, command=reply), (number,))
        replies.append(reply)
    return IssuedCommand(
        number,
        node,
        wait=response.wait,
        until=FOREVER if response.wait == FOREVER else world.now + (response.wait or 0),
        condition=response.condition,
        replies=tuple(replies),
        call=replace(call, groups=response.groups),
        wanted=response.wanted,
        shell=command.shell,
        request=request,
        destination=response.destination,
    )


def switch_storage(world: World, operations: tuple[Operation, ...]) -> None:
    """Let asynchronous copies take over on the node where a command starts their resources."""
    for operation in operations:
        match operation:
            case BringOnline(host=str(node), resource=name):
                force_storage(world, node, (name, *world.cluster.all_dependencies(name)))


def _plan_call(node: str, command: Command) -> Call:
    """Return the call that a command makes from `node`. Services, shutdowns and event logs do not need the cluster."""
    match command.request:
        case OnNode(verb=verb) if verb not in (NodeVerb.START, NodeVerb.STOP) and command.shell is not Shell.SC:
            pass
        case OnNode(node=target) | OnService(node=target):
            return Call((node, target or node))
        case ReadEventLog(nodes=targets):
            return Call((node, *(hop for target in targets for hop in (target, node))))
    return Call((node,), Needs.CLUSTER)


def _shut_down(world: World, index: int, call: Call, shutdown: Shutdown, command: int) -> Call:
    """Hand a shutdown to its target, and return the call for the reply. Turning off does not fail this command."""
    target = call.route[-1]
    if world.progress.issuers.get(index) == target:
        del world.progress.issuers[index]  # a script that shuts down its own node decides itself what still runs
    shut_down(world, target, (command,), shutdown)
    return Call((target,))


def compute_response(world: World, node: str, command: Command, index: int | None = None) -> ClusterResponse:
    """Return the response to a command that the step with this index runs on `node`."""
    request = command.request
    shell = command.shell
    call = _plan_call(node, command)
    target = call.route[-1]
    if not (command.shutdown and command.shutdown.is_scheduled) and (error := check_call(world, index, call)):
        # A start or stop that does not arrive counts as if it had not been written.
        match request:
            case OnNode(NodeVerb.START) if world.cluster.nodes[target].mode is Mode.DEFERRED:
                schedule_restart(world, target, ())
            case OnNode(NodeVerb.STOP) if world.cluster.nodes[target].mode is Mode.RESTARTS:
                plan_restart(world, target, (), (index,))
        edits = intended_edits(world, request.change, node) if isinstance(request, Reconfigure) else ()
        return ClusterResponse(error, edits=edits)

    if command.shutdown:  # it is never refused, even if it loses quorum
        if command.shutdown.awaits_return:
            return ClusterResponse(condition=NodeRestarted(target), wait=FOREVER)
        return ClusterResponse(step_awaits=NodeIs(target, (NodeStatus.DOWN,)))
    if isinstance(request, OnService):
        find = partial(find_local_service, world.plan, world.registry_root(target), target)
        if (resource := find(request.resource)) is None:
            return ClusterResponse(Win32.SERVICE_DOES_NOT_EXIST)
        request = replace(request, resource=resource, dependents=tuple(filter(None, map(find, request.dependents))))
        answer = _service(world, target, request, shell)
        is_refused = answer.error not in (None, Win32.SERVICE_DISABLED)  # a restart stops even a disabled service
        return answer if is_refused else _with_replica_change(world, target, request, answer)
    if isinstance(request, OnNode) and call.needs is Needs.COMPUTER:
        answer = _cluster_service(world, target, request, shell)
        is_needless = request.is_direct and shell is Shell.POWERSHELL and answer.error in _ALREADY_IN_STATE
        is_needless |= request.starts_all and world.cluster.nodes[target].evicted
        if request.awaits_all and (is_needless or not answer.error):
            return ClusterResponse(condition=AllStarted(target), wait=FOREVER)
        return ClusterResponse() if is_needless else answer
    if isinstance(request, ReadEventLog):
        return _event_log(world, node, request)
    return _ask_cluster(world, node, request, shell)


def _ask_cluster(world: World, node: str, request: Request, shell: Shell) -> ClusterResponse:
    known = (None, *world.cluster.resources)
    match request:
        case OnResource() if request.verb in LISTING and request.resource in (
            *known,
            name_generated_witness(world.plan),
        ):
            shown = show_witness(world.cluster)
            return ClusterResponse(output=listings.describe_resource(shown, shell, request, world.database.root))
        case OnResource(resource=str(name)) if name == name_generated_witness(world.plan):
            return _witness(world, name, request)
        case OnResource() | AddCheckpoints() | RemoveCheckpoints() if request.resource not in known:
            return ClusterResponse(Win32.RESOURCE_NOT_FOUND)
        case OnGroup() if request.group not in (None, *world.cluster.groups):
            return ClusterResponse(Win32.GROUP_NOT_FOUND)
        case OnNode() if request.node is not None and world.cluster.nodes[request.node].evicted:
            return ClusterResponse(Win32.CLUSTER_NODE_NOT_FOUND)
        case OnResource(resource=str(name)):
            return _resource(world, name, request)
        case AddCheckpoints() | RemoveCheckpoints():
            return _list(world, node, request, shell)
        case OnGroup(GroupVerb.SUSPEND | GroupVerb.RESUME, str(group), str(replica), name=str(copy)):
            replicas.set_data_movement(world, replica, group, copy, suspends=request.verb is GroupVerb.SUSPEND)
            return ClusterResponse()
        case OnGroup(GroupVerb.STATUS | GroupVerb.OWNERS | GroupVerb.COMMON):
            return ClusterResponse(output=listings.describe_group(world.cluster, shell, request))
        case OnGroup(group=str(name)):
            return _group(world, name, request)
        case OnNode():
            return _node(world, node, request, shell)
        case OnCluster():
            return ClusterResponse(output=listings.describe_cluster(world.plan, request))
        case ReadProperty(node=None, name=name):
            return ClusterResponse(output=listings.format_cluster_property(world.cluster, name))
        case ReadProperty(node=str(of), name=name):
            return ClusterResponse(output=listings.format_node_property(world.cluster, of, name))
        case Reconfigure(change=change):
            return ClusterResponse(change.refusal(world.cluster), edits=intended_edits(world, change, node))
    raise AssertionError(f"no handler for {request!r}")


LISTING = frozenset(ResourceVerb) - {ResourceVerb.ONLINE, ResourceVerb.OFFLINE, ResourceVerb.FAIL}


def _resource(world: World, name: str, request: OnResource) -> ClusterResponse:
    cluster = world.cluster
    resource = cluster.resources[name]
    owner = cluster.owner(name)
    group = world.cluster.role_of(name)
    if not cluster.answers(owner):
        return ClusterResponse(Win32.HOST_NODE_NOT_AVAILABLE)
    if cluster.groups[group].moving:
        return ClusterResponse(Win32.CLUSTER_GROUP_MOVING)
    match request.verb:
        case ResourceVerb.ONLINE:
            if resource.state is State.OFFLINE_PENDING:
                return ClusterResponse(Win32.INVALID_STATE)
            if resource.state is not State.ONLINE and (obstacle := find_start_obstacle(cluster, group, name)):
                return ClusterResponse(_START_ERRORS[obstacle.kind])
            _set_wanted(world, (name, *cluster.all_dependencies(name)), wanted=True)
            return _until_settled(request, group, State.ONLINE, BringOnline(owner, name))
        case ResourceVerb.OFFLINE:
            if resource.state is State.ONLINE_PENDING:
                return ClusterResponse(Win32.INVALID_STATE)
            if _is_quorum_disk(world, name):
                return ClusterResponse(Win32.QUORUM_RESOURCE)  # by that error's documented text
            _set_wanted(world, (name,), wanted=False)  # not documented for its dependents (fact 156)
            if resource.state is State.FAILED and not world.plan.since("2008 R2"):  # MSDN offlineclusterresource
                return ClusterResponse(Win32.RESOURCE_FAILED)  # its own recovery ends (CMRP 3.1.4.1.19)
            return _until_settled(request, group, State.OFFLINE, TakeOffline(owner, name))
        case ResourceVerb.FAIL:
            if resource.state is not State.ONLINE:
                return ClusterResponse(Win32.RESMON_INVALID_STATE)  # CMRP 3.1.4.1.17
            if resource.process:
                processes.end_process(world, owner, name, ())
            return ClusterResponse(start=(HandleFailure(owner, name),))
    raise AssertionError(f"no handler for {request!r}")


def _witness(world: World, name: str, request: OnResource) -> ClusterResponse:
    """Start, stop or fail a generated witness. That takes no time."""
    cluster = world.cluster
    owner = cluster.quorum_owner
    if owner is None or not cluster.answers(owner):
        return ClusterResponse(Win32.HOST_NODE_NOT_AVAILABLE)
    if request.verb is ResourceVerb.FAIL:
        if show_witness(cluster).state_of(name) is not State.ONLINE:
            return ClusterResponse(Win32.RESMON_INVALID_STATE)
        return ClusterResponse(start=(FailWitness(None, owner),))
    if request.verb is ResourceVerb.ONLINE:
        set_witness_stopped(world, stopped=False)
        return ClusterResponse(condition=WitnessTried(owner), wait=request.wait, wanted=State.ONLINE)
    if world.plan.quorum.is_disk_only:
        return ClusterResponse(Win32.QUORUM_RESOURCE)
    set_witness_stopped(world, stopped=True)
    return ClusterResponse(wait=request.wait)


def _is_quorum_disk(world: World, name: str) -> bool:
    return name == world.plan.witness_resource and world.plan.quorum.is_disk_only


def _until_settled(request: OnResource, group: str, wanted: State, operation: Operation) -> ClusterResponse:
    condition = Settled((operation.subject,))
    return ClusterResponse(condition=condition, wait=request.wait, start=(operation,), wanted=wanted, groups=(group,))


def _set_wanted(world: World, names: tuple[str, ...], *, wanted: bool, group: str = "") -> None:
    note_persistent_change(world, "wanted", *(name for name in names if world.cluster.resources[name].wanted != wanted))
    world.changed(with_resources(world.cluster, names, wanted=wanted))
    # The witness belongs to the core group even if the scenario does not list it there.
    if world.plan.witness_resource in names or (world.plan.witness_resource is None and group.lower() == CORE_GROUP):
        set_witness_stopped(world, stopped=not wanted)


def _list(world: World, node: str, request: AddCheckpoints | RemoveCheckpoints, shell: Shell) -> ClusterResponse:
    """Check a request to add or remove checkpoints, and return the keys and the node that changes the list."""
    name = request.resource
    owner = world.cluster.owner(name)
    adds = isinstance(request, AddCheckpoints)
    if not world.cluster.answers(owner):
        return ClusterResponse(Win32.HOST_NODE_NOT_AVAILABLE)
    if adds and world.plan.resources[name].spec.runs is Runs.DISK:
        # The image would be stored on the disk that needs it (fact 22: a candidate; assumed for every disk).
        return ClusterResponse(Win32.INVALID_OPERATION_ON_QUORUM)

    state = world.cluster.state_of(name)
    # Unless the engine reads it on the owner, a stopped resource's first image comes from the command's node.
    reads_locally = adds and state in STOPPED and not world.plan.obligations.first_checkpoint_from_owner
    host = node if reads_locally and world.cluster.answers(node) else owner
    listed = set(world.list_checkpointed_keys(name))
    keys = []
    doubts: list[tuple[Status, str, str]] = []
    assumed: list[KeyPath] = []
    for text in request.text or tuple(str(key) for key in sorted(listed)):  # without a key, it means all
        if text.startswith("\\"):  # "no leading backslash or the call fails" (fact 15; the number is assumed)
            return ClusterResponse(Win32.INVALID_PARAMETER)
        key = KeyPath.parse(text.rstrip("\\"))
        if database.ROOT.covers(key):  # must be changed through the cluster API (fact 23; assumed)
            return ClusterResponse(Win32.INVALID_PARAMETER)
        if adds == (key in listed):
            return ClusterResponse(Win32.ALREADY_EXISTS if adds else Win32.FILE_NOT_FOUND)
        if adds:
            found = check_checkpoint_key(world, host, physical(key), shell)
            doubts += filter(None, [found.doubt])
            if found.error:
                return ClusterResponse(found.error, doubts=doubts)
            if not found.edits and world.registry_root(host).at(physical(key)) is None:
                continue  # the run is repeated with a stand-in for it
            assumed += (edit.key for edit in found.edits)
        keys.append(key)
    here = state in (State.ONLINE, State.ONLINE_PENDING)
    changes = tuple(ChangeList(host, name, key, 0, adds, here) for key in keys)
    takes_time = adds or world.plan.has_slow_updates or world.cluster.touched(host) != world.cluster.members()
    wait = FOREVER if takes_time else None
    return ClusterResponse(wait=wait, lists=changes, doubts=doubts, assumed_keys=assumed)


def _group(world: World, name: str, request: OnGroup) -> ClusterResponse:
    cluster = world.cluster
    group = cluster.groups[name]
    names = world.cluster.resources_of(name)
    if request.migration and (error := _check_migration(cluster, name, request.migration)):
        return ClusterResponse(error)
    # An availability group that cannot fail over by itself stays on its lost primary until a command moves it.
    needs_operator = name in world.plan.replica_modes and cluster.heir(name) is None
    is_stranded = needs_operator and group.owner not in cluster.view.members
    if is_stranded and request.verb is GroupVerb.MOVE and request.node not in (None, group.owner):
        response = _move(world, request, name)
        return (
            response if response.error else replace(response, start=(ReplacePrimary(request.node, name, group.owner),))
        )
    if not cluster.answers(group.owner):
        return ClusterResponse(Win32.HOST_NODE_NOT_AVAILABLE)
    if group.moving:
        return ClusterResponse(Win32.CLUSTER_GROUP_MOVING)
    # Only a move with a target is not documented to reject a pending group (CMRP 3.1.4.1.52, 3.1.4.1.53).
    is_move = request.verb is GroupVerb.MOVE
    if not (is_move and request.node) and not Settled(names).holds(cluster):
        return ClusterResponse(Win32.INVALID_STATE)
    if is_move:
        return _move(world, request, name)

    online = request.verb is GroupVerb.ONLINE
    if online and request.node not in (None, group.owner):
        response = _move(world, request, name)  # `/online:NODE` moves the group first
        if response.error is None:
            _set_wanted(world, names, wanted=True, group=name)
        return response
    if online and (obstacle := find_start_obstacle(cluster, name)):
        return ClusterResponse(_START_ERRORS[obstacle.kind])
    if not online:  # each resource is stopped as by its own command (CMRP 3.1.4.2.51)
        names = tuple(resource for resource in names if not _is_quorum_disk(world, resource))
    _set_wanted(world, names, wanted=online, group=name)
    operation = BringOnline if online else TakeOffline
    start = tuple(operation(group.owner, resource) for resource in names)
    return ClusterResponse(condition=Hosted(name), wait=request.wait, groups=(name,), start=start)


def _check_migration(cluster: ClusterState, name: str, migration: MigrationType) -> Win32 | None:
    """Return why `Move-ClusterVirtualMachineRole` is rejected (facts 240, 243). The numbers are assumed."""
    if not cluster.plan.since("2008 R2"):
        return Win32.NOT_SUPPORTED
    if (machine := find_machine(cluster.plan, name)) is None:
        return Win32.INVALID_PARAMETER
    is_stopped = cluster.state_of(machine.name) is not State.ONLINE
    return Win32.INVALID_STATE if is_stopped and migration is MigrationType.LIVE else None


def _move(world: World, request: OnGroup, name: str) -> ClusterResponse:
    cluster = world.cluster
    owner = cluster.groups[name].owner
    target = request.node
    if target is None:
        target = cluster.best_owner(name, besides=owner)
        if target is None:
            return ClusterResponse(Win32.HOST_NODE_NOT_AVAILABLE)
        among = cluster.by_chance(name, target, besides=owner, moved=True)
        if request.migration is MigrationType.LIVE:
            among = prefer_connected(cluster, name, among)
        target = pick_owner(world, name, among)
    if cluster.nodes[target].evicted:
        return ClusterResponse(Win32.CLUSTER_NODE_NOT_FOUND)
    is_forced = request.name == ALLOW_DATA_LOSS
    if target == owner and not is_forced:
        return ClusterResponse()  # even if it is paused (CMRP 3.1.4.2.53)

    # The members do not know yet that a silent node has failed. And this command is a replica's manual failover.
    ignored = ObstacleKind.SILENT, ObstacleKind.MANUAL_FAILOVER, ObstacleKind.FORCED_QUORUM
    # SQL Server makes the new primary a possible owner (fact 199).
    placed = with_group(cluster, name, owner=target) if request.name else cluster
    if obstacle := placed.find_obstacle(target, name, ignoring=ignored):
        address = world.plan.resources.get(obstacle.resource or "")
        if address and address.subnet and target in address.off_subnet:
            why = f"{target} is outside the subnet of {address.name}, which is on {address.subnet}"
            add_notes(world, OUTSIDE_SUBNET.note(why))
        return ClusterResponse(_MOVE_ERRORS[obstacle.kind])
    must_force = cluster.failover_to(target, name) is Failover.FORCED
    if must_force and not is_forced:
        return ClusterResponse(Win32.HOST_NODE_NOT_RESOURCE_OWNER)  # fact 222; the number is assumed
    if must_force:
        world.change_group(name, forced_to=target)
    move = MoveGroup(owner, name, target, world.plan.has_local_storage)
    if request.migration is MigrationType.LIVE:
        move = LiveMigration(owner, name, target)
    return ClusterResponse(condition=Hosted(name), wait=request.wait, groups=(name,), start=(move,), destination=target)


def _node(world: World, here: str, request: OnNode, shell: Shell) -> ClusterResponse:
    name = request.node or here
    status = world.cluster.status_of(name)
    match request.verb:
        case NodeVerb.STATUS | NodeVerb.COMMON | NodeVerb.INTERFACES:
            nodes = world.cluster.belonging() if request.node is None else (name,)
            return ClusterResponse(output=listings.describe_node(world.cluster, shell, request, nodes))
        case NodeVerb.DRAIN if world.cluster.counts_votes and not world.plan.since("2012"):
            return ClusterResponse(Win32.NOT_SUPPORTED)  # fact 162; the number is assumed
        case NodeVerb.RESUME if not world.cluster.nodes[name].paused:
            return ClusterResponse(Win32.CLUSTER_NODE_NOT_PAUSED)
        case _ if status not in UP_STATES:
            return ClusterResponse(Win32.CLUSTER_NODE_DOWN)
        case _ if not world.cluster.is_up(name):  # the members have not noticed yet, but it cannot answer
            return ClusterResponse(Win32.HOST_NODE_NOT_AVAILABLE)
        case NodeVerb.PAUSE if status is NodeStatus.PAUSED:
            return ClusterResponse()  # CMRP 3.1.4.1.70
        case NodeVerb.PAUSE:
            return ClusterResponse(node=(name, NodeStatus.PAUSED))
        case NodeVerb.DRAIN:
            error = _check_drain(world.cluster, name, request)
            return ClusterResponse(error) if error else _drain(world, name, request)
        case NodeVerb.RESUME:
            return ClusterResponse(
                node=(name, NodeStatus.UP), start=_failback_operations(world, name, request.failback)
            )
    raise AssertionError(f"no handler for {request!r}")


def _check_drain(cluster: ClusterState, name: str, request: OnNode) -> Win32 | None:
    """Return why a drain is rejected (CMRP 3.1.4.2.125, 3.1.4.2.126). A paused node can be drained."""
    if request.to == name:
        return Win32.INVALID_TARGET_HANDLE
    if not cluster.answers(name) or (request.to and cluster.status_of(request.to) is not NodeStatus.UP):
        return Win32.HOST_NODE_NOT_AVAILABLE
    drained = (cluster.groups[group] for group in cluster.nodes[name].drained if group in cluster.groups)
    if cluster.is_paused(name) and any(group.owner == name and group.moving for group in drained):
        return Win32.CLUSTER_NODE_EVACUATION_IN_PROGRESS
    others = (node for node in cluster.plan.nodes if node != name)
    return None if NodeStatus.UP in map(cluster.status_of, others) else Win32.CLUSTER_NODE_DOWN


def _drain(world: World, name: str, request: OnNode) -> ClusterResponse:
    """Move the groups off a node, and pause it (Suspend-ClusterNode documentation, 2012 and later).

    If a group has no possible target, it stays and the node is not paused. With -ForceDrain, the group goes to another
    node anyway, where it stays offline. The command also waits for the groups that are already leaving (fact 192).
    Assumed: the node accepts no groups meanwhile, and it stays paused if a target fails during the move.
    """
    cluster = world.cluster
    owned = [group for group in by_priority(world.plan) if cluster.groups[group].owner == name]
    to_move = [group for group in owned if not cluster.groups[group].moving]
    moves: dict[str, tuple[Operation, ...]] = {}
    while waiting := [group for group in to_move if group not in moves]:
        tied = list_first_to_place(world.plan, waiting)
        group = tied[world.choices.pick(PLACED_FIRST, len(tied), drawn=0)]
        migration = MigrationType.LIVE if prefers_live(world.plan, group) else None
        target = _move(world, OnGroup(GroupVerb.MOVE, group, request.to, migration=migration), group).destination
        if request.is_forced and not target:
            target = world.cluster.heir(group, besides=name)
        moves[group] = (plan_move(world.plan, name, group, target, is_forced=request.is_forced),) if target else ()
        if world.plan.rivals.get(group):  # the next groups avoid its target
            world.change_group(group, bound_for=target)

    # Start from the earlier state, without those targets: each move records its own when it begins.
    world.changed(with_node(cluster, name, drained=distinct((*cluster.nodes[name].drained, *to_move))))
    unmoved = tuple(group for group in to_move if not moves[group])
    pauses = not cluster.is_paused(name) and (request.is_forced or not unmoved)
    return ClusterResponse(
        condition=AllHosted(tuple(owned)),
        wait=request.wait,
        node=(name, NodeStatus.PAUSED) if pauses else None,
        groups=tuple(owned),
        start=tuple(chain.from_iterable(moves.values())),
        unmoved=unmoved,
    )


def _failback_operations(world: World, name: str, failback: Failback) -> tuple[Operation, ...]:
    """Return the operations that fail back drained groups (fact 160); none without -Failback (assumed)."""
    cluster = world.cluster
    drained = () if failback is Failback.NO else cluster.nodes[name].drained
    operations: list[Operation] = []
    for group in drained:
        current = cluster.groups.get(group)
        if current is None or current.owner == name or current.moving or not cluster.answers(current.owner):
            continue
        if failback is Failback.POLICY:
            operations.append(FailBack(None, group, name))
        elif not cluster.find_obstacle(name, group, ignoring=(ObstacleKind.PAUSED, ObstacleKind.SILENT)):
            operations.append(plan_move(world.plan, current.owner, group, name))
    world.changed(with_node(cluster, name, drained=()))
    return tuple(operations)


def _cluster_service(world: World, name: str, request: OnNode, shell: Shell) -> ClusterResponse:
    """Handle `net start|stop clussvc`, or the equivalent cluster command."""
    node = world.cluster.nodes[name]
    if request.verb is NodeVerb.STATUS:
        return ClusterResponse(
            output=listings.format_service_status(shell, "clussvc", runs=node.state is not NodeStatus.DOWN)
        )
    if request.verb is NodeVerb.START:
        return _start_cluster_service(world, name, request, shell)
    if node.state is NodeStatus.DOWN:
        cancel_restart(world, name)
        return ClusterResponse(Win32.SERVICE_NOT_ACTIVE)
    if shell is Shell.POWERSHELL and not request.is_direct and _costs_quorum(world, name):
        return ClusterResponse(Win32.INVALID_STATE)
    output = f"The {CLUSTER_SERVICE} service is stopping." if shell is Shell.NET else ""
    nodes: NodeNames = (name,)
    if request.stops_all:
        nodes += world.cluster.touched(name)
        world.changed(with_nodes(world.cluster, nodes, leaving=True))  # at once, so that none takes another's groups
    stops = tuple(LeaveCluster(each, each, request.stops_all) for each in distinct(nodes))
    return ClusterResponse(output=output, condition=NodeIs(name, (NodeStatus.DOWN,)), wait=request.wait, start=stops)


def _start_cluster_service(world: World, name: str, request: OnNode, shell: Shell) -> ClusterResponse:
    node = world.cluster.nodes[name]
    started = NodeStarted(name, or_down=True)
    if request.mode is not Mode.NORMAL and not world.cluster.counts_votes:
        return ClusterResponse(Win32.NOT_SUPPORTED)  # a quorum disk cannot be overruled; the number is assumed
    if request.clears_quarantine:
        if not world.plan.since(quarantine.SINCE):
            return ClusterResponse(Win32.NOT_SUPPORTED)  # the parameter came with 2016; the number is assumed
        world.change_node(name, quarantine=0)
        if node.quarantine and node.state is NodeStatus.JOINING:
            return ClusterResponse(condition=started, wait=request.wait)
    if node.evicted:  # it must be reinstalled (MSDN clusnode-evict), even if it is still leaving; the code is assumed
        return ClusterResponse(Win32.SERVICE_DISABLED)
    if node.state is NodeStatus.JOINING and shell is Shell.POWERSHELL and request.mode is not Mode.NORMAL:
        stop_service(world, name, (), known=False)  # the documented recovery has no separate stop (fact 203)
    elif node.state is not NodeStatus.DOWN:
        return ClusterResponse(Win32.SERVICE_ALREADY_RUNNING)
    if refuse_start(world, name, (), at_boot=False):
        return ClusterResponse(Win32.SERVICE_DISABLED)
    for early in choose_early_nodes(world, name) if request.starts_all else ():
        _start_cluster_service(world, early, replace(request, starts_all=False), shell)
    world.change_node(name, mode=request.mode)
    if request.starts_all and not request.awaits_all and starts_late(world, name):
        start_late(world, name)
    else:
        start_service(world, name, ())
    if request.is_direct:
        started = ServiceRuns(name, or_down=True, is_patient="join_timeout" in world.plan.timing.stated)
    output = f"The {CLUSTER_SERVICE} service is starting." if shell is Shell.NET else ""
    return ClusterResponse(output=output, condition=started, wait=request.wait)


def _costs_quorum(world: World, name: str) -> bool:
    """Return whether stopping the node would lose quorum, which is "not permitted" (fact 163; error code assumed).

    The last node can be stopped (assumed: no node is left to be below quorum). If the answer depends on which node
    would give up its vote, it is a choice.
    """
    cluster = world.cluster
    members = tuple(node for node in cluster.members() if node != name)
    if not members or not cluster.counts_votes or name not in cluster.view.members:
        return False
    after = with_votes(cluster, members, agreeing=cluster.in_touch(cluster.view.members))
    side = after.in_touch(members)  # if the node was forced, its side counts, but its forced quorum ends
    after = with_node(after, name, mode=Mode.NORMAL)
    costs = quorum_status(after, side) is QuorumStatus.LACKING
    lots = () if after.votes == cluster.votes else after.votes.lots
    may_differ = any((quorum_status(without_vote(after, node), side) is QuorumStatus.LACKING) != costs for node in lots)
    return not costs if may_differ and world.choices.pick("no-vote/stop", 2, drawn=0) else costs


def _event_log(world: World, here: str, request: ReadEventLog) -> ClusterResponse:
    """List event log entries. Each node has its own log (assumed: event replication is not modelled)."""
    nodes = request.nodes or (here,)
    entries = [logged for node in nodes for logged in world.event_log[node][::-1][: request.newest]]
    if request.by_time:
        entries.sort(key=lambda entry: entry.stamp)
    return ClusterResponse(output=listings.event_log(entries, world.plan.starts_at))


def _with_replica_change(world: World, node: str, request: OnService, response: ClusterResponse) -> ClusterResponse:
    """Add what the request does to the availability groups whose primary's engine it stops or starts."""
    plan = world.plan
    is_engine = request.resource in plan.replica_services and request.resource.startswith("MSSQL")
    if not is_engine or request.verb is ServiceVerb.STATUS:
        return response

    of_instance = plan.list_standalone_groups(node, plan.replica_services[request.resource])
    hosted = [name for name in of_instance if world.cluster.owner(name) == node and world.cluster.is_up(node)]
    runs = processes.is_running(world, node, request.resource)
    start: dict[str, Operation] = {}
    for name in hosted:
        if world.cluster.resources[name].process and request.verb is not ServiceVerb.START:
            processes.end_process(world, node, name, (), "stopped")
            start[name] = LosePrimary(node, name, restarts=runs)
        elif runs and replicas.awaits_engine(world, node, name):
            start[name] = RestartPrimary(node, name)

    for name in of_instance:
        if request.verb is not ServiceVerb.START:
            replicas.stop_engine(world, node, name)
        replicas.set_engine(world, node, name, runs=runs)
    if not start:
        return response
    settled = AllHosted(tuple(plan.resources[name].group for name in start))
    return replace(response, step_awaits=settled, start=tuple(start.values()))


def _service(world: World, node: str, request: OnService, shell: Shell) -> ClusterResponse:
    """Control a service directly, bypassing the cluster (KB 188674; facts 53, 140).

    Unlike `net`, the cmdlets print nothing and succeed if the service is already in the requested state.
    """
    if request.verb is ServiceVerb.STATUS:
        runs = _is_running(world, node, request.resource)
        return ClusterResponse(
            output=listings.format_service_status(shell, world.plan.service_name(request.resource), runs=runs)
        )

    dependents = [name for name in request.dependents if _is_running(world, node, name)]
    if dependents and not request.force and _is_running(world, node, request.resource):
        return ClusterResponse(Win32.DEPENDENT_SERVICES_RUNNING)
    if request.force:
        for dependent in dependents:
            if (refused := _stop_by_hand(world, node, dependent)).error is not None:
                return refused

    # A restart is a stop and then a start.
    response = ClusterResponse()
    if request.verb is not ServiceVerb.START:
        response = _stop_by_hand(world, node, request.resource)
    ignored_errors = _ALREADY_IN_STATE if shell is Shell.POWERSHELL else ()
    if request.verb is not ServiceVerb.STOP and response.error in (None, *ignored_errors):
        response = _start_by_hand(world, node, request.resource)
        if response.error is None:
            for dependent in dependents:
                _start_by_hand(world, node, dependent)

    if shell is not Shell.POWERSHELL:
        return response
    return ClusterResponse(None if response.error in ignored_errors else response.error)


def _start_by_hand(world: World, node: str, name: str) -> ClusterResponse:
    if _is_running(world, node, name):
        return ClusterResponse(Win32.SERVICE_ALREADY_RUNNING)
    if name in world.plan.replica_services:
        if check_service_disabled(name, world.registry_root(node)):
            return ClusterResponse(Win32.SERVICE_DISABLED)
        world.processes.by_hand -= {(node, name)}  # a replica's service runs by default, so it is listed while stopped
        return ClusterResponse(output=format_net_message(name, True))
    world.processes.by_hand |= {(node, name)}
    started = world.emit(events.ProcessStarted, node, resource=name)
    if processes.refuse_disabled(world, node, name, (started,)) is not None:
        return ClusterResponse(Win32.SERVICE_DISABLED)
    is_blocked = processes.refuse_blocked_start(world, node, name, (started,))
    if is_blocked or processes.read_keys_at_start(world, node, name, (started,)) is not None:
        return ClusterResponse(Win32.PROCESS_ABORTED)
    is_missing = ProcessGone(name).holds(world.cluster) and world.cluster.owner(name) == node
    hangs_again = processes.needs_reboot(world, name) and processes.is_hung(world, node, name)
    if is_missing and is_unmonitored(world.plan, name) and not hangs_again:  # it has stayed Online, and serves again
        world.processes.by_hand -= {(node, name)}
        processes.forget_hang(world, node, name)
        world.change_resource(name, process=True)
        world.emit(events.ResourceState, node, (started,), resource=name, state=State.ONLINE)
    service = world.plan.service_name(name)
    return ClusterResponse(output=f"The {service} service is starting.\n{format_net_message(service, True)}")


def _stop_by_hand(world: World, node: str, name: str) -> ClusterResponse:
    if not _is_running(world, node, name):
        # At another phase of the health poll, the cluster has restarted it by now, and this stop is a second failure.
        if ProcessGone(name).holds(world.cluster):
            world.ledger.learn(has_open_timing=True)
        return ClusterResponse(Win32.SERVICE_NOT_ACTIVE)
    if name in world.plan.replica_services:
        world.processes.by_hand |= {(node, name)}
        return ClusterResponse(output=format_net_message(name, False))
    if processes.is_hosted(world, node, name) and world.cluster.resources[name].hung:
        return ClusterResponse(Win32.SERVICE_REQUEST_TIMEOUT)
    processes.end_process(world, node, name, (), "stopped")
    vary_next_poll(world, name)
    service = world.plan.service_name(name)
    return ClusterResponse(output=f"The {service} service is stopping.\n{format_net_message(service, False)}")


def _is_running(world: World, node: str, name: str) -> bool:
    """Unlike `processes.is_running`, this includes a hung process."""
    return processes.is_hosted(world, node, name) or processes.is_running(world, node, name)
