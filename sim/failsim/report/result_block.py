"""The result of a suite as one block that can be read alone: at the end in a terminal, and at the top of a page."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from failsim.judge.wording import RESULT_WORDS
from failsim.report.console.terminal import wrap_details
from failsim.report.markdown import escape_markdown, inline_code


class Section(NamedTuple):
    """A heading with indented `lines`. With `rows`, the heading is that of a table's first column, before `columns`."""

    heading: str
    lines: Sequence[str] = ()
    columns: Sequence[str] = ()
    rows: Sequence[Sequence[str]] = ()

    def format(self, width: int) -> Iterator[str]:
        table = [(self.heading, *self.columns), *self.rows]
        widths = [max(map(len, column)) for column in zip(*table, strict=True)]
        lines = ("  ".join(map(str.ljust, row, widths, strict=False)).rstrip() for row in table)
        yield from lines if self.rows else wrap_details(lines, width)
        yield from (f"  {line}" for line in wrap_details(self.lines, width - 2))

    def to_markdown(self) -> str:
        table = [(self.heading, *self.columns), ("---",) * (1 + len(self.columns)), *self.rows]
        head = (
            [f"| {' | '.join(map(escape_markdown, row))} |" for row in table]
            if self.rows
            else [escape_markdown(self.heading)]
        )
        if self.lines:
            head.append("")
        return "\n".join([*head, *(f"- {escape_markdown(line)}" for line in self.lines)])


class ResultBlock(NamedTuple):
    """`verdict`: the sentences after PASS, FAIL or INCONCLUSIVE. `advice`: pairs of a sentence and its command, if any.

    `cluster`: its name, or that of its file; empty if the tests have several clusters.
    `worst`: the file of the test with the worst failure, if any.
    """

    passed: bool | None
    verdict: str
    sections: Sequence[Section] = ()
    advice: Sequence[tuple[str, str]] = ()
    cluster: str = ""
    worst: str = ""

    @property
    def word(self) -> str:
        return RESULT_WORDS[self.passed]

    @property
    def last_line(self) -> str:
        return f"{self.word}: {self.verdict}"

    def format(self, width: int) -> list[str]:
        """Return the lines before the verdict. Only a block with a failure is long enough to need blank lines."""
        advice: list[str] = []
        for text, command in self.advice:  # a command is never wrapped, so that it can be copied
            line = f"{text} {command}".rstrip()
            if len(line) <= width:
                advice.append(line)
            else:
                advice += wrap_details([text], width)
                if command:
                    advice.append(f"  {command}")
        parts = [*(list(section.format(width)) for section in self.sections), advice]
        gap = [""] if self.passed is False else []
        return [line for part in parts if part for line in part + gap]

    def to_markdown(self) -> str:
        """For a pull request or a CI job's summary. The first line lets a later run replace the file or comment."""
        advice = (
            f"{escape_markdown(text)} {command and inline_code(command)}".rstrip() for text, command in self.advice
        )
        parts = f"**{escape_markdown(self.last_line)}**", *(section.to_markdown() for section in self.sections), *advice
        return "<!-- failsim -->\n" + "\n\n".join(parts) + "\n"
