"""Shared handling of commands: the node they run on, their events, and their final output and exit code.

`registry_commands` and `cluster_commands` check a command against the state at the instant it is issued. A rejected
command gets the documented error and leaves only a record of its intended writes. Commands that wait conclude later.

Sources:  facts 118-126. Undocumented error codes are marked as assumed there.
"""

from failsim.checkpoint.effects import Op
from failsim.cluster.conditions import AllHosted, Condition
from failsim.cluster.state import Mode, State
from failsim.commands.requests import FOREVER, Command, GroupVerb, NodeVerb, OnGroup, OnNode, OnResource, Request, Shell
from failsim.commands.side_effects import is_read_only
from failsim.driver.core.outcomes import Edit
from failsim.driver.core.pending_effects import RunningOperation
from failsim.driver.core.recorder import to_history_error
from failsim.driver.core.world import AwaitReply, World
from failsim.driver.execution import listings
from failsim.driver.handlers.authors import take_reads
from failsim.driver.handlers.global_updates import record_write
from failsim.driver.handlers.start_failures import is_assumed_to_fail
from failsim.history import events
from failsim.history.account import Entry, Location, Status
from failsim.history.events import OPERATOR
from failsim.json_types import Frozen
from failsim.registry import Win32
from failsim.scenario.model import App, Do


class IssuedCommand(Frozen):
    """An issued command and its remaining work. `command` is the id of its event.

    `edits`: the writes still to be made on `node`. `update`: the ticket of a global update that it waits for.
    `wait`: None if it has returned. Otherwise it waits for `condition`, up to the time `until`, and for the `replies`
    of the operations that it started.
    """

    command: int
    node: str
    edits: tuple[Edit, ...] = ()
    update: int | None = None
    wait: int | None = None
    until: int = FOREVER
    condition: Condition | None = None
    replies: tuple[int, ...] = ()
    resource: str | None = None
    wanted: State | None = None
    shell: Shell = Shell.REG
    request: Request | None = None
    destination: str | None = None
    caller: str | None = None  # the machine that runs the command, if it edits the registry of another

    def await_replies(self) -> Op[None]:
        """Wait for every operation that the command started."""
        for reply in self.replies:
            yield AwaitReply(reply)


def choose_command_node(world: World, act: Do | App, command: Command) -> str:
    """Return the node on which a command runs: the step's node, or else the first suitable one."""
    if isinstance(act, App):
        return get_resource_owner(world, act.resource)
    if act.node is not None:
        return act.node
    members = world.cluster.active()
    if command.shell is Shell.REG or not members:
        return world.plan.nodes[0]
    match command.request:
        case OnNode(verb=NodeVerb.START | NodeVerb.STOP, node=str(node)) if not world.reaches(members[0], node):
            return node
    return members[0]


def get_resource_owner(world: World, resource: str) -> str:
    """Return the resource's owner node, or the first node if the resource was deleted."""
    return world.cluster.owner(resource) if resource in world.cluster.resources else world.plan.nodes[0]


def check_machines(world: World, *nodes: str) -> Win32 | None:
    """Return the error if one of the nodes is frozen or has no power."""
    if any(world.cluster.nodes[node].frozen for node in nodes):
        return Win32.TIMEOUT
    return None if all(map(world.has_power, nodes)) else Win32.RPC_S_SERVER_UNAVAILABLE


def check_remote_registry(world: World, caller: str, node: str) -> Win32 | None:
    """Return the error if the node is down, frozen or unreachable from `caller`."""
    if not (world.has_power(node) and world.reaches(caller, node)):
        return Win32.BAD_NETPATH
    return Win32.TIMEOUT if node in world.cluster.nodes and world.cluster.nodes[node].frozen else None


def check_remote_call(world: World, here: str, node: str) -> Win32 | None:
    """Return the error if a command on `here` cannot control a service on `node`."""
    is_reached = node == here or world.reaches(here, node)
    return check_machines(world, here, node) or (None if is_reached else Win32.RPC_S_SERVER_UNAVAILABLE)


def doubt_remote_command(
    world: World, index: int, caller: str, node: str, text: str, location: Location
) -> Entry | None:
    """Return an unresolved entry if PowerShell remoting would have to cross a network fault."""
    if node in world.plan.nodes and node != caller and not world.reaches(caller, node):
        why = f"a network fault separates {caller} from {node}, so this remote command may fail"
        remedy = f"run it in a step with 'on: {node}'"
        return Entry(Status.UNRESOLVED, location, text, why, remedy, index + 1)
    return None


def check_connection(world: World, node: str) -> Win32 | None:
    """Return the error if cluster.exe on this node cannot reach the cluster."""
    if error := check_machines(world, node):
        return error
    if not world.cluster.is_up(node):
        return Win32.EPT_S_NOT_REGISTERED
    is_split = world.cluster.nodes[node].mode is Mode.SPLIT
    return None if world.cluster.reaches_quorum(node) and not is_split else Win32.CLUSTER_NODE_UNREACHABLE


def record_command(
    world: World,
    index: int,
    command: Command,
    node: str,
    *,
    by: str = OPERATOR,
    status: int,
    error: Win32 | None,
    output: str,
    edits: tuple[Edit, ...],
) -> int:
    """Record a command and its immediate output, and its intended writes if it failed. Return the event id."""
    script = world.scripts.get(index)
    if script is not None:
        script.record_result(status, error, output)
    label = world.steps[index].label or (None if script is None else script.label)

    repeat = world.steps[index].repeat
    repetition, _ = world.rounds.get(index, (repeat, 0))  # the last repetition has no entry
    # Commands from `may:` have no label.
    of_procedure = label is not None and world.recorder.ledger.begin.expect.changes is not None
    act = world.steps[index].act
    reread = isinstance(act, App) and act.reread
    if script is not None and script.seen and node == script.node:
        reread = take_reads(world, script, [events.cell(e.key, e.name) for e in edits if e.name is not None])
    number = world.emit(
        events.Command,
        node,
        text=command.text,
        by=by,
        step=index + 1,
        label=label,
        status=status,
        error=None if error is None else to_history_error(error),
        output=output,
        is_change=of_procedure and not is_read_only(command),
        repetition=repetition if repeat > 1 else 0,
        reread=reread,
    )
    if error is not None:
        for edit in edits:
            record_write(world, node, edit, number, rejected=True)
    return number


def conclude_command(world: World, running: RunningOperation, asked: IssuedCommand, in_time: bool) -> None:
    """Record the final output and exit code of a command that waited."""
    replies = [world.replies.pop(reply) for reply in asked.replies]
    error = next((reply for reply in replies if reply is not None), None)
    if not in_time:
        error = Win32.IO_PENDING
    elif error is None and asked.wanted is not None:
        assert asked.resource is not None
        reached = world.cluster.state_of(asked.resource) is asked.wanted
        error = None if reached else Win32.RESOURCE_FAILED
    elif error is None and not _has_started(world, asked):
        error = Win32.PROCESS_ABORTED  # it could neither join nor form, or is quarantined (error code assumed)
    elif error is None and _has_failed_start(world, asked):
        error = Win32.RESOURCE_FAILED
    elif error is None and _has_failed_move(world, asked):
        error = Win32.HOST_NODE_NOT_AVAILABLE  # fact 192; the error code is assumed
    elif error is None and _has_lost_node(world, running, asked):
        error = Win32.RPC_S_SERVER_UNAVAILABLE

    output = _format_final_output(world, asked) if error is None else format_error_output(asked.shell, error)
    _complete(world, running, asked.command, asked.node, asked.shell, error, output)


def fail_command(world: World, running: RunningOperation, command: int, shell: Shell, error: Win32) -> None:
    """Record that an accepted command failed later."""
    node = world.recorder.typed_on[command]
    _complete(world, running, command, node, shell, error, format_error_output(shell, error))


def _complete(
    world: World, running: RunningOperation, command: int, node: str, shell: Shell, error: Win32 | None, output: str
) -> None:
    """Record the command's result, and pass it to the script that issued it, if any."""
    status = 0 if error is None else exit_code_for(shell, error)
    code = None if error is None else to_history_error(error)
    world.report(running, events.Completed, node, command=command, status=status, error=code, output=output)
    script = world.scripts.get(getattr(running.operation, "index", -1))
    if script is not None:
        script.record_result(status, error, output)


def exit_code_for(shell: Shell, error: Win32) -> int:
    # cluster.exe (assumed: fact 122) and sc.exe exit with the Win32 code, net with 2, a failing cmdlet with 1.
    return {Shell.CLUSTER: error.value, Shell.SC: error.value, Shell.NET: 2}.get(shell, 1)


def format_error_output(shell: Shell, error: Win32) -> str:
    if shell is Shell.CLUSTER:
        return f"System error {error.value} has occurred.\n{error.text}"
    return error.text


def _has_lost_node(world: World, running: RunningOperation, asked: IssuedCommand) -> bool:
    """Whether the node that the step names has lost power. A command for a node may itself have shut it down."""
    act = world.steps[getattr(running.operation, "index", -1)].act
    is_named = getattr(act, "node", None) == asked.node
    return is_named and not isinstance(asked.request, OnNode) and not world.has_power(asked.node)


def _has_started(world: World, asked: IssuedCommand) -> bool:
    """Return False if the command was to start a Cluster service that is not up."""
    match asked.request:
        case OnNode(verb=NodeVerb.START, node=node):
            return world.cluster.is_up(node or asked.node)
    return True


def _has_failed_start(world: World, asked: IssuedCommand) -> bool:
    """Whether the command was to start or move a group, and a resource of it has failed.

    Assumed: the cmdlets report every such failure, and cluster.exe only one that the case assumes.
    """
    match asked.request:
        case OnGroup(verb=GroupVerb.ONLINE | GroupVerb.MOVE, group=str(group)) if group in world.plan.groups:
            failed = (
                resource
                for resource in world.plan.groups[group].resources
                if asked.shell is Shell.POWERSHELL or is_assumed_to_fail(world, resource)
            )
            return any(
                world.cluster.state_of(resource) is State.FAILED and not world.cluster.is_spare(resource)
                for resource in failed
            )
    return False


def _has_failed_move(world: World, asked: IssuedCommand) -> bool:
    """Whether a drained node still owns a group, or a moved group is not at its destination (assumed to fail too)."""
    match asked.request, asked.condition:
        case OnGroup(group=str(name)), _ if name in world.cluster.groups:
            return asked.destination not in (None, world.cluster.groups[name].owner)
        case OnNode(verb=NodeVerb.DRAIN, node=node), AllHosted(groups=groups):
            owners = (state.owner for group, state in world.cluster.groups.items() if group in groups)
            return (node or asked.node) in owners
    return False


def _format_final_output(world: World, asked: IssuedCommand) -> str:
    """Return the output of a command whose wait succeeded."""
    match asked.request:
        case OnNode() if asked.shell is Shell.NET:
            return format_net_message(CLUSTER_SERVICE, asked.request.verb is NodeVerb.START)
        case OnResource() | OnGroup() as request:
            return listings.format_final_status(world.cluster, asked.shell, request)
    return ""


CLUSTER_SERVICE = "Cluster Service"
"""The display name that `net` prints."""


def format_net_message(service: str, started: bool) -> str:
    """Return the final message of `net start` or `net stop` (general knowledge: assumed)."""
    return f"The {service} service was {'started' if started else 'stopped'} successfully."
