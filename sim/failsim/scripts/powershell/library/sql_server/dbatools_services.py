"""The service commands of dbatools. They control the services of the computer named, bypassing the cluster.

A service that is stopped counts as stopped successfully, so a restart on a passive node starts SQL Server there.
A service that cannot be controlled causes only a warning.

Sources:  the source of dbatools 2.8.3.
"""

from failsim.commands.lookups import note_lookup
from failsim.commands.requests import Command, OnService, ServiceVerb, Shell
from failsim.scenario.script_protocol import Execute, Inspect
from failsim.scripts.powershell.library.analysis import pipeline_coverage
from failsim.scripts.powershell.library.declared import Phase, Take, declare
from failsim.scripts.powershell.library.external import unknown_output
from failsim.scripts.powershell.library.requests import format_label
from failsim.scripts.powershell.library.services import is_piped_only_to
from failsim.scripts.powershell.library.sql_server import dbatools_common
from failsim.scripts.powershell.library.sql_server.dbatools_common import choose, list_servers, report_failure
from failsim.scripts.powershell.library.sql_server.session import current_view, inspect
from failsim.scripts.powershell.runtime.binding import cmdlet
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import NOTHING, PSObject, PSValue, Unknown, unroll
from failsim.scripts.sql_routes import ConnectError, find_computer, list_instances, suggest_instance
from failsim.sql_server.instance import DEFAULT_INSTANCE, SqlInstance, split_server_name
from failsim.sql_server.services import OTHER_PRODUCTS, find_display_name
from failsim.syntax.reason import Reason

_GET = "Get-DbaService"
_VERBS = {
    f"{verb.value.title()}-DbaService": verb for verb in (ServiceVerb.START, ServiceVerb.STOP, ServiceVerb.RESTART)
}
_KIND = "dbatools.DbaSqlService"

_MODELLED = ("Engine", "Agent")
_PER_NODE = ("Browser", "FullText", "Launchpad")
_TYPES = (*_MODELLED, *_PER_NODE, "SSAS", "SSIS", "SSRS", "PolyBase", "PowerBI")


def control(
    shell: PSState,
    stage: PipelineStage,
    verb: ServiceVerb,
    node: str,
    instance: SqlInstance,
    types: tuple[str, ...] = _MODELLED,
) -> None:
    """Start, stop or restart services of an instance. The Agent stops before the engine, and starts after it."""
    agent = [instance.agent] if instance.agent else []
    controls_agent = agent and "Agent" in types
    stops = verb is not ServiceVerb.START

    requests = []
    if controls_agent and stops:
        requests.append(OnService(instance.agent, ServiceVerb.STOP))
    if "Engine" in types:
        dependents = tuple(agent) if stops else ()
        requests.append(OnService(instance.resource, verb, None, dependents))
    if controls_agent and verb is not ServiceVerb.STOP:
        requests.append(OnService(instance.agent, ServiceVerb.START))

    label = format_label(shell, stage.line)
    for request in reversed(requests):
        shell.send(Execute(Command(stage.text, Shell.POWERSHELL, request), label, node))


def _list_types(stage: PipelineStage) -> list[str]:
    given = unroll(stage.arguments["Type"]) if stage.get("Type") else _TYPES
    return [choose(kind, "Type", {name: name for name in _TYPES}) for kind in given]


def _list_instance_names(stage: PipelineStage) -> list[str]:
    return [name.upper() for name in dbatools_common.list_names(stage, "InstanceName")]


def _select(shell: PSState, stage: PipelineStage, item: PSValue) -> list[PSObject]:
    """Return the clustered services that the arguments select. Raises ConnectError and ScriptError."""
    view = current_view(shell)
    names = shell.names
    types = set(_list_types(stage))
    has_others = not all(names.running.values()) or any(OTHER_PRODUCTS.match(name.lower()) for name in names.services)
    if has_others and not types.issubset(_MODELLED + _PER_NODE):
        why = "depends on which other services of SQL Server are clustered, which is unknown"
        raise ConnectError(why, "add -Type Engine, Agent")

    by_instance = "SqlInstance" in stage.arguments
    services = []
    for server in list_servers(stage, item, "SqlInstance" if by_instance else "ComputerName", local=True):
        host, instance_name = split_server_name(server)
        node = find_computer(view, host, shell.here)
        wanted = [instance_name.upper() or DEFAULT_INSTANCE] if by_instance else _list_instance_names(stage)
        known = list_instances(view, node)
        for name in wanted or ([] if known else [DEFAULT_INSTANCE]):
            note_lookup("instance", name)

        # Every named instance must exist, or without names at least one, unless only per-node services are wanted.
        instances = [instance for instance in known if not wanted or instance.name.upper() in wanted]
        if len(instances) < max(1, len(set(wanted))) and not types.issubset(_PER_NODE):
            known_names = {instance.name.upper() for instance in known}
            missing = [name for name in wanted if name not in known_names]
            why = f"the cluster file has no SQL Server instance {', '.join(missing)}".rstrip()
            raise ConnectError(why, suggest_instance(view))

        for instance in instances:
            for kind, resource in (("Engine", instance.resource), ("Agent", instance.agent)):
                if resource and kind in types:
                    services.append(_make_service(node, instance, kind, runs=node in view.running.get(resource, ())))
    return services


def _make_service(node: str, instance: SqlInstance, kind: str, *, runs: bool) -> PSObject:
    name = instance.service if kind == "Engine" else instance.agent_service
    properties = {
        "ComputerName": node,
        "ServiceName": name,
        "ServiceType": kind,
        "InstanceName": instance.name,
        "DisplayName": find_display_name(name.lower()),
        "State": "Running" if runs else "Stopped",
    }
    return PSObject(_KIND, properties.items())


def _get(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    shell.then(_get_then, stage, item, ask=Inspect(tuple(shell.names.services.values())))


def _get_then(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    try:
        services: list[PSValue] = [*_select(shell, stage, item)]
    except ConnectError as error:
        shell.emit(stage, dbatools_common.unknown_result(stage, error))
        return
    if not {*_list_types(stage)} <= {*_MODELLED} and not (services and is_piped_only_to(stage, _VERBS)):
        problem = "depends on services other than the engine and the Agent, which are unknown"
        services.append(Unknown(Reason(problem, "add -Type Engine, Agent")))
    shell.write(services, stage.out)


def _collect(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Collect the input. Like dbatools, act on it at the end of the pipeline."""
    given = stage.get("InputObject", []) if item is NOTHING else [item]
    services = dbatools_common.list_objects(given, _KIND, f"input that does not come from {_GET}")
    # None stands for the services that the arguments select.
    stage.scratch += services if item is not NOTHING or "InputObject" in stage.arguments else [None]
    stage.is_harmless = bool(stage.scratch)


def _finish(shell: PSState, stage: PipelineStage) -> None:
    if stage.scratch and not stage.what_if:
        pipeline_coverage.require_modelled_effect(shell, stage)
        inspect(shell, _control_then, stage)


def _control_then(shell: PSState, stage: PipelineStage) -> None:
    shell.emit_later(stage, unknown_output(stage.command_name))
    try:
        services = _select(shell, stage, NOTHING) if stage.scratch == [None] else stage.scratch
    except ConnectError as error:
        report_failure(shell, stage, error)
        return
    stage.is_harmless = not services

    # The service types to control, by node and instance. With -Force, the engine takes its Agent along.
    chosen: dict[tuple[str, str], tuple[str, ...]] = {}
    for service in services:
        node, name, kind = map(service.get_text, ("ComputerName", "InstanceName", "ServiceType"))
        if kind in _list_types(stage) and name.upper() in (_list_instance_names(stage) or [name.upper()]):
            forced = _MODELLED if kind == "Engine" and stage.get("Force") else ()
            chosen[node, name] = (*chosen.get((node, name), ()), kind, *forced)

    view = current_view(shell)
    for (node, name), types in reversed(chosen.items()):
        if node not in view.reachable[shell.here]:
            continue
        for instance in list_instances(view, node):
            if instance.name == name:
                control(shell, stage, _VERBS[stage.command_name], node, instance, types)


_SELECTORS = "ComputerName|cn|host|Server InstanceName|Instance SqlInstance Type Credential"
_TARGETS = f"{_SELECTORS} InputObject|ServiceCollection Timeout"
CMDLETS = declare(
    cmdlet(_GET, _SELECTORS, "EnableException", "ComputerName"),
    cmdlet("Start-DbaService", _TARGETS, "EnableException", "ComputerName"),
    *(cmdlet(f"{verb}-DbaService", _TARGETS, "EnableException Force", "ComputerName") for verb in ("Stop", "Restart")),
)
TAKE: dict[str, Take] = {
    _GET: _get,
    **dict.fromkeys(_VERBS, _collect),
}
FINISH: dict[str, Phase] = dict.fromkeys(_VERBS, _finish)
