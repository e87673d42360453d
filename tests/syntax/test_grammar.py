"""Our grammar sees in a PowerShell text what others see in it.

`grammar.jsonl`: texts, and what the parser of PowerShell 7.6.6 sees in each; null: it refuses it. Windows PowerShell
5.1 refuses `&&`, `||`, `??`, `? :` and a line that begins with a bar, besides.
"""

import json
import pickle
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from failsim.syntax.errors import ParseError
from failsim.syntax.powershell import nodes as ast
from failsim.syntax.powershell.parser import parse_script
from tests.runbook.procedures import PROCEDURES
from tests.syntax.grammar import seen

HERE = Path(__file__).parent


def rows(name: str) -> list[Any]:
    return [json.loads(line) for line in (HERE / name).read_text("utf-8").splitlines()]


@pytest.mark.parametrize("row", rows("grammar.jsonl"), ids=lambda row: row["text"][:40])
def test_parse_matches_powershell(row: Any) -> None:
    try:
        found = seen(row["text"])
    except ParseError:
        found = None
    assert found == row["sees"]


def test_trees_can_be_pickled_hashed_and_compared() -> None:
    trees = [parse_script(row["text"]) for row in rows("grammar.jsonl") if row["sees"] is not None]
    assert set(pickle.loads(pickle.dumps(trees))) == set(trees)
    assert parse_script("$(1)") != parse_script("@(1)")


CONTROL = ("if", "while", "do", "for", "foreach", "switch", "function", "try")


def ours(text: str) -> list[tuple[int, str]]:
    """The line and the name of each command, and of each statement that controls others."""
    found = []
    for node in parse_script(text).walk():
        kind = type(node).__name__.lower()
        if isinstance(node, ast.Command) and text[node.at] not in "&.":
            name = ast.constant_name(node.name)
            if text[node.at :].lower().startswith(name):  # or it stands for a redirection
                found.append((node.at, name))
        elif kind in CONTROL:
            found.append((node.at, f"{kind} ..."))
    return [(text.count("\n", 0, at) + 1, name) for at, name in sorted(found)]


def theirs(node: Any) -> Iterator[tuple[int, str]]:
    """The same from tree-sitter's tree; it takes `1..5` and `7/2` for commands."""
    name = node.child_by_field_name("command_name") if node.type == "command" else None
    if name is not None and name.type == "command_name" and not name.text[:1].isdigit():
        yield name.start_point[0] + 1, name.text.decode().lower()
    if node.type.endswith("_statement") and node.type.removesuffix("_statement") in CONTROL:
        yield node.start_point[0] + 1, f"{node.type.removesuffix('_statement')} ..."
    for child in node.children:
        yield from theirs(child)


@pytest.mark.slow
def test_independent_grammar_finds_the_same_commands() -> None:
    """On every recorded text that it reads: it knows no statement behind `param(...)` or a clause of `switch`."""
    tree_sitter = pytest.importorskip("tree_sitter", reason="needs the extra test")
    grammar = pytest.importorskip("tree_sitter_pwsh", reason="needs the extra test")
    parser = tree_sitter.Parser(tree_sitter.Language(grammar.language()))
    texts = [row["text"] for row in rows("../scripts/powershell.jsonl")]
    texts += [each.text for each in PROCEDURES if each.file.endswith(".ps1")]
    texts += [file.read_text("utf-8-sig") for file in sorted((HERE.parent / "runbook/field").glob("*.ps1"))]
    compared = 0
    for text in texts:
        root = parser.parse(text.encode()).root_node
        if not root.has_error:
            assert ours(text) == list(theirs(root)), text
            compared += 1
    assert compared > 0.9 * len(texts)
