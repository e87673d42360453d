"""Finds the statements of a function that a call with constant arguments can run, such as one level of a logger."""

import re
from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from failsim.syntax.powershell import nodes as ast
from failsim.syntax.powershell.nodes import Node


def list_reachable(function: ast.Script, call: ast.Command, assigned: frozenset[str]) -> list[Node]:
    """Return the parts of a function, without the branches that the call rules out. `assigned`: what it assigns."""
    known = {
        name: value
        for name, value in bind_constants(function, call).items()
        if name not in assigned and value.isalpha()
    }
    return list(_prune(function.children(), known))


def bind_constants(function: ast.Script, call: ast.Command) -> dict[str, str]:
    """Return the text of each parameter in lowercase; empty if it is not a constant."""
    declared = {parameter.name.lower(): parameter for parameter in function.parameters}
    attributes = "".join(text for parameter in function.parameters for text in parameter.attributes).lower()
    if "pipeline" in attributes or "parameterset" in attributes:
        return {}

    # Bind the named arguments, and give up at a splat or an undeclared name.
    given: dict[str, Node | None] = {}
    loose = []
    rest = list(call.arguments)
    while rest:
        argument = rest.pop(0)
        if isinstance(argument, ast.ValueArgument):
            loose.append(argument.value)
        elif not isinstance(argument, ast.NamedArgument) or (name := argument.name.lower()) not in declared:
            return {}
        elif argument.value is None and declared[name].type_name.lower() != "switch" and rest:
            given[name] = next(rest.pop(0).children(), None)
        else:
            given[name] = argument.value

    # Bind the others in the declared order, unless the stated positions may differ from it.
    free = [
        name for name, parameter in declared.items() if name not in given and parameter.type_name.lower() != "switch"
    ]
    positions = re.findall(r"position\s*=\s*(\d+)", attributes)
    if loose and positions and (positions != sorted(positions) or len(positions) < len(free)):
        return {}
    given |= dict(zip(free, loose, strict=False))

    values = {name: given.get(name, parameter.default) for name, parameter in declared.items()}
    return {
        name: value.text if isinstance(value, ast.Number) else ast.constant_name(value)
        for name, value in values.items()
        if value is not None
    }


def _prune(nodes: Iterable[Node], known: Mapping[str, str]) -> Iterator[Node]:
    """Yield the nodes, without the `switch` clauses and `if` branches that the known parameters rule out."""
    for node in nodes:
        if isinstance(node, ast.Switch) and not node.flags and (value := _look_up(node.subject, known)):
            possible = ("", value)  # a test that is not a constant may match
            clauses = [(test, body) for test, body in node.clauses if not test or ast.constant_name(test) in possible]
            yield replace(node, clauses=tuple(clauses))
        elif isinstance(node, ast.If):
            branches = [(test, body) for test, body in node.branches if not _is_false(test, known)]
            yield replace(node, branches=tuple(branches))
        else:
            yield node


def _look_up(node: Node, known: Mapping[str, str]) -> str:
    return known.get(node.name.lower(), "") if isinstance(node, ast.Variable) else ""


def _is_false(condition: Node, known: Mapping[str, str]) -> bool:
    if not (isinstance(condition, ast.Binary) and condition.operators == ("eq",)):
        return False
    value = _look_up(condition.operands[0], known)
    wanted = ast.constant_name(condition.operands[1])
    return bool(value and wanted) and value != wanted
