"""Words that all who tell of a run have in common: times, places, and names of which there may be many."""

from __future__ import annotations

from collections.abc import Sequence

from failsim.history import events
from failsim.registry import as_typed

MANY = 10
"""More than this of a kind are nothing that people type or read one by one."""

DEFAULT_TIMING = "the default timing (as in 'failsim run')"


def clock(at: int) -> str:
    """A time for people: seconds."""
    seconds = at / 1_000_000
    text = f"{seconds:.3f}".rstrip("0").rstrip(".")
    return f"{text} s"


def seconds(time: float) -> str:
    """A time in seconds, exact to the microsecond."""
    return f"{time:.6f}".rstrip("0").rstrip(".") + " s"


def choice(name: str) -> str:
    """The readable name of a time that can vary: `step/2/1` is `step 2`."""
    match name.split("/"):
        case ["step", number, _]:
            return f"step {number}"
        case ["may", number, "at", count]:
            return f"entry {number} of 'may:'{_occurrence(count)}"
        case [("for" | "quorum-slow" | "pace") as kind, step, count]:
            what = {"for": "the duration of", "quorum-slow": "the disk delay in", "pace": "the pause in"}[kind]
            return f"{what} {step}{_occurrence(count)}"
        case [timer, subject, *_, count]:
            return f"{timer} for {subject}{_occurrence(count)}"
        case [timer, count]:
            return f"{timer}{_occurrence(count)}"
    return name


def _occurrence(count: str) -> str:
    return "" if count == "1" else f" (occurrence {count})"


def enumerated(names: Sequence[str]) -> str:
    """The names; of many the first, and how many more."""
    return ", ".join(names) if len(names) <= MANY else f"{names[0]} and {len(names) - 1:,} more"


def place(event: events.Write) -> str:
    """The value or key that a write is about, for people."""
    if event.value is None:
        return as_typed(event.key)
    return f"{as_typed(event.key)}\\{event.value or '(default)'}"
