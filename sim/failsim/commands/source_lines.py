"""Joins the physical lines of typed commands into logical lines, which keep their source positions.

A *physical line* is a line of the file. A *logical line* is what the shell reads as one command line. It continues
after `^` or a backtick, before a continuation prompt, and inside the braces of `Invoke-Command`.

Sources:  about_Line_Editing and about_Comments of Windows PowerShell 5.1; cmd.exe's `help cmd`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import pairwise

from failsim.commands.hints import PROMPT
from failsim.files.text import measure_indent
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import TOKENS
from failsim.syntax.yaml_document import YamlNode

COMMENT = re.compile_nocase(r"\s*(?:@?rem\b|::|#|//\s)")

# The end of a line that continues: PowerShell's backtick after a blank, or cmd.exe's caret
_CONTINUATION_MARK = re.compile(r"(?:(?<=\s)`|\^)\Z")
CONTINUATION_PROMPT = re.compile(r"(?:>>|More\?) ?")

_BLOCK = re.compile_nocase(rf"(?:{PROMPT.pattern})?(?:Invoke-Command|icm)\b")
"""A command whose braces may hold several lines."""


class SourceLine(YamlNode):
    """A logical line. `parts`: the offset, line and column of each physical line in it."""

    __slots__ = ("parts",)

    def __init__(self, text: str, parts: Sequence[tuple[int, int, int]]) -> None:
        _, line, column = parts[0]
        super().__init__(text, line, column)
        self.parts = tuple(parts)

    def place(self, offset: int) -> tuple[int, int]:
        start, line, column = next(part for part in reversed(self.parts) if part[0] <= max(0, offset))
        return line, column + max(0, offset) - start

    def cut(self, start: int, end: int | None = None) -> SourceLine:
        """Return a stripped slice that keeps its source positions."""
        text = self.value[start:end]
        start += measure_indent(text)
        later = [(offset - start, line, column) for offset, line, column in self.parts if offset > start]
        return SourceLine(text.strip(), [(0, *self.place(start)), *later])


def join_continued_lines(text: str, first_number: int = 1) -> Iterator[SourceLine]:
    """Yield the non-blank lines, each joined with its continuation lines."""
    joined = ""
    parts: list[tuple[int, int, int]] = []
    lines = re.split(r"\r\n|\r|\n", text)
    for number, (line, below) in enumerate(pairwise((*lines, "")), first_number):
        # Drop a continuation prompt, or an indent that would only repeat a blank.
        start = 0
        if parts and (prompt := CONTINUATION_PROMPT.match(line)):
            start = prompt.end()
        elif joined.endswith((" ", "\t")):
            start = measure_indent(line)
        parts.append((len(joined), number, start + 1))
        joined += line[start:]

        if not COMMENT.match(joined) and (mark := _CONTINUATION_MARK.search(joined)):
            joined = joined[: mark.start()]
        elif PROMPT.match(joined) and CONTINUATION_PROMPT.match(below):
            # The next line begins with `>>` or `More?`.
            joined += " " if joined.rstrip().endswith(("|", ",")) else "\n"
        elif _BLOCK.match(joined) and count_open_braces(joined) > 0:
            joined += "\n"
        else:
            if joined.strip():
                yield SourceLine(joined, parts).cut(0)
            joined = ""
            parts = []

    if joined.strip():
        yield SourceLine(joined, parts).cut(0)


@lru_cache(16)
def list_compound_lines(text: str) -> tuple[tuple[int, ...], ...]:
    """Return the physical line numbers of each logical line that may run several commands, such as `a & b`."""
    compound = (line for line in join_continued_lines(text) if re.search(r"[;{|,]|(?<!>)&", line.value))
    return tuple(tuple(number for _, number, _ in line.parts) for line in compound)


def count_open_braces(text: str) -> int:
    """Return the number of unclosed braces in PowerShell code, outside its comments and strings."""
    comment, string = TOKENS["powershell"]
    bare = re.sub(f"(?m){comment}|{string}", "", text)
    return bare.count("{") - bare.count("}")
