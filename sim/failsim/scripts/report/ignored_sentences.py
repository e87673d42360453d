"""Reports the ticket sentences that were ignored as commentary. The verdict rests on that guess, so all formats do."""

from collections.abc import Iterable, Iterator, Mapping
from types import MappingProxyType

from rich.console import Console

from failsim.history.account import Entry
from failsim.json_types import JsonObject
from failsim.report.console.terminal import print_item, print_paragraph
from failsim.syntax.sequences import without_keys

IgnoredText = Mapping[int, str]
"""The ignored text, by the first line of its paragraph."""

NO_IGNORED_TEXT: IgnoredText = MappingProxyType({})
IGNORED_LABEL = "ignored as commentary"


def drop_unresolved(talk: IgnoredText, unresolved: Iterable[Entry]) -> dict[int, str]:
    """Drop the sentences that became unresolved because an edit at their point in the run would be lost."""
    lines = {each.location.main_line for each in unresolved}
    return without_keys(talk, lines)


def show_ignored(talk: IgnoredText, out: Console) -> None:
    """Print each sentence in full, because the important part may be at its end."""
    if talk:
        print_paragraph(out, "Ignored as commentary (if a line is a step, rewrite it as a command):", hang=2)
        for line, text in talk.items():
            print_item(out, f"line {line}: {text}", style="dim")
        out.print()


def ignored_as_json(talk: IgnoredText) -> JsonObject:
    """Return the JSON field for the ignored sentences; empty if there are none."""
    return {"taken_for_talk": [{"line": line, "text": text} for line, text in talk.items()]} if talk else {}


def ignored_as_lines(talk: IgnoredText, file: str) -> Iterator[str]:
    """Yield compiler-style lines, such as `change.txt:3:1: note: ignored as commentary: ...`."""
    return (f"{file}:{line}:1: note: {IGNORED_LABEL}: {text}" for line, text in talk.items())
