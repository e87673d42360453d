"""Ranges of times in words, for loss maps and for the failures of a check. Times are in seconds."""

from failsim.judge.wording import format_seconds

UNBOUNDED = 1e9
"""A bound beyond this many seconds counts as infinite."""


def describe_range(low: float, high: float, *, instant: bool = False) -> str:
    if low == high:
        return f"at exactly {format_seconds(low)}" if instant else f"exactly {format_seconds(low)}"
    if high >= UNBOUNDED:
        return f"at {format_seconds(low)} or later" if instant else f"at least {format_seconds(low)}"
    if low <= -UNBOUNDED:
        return f"at {format_seconds(high)} or earlier" if instant else f"at most {format_seconds(high)}"
    return f"between {format_seconds(low)} and {format_seconds(high)}"


def describe_offset(low: float, high: float) -> str:
    """How one point in time relates to another, from the bounds of their difference."""
    if low == high == 0:
        return "at the same time as"
    if low < 0 < high and low > -UNBOUNDED and high < UNBOUNDED:
        return f"between {format_seconds(-low)} before and {format_seconds(high)} after"

    # Mirror a range that is better described by "before".
    word = "after"
    if high <= 0 or (low < 0 and high >= UNBOUNDED):
        low, high, word = -high, -low, "before"
    if low < 0:
        return f"no {'later' if word == 'after' else 'earlier'} than {format_seconds(high)} {word}"
    if low == 0:
        return f"at the same time as or {word}" if high >= UNBOUNDED else f"within {format_seconds(high)} {word}"
    return f"{describe_range(low, high)} {word}"
