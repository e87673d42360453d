"""Nothing outside `history/` and `judge/` assigns to a ledger, because a saved history would lack that fact."""

import ast
import re

import pytest

from tests.library import ROOT, verdict_of

SOURCE = ROOT / "sim/failsim"


def list_assignments(code):
    """The shells have a `ledger` of another type, so only the names of a monitor's fields count."""
    targets = (node for node in ast.walk(ast.parse(code)) if isinstance(getattr(node, "ctx", 0), ast.Store | ast.Del))
    fields = (re.search(r"(?:ledger|monitor)\.(\w+)", ast.unparse(target)) for target in targets)
    return [field[1] for field in fields if field and hasattr(verdict_of("offline-edit").monitor, field[1])]


def test_assignments_are_found():
    code = "world.ledger.logged |= True\nmonitor.records[1] = ledger.facts"
    assert list_assignments(code) == ["logged", "records"]


@pytest.mark.slow
def test_only_the_history_and_the_judge_assign_to_a_ledger():
    for path in SOURCE.rglob("*.py"):
        code = path.read_text("utf-8")
        if path.relative_to(SOURCE).parts[0] not in ("history", "judge") and re.search("ledger|monitor", code):
            assert list_assignments(code) == [], path
