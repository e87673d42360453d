"""What depends on something that nobody knows here: it is not run, and said by line where it changes anything.

What a machine has that is not simulated is `values.Unknown`, and so is all that is made of it. Where that decides
whether statements run, what they would have set or handed on is not known either.

Assumed:  what only looks does not fail.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Any

from failsim.scenario.cmdlets import ALIASES
from failsim.shells.powershell import calls, programs, provider
from failsim.shells.powershell.cmdlets import CMDLETS, QUIET
from failsim.shells.powershell.compiling import Code, Compiler, Doubt
from failsim.shells.powershell.frames import Run, Scope, Stage
from failsim.shells.powershell.paths import key_of
from failsim.shells.powershell.scanning import Node
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.values import NOTHING, Block, Unknown, text_of

_TO_THE_SHELL = frozenset(
    ["Credential", "ErrorAction", "WarningAction", "ErrorVariable", "Verbose", "Debug", "Encoding", "Description"]
)
"""Parameters that may hold anything: what a command does is the same."""

_ALTERS = ("Invoke-Command", "Start-DscConfiguration", "Start-Process", "Restart-Computer", "Stop-Computer")
_SILENT = (*QUIET, "Write-Host", "Write-Error", "Start-Sleep", "Set-Location", "Set-Variable", "Set-ItemProperty")


# --- whether a command changes anything ---------------------------------------------------------------------


def alters(shell: Shell, name: str, words: Sequence[Any]) -> bool:
    """Whether a command may change a registry, a service or the cluster. `words`: its arguments; Unknown: any."""
    known = CMDLETS.get(ALIASES.get(name.lower(), name).lower().rpartition("\\")[2])
    if known is None:
        return programs.alters(shell, [name, *words])
    verb, _, noun = known.name.partition("-")
    if verb in ("Get", "Test"):
        return False
    if known.name == "New-Item" and any(isinstance(word, str) and word.lower() in _OF_DISKS for word in words):
        return False
    if known.name in provider.TAKE:
        return any(_may_be_key(shell, word) for word in words)
    if noun == "Service":
        services = [service.lower() for service in shell.surroundings.names.services]
        return any(type(word) is Unknown or text_of(word).lower() in services for word in words)
    return "Cluster" in noun or known.name in _ALTERS


_OF_DISKS = ("directory", "file")
"""What `New-Item` makes of it is no key."""


def _may_be_key(shell: Shell, word: Any) -> bool:
    """Whether this could name a key."""
    if type(word) is Unknown:
        head = word.begins.partition("\\")[0].lower()
        return ":" not in head or head.startswith(("hklm:", "registry:", "microsoft."))
    return isinstance(word, str) and key_of(shell, word) is not None


# --- what statements would do -------------------------------------------------------------------------------


class Survey:
    """What statements would do. `changes`: the lines that change something, or leave; `sets`: their variables.

    `hands`: they hand something on. `jumps`: they leave a loop or a function, besides.
    """

    def __init__(self, shell: Shell, scope: Scope, seen: frozenset[int] = frozenset(), about: str = "") -> None:
        """`about`: what is done to this key, or below it, does not count."""
        self.shell = shell
        self.about = about
        self.scope = scope
        self.seen = seen
        self.changes: dict[tuple[int, str], None] = {}
        self.jumps: dict[str, tuple[int, str]] = {}
        self.sets: set[str] = set()
        self.hands = False
        self._loops = 0

    def of(self, doubt: Doubt) -> Survey:
        self.source: Compiler = doubt.source
        for node in doubt.nodes:
            self._walk(node, hands=True)
        return self

    def _place(self, node: Node, end: int | None = None) -> tuple[int, str]:
        """The line of a node, and how it is written there."""
        text = self.source.text[node[1] : end]
        statement = text if end is not None else _STATEMENT.match(text)
        return self.source.line(node[1]), (statement[0] if isinstance(statement, re.Match) else text).strip()

    def _each(self, nodes: Iterable[Any] | None, *, hands: bool) -> None:
        for node in nodes or ():
            self._walk(node, hands=hands)

    def _walk(self, node: Any, *, hands: bool = False) -> None:
        if not isinstance(node, tuple) or len(node) < 2 or not isinstance(node[0], str) or not isinstance(node[1], int):
            if isinstance(node, tuple | list):
                self._each(node, hands=False)
            return
        kind, _, *parts = node
        match kind:
            case "function":
                body = parts[1][4], *parts[1][3].values()
                if any(Survey(self.shell, self.scope).of(Doubt(self.source, nodes)).changes for nodes in body):
                    self.changes.setdefault(self._place(node))
            case "nothing" | "const" | "number":
                self.hands = self.hands or (hands and kind in ("const", "number"))
            case "pipeline" | "background":
                self._each(parts[0][:-1], hands=False)
                self._walk(parts[0][-1], hands=hands)
            case "command":
                self._command(node, hands=hands)
            case "assign" | "change":
                self._target(parts[0])
                self._each(parts[1:], hands=False)
            case "chain":
                self._each(parts[1:], hands=hands)
            case "if":
                for condition, body in parts[0]:
                    self._walk(condition)
                    self._each(body, hands=hands)
                self._each(parts[1], hands=hands)
            case "while" | "for" | "do" | "foreach" | "switch":
                self._loops += 1
                if kind == "foreach":
                    self.sets.add(parts[1].lower())
                self._walk_bodies(parts[1:], hands=hands)
                self._loops -= 1
            case "try":
                self._each(parts[0], hands=hands)
                for _, body in parts[1]:
                    self._each(body, hands=hands)
                self._each(parts[2], hands=hands)
            case "break" | "continue" if not self._loops:
                self.jumps.setdefault("loop", self._place(node))
            case "return" | "exit" | "throw":
                self._each(parts, hands=hands and kind == "return")
                self.jumps.setdefault("function" if kind == "return" else "script", self._place(node))
            case "call":
                self._call(node)
                self.hands = self.hands or hands
            case "block":
                self._each(parts[0][4], hands=hands)
                self._each(parts[0][3].values(), hands=hands)
            case _:
                self.hands = self.hands or (hands and kind not in ("break", "continue"))
                self._each(parts, hands=False)

    def _walk_bodies(self, parts: Sequence[Any], *, hands: bool) -> None:
        """What a loop has: lists are statements, or the clauses of a switch."""
        for part in parts:
            if isinstance(part, list):
                for each in part:
                    if isinstance(each, tuple) and len(each) == 2 and isinstance(each[1], list):
                        self._each(each[1], hands=hands)
                    else:
                        self._walk(each, hands=hands)
            else:
                self._walk(part)

    def _target(self, node: Any) -> None:
        """What is assigned to: a variable, or what belongs to one."""
        while isinstance(node, tuple) and node[0] in ("member", "index", "cast", "paren", "call"):
            if node[0] == "member" and node[3][0] == "const" and node[3][2].lower() in _SETTABLE:
                self.changes.setdefault(self._place(node))
            node = node[3] if node[0] == "cast" else node[2]
        if isinstance(node, tuple) and node[0] == "var":
            self.sets.add(node[2].lower())
        elif isinstance(node, tuple) and node[0] == "array":
            for each in node[2]:
                self._target(each)

    def _call(self, node: Node) -> None:
        _, _, of, name, given, _ = node
        called = name[2].lower() if name[0] == "const" and isinstance(name[2], str) else ""
        if called in calls.MUTATING:
            self._target(of)
        elif called not in calls.PURE:
            first = of
            while first[0] in ("call", "member", "index"):
                first = first[2]
            self.changes.setdefault((self.source.line(node[1]), self._place(first)[1]))
        self._each((of, *given), hands=False)

    def _command(self, node: Node, *, hands: bool) -> None:
        _, _, _, name, given, end = node
        words = [self._value(part) for _, _, *what in given for part in what if isinstance(part, tuple)]
        called = self._value(name)
        own = None if type(called) is Unknown else self.scope.function(text_of(called).lower())
        if own is not None:
            self._function(own, hands=hands)
        elif name[0] == "block":
            self._walk(name, hands=hands)
        else:
            known = "" if type(called) is Unknown else text_of(called)
            inner = any(isinstance(part, tuple) and part[0] == "block" for _, _, *what in given for part in what)
            changes = alters(self.shell, known, words) and not (inner and known.lower() in _RUNS_BLOCKS)
            if not known or (changes and not self._is_about(words)):
                self.changes.setdefault(self._place(node, end))
            self.hands = self.hands or (hands and ALIASES.get(known.lower(), known) not in _SILENT)
        self._each((part for _, _, *what in given for part in what), hands=hands)

    def _is_about(self, words: list[Any]) -> bool:
        """Whether a command only makes the key that is asked about, or sets values in it."""
        texts = [word for word in words if isinstance(word, str)]
        joined = [f"{one}\\{other}" for one, other in pairwise(texts)]  # New-Item PARENT -Name KEY
        keys = (key_of(self.shell, text.replace("HKLM\\", "HKLM:\\")) for text in (*texts, *joined))
        return bool(self.about) and any(key is not None and str(key).lower().startswith(self.about) for key in keys)

    def _function(self, code: Code, *, hands: bool) -> None:
        if code.number in self.seen:
            return
        inner = Survey(self.shell, self.scope, self.seen | {code.number}).of(code.whole)
        self.changes.update(inner.changes)
        self.sets |= {name for name in inner.sets if name.startswith(("script:", "global:"))}
        self.hands = self.hands or (hands and inner.hands)
        if "script" in inner.jumps:
            self.jumps.setdefault("script", inner.jumps["script"])

    def _value(self, node: Node) -> Any:
        """An argument, as far as that is known without running anything."""
        match node:
            case ("const", _, value):
                return value
            case ("number", *_):
                return 0
            case ("var", _, name) if name.lower() not in self.sets:
                found = self.shell.variable(name, self.scope)
                return "" if found is None else found if isinstance(found, str | Unknown) else text_of_any(found)
            case ("text", _, parts):
                begins = ""
                for part in parts:
                    value = part if isinstance(part, str) else self._value(part)
                    if type(value) is Unknown:
                        return Unknown(value.why, begins + value.begins)
                    begins += text_of(value)
                return begins
            case ("block", *_):
                return ""
        return Unknown("")


def text_of_any(value: Any) -> Any:
    """A value as a text, or what it holds that is not known."""
    held = held_in(value)
    return held if held is not None else text_of(value)


def held_in(value: Any) -> Unknown | None:
    """What is not known in a value."""
    if type(value) is Unknown:
        return value
    return next((each for each in value if type(each) is Unknown), None) if isinstance(value, list) else None


_STATEMENT = re.compile(r"(?:'[^'\n]*'|\"[^\"\n]*\"|\([^()\n]*\)|\{[^{}\n]*\}|[^;}\n])*")
"""A statement up to its end, as far as that matters to show it."""
_RUNS_BLOCKS = ("invoke-command", "icm")
_SETTABLE = frozenset(["nodeweight", "dynamicquorum", "persistentstate", "restartaction", "separatemonitor"])


# --- what is not run ----------------------------------------------------------------------------------------


def leave_out(shell: Shell, frame: Run, unknown: Unknown, doubt: Doubt, after: int | None) -> None:
    """Do not run these statements, and go on at `after`."""
    if after is not None:
        frame.at = after
    _leave_out(shell, frame, unknown, doubt, frame.outs[-1])


def only_makes(shell: Shell, frame: Run, unknown: Unknown, doubt: Doubt) -> bool:
    """Whether statements only make what is missing, if it is: `if (!(Test-Path KEY)) { New-Item KEY }`.

    Then it is the same in the end, whatever the answer; they run as if only that were there which the scenario lists.
    """
    if not unknown.about or not unknown.among or not doubt.first:
        return False
    ways = [Doubt(doubt.source, doubt.nodes[: doubt.first]), Doubt(doubt.source, doubt.nodes[doubt.first :])]
    if not unknown.among[0]:
        ways.reverse()
    taken, other = (Survey(shell, frame.scope, about=unknown.about).of(way) for way in ways)
    left = Survey(shell, frame.scope).of(ways[1])
    sets = taken.sets | other.sets
    return not (taken.changes or left.changes or taken.jumps or left.jumps or sets - {"null", unknown.about})


def _leave_out(shell: Shell, frame: Run, unknown: Unknown, doubt: Doubt, out: Any) -> None:
    unknown = Unknown(unknown.why)
    found = Survey(shell, frame.scope).of(doubt)
    changes = dict(found.changes)
    for jump, place in found.jumps.items():
        if not _jump(shell, frame, unknown, jump):
            changes.setdefault(place)
    for name in sorted(found.sets):
        frame.scope.variables[name.rpartition(":")[2]] = unknown
    if found.hands:
        shell.write([unknown], out)
    for line, text in sorted(changes, reverse=True):
        shell.pass_over(line, text, f"whether it runs {unknown.why}")


def _jump(shell: Shell, frame: Run, unknown: Unknown, what: str) -> bool:
    """Leave a loop or a function that changes nothing: whatever it comes to is not known. False: it does."""
    if what == "loop":
        place = next((at for at in reversed(range(len(frame.open))) if frame.open[at][0] == "loop"), None)
        if place is None:
            return False
        _, target, depth, outs, more = frame.open[place]
        found = Survey(shell, frame.scope).of(more[2])
        if found.changes or set(found.jumps) - {"loop"}:
            return False
        del frame.open[place + 1 :]
        frame.at = target
        del frame.values[depth:]
        del frame.outs[outs:]
    elif what == "function" and frame.scope is not shell.root and len(frame.outs) == 1:
        found = Survey(shell, frame.scope).of(frame.code.whole)
        if found.changes or "script" in found.jumps:
            return False
        frame.at = len(frame.code.steps)
        frame.open = [each for each in frame.open if each[0] in ("under", "remote")]
        found.hands = True
    else:
        return False
    for name in found.sets:
        frame.scope.variables[name.rpartition(":")[2]] = unknown
    if found.hands:
        shell.write([unknown], frame.outs[-1])
    return True


def end_here(shell: Shell, why: str) -> None:
    """Run nothing more of the script, and say what would come first."""
    left = next_change(shell, shell.line())
    shell.frames.clear()
    if left is not None:
        shell.pass_over(*left, why)


def next_change(shell: Shell, line: int) -> tuple[int, str] | None:
    """The first line below one, and what stands there, that would change something."""
    later = [place for place in Survey(shell, shell.root).of(shell.code.whole).changes if place[0] > line]
    return min(later, default=None)


def behind(shell: Shell, frame: Run) -> tuple[int, str] | None:
    """The first change among the statements that a code has not come to."""
    source, offset = frame.code.whole.source, frame.code.offsets[frame.at - 1]
    later = [node for node in frame.code.whole.nodes if node[1] > offset]
    return min(Survey(shell, frame.scope).of(Doubt(source, later)).changes, default=None)


def leave_behind(shell: Shell, frame: Run, why: str = "") -> None:
    """Say what a script that another one has called would have changed, had it not ended before, and not well."""
    left = behind(shell, frame)
    if left is not None:
        shell.pass_over(*left, why or f"the script in which it stands ends before, with status {shell.status}")


# --- commands -----------------------------------------------------------------------------------------------


def held(stage: Stage, item: Any) -> Unknown | None:
    """What a command is given that is not known, and that matters to it."""
    if type(item) is Unknown:
        return item
    values = (value for name, value in stage.given.items() if name.lstrip("*") not in _TO_THE_SHELL)
    return next((found for value in values if (found := held_in(value)) is not None), None)


def depends(shell: Shell, stage: Stage, unknown: Unknown, item: Any) -> None:
    """A command does not run, since what it would do is not known: nor is what it would hand on."""
    unknown = Unknown(unknown.why)
    if stage.does == "ForEach-Object" and type(item) is Unknown:
        blocks = [value for value in stage.given.values() if isinstance(value, Block)]
        if blocks:
            _leave_out(shell, shell.run_frame(), unknown, blocks[0].code.whole, stage.out)
            return
        name = text_of_any(stage.given.get("Process"))
        if type(name) is not Unknown and name.lower().startswith(calls.ACTS):
            shell.pass_over(stage.call.line, stage.call.text, f"what it does {unknown.why}")
    elif stage.does == "function":
        assert stage.where is not None
        _leave_out(shell, shell.run_frame(), unknown, stage.where.whole, stage.out)
        return
    else:
        given = [value for name, value in stage.given.items() if not name.startswith("*")]
        if alters(shell, stage.does, [item if item is not NOTHING else "", *given]):
            shell.pass_over(stage.call.line, stage.call.text, f"what it does {unknown.why}")
    if stage.does not in _SILENT:
        shell.write([unknown], stage.out)


def method(shell: Shell, unknown: Unknown, name: str, given: Sequence[Any], text: str) -> Any:
    """A method of what is not known, or one that is given such a thing."""
    unknown = Unknown(unknown.why)
    for value in given:
        if isinstance(value, Block):
            _leave_out(shell, shell.run_frame(), unknown, value.code.whole, None)
    if name.lower() not in calls.PURE and name.lower() != "foreach":
        shell.pass_over(shell.line(), text, f"what it does {unknown.why}")
    return unknown


THEN = {"left behind": leave_behind}
"""What is said later of what has ended."""
