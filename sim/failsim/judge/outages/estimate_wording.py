"""The wording of a downtime that depends on unmeasured durations, for every report. Units: microseconds."""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from failsim.declarations.durations import LIVE_MIGRATION, SECOND, START, STOP
from failsim.judge.outages.estimate import DowntimeRange
from failsim.judge.wording import format_elapsed, join_with_and, summarize_names

MAX_RANGES = 3
DEFAULT_COVERAGE = "if unmeasured durations have their defaults and nothing queues"
REGRESSION_LIMITS = "regression limits, which catch changes to the cluster file, but do not bound real downtime"

_NOUNS = {START: "start", STOP: "stop", LIVE_MIGRATION: "live migration"}


def format_rounded(time: int, step: int = SECOND) -> str:
    """Round up to a multiple of `step`."""
    return format_elapsed(-(-time // step) * step)


def format_range(downtime: DowntimeRange) -> str:
    """Such as `28 s to 2 min`. The top is a guess, so it is rounded up more coarsely as it grows."""
    low, high = format_rounded(downtime.low), downtime.high
    if high is None:
        return f"{low} to indefinite"
    step = 1 if high < 30 * SECOND else 5 if high - downtime.low < 90 * SECOND else 30
    top = format_rounded(high, step * SECOND)
    return low if top == low else f"{low} to {top}"


def describe_range(downtime: DowntimeRange) -> str:
    """The range, and the part of it that does not depend on the unmeasured durations."""
    kinds = _name_kinds({each.timer for each in downtime.unmeasured})
    varying = f"{kinds} that you have not measured" if kinds else "the queue for live migrations"
    if certain := round(downtime.certain, -6):
        varying = f"{format_elapsed(certain)} of cluster timers, waits and stated times, plus {varying}"
    stays_down = "; at the slow end, the role stays down" if downtime.high is None else ""
    return f"{format_range(downtime)}: {varying}{stays_down}"


def describe_ranges(ranges: Mapping[str, DowntimeRange], subject: str = "downtime") -> list[str]:
    """A line for each of the longest ranges, which equal roles share, and one for all other roles."""
    alike: dict[str, list[str]] = {}
    for role in sorted(ranges, key=lambda role: -ranges[role].top):
        alike.setdefault(describe_range(ranges[role]), []).append(role)
    groups = list(alike.items())
    if len(groups) > MAX_RANGES:
        others = [role for _, roles in groups[MAX_RANGES - 1 :] for role in roles]
        overall = replace(ranges[others[0]], low=min(ranges[role].low for role in others))
        groups[MAX_RANGES - 1 :] = [(f"within {format_range(overall)}", others)]
    return [f"Estimated {subject} of {summarize_names(roles)} is {text}." for text, roles in groups]


def describe_stated(roles: Sequence[str]) -> str:
    return f"The downtime of {summarize_names(roles)} comes from cluster timers and your stated times." if roles else ""


def advise_measuring(ranges: Mapping[str, DowntimeRange]) -> str:
    """One line on the duration with the widest range, or nothing if none is unmeasured."""
    unmeasured = [each for downtime in ranges.values() for each in downtime.unmeasured]
    if not unmeasured:
        return ""
    widest = max(unmeasured, key=lambda each: each.slow - each.usual)
    subject = f"To narrow the estimate, measure the {_NOUNS[widest.timer]} of {widest.resource}"
    setting = f"set 'timing: {{{widest.timer}: TIME}}'"
    if widest.timer == LIVE_MIGRATION:
        return f"{subject} (Measure-Command with Move-ClusterVirtualMachineRole), and {setting} on the cluster."
    how = "with Measure-Command in a maintenance window, or from collected logs with 'failsim import'"
    return f"{subject} ({how}), and {setting} on that resource."


def describe_coverage(ranges: Mapping[str, DowntimeRange]) -> str:
    """The condition of a search's proof, such as `if unmeasured starts take 1 s`. Empty if there is no range."""
    timers_of: dict[int, set[str]] = {}
    for downtime in ranges.values():
        for each in downtime.unmeasured:
            timers_of.setdefault(each.usual, set()).add(each.timer)
    if not timers_of:
        return "if live migrations do not queue" if ranges else ""
    clauses = [f"{_name_kinds(timers_of[usual])} take {format_elapsed(usual)}" for usual in sorted(timers_of)]
    return f"if unmeasured {join_with_and(clauses)}"


def _name_kinds(timers: set[str]) -> str:
    return join_with_and([f"{noun}s" for timer, noun in _NOUNS.items() if timer in timers])
