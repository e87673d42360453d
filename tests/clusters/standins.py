"""The collector's script, run on a simulated cluster, with stand-ins for what is not PowerShell's own.

These are C#, files, event logs, and .NET's bytes and hashes. What the script asks of the cluster, a run answers that is
over. It only looks: a command that would change anything is a failure, and so is a line that is not followed.
"""

from __future__ import annotations

import hashlib
import hmac
import json
from importlib.resources import files
from pathlib import Path
from typing import Any
from unittest.mock import patch

from failsim.driver.run import Run
from failsim.driver.things import look
from failsim.history import events
from failsim.registry import KeyPath, physical
from failsim.scenario.command import Nothing
from failsim.shells.machine import Answer, Clock, End, Look, Note
from failsim.shells.powershell import cmdlets, methods
from failsim.shells.powershell.binding import arguments
from failsim.shells.powershell.frames import Stage
from failsim.shells.powershell.members import NODE
from failsim.shells.powershell.running import Shell
from failsim.shells.powershell.script import script
from failsim.shells.powershell.values import NOTHING, Array, Byte, Date, Int64, Table, Thing, Trouble, text_of
from failsim.shells.surroundings import FOLDER, Surroundings, names_of

SCRIPT = files("failsim").joinpath("data", "collector.ps1").read_text(encoding="ascii")
HASH = "System.Security.Cryptography.HMACSHA256"
BEFORE = -3_600_000_000
"""When keys were written that no event of the run has changed: an hour before it."""


class Collector:
    """Runs the script on NODE1 and keeps what it writes below `folder`.

    `renews`: a restore gives keys a new time (unknown). `compiles`: C# is allowed. `closed`: nodes that let no
    remote PowerShell in; `silent`: those whose log of the cluster cannot be read. `locked`: keys that nobody may open.
    """

    def __init__(
        self,
        run: Run,
        history: tuple[events.AnyEvent, ...],
        folder: Path,
        *,
        renews: bool = False,
        compiles: bool = True,
        closed: tuple[str, ...] = (),
        silent: tuple[str, ...] = (),
        locked: tuple[str, ...] = (),
        **given: Any,
    ) -> None:
        self.world, self.folder, self.closed, self.silent = run.world, folder, closed, silent
        self.locked, self.compiles = locked, compiles
        self.written = {
            node: {KeyPath(names): BEFORE for names, _ in tree.walk()} for node, tree in run.scenario.registry.items()
        }
        self.log: dict[str, list[tuple[int, str, str]]] = {node: [] for node in run.world.plan.nodes}
        up: dict[str, bool] = {}  # a node that has crashed logs nothing more
        for event in history:
            match event:
                case events.Write(node=str(node), key=key, value=value, rejected=False):
                    self._write(node, key, event.at, gone=value is None and event.change is events.Change.DELETE)
                case events.Restored(node=str(node), key=restored) if renews:
                    times = self.written[node]
                    times |= {key: event.at for key in times if restored.covers(key)}
                case events.NodeState(node=str(node), state=state):
                    up[node] = state != "Down"
                case events.ResourceState(node=str(node), resource=resource, state=state) if up.get(node, True):
                    self.log[node].append((event.at, resource, state))
        self.said = self._run({"out": f"{FOLDER}\\Collected", **given})

    def _write(self, node: str, key: KeyPath, at: int, *, gone: bool) -> None:
        """A key has a new time when a value of it changes, and when a key below it comes or goes."""
        times = self.written[node]
        if gone:
            times.pop(key, None)
            key = key.parent
        while key not in times and len(key):
            times[key] = at
            key = key.parent
        times[key] = at

    def _run(self, given: dict[str, Any]) -> list[str]:
        node = self.world.plan.nodes[0]
        there = {file.name: file.read_bytes() for file in self.folder.glob("*.json")}
        machine = script(SCRIPT, Surroundings(names_of(self.world.plan), node, there), collects=True)
        state = machine._state
        state.root.variables |= given
        takes = {
            "ConvertTo-Json": _to_json,
            "Add-Type": self._add_type,
            "Get-WinEvent": self._events,
            "New-Object": _new_object,
        }
        answer: Answer | None = None
        with patch.dict(cmdlets.TAKE, takes), patch.object(methods, "method", self._method):
            while not isinstance(asked := machine.resume(answer), End):
                match asked:
                    case Look(command=command, node=where) if isinstance(command.request, Nothing):
                        answer = (
                            Answer(1, "ERROR_ACCESS_DENIED", "Access is denied.") if where in self.closed else Answer()
                        )
                    case Look(command=command, node=where):
                        answer = look(self.world, where or node, command)
                    case Clock():
                        answer = Answer(now=self.world.now)
                    case Note():  # commands that did not run
                        answer = Answer()
                    case _:
                        raise AssertionError(f"the script does more than look: {asked}")
        assert asked == End(0, accounted=True), asked.why
        assert state.result == [], "all that it says is for people"
        return list(state.said)

    # --- .NET

    def _method(self, shell: Shell, frame: Any, of: Any, name: str, given: list[Any], static: bool, text: str) -> None:
        kind = (text_of(of) if static else of.kind if isinstance(of, Thing) else type(of).__name__).lower()
        match kind.removeprefix("system."), name.lower():
            case "failsim.registry", "written":
                key = physical(KeyPath.parse(text_of(given[0]).partition("\\")[2]))
                found: Any = Int64(
                    self.written[given[0].get(NODE) or shell.node or self.world.plan.nodes[0]].get(key, BEFORE)
                )
            case _, "opensubkey" if text_of(given[0]).endswith(self.locked or ("\n",)):
                raise Trouble("SecurityException", "Requested registry access is not allowed.")
            case "datetime", "fromfiletimeutc":
                found = Date(int(given[0]))
            case "io.file", "writealltext":
                path = self.folder.joinpath(*text_of(given[0]).split("\\")[3:])
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(given[1], encoding="utf-16" if len(given) > 2 else "utf-8", newline="")
                found = NOTHING
            case "str", "getbytes":  # [Text.Encoding]::Unicode is its name here
                found = _bytes(given[0].encode("utf-16-le"))
            case "bitconverter", "getbytes":
                found = _bytes(int(given[0]).to_bytes(8, "little", signed=True))
            case "bitconverter", "tostring":
                start, length = (given[1], given[2]) if len(given) > 1 else (0, len(given[0]))
                found = "-".join(f"{byte:02X}" for byte in given[0][start : start + length])
            case "convert", "tobase64string":
                found = bytes(given[0]).hex()
            case "convert", "frombase64string":
                found = _bytes(bytes.fromhex(given[0]))
            case "security.cryptography.hmacsha256", "computehash":
                found = _bytes(hmac.digest(bytes(of.get("Key")), bytes(given[0]), hashlib.sha256))
            case _:
                _METHOD(shell, frame, of, name, given, static, text)
                return
        frame.values.append(found)

    def _add_type(self, shell: Shell, stage: Stage, _: Any) -> None:
        stage.harmless = True
        if not self.compiles:
            shell.complain(Trouble("CannotDefineNewType", "Cannot add type in this language mode."), stage.action)

    # --- the log

    def _events(self, shell: Shell, stage: Stage, _: Any) -> None:
        given = {name.lower(): value for _, name, value, _ in arguments(shell, stage.call)}
        node = text_of(given["computername"]) if "computername" in given else shell.node or self.world.plan.nodes[0]
        if node in self.silent:
            shell.complain(Trouble("Unauthorized", "Attempted to perform an unauthorized operation."), stage.action)
        elif "oldest" in given:
            begins = BEFORE + 1_000_000 * self.world.plan.nodes.index(node)  # each log at its own time
            shell.write([Thing("EventLogRecord", (("TimeCreated", Date(begins)),))], stage.out)
        elif not self.log[node]:
            shell.complain(Trouble("NoMatchingEventsFound,GetWinEventCommand", "No events were found."), stage.action)
        else:
            shell.write([_event(*each) for each in reversed(self.log[node])], stage.out)


_METHOD = methods.method


def _bytes(data: bytes) -> Array:
    return Array(map(Byte, data), "byte")


def _event(at: int, resource: str, state: str) -> Thing:
    """Event 1637: resource, role, old state, new state."""
    properties = Array(Thing("EventProperty", (("Value", text),)) for text in (resource, "Role", "Before", state))
    return Thing("EventLogRecord", (("TimeCreated", Date(at)), ("Properties", properties)))


_NEW_OBJECT = cmdlets.TAKE["New-Object"]


def _new_object(shell: Shell, stage: Stage, item: Any) -> None:
    if text_of(stage.given["TypeName"]) == HASH:
        shell.write([Thing(HASH, (("Key", _bytes(bytes(range(64)))),))], stage.out)
    else:
        _NEW_OBJECT(shell, stage, item)


def _to_json(shell: Shell, stage: Stage, _: Any) -> None:
    value, depth = (given for _, name, given, _ in arguments(shell, stage.call) if name.lower() != "depth" or given)
    shell.write([json.dumps(_plain(value, depth), indent=4)], stage.out)


def _plain(value: Any, depth: int) -> Any:
    """What `ConvertTo-Json` makes of a value: what is deeper than it was told is a text."""
    match value:
        case Table() | list() if depth < 0:
            return text_of(value)
        case Table():
            return {text_of(name): _plain(each, depth - 1) for name, each in value.pairs()}
        case list():
            return [_plain(each, depth - 1) for each in value]
        case bool() | None | str():
            return value
        case int():
            return int(value)
    return text_of(value)
