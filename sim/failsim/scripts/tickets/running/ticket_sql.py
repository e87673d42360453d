"""Execution of one step that a ticket makes in SQL Server Configuration Manager or SSMS.

Sources:  "Configure server startup options" (the other node gets a change only by a failover).
Assumed:  Configuration Manager writes the registry of the node on which it runs, and SSMS writes through the engine.
          Both stop and start a clustered instance through the cluster, and a restart also restarts a running Agent.
"""

from __future__ import annotations

from copy import copy

from failsim.commands.arguments import show
from failsim.commands.requests import FOREVER, Command, OnResource, OnService, ResourceVerb, ServiceVerb, Shell
from failsim.history.account import Entry, Location, Status
from failsim.scenario import script_protocol as protocol
from failsim.scenario.script_protocol import Answer, ScriptMachine, ShellRequest
from failsim.scripts import sql_routes
from failsim.scripts.environment import ScriptEnvironment
from failsim.scripts.sql_routes import ConnectError, Connection
from failsim.scripts.tickets.items import ParameterEdit, ServiceControl, SqlStep
from failsim.sql_server.display_names import SqlTool
from failsim.sql_server.instance import split_server_name
from failsim.sql_server.settings import SettingEdit, startup_parameter, startup_parameters
from failsim.sql_server.unknown_parameters import add_entries, describe_removal
from failsim.windows.filesystem import FileSystem


class SqlStepRunner:
    """The running step. `queue`: its remaining requests; None before it has looked at the cluster."""

    def __init__(self, step: SqlStep, text: str, surroundings: ScriptEnvironment) -> None:
        """`text`: the step's description, after one line break for each line above it."""
        self.step = step
        self.text = text.strip()
        self.reached = text.count("\n") + 1
        self.node = surroundings.node
        self.disks = FileSystem(surroundings.names.nodes)
        self.queue: tuple[ShellRequest, ...] | None = None

    def follow(self, before: ScriptMachine) -> None:
        """Inherit nothing: the parser has already tracked what is selected."""

    def copy(self) -> SqlStepRunner:
        return copy(self)

    def key(self) -> object:
        return None if self.queue is None else tuple(map(repr, self.queue))

    def resume(self, answer: Answer | None) -> ShellRequest:
        if self.queue is None:
            if answer is None or answer.view is None:
                return protocol.Inspect()
            try:
                self.queue = self._plan_requests(answer.view)
            except ConnectError as error:
                why = error.reason
                self.queue = (protocol.Skipped(self.reached, self.text, why, remedy=why.remedy, code=why.code),)
        if not self.queue:
            return protocol.ScriptEnd(accounted=True)
        first = self.queue[0]
        self.queue = self.queue[1:]
        return first

    def _plan_requests(self, view: protocol.ClusterView) -> tuple[ShellRequest, ...]:
        action = self.step.action
        connection = self._connect(view)
        if isinstance(action, ServiceControl):
            commands = _control_service(action, connection, view, self.text)
        else:
            edits = _parameter_edits(action, connection) if isinstance(action, ParameterEdit) else (action,)
            commands = connection.commands(edits, self.text)
        if not commands:
            why = f"this changes nothing on {connection.node}, according to the cluster file"
            return (protocol.Note(Entry(Status.NOT_REACHED, Location(self.reached), self.text, why)),)
        return tuple(protocol.Execute(command, f"line {self.reached}", connection.node) for command in commands)

    def _connect(self, view: protocol.ClusterView) -> Connection:
        """Return the connection to the instance that the step changes. Raises ConnectError."""
        step = self.step
        instances = sql_routes.list_instances(view, self.node)
        through_engine = step.tool is SqlTool.SSMS and not isinstance(step.action, ServiceControl)
        has_replicas = any(instance.availability_group for instance in instances)

        name = step.instance
        if step.server:
            host, name = split_server_name(step.server)
            if through_engine and ("\\" in step.server or has_replicas):
                return sql_routes.connect_engine(view, step.server, self.node)
            if step.tool is SqlTool.SSMS and has_replicas:
                return sql_routes.connect_computer(view, host, name, self.node)
            if "\\" not in step.server:
                on_host = (instance.name for instance in instances if instance.network_name.lower() == host.lower())
                name = next(on_host, name)

        if not name and not instances:
            remedy = sql_routes.suggest_instance(view, "add it under 'sql_server:'")
            raise ConnectError("the cluster file has no SQL Server instance", remedy)
        if not name and len(instances) > 1:
            remedy = f"name it in this step, as in 'SQL Server ({instances[0].name})'"
            raise ConnectError("the ticket does not say which instance this step changes", remedy)

        local = sql_routes.connect_computer(view, self.node, name or instances[0].name, self.node)
        node = self.node if local.instance.availability_group else None
        return sql_routes.connect_running(view, local.instance, node) if through_engine else local


def _parameter_edits(edit: ParameterEdit, connection: Connection) -> tuple[SettingEdit, ...]:
    """Return the registry edits that add, replace or remove a startup parameter. Raises ConnectError."""
    current = connection.startup_parameters()
    if not edit.old:  # one that this node has already is written again, because the checkpoint may lack it
        return (startup_parameter([*current, edit.new].index(edit.new)).edit(edit.new),)

    if edit.old in ("-d", "-e", "-l"):  # a file parameter, whatever its path
        matching = [parameter for parameter in current if parameter.startswith(edit.old)]
    else:
        matching = [parameter for parameter in current if parameter.lower() == edit.old.lower()]
    if not matching and connection.has_more_parameters:
        return add_entries(connection.parameters, filter(None, (describe_removal(edit.old), edit.new)))
    if not matching:
        why = f"the cluster file has no startup parameter {show(edit.old)} on {connection.node}"
        raise ConnectError(why, "list the instance's current startup parameters under 'registry:'")

    replaced = (edit.new if parameter in matching else parameter for parameter in current)
    return startup_parameters(current, list(filter(None, replaced)))


def _control_service(
    action: ServiceControl, connection: Connection, view: protocol.ClusterView, text: str
) -> list[Command]:
    """Return the commands that stop, start or restart the engine or the Agent. Raises ConnectError."""
    instance = connection.instance
    resource = instance.agent if action.agent else instance.resource
    if not resource:
        raise ConnectError("the cluster file has no SQL Server Agent resource", "add it to the instance's group")

    if instance.availability_group:
        dependents = () if action.agent or action.verb == "start" else (instance.agent,)
        return [Command(text, Shell.POWERSHELL, OnService(resource, ServiceVerb(action.verb), None, dependents, True))]

    steps = []
    if action.verb != "start":
        steps.append((ResourceVerb.OFFLINE, resource))
    if action.verb != "stop":
        steps.append((ResourceVerb.ONLINE, resource))
    if action.verb == "restart" and not action.agent and view.running.get(instance.agent):
        steps.append((ResourceVerb.ONLINE, instance.agent))
    return [Command(text, Shell.POWERSHELL, OnResource(verb, name, FOREVER)) for verb, name in steps]
