"""What our grammar sees in a PowerShell text, in the form in which `grammar.jsonl` has what PowerShell's own sees."""

from __future__ import annotations

import re
from typing import Any

from failsim.syntax.powershell.parser import parse_script

_OPERATORS = {"+": "plus", "-": "minus", "*": "multiply", "/": "divide", "%": "rem", "f": "format", "..": "dotdot"}
_ASSIGNED = {
    "": "",
    "+": "plus",
    "-": "minus",
    "*": "multiply",
    "/": "divide",
    "%": "remainder",
    "??": "questionquestion",
}
_PLAIN = re.compile("^i(?=(?:not)?(?:eq|ne|[gl][te]|like|match|replace|contains|in)$|split$)")
_LINED = ("while", "do", "foreach", "function", "return", "exit", "throw", "chain", "nothing")
"""Statements whose parts are told as they come, behind their line."""


def seen(text: str) -> Any:
    """A text as lists: kinds, lines of statements, names in small letters. Raises SyntaxProblem."""
    return _Seen(text)(parse_script(text))


class _Seen:
    def __init__(self, text: str) -> None:
        self.text = text

    def __call__(self, node: Any) -> Any:
        if isinstance(node, list):
            return [self(each) for each in node]
        if not isinstance(node, tuple):
            return node.lower() if isinstance(node, str) else node
        kind, at, *parts = node
        line = self.text.count("\n", 0, at) + 1
        match kind:
            case "script":
                given, named, body, _ = parts
                order = sorted(named, key=("dynamicparam", "begin", "process", "end").index)
                parameters = [["param", each[2].lower(), self(each[4])] for each in given]
                return [kind, parameters, [[name, self(named[name])] for name in order], self(body)]
            case "pipeline" | "background":
                found = [self(each) for each in parts[0] if not self._redirects(each)]
                alone = kind == "pipeline" and len(found) == 1 and found[0][0] != "cmd"
                return found[0] if alone else ["pipe" if kind == "pipeline" else kind, line, found]
            case "command":
                return ["cmd", line, parts[0], self(parts[1]), self(parts[2])]
            case "value":
                return self(parts[0])
            case "parameter":
                return ["-", *map(self, parts)]
            case "rest":
                return [kind]
            case "const" | "number":
                return ["c", str(parts[kind == "number"]).lower()]
            case "text":
                inner = [self(each) for each in parts[0] if not isinstance(each, str)]
                return [kind, [piece for each in inner for piece in (each[1] if each[0] == kind else [each])]]
            case "assign":
                return ["=", line, f"{_ASSIGNED[parts[1]]}equals", self(parts[0]), self(parts[2])]
            case "binary" | "logic" | "chain" if len(parts) > 3:  # PowerShell's tree has one node for each operator
                return self((kind, node[1], parts[-2], node[:-2], parts[-1]))
            case "unary" | "binary" | "logic":
                name = _PLAIN.sub("", _OPERATORS.get(parts[0], parts[0]))
                return ["binary" if kind == "logic" else kind, name, *map(self, parts[1:])]
            case "change":
                name = ("postfix" if parts[2] else "") + ("plusplus" if parts[1] > 0 else "minusminus")
                return ["unary", name, self(parts[0])]
            case "cast" if parts[0].startswith("["):  # an attribute
                return self(parts[1])
            case "block":
                return [kind, self(parts[0])]
            case "for":
                return [kind, line, parts[0], *(self(part[0]) if part else None for part in parts[1:4]), self(parts[4])]
            case "if":
                return [kind, line, [[self(test), self(body)] for test, body in parts[0]], self(parts[1])]
            case "switch":
                other = next((self(body) for test, body in parts[3] if test is None), None)
                clauses = [[self(test), self(body)] for test, body in parts[3] if test is not None]
                return [kind, line, parts[0], self(parts[2]), clauses, other]
            case "try":
                catches = [[list(map(self, kinds)), self(body)] for kinds, body in parts[1]]
                return [kind, line, self(parts[0]), catches, self(parts[2])]
            case "table":
                return [kind, [[self(key), self(value)] for key, value in parts[0]]]
            case "trap":
                return [kind, line, self(parts[1])]
            case "break" | "continue":
                return [kind, line, parts[0] and ["c", parts[0]]]
            case "coalesce":
                return ["binary", "questionquestion", *map(self, parts)]
        return [kind, *([line] if kind in _LINED else []), *map(self, parts)]

    def _redirects(self, command: Any) -> bool:
        """Whether this stands for a redirection into a file, or `$null`."""
        made = any(command[-3:-2] == (("const", command[1], name),) for name in ("Out-File", "Out-Null"))
        return made and not self.text.startswith("Out-", command[1])
