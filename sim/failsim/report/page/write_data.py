"""Page data for the writes: the fate of each, and explanations for a limited number.

Above `MAX_EXPLAINED` writes, only the first few with the same label, fate and cause are explained. The page still
counts all of them and lists each with its fate.
"""

from bisect import bisect_right
from collections import Counter

from failsim.json_types import JsonObject
from failsim.judge.shown_failures import state_failure
from failsim.judge.verdict import Verdict
from failsim.judge.wording import convert_long_times, format_elapsed
from failsim.judge.write_verdicts import WriteVerdict
from failsim.report.account import name_write
from failsim.report.availability.run import describe_availability
from failsim.report.page.escaping import escape_invisible
from failsim.report.page.interned import InternTable

MAX_EXPLAINED = 500
"""Up to this many writes are all explained."""

MAX_PER_KIND = 20
"""Above that limit, the number of explained writes per label, fate and cause."""


def stories(verdict: Verdict) -> JsonObject:
    """Writes with their fates, stories, anomalies and the outcome, as plain data."""
    writes = tuple(verdict.writes)
    kinds: InternTable[tuple[str, str, str]] = InternTable()
    rows = []
    for write in writes:
        kind = kinds.number((write.label or "", write.fate, write.cause or ""))
        rows.append([write.id, verdict.reading.writes[write.id][0], kind, escape_invisible(name_write(write))])
    return {
        "writes": rows,
        "kinds": [[escape_invisible(label), fate, cause] for label, fate, cause in kinds.all()],
        "stories": {str(write.id): _story(write) for write in _writes_to_explain(writes)},
        "anomalies": [
            {"kind": str(each.kind), "event": _event_at(verdict, each.at), "at": format_elapsed(each.at),
             "node": escape_invisible(each.node or ""), "detail": escape_invisible(each.detail)}
            for each in verdict.anomalies
        ],
        "outages": [_format(line) for line in describe_availability(verdict.availability)],
        "failures": [_format(state_failure(each, verdict)) for each in verdict.failure_records],
        **({"undecided": True} if verdict.undecided else {}),
        "expected": verdict.begin.expect != type(verdict.begin.expect)(),
    }  # fmt: skip


def _format(sentence: str) -> str:
    return escape_invisible(convert_long_times(sentence))


def _writes_to_explain(writes: tuple[WriteVerdict, ...]) -> list[WriteVerdict]:
    if len(writes) <= MAX_EXPLAINED:
        return list(writes)
    seen: Counter[tuple[str | None, str, str | None]] = Counter()
    selected = []
    for write in writes:
        kind = write.label, write.fate, write.cause
        seen[kind] += 1
        if seen[kind] <= MAX_PER_KIND:
            selected.append(write)
    return selected


def _story(write: WriteVerdict) -> JsonObject:
    return {
        "why": [_format(sentence) for sentence in write.why],
        "advice": [escape_invisible(line) for line in write.advice],
        "heading": escape_invisible(write.advised.heading(write.fate)),
        "command": escape_invisible(write.command),
    }


def _event_at(verdict: Verdict, at: int) -> int:
    """The last event of that instant, or the one before it."""
    return bisect_right(verdict.history, at, key=lambda event: event.at) - 1
