"""The two routes by which a tool reaches the settings of a SQL Server instance.

Through the engine (T-SQL, SSMS, SMO `Server`), the write is made on the node where the engine runs. To a computer
(Configuration Manager, WMI, SMO `ManagedComputer`), it is made on the node that is named, active or not.

Sources:  "Configure server startup options"; dbatools pull requests 10613 and 10614, which show that the network name
          leads to the owner node and that a clustered instance does not answer to a node's name.
Assumed:  the engine's own process writes the registry. Tools that name a computer do not check that it is the owner.
"""

from collections.abc import Callable, Iterable

from failsim.commands.arguments import show
from failsim.commands.lookups import note_lookup
from failsim.commands.reasons import CORRECT_NAME
from failsim.commands.requests import Command, DeleteValue, Request, SetValue, Shell, Target
from failsim.declarations.resource_types import ResourceType
from failsim.history.account import REJECTED, UNKNOWN_VALUE
from failsim.json_types import Frozen
from failsim.registry import EMPTY, KeyPath, KeyTree, Value, as_typed
from failsim.registry.masks import explain_placeholder
from failsim.scenario.script_protocol import ClusterView
from failsim.sql_server import settings, unknown_parameters
from failsim.sql_server.instance import DEFAULT_INSTANCE, INSTANCE_NAMES, SqlInstance, split_server_name
from failsim.sql_server.placement import list_installed
from failsim.sql_server.settings import Setting, SettingEdit, startup_parameter
from failsim.syntax.reason import Reason
from failsim.windows.filesystem import FileSystem
from failsim.windows.known_keys import RUNNING_CASE

UNKNOWN_INSTANCE, UNKNOWN_COMPUTER, NOT_CONNECTED = "unknown-instance", "unknown-computer", "not-connected"
"""Reason codes. The cluster file lacks the instance or the computer; or both exist, but the connection fails."""


class ConnectError(Exception):
    """The instance cannot be reached or read. It takes a complete `Reason`, or the arguments of one."""

    def __init__(self, reason: str, remedy: str = "", code: str = "") -> None:
        if remedy or code or not isinstance(reason, Reason):
            reason = Reason(reason, remedy, code)
        super().__init__(reason)
        self.reason = reason

    @property
    def is_real(self) -> bool:
        """Whether the real tool fails too. Otherwise only the cluster file is incomplete."""
        return self.reason.code in (NOT_CONNECTED, REJECTED)


class Connection(Frozen):
    """An instance as one node has it now. `registry`: that node's HKEY_LOCAL_MACHINE. `check_read`: the view's."""

    instance: SqlInstance
    node: str
    registry: KeyTree
    check_read: Callable[[KeyPath], None]

    @property
    def root(self) -> KeyTree:
        return self.registry.at(self.instance.root) or EMPTY

    @property
    def parameters(self) -> KeyTree:
        """The key of the startup parameters."""
        return self.registry.at(self._key(startup_parameter(0))) or EMPTY

    @property
    def has_more_parameters(self) -> bool:
        """Whether the instance may have other startup parameters than `startup_parameters` returns."""
        case = RUNNING_CASE.get()
        key = self._key(startup_parameter(0))
        is_open = case is not None and case.known_registry(self.node).is_open(key)
        return is_open or unknown_parameters.has_unknown_entries(self.parameters)

    def may_have(self, setting: Setting) -> bool:
        """Whether the real instance may have a value for a setting that the simulated one lacks."""
        case = RUNNING_CASE.get()
        return case is not None and case.known_registry(self.node).has_more(self._key(setting), setting.value)

    def read(self, setting: Setting) -> Value | None:
        """Return a setting's value; None if the cluster file has none. Raises ConnectError if it is masked."""
        value = setting.read(self.root)
        if value is not None and (placeholder := value.placeholder()):
            raise ConnectError(explain_placeholder(setting.value, placeholder))
        return value

    def startup_parameters(self) -> list[str]:
        """They may contain placeholders. Raises ConnectError if the cluster file does not give them."""
        parameters = settings.read_startup_parameters(self.root)
        for number in range(len(parameters)):
            self.read(startup_parameter(number))  # raises if the value is masked
        if not parameters:
            key = as_typed(self._key(startup_parameter(0)))
            remedy = f"list {key} and its values under 'registry:' in the cluster file"
            raise ConnectError("depends on the startup parameters, which are unknown", remedy, UNKNOWN_VALUE)
        return parameters

    def commands(self, edits: Iterable[SettingEdit], text: str, shell: Shell = Shell.POWERSHELL) -> list[Command]:
        """Return the commands to execute on `node`. `text`: the command as the user wrote it."""
        result = []
        for edit in edits:
            target = Target(self._key(edit.setting))
            name = edit.setting.value
            request: Request = DeleteValue(target, name) if edit.value is None else SetValue(target, name, edit.value)
            # A value that cannot exist needs no deletion.
            if edit.value is not None or edit.setting.read(self.root) is not None or self.may_have(edit.setting):
                result.append(Command(text, shell, request))
        return result

    def _key(self, setting: Setting) -> KeyPath:
        return self.instance.root.descend(setting.key.split("\\"))


def list_instances(view: ClusterView, node: str) -> tuple[SqlInstance, ...]:
    """Return the instances that exist on the node."""
    return list_installed(view.plan, view.registries[node], node)


def list_hosts(view: ClusterView, instance: SqlInstance) -> list[str]:
    """Return the nodes on which the instance exists."""
    return [
        node for node in view.plan.nodes if instance.resource in (sql.resource for sql in list_instances(view, node))
    ]


def find_computer(view: ClusterView, name: str, here: str) -> str:
    """Return the node that a computer name leads to from the node `here`. Raises ConnectError."""
    node = FileSystem(view.plan.nodes, {}, view.network_names).machine(name or ".", here)
    if node is not None and node in view.reachable[here]:
        return node
    if node is not None:
        raise ConnectError(f"{node} is unreachable", "start that node first", NOT_CONNECTED)
    if any(_is_same_host(name, network_name) for network_name in view.plan.network_names):
        why = f"{show(name)} is unreachable because its Network Name resource is not online"
        raise ConnectError(why, "bring that resource online first", NOT_CONNECTED)
    why = Reason.of("unknown-name.computer", name=name, shown=show(name))
    raise ConnectError(why, CORRECT_NAME, UNKNOWN_COMPUTER)


def connect_computer(view: ClusterView, computer: str, instance: str, here: str) -> Connection:
    """Reach an instance's settings on a named computer, from the node `here`. Raises ConnectError."""
    node = find_computer(view, computer, here)
    return Connection(_find_instance(view, node, instance, computer), node, view.registries[node], view.check_read)


def connect_engine(view: ClusterView, server: str, here: str) -> Connection:
    r"""Connect to the engine of `HOST\INSTANCE` from the node `here`. Raises ConnectError."""
    note_lookup("server", server)
    host, name = split_server_name(server)
    node = find_computer(view, host, here)
    for listener, resource in view.plan.network_names.items():  # a listener leads to the primary replica's instance
        engines = view.plan.clustered_replicas.get(view.plan.resources[resource].group, ())
        for sql in list_instances(view, node) if engines and _is_same_host(host, listener) else ():
            is_named = name.upper() in ("", DEFAULT_INSTANCE, sql.name.upper())
            if is_named and sql.resource in engines and node in view.running[sql.resource]:
                return connect_running(view, sql, node)

    instance = _find_instance(view, node, name, host)
    if instance.network_name and not instance.availability_group and not _is_same_host(host, instance.network_name):
        why = (
            f"cannot connect to {show(server)}: "
            "a clustered SQL Server instance accepts connections only through its network name"
        )
        raise ConnectError(why, f"connect to {instance.server_name} instead", REJECTED)
    return connect_running(view, instance, node)


def connect_running(view: ClusterView, instance: SqlInstance, node: str | None = None) -> Connection:
    """Connect to an instance's engine on this node, or wherever it runs. Raises ConnectError."""
    if instance.availability_group and node is None:
        node = view.owners[instance.group]
    running = [host for host in view.running.get(instance.resource, ()) if node in (None, host)]
    if not running:
        why = f"cannot connect to the instance {instance.name}, because it is not running"
        step = f"start it on {node}" if instance.availability_group else f"bring {show(instance.resource)} online"
        raise ConnectError(why, f"{step} first", NOT_CONNECTED)
    return Connection(_require_id(instance), running[0], view.registries[running[0]], view.check_read)


def _is_same_host(one: str, other: str) -> bool:
    return one.partition(".")[0].lower() == other.lower()


def _find_instance(view: ClusterView, node: str, name: str, host: str) -> SqlInstance:
    """Find an instance by name, or without one by its network name."""
    note_lookup("instance", name)
    instances = list_instances(view, node)
    for instance in instances:
        if instance.name.lower() == name.lower() if name else _is_same_host(host, instance.network_name):
            return _require_id(instance)

    # With one replica and nothing else on the node, a port, such as the listener's, selects the instance.
    if len(instances) == 1 and (replica := instances[0]).availability_group:
        names_listener = name == DEFAULT_INSTANCE and _is_same_host(host, replica.network_name)
        if not name or names_listener:
            return _require_id(replica)

    others = f"; it has {', '.join(instance.name for instance in instances)}" if instances else ""
    if any(sql.name.lower() == name.lower() for each in view.plan.nodes for sql in list_instances(view, each)):
        remedy = f"name an instance that {node} has, or correct the possible owners and replicas in the cluster file"
        raise ConnectError(f"{node} has no SQL Server instance {show(name)}{others}", remedy, REJECTED)
    why = f"the cluster file has no SQL Server instance {show(name) if name else f'at {show(host)}'}{others}"
    raise ConnectError(why, suggest_instance(view), UNKNOWN_INSTANCE)


def suggest_instance(
    view: ClusterView, otherwise: str = "correct the name, or add the instance under 'sql_server:'"
) -> str:
    """Return the fix for an instance that the cluster file lacks."""
    for name, resource in view.plan.resources.items():
        if resource.type is ResourceType.SQL_SERVER_AVAILABILITY_GROUP and not view.plan.replica_services:
            entry = f"sql_server: {{version: YEAR, instance: NAME, availability_group: {name}}}"
            return f"describe the replicas of the availability group in the cluster file, with '{entry}'"
    return otherwise


def _require_id(instance: SqlInstance) -> SqlInstance:
    if not instance.id:
        remedy = f"describe the instance with 'sql_server:', or list {as_typed(INSTANCE_NAMES)} under 'registry:'"
        raise ConnectError(f"the registry key of the instance {instance.name} is unknown", remedy)
    return instance
