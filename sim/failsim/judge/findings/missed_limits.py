"""The warning for the user's limits that hold as simulated, but not with slow starts, stops or live migrations."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from failsim.declarations.durations import LIVE_MIGRATION, START, STOP
from failsim.history.notes import UNMEASURED_DURATION, ScenarioNote, make_warning
from failsim.judge.outages.estimate import DowntimeRange, Unmeasured
from failsim.judge.outages.estimate_wording import format_range
from failsim.judge.wording import format_count, format_duration, join_with_and

_MAX_NAMED = 4


class Limit(NamedTuple):
    """A role's `max_downtime` or `max_outage`, or the `within` of a step, in microseconds."""

    length: int
    role: str = ""
    step: int = 0
    is_per_outage: bool = False


class Budget(NamedTuple):
    """The limits hold if none of these durations takes longer than `length`."""

    length: int
    durations: tuple[Unmeasured, ...]


def warn_of_missed_limits(
    missed: Sequence[Limit],
    ranges: Mapping[str, DowntimeRange],
    budget: Budget | None,
    error: str = "",
    *,
    is_queued: bool = False,
) -> ScenarioNote:
    """`error`: why the slow end could not be simulated. `is_queued`: the run has live migrations."""
    first, *others = missed
    subject = first.role or f"step {first.step}"
    estimate = f" (total estimate: {format_range(ranges[first.role])})" if first.role in ranges else ""
    cause = "the queue of live migrations, or on unmeasured times" if is_queued and not budget else "unmeasured times"
    limited = f"each outage of {subject}" if first.is_per_outage else subject
    sentences = [f"the limit of {format_duration(first.length, exact=True)} for {limited} depends on {cause}{estimate}"]
    if others:
        sentences.append(f"The same applies to {format_count(len(others), 'other limit')}")

    if budget:
        timers = join_with_and(sorted({f"'{each.timer}'" for each in budget.durations}, reverse=True))
        fix = f"{'Each' if others else 'It'} holds if {describe_budget(budget)}. "
        fix += f"Measure that (Measure-Command or 'failsim import'), and set {timers} under 'timing:'."
    elif error:
        fix = f"With slow times, the result is unknown: {error}."
    else:
        fix = "Raise the limit, or state measured times under 'timing:'."
    return make_warning(UNMEASURED_DURATION, subject, ". ".join(sentences) + ".").with_parts(fix=fix)


def describe_budget(budget: Budget) -> str:
    """For example, `SQL Server starts within 23 s`."""
    within = f"within {format_duration(budget.length)}"
    starts, stops = ([each.resource for each in budget.durations if each.timer == timer] for timer in (START, STOP))
    conditions = []
    if len(starts) + len(stops) > _MAX_NAMED:
        actions = " and ".join(action for action, names in (("start", starts), ("stop", stops)) if names)
        conditions.append(f"every {actions}, such as that of {(starts or stops)[0]}, completes {within}")
    elif len(starts) == 1 and starts == stops:
        conditions.append(f"{starts[0]} starts {within} and stops {within}")
    else:
        for verb, names in ("start", starts), ("stop", stops):
            if names:
                action = f"each {verb}" if len(names) > 1 else f"{verb}s"
                conditions.append(f"{join_with_and(names)} {action} {within}")
    if any(each.timer == LIVE_MIGRATION for each in budget.durations):
        conditions.append(f"each live migration completes {within}, not counting its wait in the host's queue")
    return ", and ".join(conditions)
