"""Reports an error that stops a script once, with the number of lines that it skips.

The entries are those of `Entry.to_json`, which the results of searches store.
"""

from collections.abc import Iterable, Iterator

from failsim.json_types import JsonObject
from failsim.judge.wording import format_count, format_line_ranges
from failsim.syntax.sequences import distinct, group_pairs


def _list_stops(entries: Iterable[JsonObject]) -> Iterator[tuple[JsonObject, str]]:
    """Yield the first entry and the count of each reason that skips several lines."""
    skipped = group_pairs((entry["why"], entry) for entry in entries if "skipped_by" in entry)

    for group in skipped.values():
        lines = {entry["line"] for entry in group}
        if len(lines) > 1:
            yield group[0], f"{format_count(len(lines), 'line')} ({format_line_ranges(lines)})"


def _describe(entry: JsonObject, count: str) -> str:
    return f"{entry['skipped_by'].removesuffix('.')}. This skips {count}"


def describe_stops(entries: Iterable[JsonObject]) -> dict[str, str]:
    """For each reason that skips several lines, its cause and their count."""
    return {entry["why"]: _describe(entry, count) for entry, count in _list_stops(entries)}


def merge_skipped(messages: Iterable[str], entries: Iterable[JsonObject]) -> list[str]:
    """Replace the messages of `Entry.describe` that one error causes with one. A hint at their end is kept."""
    entries = list(entries)
    failing = [entry for entry in entries if "error" in entry and "skipped_by" not in entry]
    for entry, count in _list_stops(entries):
        # The message of the failing line already has the error and the hint.
        lines = [each["line"] for each in failing if each["error"] == entry.get("error")]
        short = f"the error on line {lines[0]} skips {count}" if len(lines) == 1 else ""
        parts = [message.partition(f"({entry['why']})") for message in messages]
        messages = [(short or _describe(entry, count) + hint) if found else start for start, found, hint in parts]
    return list(distinct(messages))
