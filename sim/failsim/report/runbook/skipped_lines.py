"""Reports an error that stops a script once, with the number of lines that it skips."""

import re
from collections.abc import Collection, Iterable

from failsim.history.account import STOPPED
from failsim.json_types import JsonObject
from failsim.judge.wording import format_count, format_line_ranges


def describe_stops(entries: Iterable[JsonObject]) -> dict[str, str]:
    """For each reason that skips several lines, its cause and their count. `entries`: as `Entry.to_json` gives them."""
    skipped: dict[str, set[int]] = {}
    for entry in entries:
        if entry.get("code") == STOPPED and not entry["why"].startswith("this line fails"):
            skipped.setdefault(entry["why"], set()).add(entry["line"])
    return {why: _describe(why, lines) for why, lines in skipped.items() if len(lines) > 1}


def _describe(why: str, lines: Collection[int]) -> str:
    cause = re.sub(r"^this line (?:does not run because of|is skipped by|is skipped after) ", "", why)
    return f"{cause.removesuffix('.')}. This skips {format_count(len(lines), 'line')} ({format_line_ranges(lines)})"


def merge_skipped(messages: Iterable[str], entries: Iterable[JsonObject]) -> list[str]:
    """Replace the messages of `Entry.describe` that one error causes with one. A hint at their end is kept."""
    for why, text in describe_stops(entries).items():
        parts = [message.partition(f"({why})") for message in messages]
        cause, _, skipped = text.rpartition(". This skips ")
        place, _, error = cause.removeprefix("an error on ").partition(": ")
        # The message of the failing line may already have the error and the hint.
        is_known = any(start.startswith(f"{place} ") and f"(this line fails: {error}" in start for start, *_ in parts)
        short = f"the error on {place} skips {skipped}" if is_known else ""
        messages = [(short or text + hint) if is_skipped else start for start, is_skipped, hint in parts]
    return list(dict.fromkeys(messages))
