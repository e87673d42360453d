"""The sentences of a ticket that were taken for talk: a guess on which the verdict rests, so every answer has them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from types import MappingProxyType
from typing import Any

from rich.console import Console

from failsim.history.account import Entry
from failsim.report.terminal import say

Talk = Mapping[int, str]
"""What was taken for talk, by the line in which its paragraph begins."""

NO_TALK: Talk = MappingProxyType({})
TAKEN = "ignored as commentary"


def without(talk: Talk, unresolved: Iterable[Entry]) -> dict[int, str]:
    """The talk that stayed talk: a sentence becomes unresolved where an edit would be lost at its point in the run."""
    lines = {each.location.main_line for each in unresolved}
    return {line: text for line, text in talk.items() if line not in lines}


def show_talk(talk: Talk, out: Console) -> None:
    """Each sentence whole: what counts may stand at its end."""
    if talk:
        say(out, "Ignored as commentary (if a line is a step, rewrite it as a command):", hang=2)
    for line, text in talk.items():
        say(out, f"line {line}: {text}", style="dim", indent=2, hang=2)
    if talk:
        out.print()


def talk_as_json(talk: Talk) -> dict[str, Any]:
    """What a document has of it; nothing where there is none."""
    return {"taken_for_talk": [{"line": line, "text": text} for line, text in talk.items()]} if talk else {}


def talk_as_lines(talk: Talk, file: str) -> Iterator[str]:
    """`change.txt:3:1: note: ignored as commentary: ...`, as compilers write it."""
    return (f"{file}:{line}:1: note: {TAKEN}: {text}" for line, text in talk.items())
