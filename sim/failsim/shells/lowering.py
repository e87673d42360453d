r"""Lowering: reduce a command line to plain commands, each with its node, and waits.

`Invoke-Command NODE2 { reg add ... }`, `psexec \\NODE2 reg add ...` and `cmd /c "reg add ... & reg add ..."` only wrap
plain commands, which are data and cheap to explore. A line whose effect depends on the cluster needs an interpreter.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from failsim.commands.arguments import CommandError, Files, Names, Word, named
from failsim.commands.cmdlets import SHOWN_OTHERWISE
from failsim.commands.hints import IDLE
from failsim.commands.parse import HERE, parse_command, tool_of
from failsim.commands.requests import ExportKey, Nothing, Request, SaveKey
from failsim.registry import EMPTY
from failsim.shells.batch import variables
from failsim.shells.batch.programs import STARTERS
from failsim.shells.detect import shell_for
from failsim.shells.environment import Surroundings
from failsim.shells.file_commands import TOOLS
from failsim.shells.filesystem import RunFile
from failsim.shells.launch import start
from failsim.shells.protocol import Answer, Ask, End, Enter, Look, Note, PassOver, Pause, Say
from failsim.shells.reasons import FILE_NOT_FOUND, MISSING_FILE, NEEDS_EDIT, code_of, remedy_of
from failsim.syntax.errors import SyntaxProblem


class Piece(Struct, frozen=True):
    """A command at `offset` in the line. `node` None: the local node. `wait`: it is only a delay."""

    text: str
    offset: int
    node: str | None = None
    wait: int = 0


MOST = 100
"""A line that makes more requests is not lowered."""

_VARIABLE = re.compile(r"%(\w+)%")
_SET = ("computername", "errorlevel", *variables.KNOWN, *variables.ASSUMED)
"""Variables that are set on every server."""

_IDLE = re.compile(rf"@?(?:(?:{'|'.join(map(re.escape, IDLE))})(?![\w-])|\$\w+Preference\s*=)", re.IGNORECASE)

_KEEPS = re.compile(r">\s*(?!&|nul\b)[^\s>]", re.IGNORECASE)
"""Output redirected to a file: `> out.txt`, but not `>nul` or `2>&1`."""


def pieces(line: str, shell: str, names: Names, node: str) -> list[Piece] | None:
    """Lower a line run on `node`; return None if it needs an interpreter. Raises CommandError for an unknown node."""
    if ">" not in line and _request(line, names) is not None:
        return [Piece(line, 0)]
    if any(re.search(rf"(?<!\w){re.escape(name)}(?!\w)", line, re.IGNORECASE) for name in names.networks):
        return None  # resolving a network name needs the running cluster
    if shell == "powershell":
        apart = _statements(line, names)
        if apart is not None:
            return _each(apart, names, node)
    asked = foreseen(shell, line, Surroundings(names, node))
    # A line that makes no requests and is not a known no-op sets or uses state that other lines share.
    return None if asked is None or not (asked or _IDLE.match(line)) else _typed(line, asked, names, node)


def foreseen(shell: str, text: str, around: Surroundings) -> tuple[Ask, ...] | None:
    """Return the requests that a text makes whether its commands succeed or fail; None if they depend on results."""
    well, badly = _ways(shell, text, around)
    return None if well != badly or any(isinstance(ask, Look | Note) for ask in well or ()) else well


def follows(shell: str, text: str, around: Surroundings) -> bool:
    """Return whether the text has an effect and is fully supported, whether its commands succeed or fail.

    Files that another line may create are checked at run time. Raises CommandError for a known but invalid command.
    """
    ways = _ways(shell, text, replace(around, several=True))
    told = [ask for way in ways for ask in way or () if not isinstance(ask, Note)]
    not_run = (ask for ask in told if isinstance(ask, PassOver))
    left = next((ask for ask in not_run if (ask.code or code_of(ask.why)) != MISSING_FILE), None)
    if left is not None and _program(left.text) in STARTERS:
        has_fix = (left.code or code_of(left.why)) in (NEEDS_EDIT, FILE_NOT_FOUND)
        fix = f"; {left.remedy or remedy_of(left.why)}" if has_fix else ""
        raise CommandError(left.why + fix, max(0, text.find(left.text)))
    carries = _KEEPS.search(text) is not None or any(
        _program(line) in TOOLS for line in text.splitlines() if line.strip()
    )
    return (bool(told) or carries) and None not in ways and left is None


def _program(line: str) -> str:
    """The program that a line starts. The quotes in the rest of the line are for its shell to read."""
    first = re.match(r'\s*((?:"[^"]*"|\S)*)', line)
    return tool_of(Word(first[1].replace('"', "") if first else "", 0))


def _ways(shell: str, text: str, around: Surroundings) -> list[tuple[Ask, ...] | None]:
    """Return the requests made if all commands succeed, and if all fail. None: they depend on something unknown."""
    if shell == "cmd" and any(name[1].lower() not in _SET for name in _VARIABLE.finditer(text)):
        return [None, None]
    try:
        return [_asks(start(shell, text, around), around, answer) for answer in (Answer(), Answer(1, "FAILED"))]
    except SyntaxProblem:
        return [None, None]


def _asks(machine: Any, around: Surroundings, answer: Answer) -> tuple[Ask, ...] | None:
    found: list[Ask] = []
    machine.disks = replace(machine.disks, leads=dict.fromkeys(around.names.networks, around.node))
    asked = machine.resume(None)
    while not isinstance(asked, End):
        if len(found) == MOST or not isinstance(asked, Enter | Pause | PassOver | Say | Look | Note):
            return None
        finds = isinstance(asked, Look) and not isinstance(asked.command.request, Nothing)
        if finds or isinstance(asked, Enter | Pause | PassOver | Note):
            found.append(asked)
        if isinstance(asked, Enter) and isinstance(asked.command.request, ExportKey | SaveKey) and not answer.status:
            saves, node = asked.command.request, asked.node or around.node
            file = RunFile(saves.target.key, EMPTY, isinstance(saves, ExportKey))
            machine.disks = machine.disks.having(saves.file, node, file)
        asked = machine.resume(answer if finds or isinstance(asked, Enter) else Answer())
    return tuple(found)


def _typed(line: str, asked: Sequence[Ask], names: Names, here: str) -> list[Piece] | None:
    """Map a shell's requests back to commands in the line; return None if one is not a plain command."""
    found: list[Piece] = []
    for ask in asked:
        match ask:
            case Pause(length=length):
                found.append(Piece(line, 0, wait=length))
            case Enter(command=command, node=node):
                if _request(command.text, names) != command.request:
                    return None
                found.append(_in_line(line, command.text, None if node == here else node))
            case PassOver(text=text):
                found.append(_in_line(line, text))
    return found


def _in_line(line: str, text: str, node: str | None = None) -> Piece:
    """Locate a command in the line, keeping the line's whitespace."""
    if text.split() == line.split():
        return Piece(line, 0, node)
    return Piece(text, max(0, line.find(text)), node)


# --- PowerShell statements and Invoke-Command ---


def _statements(line: str, names: Names) -> list[Piece] | None:
    """Split a line into statements, unwrapping Invoke-Command. Raises CommandError.

    Return None if it is a single statement or contains anything but commands.
    """
    from failsim.syntax.powershell.parser import read  # noqa: PLC0415 - only where a line is no plain command

    try:
        found = _sent(line, read(line), names)
    except SyntaxProblem:
        return None
    return None if found is None or [each.text for each in found] == [line.strip()] else found


def _sent(line: str, script: Any, names: Names) -> list[Piece] | None:
    _, _, parameters, blocks, body, _ = script
    found: list[Piece] = []
    for kind, _, *rest in body:
        if kind != "pipeline" or any(command[0] != "command" for command in rest[0]) or parameters or blocks:
            return None
        commands = list(rest[0])
        while len(commands) > 1 and str(commands[-1][3][-1]).lower() in SHOWN_OTHERWISE:
            commands.pop()
        if str(commands[0][3][-1]).lower() not in ("invoke-command", "icm"):
            begin, end = commands[0][1], commands[-1][5]
            found.append(Piece(line[begin:end].rstrip(), begin))
            continue
        there = _there(commands[0][4], names) if len(commands) == 1 else None
        inner = None if there is None else _sent(line, there[1], names)
        if there is None or inner is None or any(_asks_somebody(each.text, names) for each in inner):
            return None
        found += [replace(each, node=each.node or node) for node in there[0] for each in inner]
    return found


def _there(arguments: Sequence[Any], names: Names) -> tuple[list[str | None], Any] | None:
    """Return Invoke-Command's target nodes and script block; None if they are not literals."""
    nodes: list[str | None] = []
    block: Any = None
    for kind, _, *what in arguments:
        if kind == "parameter" and what[1] is None and re.match(r"(?:cn|com\w*|s\w*)\Z", what[0], re.IGNORECASE):
            continue
        value = what[-1]
        listed = value[2] if kind == "value" and value[0] == "array" else [value]
        if kind == "value" and value[0] == "block" and block is None:
            block = value[2]
        elif kind == "value" and not nodes and all(each[0] == "const" for each in listed):
            nodes = [_node(Word(str(each[2]), each[1]), names) for each in listed]
        else:
            return None
    if nodes and block is None:
        raise CommandError("Invoke-Command requires a script block; write 'Invoke-Command NODE { COMMAND }'")
    return None if not nodes else (nodes, block)


def _node(word: Word, names: Names) -> str | None:
    """Resolve a node name, with or without its domain; None means the local node."""
    if word.text.lower() in HERE:
        return None
    return named(Word(word.text.partition(".")[0], word.offset), names.nodes, "node")


def _each(apart: Sequence[Piece], names: Names, node: str) -> list[Piece] | None:
    """Lower each statement."""
    found: list[Piece] = []
    for part in apart:
        inner = pieces(part.text, shell_for(part.text), names, part.node or node)
        if inner is None:
            return None
        found += [replace(each, offset=part.offset + each.offset, node=each.node or part.node) for each in inner]
    return found


def _asks_somebody(text: str, names: Names) -> bool:
    """Return whether a command behaves differently when its prompt is not answered, as on a remote node."""
    return _request(text, names) != _request(text, names, answered=False)


def _request(text: str, names: Names, *, answered: bool = True) -> Request | None:
    """Parse a plain command; return None if the text is not one."""
    try:
        return parse_command(text, names, Files(lambda _: None, lambda _: None), answered=answered).request
    except CommandError:
        return None
