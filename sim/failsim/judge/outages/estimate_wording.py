"""The wording of a downtime that depends on unmeasured durations, for every report. Units: microseconds."""

from collections.abc import Mapping

from msgspec.structs import replace

from failsim.declarations.durations import LIVE_MIGRATION, START, STOP
from failsim.history.notes import summarize_names
from failsim.judge.outages.estimate import DowntimeRange
from failsim.judge.wording import format_duration, join_with_and
from failsim.syntax.sequences import group_by

MAX_RANGES = 3
DEFAULT_COVERAGE = "if unmeasured durations have their defaults and nothing queues"
REGRESSION_LIMITS = "regression limits, which catch changes to the cluster file, but do not bound real downtime"

_NOUNS = {START: "start", STOP: "stop", LIVE_MIGRATION: "live migration"}


def format_range(downtime: DowntimeRange) -> str:
    """Such as `45 s to 53 s`. Both ends are rounded up."""
    low = format_duration(downtime.low)
    top = "indefinite" if downtime.high is None else format_duration(downtime.high)
    return low if top == low else f"{low} to {top}"


def describe_range(downtime: DowntimeRange) -> str:
    """The range, and what it depends on."""
    kinds = _name_kinds({each.timer for each in downtime.unmeasured})
    varying = f"{kinds} that you have not measured" if kinds else "the queue for live migrations"
    stays_down = "; at the slow end, the role stays down" if downtime.high is None else ""
    return f"{format_range(downtime)}, depending on {varying}{stays_down}"


def describe_ranges(ranges: Mapping[str, DowntimeRange], subject: str = "total") -> list[str]:
    """A line for each of the longest ranges, which equal roles share, and one for all other roles."""
    longest_first = sorted(ranges, key=lambda role: -ranges[role].top)
    alike = group_by(longest_first, lambda role: describe_range(ranges[role]))
    groups = list(alike.items())
    if len(groups) > MAX_RANGES:
        others = [role for _, roles in groups[MAX_RANGES - 1 :] for role in roles]
        overall = replace(ranges[others[0]], low=min(ranges[role].low for role in others))
        groups[MAX_RANGES - 1 :] = [(f"within {format_range(overall)}", others)]
    return [f"Estimated {subject} downtime of {summarize_names(roles)} is {text}." for text, roles in groups]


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
    clauses = [f"{_name_kinds(timers_of[usual])} take {format_duration(usual)}" for usual in sorted(timers_of)]
    return f"if unmeasured {join_with_and(clauses)}"


def _name_kinds(timers: set[str]) -> str:
    return join_with_and([f"{noun}s" for timer, noun in _NOUNS.items() if timer in timers])
