"""The inventory of a script's sites: its statements, commands and method calls.

The interpreter must account for every site (see `coverage`). The inventory is built from the syntax tree, not by the
compiler, so a construct that the compiler drops is still listed. Sites (`points` in the code) are numbered in source
order, and a set of sites is an integer bitmask.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from failsim.syntax.powershell.lexer import Node

STATEMENT, COMMAND, METHOD, BODY = "statement", "command", "call", "script"
"""The kinds of sites. A body belongs to the script itself, a function or a script block."""


class Site(NamedTuple):
    """One entry of the inventory.

    `owner`: the number of the body in which it is written; None for the script's own body. `piped`: a command that
    has input from a pipe. `name`: for a body, its function's name or its variable (`$undo`), in lower case.
    """

    kind: str
    node: Node
    owner: int | None
    piped: bool = False
    name: str = ""


def is_node(part: Any) -> bool:
    """Whether a part of the syntax tree is a node, which begins with its kind and offset."""
    return isinstance(part, tuple) and len(part) > 1 and isinstance(part[0], str) and isinstance(part[1], int)


def site_numbers(points: int) -> Iterator[int]:
    """Yield the site numbers in a bitmask, in ascending order."""
    while points:
        lowest = points & -points
        yield lowest.bit_length() - 1
        points ^= lowest


class Inventory:
    """The sites of one source text.

    `owned`: for each body, the sites directly in it. `uses`: for each command or variable name (`$undo`), the sites
    that use it. `assignments`: how often each variable is assigned.
    """

    def __init__(self, script: Node) -> None:
        self.points: list[Site] = []
        self.owned: dict[int, int] = defaultdict(int)
        self.uses: dict[str, int] = defaultdict(int)
        self.assignments: dict[str, int] = defaultdict(int)
        self._ranges: dict[tuple[str, int], tuple[int, int]] = {}
        self._node(script, None, 0)

    def point(self, kind: str, offset: int) -> int:
        """Return the site of this kind at this offset as a bitmask, or 0 if there is none."""
        found = self._ranges.get((kind, offset))
        return 0 if found is None else 1 << found[0]

    def subtree(self, kind: str, offset: int) -> int:
        """Return the site at this offset and all sites nested in it."""
        first, end = self._ranges.get((kind, offset), (0, 0))
        return (1 << end) - (1 << first)

    def inside(self, points: int) -> int:
        """Return these sites and all sites nested in them."""
        found = 0
        for number in site_numbers(points):
            found |= self.subtree(self.points[number].kind, self.points[number].node[1])
        return found

    def within(self, nodes: Iterable[Any]) -> int:
        """Return all sites in these parts of the syntax tree."""
        found = 0
        for node in nodes:
            whole = is_node(node) and self.subtree(STATEMENT, node[1]) | self.subtree(node[0], node[1])
            found |= whole or (self.within(node) if isinstance(node, tuple | list) else 0)
        return found

    def _add(self, point: Site) -> int:
        number = len(self.points)
        self.points.append(point)
        if point.owner is not None and point.kind != BODY:
            self.owned[point.owner] |= 1 << number
        return number

    def _close(self, number: int) -> None:
        point = self.points[number]
        self._ranges[point.kind, point.node[1]] = number, len(self.points)

    def _statements(self, nodes: Sequence[Node], owner: int | None) -> None:
        for node in nodes:
            if node[0] != "nothing":
                number = self._add(Site(STATEMENT, node, owner))
                self._node(node, owner, number)
                self._close(number)

    def _node(self, node: Node, owner: int | None, around: int, *, piped: bool = False, name: str = "") -> None:
        """Add the sites of a node. `around` is the innermost site that contains it."""
        own = node[0] in (COMMAND, METHOD, BODY)
        if own:
            around = self._add(Site(node[0], node, owner, piped, name))
            owner = around if node[0] == BODY else owner
        self._count(node, around)
        match node:
            case ("function", _, called, body):
                self._node(body, owner, around, name=plain_name(called))
            case ("assign", _, ("var", _, variable) | ("cast", _, _, ("var", _, variable)), "", ("block", _, body, _)):
                self._node(body, owner, around, name=f"${plain_name(variable)}")
            case ("pipeline" | "background", _, elements):
                for place, element in enumerate(elements):
                    self._node(element, owner, around, piped=place > 0)
            case _:
                self._parts(node[2:], _statement_lists(node), owner, around)
        if own:
            self._close(around)

    def _parts(self, parts: Iterable[Any], lists: Sequence[Any], owner: int | None, around: int) -> None:
        for part in parts:
            if is_node(part):
                self._node(part, owner, around)
            elif isinstance(part, list) and any(part is each for each in lists):
                self._statements(part, owner)
            elif isinstance(part, tuple | list | dict):
                self._parts(part.values() if isinstance(part, dict) else part, lists, owner, around)

    def _count(self, node: Node, around: int) -> None:
        """Record the names that a node uses or assigns."""
        match node:
            case ("command", _, _, ("const", _, str(called)), *_):
                self.uses[called.lower()] |= 1 << around
            case ("var" | "splat", _, str(variable)):
                self.uses[f"${plain_name(variable)}"] |= 1 << around
            case ("param", _, variable, *_) | ("foreach", _, _, variable, *_):
                self.assignments[plain_name(variable)] += 1
            case ("assign" | "change", _, target, *_):
                for variable in _variables(target):
                    self.assignments[variable] += 1


def plain_name(name: str) -> str:
    """The name of a variable or function in lower case, without its scope."""
    return name.lower().rpartition(":")[2]


def _variables(part: Any) -> Iterator[str]:
    if is_node(part) and part[0] == "var":
        yield plain_name(part[2])
    elif isinstance(part, tuple | list):
        for each in part:
            yield from _variables(each)


def _statement_lists(node: Node) -> Sequence[Any]:
    """The lists of statements that a node has."""
    match node:
        case ("script", _, _, named, body, _):
            return *named.values(), body
        case ("if", _, ways, other):
            return *(body for _, body in ways), other
        case ("switch", *_, clauses):
            return [body for _, body in clauses]
        case ("try", _, body, catches, final):
            return body, *(handler for _, handler in catches), final
        case ("do", _, _, body, *_):
            return (body,)
        case ("while" | "for" | "foreach" | "trap" | "sub" | "many" | "unsupported", *_, body):
            return (body,)
    return ()
