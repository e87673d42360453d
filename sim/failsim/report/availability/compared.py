"""The downtime and quorum of runs that are compared."""

from collections.abc import Iterator, Mapping

from failsim.files.csv_text import Cell
from failsim.judge.outages.availability import Availability, RoleAvailability
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_clock, format_count, format_duration
from failsim.report.availability.run import summarize_availability
from failsim.report.failure_text import summarize_writes


def summarize_run(verdict: Verdict) -> str:
    """One line with the writes, if there are any, the downtime and quorum."""
    writes = [summarize_writes(verdict)] if verdict.writes else []
    availability = verdict.availability
    return "; ".join([*writes, summarize_availability(availability), f"quorum {_describe_quorum(availability)}"])


def tabulate_availability(verdict: Verdict) -> Mapping[str, str]:
    """One run's column of the comparison, by row heading."""
    availability = verdict.availability
    roles = {f"{name} downtime": _describe_downtime(role) for name, role in availability.roles.items()}
    return {**roles, "Quorum": _describe_quorum(availability)}


def list_compared_rows(verdicts: Mapping[str, Verdict]) -> Iterator[tuple[Cell, ...]]:
    """Yield a header, then a row for each run and role."""
    yield "run", "role", "downtime_seconds", "outages", "online_at_end", "quorum", "writes"
    for setting, verdict in verdicts.items():
        availability = verdict.availability
        shared = _describe_quorum(availability), summarize_writes(verdict)
        for name, role in availability.roles.items():
            yield setting, name, role.downtime / 1_000_000, len(role.outages), "yes" if role.online else "no", *shared
        if not availability.roles:
            yield setting, None, None, None, None, *shared


def _describe_downtime(role: RoleAvailability) -> str:
    if not role.outages:
        return "none" if role.serves_clients else "not online"
    if role.serves_clients:
        return format_duration(role.downtime)
    return f"{format_duration(role.downtime)}, and still down at the end"


def _describe_quorum(availability: Availability) -> str:
    losses = availability.quorum_losses
    if not losses:
        return "kept"
    if losses[-1].end is None:
        return f"lost at {format_clock(losses[-1].start)} and not regained"
    length = format_duration(sum(loss.length for loss in losses))
    return f"lost {format_count(len(losses), 'time')}, for {length}"
