"""Checks whether a PowerShell snippet is self-contained: it has no unknown commands and no unset variables."""

from __future__ import annotations

from typing import Any

from failsim.commands.arguments import CommandError, Word
from failsim.commands.cmdlet_specs import ALIASES
from failsim.commands.parse import PROGRAMS, tool_of
from failsim.shells.powershell.library.table import CMDLETS
from failsim.shells.powershell.runtime.automatic import AUTOMATIC, default_env_var
from failsim.syntax.errors import ParseError
from failsim.syntax.powershell.lexer import Node
from failsim.syntax.powershell.parser import parse_script


def knows(text: str) -> bool:
    """Return whether a text parses as a script with only known commands, which rules out prose."""
    try:
        script = parse_script(text)
    except ParseError:
        return False
    found = _Found()
    found.read(script)
    return found.known


def runs_alone(text: str) -> bool:
    """Return whether a known script sets no state for later lines. Raises CommandError for an unset variable."""
    if not knows(text):
        return False
    script = parse_script(text)
    found = _Found()
    found.read(script)
    if found.variable:
        at = max(0, text.lower().find(f"${found.variable}"))
        raise CommandError(f"variable '${found.variable}' is not set; replace it with its value", at)
    return not (script[4] and _leaves_something(script[4][-1]))


def _leaves_something(node: Node) -> bool:
    """Return whether a statement only sets up state for later statements."""
    if node[0] == "pipeline" and len(node[2]) == 1:
        name = node[2][0][3]
        return name[0] == "const" and ALIASES.get(str(name[2]).lower(), str(name[2])).lower() in _LEAVE
    nowhere = node[0] == "assign" and node[2][0] == "var" and node[2][2].lower() == "null"
    return node[0] in ("assign", "function", "change") and not nowhere


_LEAVE = ("set-location", "push-location", "pop-location", "new-psdrive", "set-variable", "new-variable", "set-alias")


class _Found:
    """A syntax tree visitor. `known`: all commands are known. `variable`: the first unset variable."""

    def __init__(self) -> None:
        self.known = True
        self.variable = ""
        self.sets = {"_", "psitem", "using", "matches", "null", "confirmpreference"}
        self.functions: set[str] = set()

    def read(self, node: Any) -> None:
        if isinstance(node, list):
            for each in node:
                self.read(each)
            return
        if not isinstance(node, tuple):
            return
        match node:
            case ("command", int(), _, name, _, _):
                self._command(name)
            case ("var", int(), str(name)):
                self._variable(name.lower())
            case ("assign", int(), ("var", _, str(name)), _, _):
                self.sets.add(name.lower())
            case ("function", int(), str(name), _):
                self.functions.add(name.lower())
            case ("parameter", int(), str(name), _) if name.lower() == "confirm":
                return
        for part in node[1:] if node and isinstance(node[0], str) else node:
            self.read(part)

    def _variable(self, name: str) -> None:
        space, _, plain = name.rpartition(":")
        known = (
            (default_env_var(plain) is not None or plain == "computername")
            if space == "env"
            else plain in self.sets | {*AUTOMATIC}
        )
        if not known:
            self.variable = self.variable or name

    def _command(self, name: Node) -> None:
        if name[0] != "const":
            self.known = name[0] == "block" and self.known
            return
        called = str(name[2]).lower()
        known = ALIASES.get(called, called).lower() in CMDLETS or called in self.functions
        self.known = self.known and (known or tool_of(Word(called, 0)) in PROGRAMS)
