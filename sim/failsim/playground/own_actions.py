"""The actions on the user's own cluster, and the scenario step for each.

Units:    microseconds.
"""

from collections.abc import Iterator, Sequence
from typing import Annotated, Literal

from msgspec import Meta

from failsim.cluster.generation import MINUTE, SECOND
from failsim.json_types import Frozen, JsonObject
from failsim.playground.messages import MAX_ACTIONS, MAX_COMMAND_LENGTH
from failsim.registry import Type, physical
from failsim.scenario.model import Scenario
from failsim.scenario.suite.subjects import read_certain_plan
from failsim.scenario.times import format_time
from failsim.syntax.quoting import quote_powershell

TURN = 10 * MINUTE
"""The time that passes with each action. A boot fits in it, and so does the isolation of a virtual machine's host."""

Text = Annotated[str, Meta(max_length=MAX_COMMAND_LENGTH)]
ValueType = Literal["String", "ExpandString", "DWord", "QWord"]

_VALUE_TYPES: dict[int, ValueType] = {
    Type.SZ: "String",
    Type.EXPAND_SZ: "ExpandString",
    Type.DWORD: "DWord",
    Type.QWORD: "QWord",
}
"""The types whose data fits in a text box. The others need a typed command."""

_COMMANDS = {
    "drain": "Suspend-ClusterNode -Name {node} -Drain",
    "pause": "Suspend-ClusterNode -Name {node}",
    "resume": "Resume-ClusterNode -Name {node}",
    "move": "Move-ClusterGroup -Name {role} -Node {node}",
    "stop": "Stop-ClusterGroup -Name {role}",
    "start": "Start-ClusterGroup -Name {role}",
}


class Setting(Frozen):
    """A registry value. `key` is relative to HKEY_LOCAL_MACHINE."""

    key: str
    name: str
    type: ValueType
    data: str


class OwnAction(Frozen, forbid_unknown_fields=True):
    """`crash` and `boot` take a node or a site. `unplug` and `reconnect` take a node, a site, a network or storage.

    `fail` ends the process of a resource.
    `set` writes `setting` on a node, and `command` runs `text` there. The scenario loader rejects an unknown name.
    """

    do: (
        Literal["crash", "boot", "unplug", "reconnect", "fail", "witness-offline", "witness-online"]
        | Literal["drain", "pause", "resume", "move", "stop", "start", "set", "command"]
    )
    node: Text = ""
    site: Text = ""
    network: Text = ""
    role: Text = ""
    text: Text = ""
    setting: Setting | None = None
    storage: Text = ""
    resource: Text = ""

    def __post_init__(self) -> None:
        if self.do == "set" and self.setting is None:
            raise ValueError("'set' needs a 'setting'")


class OwnRequest(Frozen):
    """All of the user's actions, oldest first."""

    kind: Literal["own", "download"]
    actions: Annotated[tuple[OwnAction, ...], Meta(max_length=MAX_ACTIONS)] = ()


def list_settings(scenario: Scenario) -> Iterator[Setting]:
    """Yield the values under each checkpoint that the cluster is known to have, as its owner node has them."""
    plan = read_certain_plan(scenario)
    for resource in plan.resources.values():
        for root in map(physical, resource.checkpoints):
            tree = scenario.machines[plan.first_owner(resource.group)].at(root)
            found = [
                Setting(str(root.descend(names)), name, _VALUE_TYPES[value.type], str(value.plain()))
                for names, key in (tree.walk() if tree else ())
                for name, value in key.values.items()
                if name and value.type in _VALUE_TYPES and value.plain() is not None
            ]
            yield from found or [Setting(str(root), "Example", "String", "")]


def build_steps(actions: Sequence[OwnAction], sites: Sequence[str]) -> list[JsonObject | None]:
    """Return the step of each action. Raises ValueError.

    The only recovery step is `heal`, which restores every link between sites, but no cable or network. Where that
    does not fit, reconnecting has no step of its own, and gives the earlier fault a duration instead.
    """
    steps: list[JsonObject | None] = []
    unplugged: dict[tuple[str, ...], tuple[int, JsonObject]] = {}
    for turn, action in enumerate(actions):
        # One second separates an action from the state that the user saw before it.
        step: JsonObject = {"at": format_time(turn * TURN + SECOND)}
        cable = action.node, action.site, action.network, action.storage
        if action.do in ("unplug", "reconnect") and (cable in unplugged) != (action.do == "reconnect"):
            raise ValueError(f"'{''.join(cable)}' is already {'disconnected' if cable in unplugged else 'connected'}")

        if action.do == "reconnect":
            start, fault = unplugged.pop(cable)
            if not action.site or any(site for _, site, *_ in unplugged):
                fault["for"] = format_time((turn - start) * TURN)
                steps.append(None)
                continue
        elif action.do == "unplug":
            unplugged[cable] = turn, step
        step |= _describe_action(action, turn + 1, sites)
        steps.append(step)
    return steps


def _describe_action(action: OwnAction, number: int, sites: Sequence[str]) -> JsonObject:
    match action:
        case OwnAction("unplug") if action.network:
            return {"fault": "unavailable", "network": action.network}
        case OwnAction("unplug") if action.storage:
            return {"fault": "unavailable", "storage": action.storage}
        case OwnAction("unplug") if action.site:
            return {"fault": "partition", "between": [[action.site], [each for each in sites if each != action.site]]}
        case OwnAction("unplug"):
            return {"fault": "unplug", "node": action.node}
        case OwnAction("reconnect"):
            return {"fault": "heal"}
        case OwnAction("fail"):
            return {"fault": "fail", "resource": action.resource}
        case OwnAction("crash" | "boot"):
            return {"fault": action.do} | ({"site": action.site} if action.site else {"node": action.node})
        case OwnAction("witness-offline" | "witness-online"):
            return {"fault": action.do}
        case OwnAction("set", setting=Setting(key, name, kind, data)):
            path = quote_powershell(f"HKLM:\\{key}")
            name = quote_powershell(name)
            data = data if kind.endswith("Word") and data.isalnum() else quote_powershell(data)
            command = f"Set-ItemProperty -LiteralPath {path} -Name {name} -Value {data} -Type {kind}"
            return {"do": command, "on": action.node, "as": f"edit-{number}"}
        case OwnAction("command"):
            return {"do": action.text, "on": action.node, "as": f"command-{number}"}
    return {"do": _COMMANDS[action.do].format(node=quote_powershell(action.node), role=quote_powershell(action.role))}
