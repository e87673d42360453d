"""A command that is typed: where, whether it is over or goes on, and what it says when it ends.

What it does is in `failsim.driver.execution.registry_commands` and `failsim.driver.execution.cluster_commands`. A command is judged
against the state at that instant: what it cannot do is answered with the documented error and leaves no trace but the
writes that it intended. Those that wait are concluded later.

Sources: facts 118-126; where an error's number is not documented it is marked as assumed there.
"""

from __future__ import annotations

from typing import Any

from msgspec import Struct

from failsim.checkpoint.effects import Op
from failsim.cluster.conditions import Condition
from failsim.cluster.state import State
from failsim.commands.requests import FOREVER, Command, NodeVerb, OnGroup, OnNode, OnResource, Shell
from failsim.commands.side_effects import only_reads
from failsim.driver.core.flights import Running
from failsim.driver.core.outcomes import Edit
from failsim.driver.core.recorder import error_code
from failsim.driver.core.world import AwaitReply, World
from failsim.driver.execution import listings
from failsim.driver.handlers.updates import record
from failsim.history import events
from failsim.history.events import OPERATOR
from failsim.registry import Win32
from failsim.scenario.model import App, Do


class Asked(Struct, frozen=True):
    """What a typed command came to. `command` is the id of its event.

    `edits`: writes still to be made on `node`, after the first. `update`: the global update that it has sent; it goes
    on when that is over. `wait` None: it has returned; else it waits for `condition`, not beyond the time `until`, and
    for `replies` of the operations that it started.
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
    request: Any = None

    def await_replies(self) -> Op[None]:
        """Wait for every operation that the command started."""
        for reply in self.replies:
            yield AwaitReply(reply)


def node_for(world: World, act: Do | App, command: Command) -> str:
    """The node on which a command is typed: by the step, else the first that can take it."""
    if isinstance(act, App):
        return owner_of(world, act.resource)
    if act.node is not None:
        return act.node
    members = world.cluster.active()
    if command.shell is Shell.REG or not members:
        return world.plan.nodes[0]
    return members[0]


def owner_of(world: World, resource: str) -> str:
    """The node that owns the resource's group; of one that was deleted, the first node listed."""
    return world.cluster.owner(resource) if resource in world.cluster.resources else world.plan.nodes[0]


def no_cluster(world: World, node: str) -> Win32 | None:
    """Why cluster.exe on this node reaches no cluster, if it does not."""
    if world.cluster.nodes[node].frozen:
        return Win32.TIMEOUT
    if not world.cluster.nodes[node].system:
        return Win32.RPC_S_SERVER_UNAVAILABLE
    if not world.cluster.is_up(node):
        return Win32.EPT_S_NOT_REGISTERED
    return None if world.cluster.reaches_quorum(node) else Win32.CLUSTER_NODE_UNREACHABLE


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
    """Record a command of this step and what it says at once; if it failed, the writes that it intended as well.

    Answers the id of the command's event.
    """
    playing = world.scripts.get(index)
    if playing is not None:
        playing.told(status, error, output)
    label = world.steps[index].label or (None if playing is None else playing.label)
    # What somebody else types (`may:`) has no label.
    of_procedure = label is not None and world.recorder.ledger.begin.expect.changes is not None
    number = world.emit(
        events.Command,
        node,
        text=command.text,
        by=by,
        step=index + 1,
        label=label,
        status=status,
        error=None if error is None else error_code(error),
        output=output,
        is_change=of_procedure and not only_reads(command),
    )
    if error is not None:
        for edit in edits:
            record(world, node, edit, number, rejected=True)
    return number


def conclude(world: World, running: Running, asked: Asked, in_time: bool) -> None:
    """A command that waited has ended: what it says now, and its exit status."""
    errors = [world.replies.pop(reply) for reply in asked.replies]
    error = next((each for each in errors if each is not None), None)
    if not in_time:
        error = Win32.IO_PENDING
    elif error is None and asked.wanted is not None:
        assert asked.resource is not None
        reached = world.cluster.state_of(asked.resource) is asked.wanted
        error = None if reached else Win32.RESOURCE_FAILED
    elif error is None and not _has_started(world, asked):
        error = Win32.PROCESS_ABORTED  # it could neither join nor form, or is in quarantine (the number is assumed)
    output = _concluded(world, asked) if error is None else complaint(asked.shell, error)
    _complete(world, running, asked.command, asked.node, asked.shell, error, output)


def refuse(world: World, running: Running, command: int, shell: Shell, error: Win32) -> None:
    """A command that was accepted comes to nothing after all: what it says now, and its exit status."""
    node = world.recorder.typed_on[command]
    _complete(world, running, command, node, shell, error, complaint(shell, error))


def _complete(
    world: World, running: Running, command: int, node: str, shell: Shell, error: Win32 | None, output: str
) -> None:
    """Record how a command ends, and tell the script that typed it, if one did."""
    status = 0 if error is None else status_of(shell, error)
    code = None if error is None else error_code(error)
    world.report(running, events.Completed, node, command=command, status=status, error=code, output=output)
    playing = world.scripts.get(getattr(running.operation, "index", -1))
    if playing is not None:
        playing.told(status, error, output)


def status_of(shell: Shell, error: Win32) -> int:
    # cluster.exe's exit status is the Win32 code (assumed: fact 122); a cmdlet that throws leaves 1; net 2.
    # That of sc.exe is the Win32 code as well.
    return {Shell.CLUSTER: error.value, Shell.SC: error.value, Shell.NET: 2}.get(shell, 1)


def complaint(shell: Shell, error: Win32) -> str:
    if shell is Shell.CLUSTER:
        return f"System error {error.value} has occurred.\n{error.text}"
    return error.text


def _has_started(world: World, asked: Asked) -> bool:
    """Whether the cluster service that the command started, if it did, is up."""
    match asked.request:
        case OnNode(verb=NodeVerb.START, node=node):
            return world.cluster.is_up(node or asked.node)
    return True


def _concluded(world: World, asked: Asked) -> str:
    """What a command says when what it waited for has come to pass."""
    match asked.request:
        case OnNode() if asked.shell is Shell.NET:
            return net_word(CLUSTER_SERVICE, asked.request.verb is NodeVerb.START)
        case OnResource() | OnGroup() as request:
            return listings.settled(world.cluster, asked.shell, request)
    return ""


CLUSTER_SERVICE = "Cluster Service"
"""The cluster service by the name that `net` shows."""


def net_word(service: str, started: bool) -> str:
    """What `net start` and `net stop` say in the end (general knowledge: assumed)."""
    return f"The {service} service was {'started' if started else 'stopped'} successfully."
