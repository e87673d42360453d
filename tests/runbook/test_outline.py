"""The outline decides which lines a fix moves together."""

import pytest

from failsim.scripts.runbook.repair.rewrite import ProcedureEditor

STOP = "cluster res Spooler /offline"
EDIT = r"reg add HKLM\SOFTWARE\Contoso /v Port /d 8080 /f"


def with_edit_first(lines):
    """Return pasted lines after the edit has moved above the stop, or None if it cannot move."""
    stop, edit = (next(at for at, line in enumerate(lines) if command in line) for command in (STOP, EDIT))
    move = ProcedureEditor("\n".join(lines), "commands").move_above([edit], stop)
    return move and move.text.split("\n")


@pytest.mark.parametrize(("opening", "closing"), [("~~~cmd", "~~~"), ("```", "````")])
def test_a_code_block_ends_at_its_closing_fence(opening, closing):
    stop, edit = ["// Stop", opening, STOP, closing], ["// Edit", "```", EDIT, "```"]
    assert with_edit_first([*stop, "", *edit]) == [*edit, "", *stop]


@pytest.mark.parametrize("end", [[], [""]])
def test_an_unclosed_code_block_includes_its_last_line(end):
    assert with_edit_first(["// Stop", "```", STOP, EDIT, *end]) == ["// Stop", "```", EDIT, STOP, *end]


IF, TRY, DO, WHILE = "if ($a) { b }", "try { a }", "do { a }", "while ($c) { d }"


@pytest.mark.parametrize(
    "statements",
    [
        [[IF], [WHILE]],
        [[IF, "elseif ($b) { c }", "else { d }"], [WHILE]],
        [[TRY, "catch [IO.IOException] { b }", "catch { c }", "finally { d }"], [WHILE]],
        [[DO, "while ($b)"], [WHILE]],
        [[DO, "until ($b)"], [WHILE]],
        [["do {", "    a", "} while ($b)"], [WHILE]],
        [["do {", "    while ($a) { b }", "}", "while ($b)"], [WHILE]],
        [[IF], ["Finally, start the role."]],
        [[TRY, "catch { b }"], ["Finally start the role."]],
    ],
)
def test_a_statement_continues_only_with_its_own_keywords(statements):
    lines = [line for statement in statements for line in statement]
    outline = ProcedureEditor("\n".join(lines), "powershell").root
    assert [lines[item.first : item.after] for item in outline] == statements
