"""The availability in a sweep or check in words, from its JSON document."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from failsim.json_types import Document
from failsim.judge.outages.estimate_wording import describe_coverage
from failsim.judge.wording import format_count, format_duration, format_seconds
from failsim.report.availability.document import get_availability, read_ranges
from failsim.report.availability.fault_sets import group_by_faults
from failsim.report.availability.uptime import (
    INDEPENDENCE,
    NO_OPERATOR,
    describe_lost_changes,
    describe_uptime,
    format_statistic,
)

MAX_FAULT_SETS = 5


class AvailabilityLine(NamedTuple):
    """A sentence, and the token of a run that shows it. `departures`: how that run differs from the default run."""

    text: str
    replay: str = ""
    is_problem: bool = False
    departures: tuple[str, ...] = ()
    is_detail: bool = False  # of the line above
    problem: str = ""
    reason: str = ""


def _explain(problem: str, reason: str, replay: str, departures: tuple[str, ...] = ()) -> AvailabilityLine:
    return AvailabilityLine(f"{problem}: {reason}", replay, True, departures, problem=problem, reason=reason)


def describe_explored(document: Document, *, with_coverage: bool = True) -> list[AvailabilityLine]:
    """Return the lines; none for a procedure."""
    availability = get_availability(document)
    if not availability:
        return []
    if "seeds" in document:
        return list(_describe_sweep(availability, document["seeds"]))
    danger = document.get("danger", {"worst": {}, "failing": []})
    has_times = danger["worst"] or any("downtime_bound" in role for role in availability["roles"].values())
    coverage = with_coverage and has_times and describe_coverage(read_ranges(document))
    return [
        *([AvailabilityLine(f"These downtimes apply {coverage}:")] if coverage else ()),
        *_describe_check(availability, danger["worst"], is_complete=document["complete"]),
        *_describe_failing_steps(danger),
    ]


def format_downtime(seconds: float) -> str:
    """It is rounded up, so a bound still holds, and is never below the run that is shown with it."""
    return format_duration(round(seconds * 1e6))


def _describe_worst(role: str, worst: Document) -> AvailabilityLine:
    downtime = format_downtime(worst["downtime"])
    faults = " and ".join(
        f"{each['fault']} at {format_seconds(each['at'])}{_describe_period(each)}"
        + (f", at line {each['line']}" if each["line"] else "")
        for each in worst["faults"]
    )
    cause = f"if {faults}" if faults else "without a fault from 'may:'"
    bound = "" if worst["bound"] is None else format_downtime(worst["bound"])
    if bound == downtime:
        return AvailabilityLine(f"Worst total downtime of {role}: {downtime}, {cause}", worst["replay"])
    limit = f"No timing exceeds {bound}." if bound else "Other timings may be worse."
    return AvailabilityLine(f"Longest total downtime found for {role}: {downtime}, {cause}. {limit}", worst["replay"])


def _describe_failing_steps(danger: Document) -> Iterator[AvailabilityLine]:
    if not danger["failing"]:
        return
    yield AvailabilityLine("An expectation can fail if:", is_problem=True)
    by_rest: dict[str, list[str]] = {}  # runs that differ only in their first fault share a line
    for first, *others in (run["faults"] for run in danger["failing"]):
        rest = _describe_period(first) + "".join(f" and {each['fault']}{_describe_period(each)}" for each in others)
        by_rest.setdefault(rest, []).append(first["fault"])
    for rest, faults in by_rest.items():
        yield AvailabilityLine(" or ".join(faults) + rest, is_problem=True, is_detail=True)
    yield AvailabilityLine(
        "Every other case meets the expectations." if danger["complete"] else "This list may be incomplete."
    )


def _describe_period(moment: Document) -> str:
    return f" {moment['when']} step {moment['step']} ({moment['action']})" if moment["step"] else ""


def _describe_sweep(availability: Document, seeds: int) -> Iterator[AvailabilityLine]:
    for name, role in availability["roles"].items():
        low, median, p95, high = map(format_downtime, role["downtime"].values())
        spread = f"minimum {low}, median {median}, 95th percentile {p95}, maximum {high} (seed {role['worst']['seed']})"
        if "uptime" in role:
            uptime, *details = describe_uptime(name, role)
            yield AvailabilityLine(uptime, role["worst"]["replay"])
            yield from (AvailabilityLine(detail, is_detail=True) for detail in details)
            if "warning" in role:
                yield AvailabilityLine(f"Warning: {role['warning']}.", is_problem=True, is_detail=True)
        elif role["downtime"]["maximum"]:
            spread = f"mean {format_downtime(role['mean_downtime'])}, {spread}"
            downtime = f"{high} in every run" if low == high else spread
            if role["ends_down"]:
                downtime += "; an outage that never ends counts until the run ends"
            yield AvailabilityLine(f"{name} total downtime: {downtime}", role["worst"]["replay"])
        elif not role["ends_down"]:
            yield AvailabilityLine(f"{name} has no downtime")
        if seconds := role.get("mean_partly_online"):
            mean = format_statistic(seconds)
            yield AvailabilityLine(f"{name} is partly online for a mean of {mean} per run, which is not downtime")
        yield from _describe_failures(f"{name} is down at the end", role["ends_down"], availability["runs"])

    yield from _describe_failures("The cluster stops", availability["quorum_lost"], availability["runs"])
    yield from map(AvailabilityLine, describe_lost_changes(availability.get("lost_changes_per_year", {})))
    if rates := availability.get("rates"):
        yield AvailabilityLine("Failure rates:")
        yield from (AvailabilityLine(rate, is_detail=True) for rate in rates)
        if not availability["has_operator"]:  # otherwise, a note of the scenario describes it
            yield AvailabilityLine(NO_OPERATOR)
    if availability.get("assumes_independence"):
        yield AvailabilityLine(INDEPENDENCE)
    if left_out := availability.get("left_out"):
        yield AvailabilityLine(f"Left out, because they have no failure rate: {', '.join(left_out)}.")
    if availability["runs"] < seeds:
        yield AvailabilityLine(
            f"Availability is missing for {seeds - availability['runs']:,} of {format_count(seeds, 'run')}, "
            "which were stored without it or had an internal error. "
            "To measure stored runs, use a new --out folder."
        )


def _describe_failures(what: str, by_reason: Document, runs: int) -> Iterator[AvailabilityLine]:
    """Yield the total, then the smallest sets of faults."""
    groups = group_by_faults(by_reason)
    if not groups:
        return

    count = sum(group.runs for group in groups)
    total = f"{what} in {count:,} of {format_count(runs, 'run')} ({100 * count / runs:.3g}%)"
    if len(groups) == 1:
        only = groups[0]
        yield _explain(f"{total}, first seed {only.first_seed}", only.reason, only.replay)
        return

    yield AvailabilityLine(f"{total}. By set of faults, smallest first:", is_problem=True)
    for group in groups[:MAX_FAULT_SETS]:
        text = f"{format_count(group.runs, 'run')}, first seed {group.first_seed}: {group.reason}"
        yield AvailabilityLine(text, group.replay, is_detail=True, reason=group.reason)
    if rest := groups[MAX_FAULT_SETS:]:
        text = f"{format_count(sum(group.runs for group in rest), 'run')} with {format_count(len(rest), 'other set')}"
        yield AvailabilityLine(f"{text}; --json lists every reason", is_detail=True)


def _describe_check(availability: Document, worst: Document, *, is_complete: bool) -> Iterator[AvailabilityLine]:
    def disproof(what: str, example: Document) -> AvailabilityLine:
        return _explain(what, example["reason"], example["replay"], tuple(example["departures"]))

    # `always` is True if the check has proved the property, False if a run disproves it, and None otherwise.
    can_stop = availability["keeps_quorum"]["always"] is False
    unproven = []
    for name, role in availability["roles"].items():
        if role["comes_back"]["always"] is None:
            unproven.append(name)
        elif not role["comes_back"]["always"]:
            yield disproof(f"{name} can be down at the end", role["comes_back"])
        elif role.get("downtime_bound") == 0:
            yield AvailabilityLine(f"{name} has no downtime")
        elif "downtime_bound" in role:
            bound = format_downtime(role["downtime_bound"])
            text = f"{name} always comes back, with at most {bound} of downtime in total"
            if "outage_bound" in role and (count := role["outage_count_bound"]) > 1:
                text += f", in up to {count} outages of at most {format_downtime(role['outage_bound'])} each"
            yield AvailabilityLine(text)
        elif can_stop:
            yield AvailabilityLine(f"{name} always comes back, even after the cluster stops")
        else:
            yield AvailabilityLine(f"{name} always comes back or stays online")
        if name in worst and worst[name]["downtime"]:
            yield _describe_worst(name, worst[name])

    if can_stop:
        yield disproof("The cluster can stop", availability["keeps_quorum"])
    if unproven:
        needed = "'online: true' for the role under 'expect: roles:'" if is_complete else "a complete check"
        yield AvailabilityLine(f"Not proven to always come back: {', '.join(unproven)}. That needs {needed}.")
