"""The inventory of a script's sites: its statements, commands and method calls.

The interpreter must account for every site (see `coverage`). The inventory is built from the syntax tree, not by the
compiler, so a construct that the compiler drops is still listed. Sites (`points` in the code) are numbered in source
order, and a set of sites is an integer bitmask.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from failsim.commands.cmdlet_specs import ALIASES
from failsim.scripts.ledger import site_numbers
from failsim.syntax.powershell import nodes as ast
from failsim.syntax.powershell.nodes import Node, Nodes

STATEMENT, COMMAND, METHOD, BODY = "statement", "command", "call", "script"
"""The kinds of sites. A body belongs to the script itself, a function or a script block."""

_KINDS: dict[type[Node], str] = {ast.Command: COMMAND, ast.MethodCall: METHOD, ast.Script: BODY}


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


class SiteInventory:
    """The sites of one source text.

    `owned`: for each body, the sites directly in it. `uses`: for each command or variable name (`$undo`), the sites
    that use it. `assignments`: how often each variable is assigned.
    """

    def __init__(self, script: Node) -> None:
        self.script = script
        self.points: list[Site] = []
        self.owned: dict[int, int] = defaultdict(int)
        self.uses: dict[str, int] = defaultdict(int)
        self.assignments: dict[str, int] = defaultdict(int)
        # By kind and offset: a site's number, and the number after those of the sites nested in it.
        self._ranges: dict[tuple[str, int], tuple[int, int]] = {}
        self._add_node(script, None, 0)

    def point(self, kind: str, offset: int) -> int:
        """Return the site of this kind at this offset as a bitmask, or 0 if there is none."""
        number, _ = self._ranges.get((kind, offset), (None, None))
        return 0 if number is None else 1 << number

    def subtree(self, kind: str, offset: int) -> int:
        """Return the site at this offset and all sites nested in it."""
        first, end = self._ranges.get((kind, offset), (0, 0))
        return (1 << end) - (1 << first)

    def inside(self, points: int) -> int:
        """Return these sites and all sites nested in them."""
        sites = 0
        for number in site_numbers(points):
            sites |= self.subtree(self.points[number].kind, self.points[number].node.at)
        return sites

    def within(self, nodes: Iterable[Node]) -> int:
        """Return all sites in these parts of the syntax tree."""
        sites = 0
        for node in nodes:
            whole = self.subtree(STATEMENT, node.at) | self.subtree(_KINDS.get(type(node), STATEMENT), node.at)
            sites |= whole or self.within(node.children())
        return sites

    def _add(self, point: Site) -> int:
        number = len(self.points)
        self.points.append(point)
        if point.owner is not None and point.kind != BODY:
            self.owned[point.owner] |= 1 << number
        return number

    def _close(self, number: int) -> None:
        point = self.points[number]
        self._ranges[point.kind, point.node.at] = number, len(self.points)

    def _add_node(self, node: Node, owner: int | None, around: int, *, piped: bool = False, name: str = "") -> None:
        """Add the sites of a node. `around` is the innermost site that contains it."""
        kind = _KINDS.get(type(node))
        if kind:
            around = self._add(Site(kind, node, owner, piped, name))
            owner = around if kind == BODY else owner
        self._record_names(node, around)
        match node:
            case ast.Function(name=called, script=body):
                self._add_node(body, owner, around, name=strip_scope_prefix(called))
            case ast.Assignment(
                target=ast.Variable(name=variable) | ast.Cast(operand=ast.Variable(name=variable)),
                operator="",
                value=ast.ScriptBlock(script=body),
            ):
                self._add_node(body, owner, around, name=f"${strip_scope_prefix(variable)}")
            case ast.Pipeline() | ast.Background():
                for place, element in enumerate(node.elements):
                    self._add_node(element, owner, around, piped=place > 0)
            case _:
                self._add_children(node, owner, around)
        if kind:
            self._close(around)

    def _add_children(self, node: Node, owner: int | None, around: int) -> None:
        statements = {id(statement) for body in list_statements(node) for statement in body}
        for child in node.children():
            if id(child) not in statements:
                self._add_node(child, owner, around)
            elif not isinstance(child, ast.Empty):
                number = self._add(Site(STATEMENT, child, owner))
                self._add_node(child, owner, number)
                self._close(number)

    def _record_names(self, node: Node, around: int) -> None:
        """Record the names that a node uses or assigns."""
        match node:
            case ast.Command(name=ast.Constant(value=str(called))):
                self.uses[called.lower()] |= 1 << around
            case ast.Variable(name=variable) | ast.Splat(name=variable):
                self.uses[f"${strip_scope_prefix(variable)}"] |= 1 << around
            case ast.Parameter(name=variable) | ast.ForEach(variable=variable):
                self.assignments[strip_scope_prefix(variable)] += 1
            case ast.Assignment() | ast.Increment():
                for part in node.target.walk():
                    if isinstance(part, ast.Variable):
                        self.assignments[strip_scope_prefix(part.name)] += 1


def get_constant_name(node: ast.Command | ast.Member | ast.MethodCall) -> str:
    """Return the name of a command or member in lowercase, or "" if it is computed."""
    return ast.constant_name(node.name)


def resolve_alias(name: str) -> str:
    """Return the command that a name stands for, in lowercase."""
    return ALIASES.get(name.lower(), name).lower()


def strip_scope_prefix(name: str) -> str:
    """Return the name of a variable or function in lowercase, without its scope."""
    return name.lower().rpartition(":")[2]


def list_statements(node: Node) -> Sequence[Nodes]:
    """The lists of statements that a node has."""
    match node:
        case ast.Script():
            return *node.blocks, node.body
        case ast.If():
            return *(body for _, body in node.branches), node.otherwise or ()
        case ast.Switch():
            return [body for _, body in node.clauses]
        case ast.Try():
            return node.body, *(handler for _, handler in node.catches), node.final or ()
        case ast.Do() | ast.While() | ast.For() | ast.ForEach():
            return (node.body,)
        case ast.Trap() | ast.Subexpression() | ast.ArrayExpression() | ast.Unsupported():
            return (node.body,)
    return ()
