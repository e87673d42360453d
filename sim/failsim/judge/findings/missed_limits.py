"""The warning for the user's limits that hold as simulated, but not with slow starts, stops or live migrations."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from failsim.declarations.durations import LIVE_MIGRATION, START, STOP
from failsim.history.notes import UNMEASURED_DURATION, ScenarioNote, make_warning, suggest_acceptance
from failsim.judge.outages.estimate import DowntimeRange, Unmeasured
from failsim.judge.outages.estimate_wording import format_range
from failsim.judge.wording import format_count, format_duration, join_with_and
from failsim.syntax.quoting import quote_yaml
from failsim.syntax.sequences import distinct, group_by

_MAX_NAMED = 4
_MAX_LISTED_RESOURCES = 2
_EXAMPLE_TIMES = {START: "1s", STOP: "1s", LIVE_MIGRATION: "10s"}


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


class Addition(NamedTuple):
    """A line to add to the description of the cluster, and the start of the sentence that says where."""

    advice: str
    line: str

    def describe(self, cluster_file: str) -> str:
        place = cluster_file and f" in {cluster_file}"
        return f"{self.advice}{place}, as in:  {self.line}"


def warn_of_missed_limits(
    missed: Sequence[Limit],
    cluster_file: str,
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
        fix = f"{'Each' if others else 'It'} holds if {describe_budget(budget)}. "
        fix += suggest_measuring(budget.durations, budget.length).describe(cluster_file)
    elif is_queued:
        fix = f"Raise the limit. {suggest_acceptance(UNMEASURED_DURATION)}"
    else:
        fix = f"With slow times, the result is unknown: {error}. " if error else ""
        fix += suggest_measuring(()).describe(cluster_file)
    return make_warning(UNMEASURED_DURATION, subject, ". ".join(sentences) + ".").with_parts(fix=fix)


def suggest_measuring(durations: Sequence[Unmeasured], length: int = 0) -> Addition:
    """Return the line that states these durations, or else all starts and stops. `length`: its example value."""
    by_resource = group_by(durations, lambda each: each.resource)
    timers = distinct(each.timer for each in durations) or (START, STOP)
    if not 0 < len(by_resource) <= _MAX_LISTED_RESOURCES or LIVE_MIGRATION in timers:
        times = ", ".join(f"{timer}: {_EXAMPLE_TIMES[timer]}" for timer in timers)
        return Addition("Measure the real times, and add the longest under 'cluster:'", f"timing: {{{times}}}")

    entries = []
    for name, own in by_resource.items():
        times = ", ".join(f"{each.timer}: {(length or each.usual) / 1e6:g}s" for each in own)
        entries.append(f"{quote_yaml(name)}: {{timing: {{{times}}}}}")
    return Addition("Measure the real times, and add them to the role", f"resources: {{{', '.join(entries)}}}")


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
