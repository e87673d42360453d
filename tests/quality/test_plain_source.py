"""The source states one idea on a line: it avoids the constructs that a reader must unpack."""

import ast
from collections import defaultdict

import pytest

from tests.quality.source_size import ROOT, SOURCE

MAX_DECISIONS = 30
DECISIONS = (ast.If, ast.IfExp, ast.For, ast.While, ast.ExceptHandler, ast.match_case, ast.comprehension)
BOOLEAN_FUNCTIONS = ("bool", "any", "all", "isinstance")
BOOLEAN_PREFIXES = ("is_", "has_", "can_")


def is_boolean(node: ast.expr) -> bool:
    """Judge by the form and the name alone, without types."""
    match node:
        case ast.Compare() | ast.UnaryOp(op=ast.Not()):
            return True
        case ast.BoolOp(values=operands):
            return all(map(is_boolean, operands))
        case ast.Call(func=ast.Name(id=name)):
            return name in BOOLEAN_FUNCTIONS
        case ast.Name(id=name) | ast.Attribute(attr=name):
            return name.lstrip("_").startswith(BOOLEAN_PREFIXES)
    return False


def count_decisions(function: ast.FunctionDef) -> int:
    """Count one for the function, and one for each branch, loop, handler, `and` and `or`, also in inner functions."""
    count = 1
    for node in ast.walk(function):
        if isinstance(node, DECISIONS):
            count += 1
        elif isinstance(node, ast.BoolOp):
            count += len(node.values) - 1
    return count


def name_construct(node: ast.AST) -> str | None:
    """Return the key in `LIMITS` that counts this node, if any."""
    match node:
        case ast.Assign(targets=[ast.Tuple(), *_], value=ast.Tuple()):
            return "parallel assignments"
        case ast.BinOp(op=ast.Mult()) if is_boolean(node.left) or is_boolean(node.right):
            return "products with a Boolean"
        case ast.IfExp(body=ast.IfExp()) | ast.IfExp(orelse=ast.IfExp()):
            return "nested conditional expressions"
        case ast.FunctionDef() if count_decisions(node) > MAX_DECISIONS:
            return "functions with too many decisions"
    return None


def find_constructs(code: str) -> list[tuple[str, int]]:
    """Return the name and the line of each limited construct."""
    return [(name, node.lineno) for node in ast.walk(ast.parse(code)) if (name := name_construct(node))]


LIMITS = {
    "parallel assignments": (300, "Write one assignment on a line, except for a swap or a true pair."),
    "products with a Boolean": (0, "Use a condition."),
    "nested conditional expressions": (0, "Use an if statement."),
    "functions with too many decisions": (0, f"Split each by job, into functions with at most {MAX_DECISIONS}."),
}


@pytest.mark.slow
def test_dense_constructs_are_within_their_limits():
    places = defaultdict(list)
    for path in sorted(SOURCE.rglob("*.py")):
        for name, line in find_constructs(path.read_text("utf-8")):
            places[name].append(f"{path.relative_to(ROOT).as_posix()}:{line}")

    report = []
    for name, (limit, fix) in LIMITS.items():
        if len(places[name]) > limit:
            report.append(f"{name}: {len(places[name])} found, at most {limit} allowed. {fix}")
            report += places[name]
    if report:
        pytest.fail("\n".join(report), pytrace=False)


DENSE = {
    "a, b = 1, 2": "parallel assignments",
    "'s' * (count > 1)": "products with a Boolean",
    "(not done) * 2": "products with a Boolean",
    "[line] * bool(line)": "products with a Boolean",
    "mark * self._is_set": "products with a Boolean",
    "mark * (has_vote and a == b)": "products with a Boolean",
    "1 if a else 2 if b else 3": "nested conditional expressions",
    "(1 if a else 2) if b else 3": "nested conditional expressions",
}


@pytest.mark.parametrize(("code", "name"), DENSE.items(), ids=list(DENSE))
def test_a_dense_construct_is_found_on_its_line(code, name):
    assert find_constructs(f"pass\n{code}") == [(name, 2)]


@pytest.mark.parametrize("code", ["a, b = pair", "'-' * width", "'-' * (width or 1)", "1 if a else 2"])
def test_plain_code_is_accepted(code):
    assert find_constructs(code) == []


@pytest.mark.parametrize(
    "decision",
    ["if a: pass", "for a in b: pass", "while a: pass", "a or b", "1 if a else 2", "[a for a in b]"],
)
def test_a_function_is_found_above_the_limit_on_decisions(decision):
    at_limit = "def decide():\n" + f"    {decision}\n" * (MAX_DECISIONS - 1)
    assert find_constructs(at_limit) == []
    assert find_constructs(f"{at_limit}    {decision}\n") == [("functions with too many decisions", 1)]
