"""The cmdlets of FailoverClusters: what they ask of the cluster, and the objects that they hand on.

Sources:  fact 123 (the cmdlets), 124 (`-Wait` waits to the end by default); the pages of each.
Assumed:  an object says what was so when it was handed on; a text of it is its name, so that `$group.OwnerNode -eq
          'NODE1'` means what it says.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import product
from typing import Any

from failsim.cluster.database import COMMON, PRIVATE
from failsim.cluster.plan import ResourceType
from failsim.cluster.setup import CreateGroup, CreateResource
from failsim.registry import Value
from failsim.registry import Value as RegistryValue
from failsim.scenario import powershell as requests
from failsim.scenario.cluster_exe import property_value
from failsim.scenario.cmdlets import FOLLOWED
from failsim.scenario.command import (
    FOREVER,
    AddCheckpoints,
    ClusterVerb,
    Command,
    GroupVerb,
    NodeVerb,
    OnCluster,
    OnGroup,
    OnNode,
    OnResource,
    ReadProperty,
    Reconfigure,
    Request,
    ResourceVerb,
    SetParameters,
)
from failsim.scenario.command import Shell as Tool
from failsim.scenario.net_exe import CLUSTER_SERVICE
from failsim.scenario.words import CommandError, Names, Word, find
from failsim.shells import machine
from failsim.shells.machine import Enter, Look, Pause
from failsim.shells.powershell import enumerations, members, operators
from failsim.shells.powershell.asking import typed
from failsim.shells.powershell.binding import Cmdlet, cmdlet
from failsim.shells.powershell.data import data
from failsim.shells.powershell.frames import Run, Stage, Then
from failsim.shells.powershell.programs import pass_over
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.values import NOTHING, Array, Assumed, Table, Thing, Trouble, Unknown, each, text_of
from msgspec.structs import replace

SPACE = "Microsoft.FailoverClusters.PowerShell"

_READ = {
    "Get-Cluster": Cmdlet("Get-Cluster", ("Name", "Domain"), (), ("Name",)),
    "Get-Service": Cmdlet(
        "Get-Service",
        ("Name", "DisplayName", "ComputerName", "Include", "Exclude"),
        ("DependentServices", "RequiredServices"),
        ("Name",),
    ),
}
CMDLETS: tuple[Cmdlet, ...] = (
    *(known for name, known in FOLLOWED.items() if "Cluster" in name or name.endswith("-Service")),
    *_READ.values(),
    *(cmdlet(name, "Name Cluster Wait", "Force", "Name") for name in ("Stop-Cluster", "Start-Cluster")),
    *(
        cmdlet(name, "ComputerName Credential Timeout Delay For", "Force Wait AsJob", "ComputerName")
        for name in ("Restart-Computer", "Stop-Computer")
    ),
    cmdlet(
        "Add-ClusterGenericServiceRole",
        "ServiceName Name CheckpointKey StaticAddress IgnoreNetwork Storage Cluster Wait",
        "",
        "ServiceName",
    ),
)

# The parameter that an object through the pipe is for, by the noun of the cmdlet and the kind of the object.
_PIPED = {
    ("ClusterResource", "ClusterResource"): "Name",
    ("ClusterResourceFailure", "ClusterResource"): "Name",
    ("ClusterParameter", "ClusterResource"): "InputObject",
    ("ClusterCheckpoint", "ClusterResource"): "ResourceName",
    ("ClusterOwnerNode", "ClusterResource"): "Resource",
    ("ClusterResourceDependency", "ClusterResource"): "Resource",
    ("ClusterGroup", "ClusterGroup"): "Name",
    ("ClusterResource", "ClusterGroup"): "*group",
    ("ClusterOwnerNode", "ClusterGroup"): "Group",
    ("ClusterNode", "ClusterNode"): "Name",
    ("ClusterGroup", "ClusterNode"): "*node",
    ("Service", "Service"): "Name",
}


def _property(kind: str, name: str, value: Any) -> Any:
    """A property of an object. A state is a name and a number; what no scenario says serves as a name."""
    if name == "State":
        return enumerations.member(f"{SPACE}.{kind}State", value) or value
    if (kind, name) in (("Cluster", "Name"), ("ClusterResource", "Id")):
        return Assumed(value, f"depends on the {name} of a {kind}, which is not known here")
    return handed(value)


def handed(value: Any) -> Any:
    """What the world hands on, as PowerShell has it."""
    if isinstance(value, machine.Thing):
        text = value.properties.get("Name")
        properties = ((name, _property(value.kind, name, inner)) for name, inner in value.properties.items())
        return Thing(f"{SPACE}.{value.kind}", properties, None if text is None else str(text))
    if isinstance(value, RegistryValue):
        return data(value)
    return Array(map(handed, value)) if isinstance(value, tuple) else value


def take(shell: Shell, stage: Stage, item: Any) -> None:
    """One object, or none: what the command is about is in its arguments. Raises Trouble."""
    given = dict(stage.given)
    verb, _, noun = stage.does.partition("-")
    if item is NOTHING and noun != "ClusterParameter" and given.get("InputObject") is not None:
        # What a pipe would have handed on.
        stage.given = {name: value for name, value in given.items() if name != "InputObject"}
        for one in reversed(each(given["InputObject"])):
            take(shell, stage, one)
        return
    only: tuple[str, str] | None = None
    if item is not NOTHING:
        kind = item.kind.rpartition(".")[2] if isinstance(item, Thing) else ""
        parameter = _PIPED.get((noun, kind))
        if kind == "ClusterCheckpoint" and noun == "ClusterCheckpoint":
            given["ResourceName"], given["CheckpointName"] = item.get("ResourceName"), item.get("Name")
        elif parameter in ("*group", "*node"):
            only = ("OwnerGroup" if parameter == "*group" else "OwnerNode"), text_of(item)
        elif parameter is not None:
            given.setdefault(parameter, text_of(item))
        else:
            wanted = FOLLOWED.get(stage.does)
            first = wanted.positions[0] if wanted is not None and wanted.positions else "Name"
            given.setdefault(first, text_of(item))
    if stage.does == "Get-Service" or noun == "Service":
        if isinstance(item, Thing) and item.has("MachineName"):
            given["ComputerName"] = item.get("MachineName")
        _service(shell, stage, given)
        return
    if verb == "Get" or stage.does == "Test-Cluster":
        _look(shell, stage, given, only)
        return
    subject = next((name for name in ("Name", "InputObject", "ResourceName", "Resource") if name in given), None)
    subjects = each(given[subject]) if subject is not None and verb not in ("Add",) else [None]
    for one in reversed(subjects):
        _change(shell, stage, {**given, **({} if subject is None or verb == "Add" else {subject: one})})


# --- looking ------------------------------------------------------------------------------------------------


def _look(shell: Shell, stage: Stage, given: dict[str, Any], only: tuple[str, str] | None) -> None:
    noun = stage.does.partition("-")[2]
    names = shell.surroundings.names
    wanted = given.get("Name")
    match noun:
        case "ClusterResource":
            request: Request = OnResource(ResourceVerb.STATUS, None)
        case "ClusterGroup":
            request = OnGroup(GroupVerb.STATUS, None)
        case "ClusterNode":
            request = OnNode(NodeVerb.STATUS, None)
        case "Cluster":
            request, wanted = OnCluster(ClusterVerb.LIST), None
        case "ClusterQuorum":
            request, wanted = OnCluster(ClusterVerb.QUORUM), None
        case _:
            given.pop("Cluster", None)
            request, wanted = _request(shell, stage.does, given, names), None
    patterns = None if wanted is None else [text_of(name) for name in each(wanted)]
    command = Command("", Tool.POWERSHELL, request)
    shell.frames.append(Then("looked", [stage, patterns, only], Look(command, shell.node)))


_CORE = {
    **dict.fromkeys(("cluster group", "available storage"), "ClusterGroup"),
    **dict.fromkeys(("cluster name", "cluster ip address"), "ClusterResource"),
}
"""What every cluster has besides what a scenario lists: nobody knows here how it stands."""


def _looked_then(shell: Shell, stage: Stage, patterns: list[str] | None, only: tuple[str, str] | None) -> None:
    answer = shell.answer
    assert answer is not None
    if answer.error:
        text = answer.output or answer.error
        shell.complain(Trouble("ClusterCommandFailed", text, f"{SPACE}.ClusterCmdletException"), stage.action)
        return
    things = [handed(thing) for thing in answer.things]
    if shell.surroundings.registry is None:
        for thing in things:
            thing.put(members.WHOLE, True)
    if only is not None:
        things = [thing for thing in things if text_of(thing.get(only[0])).lower() == only[1].lower()]
    if patterns is None:
        shell.write(things, stage.out)
        return
    found: list[Any] = []
    for pattern in patterns:
        core = _CORE.get(pattern.lower())
        if core is not None and not any(text_of(thing).lower() == pattern.lower() for thing in things):
            found.append(Thing(f"{SPACE}.{core}", (("Name", pattern),), pattern))
            continue
        here = [thing for thing in things if operators.wildcard(pattern).fullmatch(text_of(thing))]
        if not here and not any(mark in pattern for mark in "*?["):
            noun = {
                "ClusterResource": "cluster resource",
                "ClusterGroup": "cluster group",
                "ClusterNode": "cluster node",
            }
            what = noun.get(stage.does.partition("-")[2], "object")
            text = f"The {what} '{pattern}' was not found."
            shell.complain(Trouble("ClusterObjectNotFound", text, f"{SPACE}.ClusterCmdletException"), stage.action)
        found += here
    shell.write(found, stage.out)


# --- changing -----------------------------------------------------------------------------------------------


_TO_THE_SHELL = ("ErrorAction", "WarningAction", "WhatIf", "Verbose", "Debug", "Confirm")


def _request(shell: Shell, name: str, given: dict[str, Any], names: Names) -> Request:
    """What a cmdlet with these arguments asks for. Raises Trouble."""
    words = {
        parameter: Word(_written(given, parameter), 0, bare=not isinstance(value, str))
        for parameter, value in given.items()
        if not parameter.startswith("*") and parameter not in _TO_THE_SHELL and value is not None and value is not False
    }
    try:
        return requests.request_of(name, words, names)
    except CommandError as error:
        raise Trouble("ClusterObjectNotFound", f"{name}: {error.problem}", f"{SPACE}.ClusterCmdletException") from None


def _written(given: dict[str, Any], name: str) -> str:
    value = given[name]
    return ",".join(map(text_of, value)) if isinstance(value, list) else text_of(value)


def _change(shell: Shell, stage: Stage, given: dict[str, Any]) -> None:
    if given.pop("WhatIf", False):
        return
    names = shell.surroundings.names
    line = stage.call.line
    tables = [each for each in (given.get("Multiple"), given.get("Name")) if isinstance(each, Table)]
    if stage.does == "Set-ClusterParameter" and tables:
        given.pop("Multiple", None)
        for key, value in reversed(list(tables[0].pairs())):
            _change(shell, stage, {**given, "Name": text_of(key), "Value": value})
        return
    shown = [
        (name, value)
        for name, value in given.items()
        if not name.startswith("*") and name not in ("ErrorAction", "WarningAction", "Confirm")
    ]
    text = typed(stage.does, *shown)
    try:
        request = _request(shell, stage.does, given, names)
    except Trouble as trouble:
        problem = trouble.text.partition(": ")[2]
        if shell.preference(stage.action) not in ("silentlycontinue", "ignore"):
            pass_over(shell, stage.call.text, problem, line)
        shell.complain(trouble, stage.action, shown=True)
        return
    _enter(shell, stage, text, request)


def _enter(shell: Shell, stage: Stage, text: str, request: Request) -> None:
    """Type a command, whose object is handed on afterwards."""
    node, line = shell.node, stage.call.line
    label = f"line {line}" + (f" on {node}" if node else "")
    hands_on = stage.out is not None
    command = Command(text, Tool.POWERSHELL, request)
    shell.frames.append(Then("changed", [stage, request, hands_on], Enter(command, label, node)))


def _changed_then(shell: Shell, stage: Stage, request: Request, hands_on: bool) -> None:
    """The command has returned: it hands on the object that it was about, as it is now."""
    answer = shell.answer
    assert answer is not None
    if answer.error and answer.error != "ERROR_IO_PENDING":
        text = answer.output or answer.error
        shell.complain(
            Trouble("ClusterCommandFailed", text, f"{SPACE}.ClusterCmdletException"), stage.action, shown=True
        )
        return
    names = shell.surroundings.names
    match request:  # what a script makes, it may name
        case Reconfigure(change=CreateGroup(group=str(name))):
            names = replace(names, groups=(*names.groups, name))
        case Reconfigure(change=CreateResource(resource=str(name))):
            names = replace(names, resources=(*names.resources, name))
    shell.surroundings = replace(shell.surroundings, names=names)
    if not hands_on:
        return
    again: Request | None = None
    match request:
        case OnResource(resource=str(name)):
            again = OnResource(ResourceVerb.STATUS, name)
        case OnGroup(group=str(name)):
            again = OnGroup(GroupVerb.STATUS, name)
        case OnNode(node=node):
            again = OnNode(NodeVerb.STATUS, node or shell.node or shell.surroundings.node)
    if again is not None:
        shell.frames.append(Then("looked", [stage, None, None], Look(Command("", Tool.POWERSHELL, again), shell.node)))


# --- whole clusters, roles and machines ---------------------------------------------------------------------


def _cluster(shell: Shell, stage: Stage, _: Any) -> None:
    """`Stop-Cluster`, `Start-Cluster`: the cluster service of every node."""
    verb = NodeVerb.STOP if stage.does == "Stop-Cluster" else NodeVerb.START
    for node in reversed(shell.surroundings.names.nodes):
        _enter(shell, stage, f"{stage.does} ({node})", OnNode(verb, node, FOREVER))


def _role(shell: Shell, stage: Stage, _: Any) -> None:
    """`Add-ClusterGenericServiceRole`: a group with the service as its resource, which comes online."""
    service = text_of(stage.given.get("ServiceName"))
    group = text_of(stage.given.get("Name") or service)
    keys = stage.given.get("CheckpointKey")
    steps: list[Request] = [
        Reconfigure(CreateGroup(group)),
        Reconfigure(CreateResource(service, group, ResourceType.GENERIC_SERVICE)),
        SetParameters(service, (("ServiceName", Value.sz(service)),)),
        *([AddCheckpoints(service, tuple(map(text_of, each(keys))))] if keys is not None else []),
        OnGroup(GroupVerb.ONLINE, group, wait=FOREVER),
    ]
    for request in reversed(steps):
        _enter(shell, stage, stage.call.text, request)


BOOT = 120_000_000
"""How long a node is away that restarts (assumed), in microseconds."""


def _computer(shell: Shell, stage: Stage, _: Any) -> None:
    """`Restart-Computer`, `Stop-Computer`: a node leaves gracefully; nothing of a script is run on it afterwards."""
    from failsim.shells.powershell import doubt  # noqa: PLC0415 - it needs all cmdlets
    from failsim.shells.powershell.remote import node_of  # noqa: PLC0415 - as above

    here = shell.surroundings.node
    named = stage.given.get("ComputerName")
    for name in reversed(each(named) if named is not None else [shell.node or here]):
        node = node_of(shell, text_of(name))
        if node is None:
            continue
        if node == here:
            doubt.end_here(shell, f"{node}, where the script runs, shuts down before: nothing from here on is run")
        if stage.does == "Restart-Computer":
            _enter(shell, stage, f"{node} starts again", OnNode(NodeVerb.START, node, FOREVER))
            shell.frames.append(Then("nothing", [], Pause(BOOT)))
        _enter(shell, stage, stage.call.text, OnNode(NodeVerb.STOP, node, FOREVER))


# --- services -----------------------------------------------------------------------------------------------


def _service(shell: Shell, stage: Stage, given: dict[str, Any]) -> None:
    """Services that the cluster runs; what is done to others changes nothing here."""
    services, names = shell.surroundings.names.services, list[str]()
    for name in each(given.get("Name", given.get("DisplayName", "*"))):
        if isinstance(name, Thing) and name.has("MachineName"):
            given["ComputerName"] = name.get("MachineName")
        meant = [one for one in services if operators.wildcard(text_of(name)).fullmatch(one)]
        names += meant if meant and stage.does != "Get-Service" else [text_of(name)]
    for there, name in reversed(list(product(each(given.get("ComputerName") or "."), names))):
        node, known = shell.disks.machine(text_of(there), shell.here), find(name, tuple(services))
        if stage.does == "Get-Service" or given.get("PassThru"):
            _get_service(shell, stage, known or name, node)
        if stage.does == "Get-Service" or (known is None and name.lower() not in CLUSTER_SERVICE):
            continue
        if node == shell.here:
            quiet = Stage(stage.call, None)
            quiet.does, quiet.action = stage.does, stage.action
            _change(shell, quiet, {"Name": known or name})
        else:
            why = f"a service of another machine is not followed so; 'Invoke-Command {text_of(there)} {{ ... }}' is"
            pass_over(shell, stage.call.text, why, stage.call.line)


def _get_service(shell: Shell, stage: Stage, name: str, node: str | None) -> None:
    """Hand on a service as it is on a node; None: on a machine that is none."""
    resource = shell.surroundings.names.services.get(name)
    if node is None or (resource is None and name.lower() not in CLUSTER_SERVICE):
        why = f"depends on the service {name}, which is none of the cluster's"
        some = any(mark in name for mark in "*?[")
        shell.write([Unknown(why, among=() if some else (None, _service_thing(name, Unknown(why))))], stage.out)
        return
    request = OnNode(NodeVerb.STATUS, node) if resource is None else OnResource(ResourceVerb.STATUS, resource)
    shell.frames.append(Then("service", [stage, name, node], Look(Command("", Tool.POWERSHELL, request), shell.node)))


def _service_thing(name: str, status: Any, there: str = ".") -> Thing:
    return Thing(
        "System.ServiceProcess.ServiceController.Service",
        (("Name", name), ("ServiceName", name), ("MachineName", there), ("Status", status)),
        name,
    )


def _service_then(shell: Shell, stage: Stage, name: str, node: str) -> None:
    found = shell.answer.things[0] if shell.answer is not None and shell.answer.things else None
    if found is not None and found.kind == "ClusterNode":
        runs = found.get("State") != "Down"
    else:
        runs = found is not None and found.get("State") == "Online" and found.get("OwnerNode").get("Name") == node
    shell.write([_service_thing(name, _status(runs=runs), "." if node == shell.here else node)], stage.out)


def _status(*, runs: bool) -> Any:
    return enumerations.member(enumerations.SERVICE, "Running" if runs else "Stopped")


# --- properties that are asked for ------------------------------------------------------------------------------


def ask_for(shell: Shell, frame: Run, of: Any, name: str) -> bool:
    """Ask the cluster for a property that an object has and was not handed on with it; False: nobody is asked."""
    if not isinstance(of, Thing) or not of.kind.startswith(SPACE) or of.has(name):
        return False
    kind, names = of.kind.rpartition(".")[2], shell.surroundings.names
    common = find(name, tuple(COMMON))
    if kind == "ClusterResource" and common not in (None, "Description") and text_of(of) in names.resources:
        request: Request = OnResource(ResourceVerb.COMMON, text_of(of), name=common)
    elif kind == "ClusterGroup" and text_of(of) in names.groups and not of.has("State"):
        request = OnGroup(GroupVerb.STATUS, text_of(of))
    elif kind == "ClusterNode" and text_of(of) in names.nodes and not of.has("State"):
        request = OnNode(NodeVerb.STATUS, text_of(of))
    else:
        return False
    frame.values.append(None)
    ask = Look(Command("", Tool.POWERSHELL, request), shell.node)
    shell.frames.append(Then("property of", [frame, name], ask))
    return True


def _property_then(shell: Shell, frame: Run, name: str) -> None:
    """The cluster has said how the object stands."""
    answer = shell.answer
    assert answer is not None
    if not answer.things:
        frame.values[-1] = Unknown(f"depends on the {name} of an object of the cluster, which does not answer")
        return
    found = handed(answer.things[0])
    frame.values[-1] = found.get("Value") if found.kind.endswith("ClusterParameter") else members.get(found, name)


# --- properties that can be set -----------------------------------------------------------------------------


def sets(of: Any, name: str) -> bool:
    """Whether `$of.name = value` changes the cluster."""
    if not isinstance(of, Thing) or not of.kind.startswith(SPACE):
        return False
    kind = of.kind.rpartition(".")[2]
    if kind == "ClusterNode":
        return name.lower() == "nodeweight"
    if kind == "Cluster":
        return name.lower() in ("dynamicquorum", "lowerquorumprioritynodeid")
    return kind == "ClusterResource" and find(name, tuple(COMMON)) is not None


def set_property(shell: Shell, of: Thing, name: str, value: Any, text: str) -> None:
    """Change a common property of a node, a resource or the cluster. Raises Trouble."""
    kind = of.kind.rpartition(".")[2]
    word = Word(text_of(value), 0)
    try:
        if kind == "ClusterResource":
            known = find(name, tuple(COMMON)) or name
            request: Request = SetParameters(text_of(of), ((known, property_value(known, word, COMMON)),), common=True)
        else:
            node = text_of(of) if kind == "ClusterNode" else None
            prop = find(name, requests.NODE_PROPERTIES if node else requests.CLUSTER_PROPERTIES) or name
            request = requests.assigned(node, prop, word, shell.surroundings.names)
    except CommandError as error:
        raise Trouble("PropertyAssignmentException", error.problem) from None
    stage = Stage(None, None)
    shell.frames.append(
        Then(
            "changed",
            [stage, request, False],
            Enter(Command(text, Tool.POWERSHELL, request), f"line {shell.line()}", shell.node),
        )
    )


TAKE: dict[str, Callable[[Shell, Stage, Any], None]] = {
    **{each_cmdlet.name: take for each_cmdlet in CMDLETS},
    **dict.fromkeys(("Stop-Cluster", "Start-Cluster"), _cluster),
    **dict.fromkeys(("Restart-Computer", "Stop-Computer"), _computer),
    "Add-ClusterGenericServiceRole": _role,
}
THEN: dict[str, Callable[..., None]] = {
    "looked": _looked_then,
    "changed": _changed_then,
    "service": _service_then,
    "property of": _property_then,
}

__all__ = ["PRIVATE", "ReadProperty", "Value"]
