"""The playground's cluster, and the scenario step and button of each action."""

import re

from failsim.files.text import collapse_spaces
from failsim.json_types import JsonObject
from failsim.playground.level import Level
from failsim.playground.messages import Action, Button, Frame, Node
from failsim.scenario.times import format_time

TURN = 120_000_000
"""Microseconds that pass after an action, unless time is paused. A boot and a failover fit in them."""

INSTANT = 1_000
"""Microseconds that pass before an action, so that it comes after everything that the student has seen."""

NODES: tuple[Node, ...] = ("NODE1", "NODE2")
ROLE = "WebRole"
RESOURCE = "Web"
KEY = r"SOFTWARE\Contoso\Web"
VALUE_NAME = "Port"

Steps = tuple[tuple[int, Action], ...]
"""The actions that are in the scenario, each with its time in microseconds."""

QUORUMS: dict[str, JsonObject] = {
    "no-witness": {"model": "NodeMajority"},
    "share-witness": {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"},
}
"""Preset actions that are not steps. They replace the default quorum configuration, which has a disk witness."""

_LABELS_AND_COMMANDS = {
    "offline": ("Take offline", f"Stop-ClusterResource -Name {RESOURCE}"),
    "online": ("Bring online", f"Start-ClusterResource -Name {RESOURCE}"),
    "move": ("Move the role", f"Move-ClusterGroup -Name {ROLE}"),
    "set": ("Change to {value}", rf"Set-ItemProperty -Path HKLM:\{KEY} -Name {VALUE_NAME} -Value {{value}}"),
    "crash": ("Pull the plug", "Stop-VM -Name {node} -TurnOff"),
    "boot": ("Boot", "Start-VM -Name {node}"),
    "remove-checkpoint": (
        "Remove checkpoint",
        f"Remove-ClusterCheckpoint -ResourceName {RESOURCE} -CheckpointName '{KEY}' -RegistryCheckpoint",
    ),
    "add-checkpoint": ("Add checkpoint", f"Add-ClusterCheckpoint -ResourceName {RESOURCE} -RegistryCheckpoint '{KEY}'"),
    "vote": ("Give it the vote", "(Get-Cluster).LowerQuorumPriorityNodeID = {other_id}"),
    "force": ("Force quorum", "Start-ClusterNode -Name {node} -ForceQuorum"),
    "share-offline": ("Stop the witness", "Stop-VM -Name FILES -TurnOff"),
    "share-online": ("Repair the witness", "Start-VM -Name FILES"),
    "cut": ("Pull the cable", ""),
    "heal": ("Reconnect", ""),
    "pause": ("Pause time", ""),
    "step": ("Next event", ""),
    "resume": ("Resume time", ""),
}


def _describe(action: Action) -> tuple[str, str]:
    """Return the label and the PowerShell command of an action that has a button."""
    label, command = _LABELS_AND_COMMANDS[action.do]
    other_id = 2 if action.node == "NODE1" else 1
    return label.format(value=action.value), command.format(node=action.node, value=action.value, other_id=other_id)


def _normalize(command: str) -> str:
    """Turn `stop-vm -Name 'Node1' -TurnOff -Force` into `STOP-VM NODE1 -TURNOFF`."""
    return re.sub(r" -(NAME|COMPUTERNAME|FORCE)\b|['\"]", "", collapse_spaces(command.upper()))


def read_power_command(action: Action) -> Action:
    """Return the button's action for a typed `Stop-VM` or `Start-VM`, which the engine lacks. Others are unchanged."""
    words = _normalize(action.text)
    for node in NODES:
        if words in (f"STOP-VM {node} -TURNOFF", f"STOP-VM -TURNOFF {node}", f"START-VM {node}"):
            return Action("crash" if words.startswith("STOP") else "boot", node)
    return action


def find_restarted(action: Action) -> str | None:
    """Return the server of a typed `Restart-Computer`."""
    found = re.fullmatch(r"RESTART-COMPUTER(?: (NODE[12]))?(?: -WAIT)?", _normalize(action.text))
    return (found[1] or action.node) if found else None


def _to_step(time: int, action: Action) -> JsonObject:
    step: JsonObject = {"at": format_time(time)}
    if action.do in ("crash", "boot"):
        return step | {"fault": action.do, "node": action.node}
    if action.do in ("share-offline", "share-online", "heal"):
        return step | {"fault": action.do}
    if action.do == "cut":
        return step | {"fault": "partition", "between": list(NODES)}
    # A scenario takes `Restart-Computer` as a script, which the prompt refuses. This fault is the same command.
    if node := find_restarted(action):
        return step | {"fault": "reboot", "node": node}

    if action.node:
        step["on"] = action.node
    command = action.text
    if action.do != "command":
        _, command = _describe(action)
    return step | {"do": command}


def build_document(steps: Steps, until: int, *more_steps: JsonObject) -> JsonObject:
    """Return the scenario as plain data."""
    resource = {
        "checkpoints": [KEY],
        "needs": {rf"HKLM\{KEY}": {VALUE_NAME: {"between": [1, 65535]}}},
        "properties": {"RestartAction": 0},  # a service that cannot start fails once, not again on every node
    }
    quorums = [QUORUMS[action.do] for _, action in steps if action.do in QUORUMS]
    all_steps = [*(_to_step(time, action) for time, action in steps if action.do not in QUORUMS), *more_steps]
    return {
        "scenario": "A session in the playground",
        "cluster": {
            "release": 2022,
            "nodes": list(NODES),
            "quorum": quorums[0] if quorums else {"model": "NodeAndDiskMajority"},
            "groups": {ROLE: {"resources": {RESOURCE: resource}}},
            "timing": {
                "resource_online": "1s",
                "resource_offline": "1s",
                "node_boot": "1min",
                "quarantine_threshold": 100,  # students pull the plug more than three times an hour
            },
        },
        "registry": {"all": {rf"HKLM\{KEY}": {VALUE_NAME: 80}}},
        **({"steps": all_steps} if all_steps else {}),
        "until": format_time(until),
    }


def list_buttons(level: Level, frame: Frame, *, paused: bool) -> tuple[Button, ...]:
    """Return the level's buttons. Those that make no sense in this picture are disabled."""
    is_started = any(server.service in ("starting", "running") for server in frame.servers)
    members = sum(server.member for server in frame.servers)
    is_cut = any(node.side for node in frame.picture.nodes)

    # The order of these entries is the order of the buttons.
    enabled = {
        Action("offline"): is_started,
        Action("online"): members > 0 and not is_started,
        Action("move"): members > 1,
        Action("remove-checkpoint"): members > 0 and frame.checkpoint is not None,
        Action("add-checkpoint"): members > 0 and frame.checkpoint is None,
    }
    for node, server in zip(NODES, frame.servers, strict=True):
        enabled[Action("set", node, level.value)] = server.power
        enabled |= {Action("crash", node): server.power, Action("boot", node): not server.power}
        if frame.quorum:
            enabled[Action("vote", node)] = members > 1 and node not in frame.quorum.voters
            enabled[Action("force", node)] = (
                server.power and not (server.member or server.split) and (is_cut or not members)
            )
    if frame.quorum and (is_online := frame.quorum.witness) is not None:
        enabled |= {Action("share-offline"): is_online, Action("share-online"): not is_online}
    if frame.quorum:
        enabled |= {Action("cut"): not is_cut, Action("heal"): is_cut}
    enabled |= {Action("pause"): not paused, Action("step"): paused, Action("resume"): paused}

    buttons = []
    for action in filter(level.offers, enabled):
        label, command = _describe(action)
        buttons.append(Button(label, action, command, enabled[action]))
    return tuple(buttons)
