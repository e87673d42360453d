"""What is wrong with a text that is not YAML, in words for who wrote it.

libyaml says what its grammar missed where ("did not find expected key"); people want to know which character to
mend. The few mistakes behind nearly all such messages are told apart here by the character and the line at which the
grammar gave up. Both of PyYAML's parsers are understood, the C one and the one in Python, whose words differ.

Holds: a place (line and column from 1), what is wrong, and after `; ` what would be right.
"""

from __future__ import annotations

import re

import yaml

NO_BREAK = "\u00a0\u202f\u2007"
"""Blanks of web pages and word processors, which YAML takes for letters."""

_BREAK = re.compile("\r\n|[\r\n\x85\u2028\u2029]")


def mistake(error: yaml.MarkedYAMLError, text: str) -> tuple[int, int, str]:
    """Line, column and what to say."""
    at, begun = error.problem_mark or error.context_mark, error.context_mark
    if at is None:
        return 1, 1, f"{error.problem or error.context}; check quotes, brackets and indentation"
    lines = [*_BREAK.split(text), ""]
    for mark in (at, begun):
        found = None if mark is None else _wrong_blank(lines[mark.line])
        if mark is not None and found is not None:
            column, said = found
            return mark.line + 1, column, said
    place, said = _said(error, at, begun, lines[at.line])
    return place.line + 1, place.column + 1, said


def _wrong_blank(line: str) -> tuple[int, str] | None:
    """A blank that YAML does not take for one: a tab before the line's first word, a no-break space anywhere."""
    tab = line[: len(line) - len(line.lstrip(" \t-"))].find("\t")
    if tab >= 0:
        return tab + 1, "the line is indented with a tab; use spaces"
    for column, char in enumerate(line, 1):
        if char in NO_BREAK:
            return column, f"found a no-break space (U+{ord(char):04X}); replace it with a normal space"
    return None


def _said(error: yaml.MarkedYAMLError, at: yaml.Mark, begun: yaml.Mark | None, line: str) -> tuple[yaml.Mark, str]:
    problem, context = str(error.problem), str(error.context)
    before, char = line[: at.column], line[at.column : at.column + 1]
    opened = at if begun is None else begun
    if "nesting" in problem:
        return at, f"{problem}; check for unclosed brackets"
    never_closed = "the string is not closed; add the closing quote"
    if "escape character" in problem or "hexdecimal" in problem:
        if opened.line != at.line:
            return opened, never_closed
        return at, "a backslash in double quotes starts an escape sequence; use single quotes"
    if "mapping values" in problem:
        if ": " in before:
            return at, "the value contains a colon; put the value in quotes"
        return at, "unexpected colon; check the previous line for a missing colon, and check the indentation"
    if "expected ':'" in problem:
        return opened, "expected 'key: value' or '- entry'; check for a missing colon or space"
    if "flow sequence" in context or "flow mapping" in context:
        bracket = "[" if "sequence" in context else "{"
        return opened, f"the bracket {bracket} is not closed; add the closing bracket or a missing comma"
    if "end of stream" in problem:
        return opened, never_closed
    if "while parsing a block" in context:
        if before.strip(" -"):
            return at, "unexpected text after a closing quote or bracket; put the whole value in quotes"
        return at, "inconsistent indentation; start entries of the same level in the same column"
    if "start any token" in problem or "alphabetic or numeric" in problem:
        opening = char if "token" in problem else line[opened.column : opened.column + 1]
        return opened, f"a value cannot begin with {opening}; put it in quotes"
    if "sequence entries" in problem:
        return at, "unexpected list entry; start each '- ' entry on a new line"
    return at, f"{problem}; put the value in quotes"
