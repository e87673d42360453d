"""The long-run figures of a sweep in words, from its JSON document."""

from collections.abc import Callable
from math import floor, log10

from failsim.json_types import Document
from failsim.judge.wording import format_count, format_duration
from failsim.report.availability.document import get_roles

INDEPENDENCE = (
    "Failures are assumed to be independent. A shared cause, such as a power cut, counts only if it has its own rate."
)
NO_OPERATOR = (
    "No operator is on call: nobody forces quorum or fails a role over by hand, unless a step or rate says so. "
    "To add one, set 'operator: {responds_in: 30min}'."
)


def format_statistic(seconds: float) -> str:
    """A duration that was measured in a sample, without the digits that are only noise."""
    rounded = round(seconds / 60) * 60 if seconds >= 3600 else round(seconds, 1 if seconds < 60 else 0)
    return format_duration(round((rounded or seconds) * 1e6), exact=True)


def _format_number(number: float) -> str:
    return f"{number:,.0f}" if number >= 100 else f"{number:.3g}"


def _format_estimate(estimate: Document, show: Callable[[float], str]) -> str:
    interval = f" [{' to '.join(map(show, estimate['ci95']))}]" if estimate["ci95"] else ""
    return show(estimate["mean"]) + interval


def _format_uptime(role: Document) -> str:
    down = 1 - role["uptime"]["mean"]
    digits = max(1, -1 - floor(log10(down))) if down else 0  # two significant digits of the unavailability
    return _format_estimate(role["uptime"], lambda share: f"{share:.{digits}%}")


def tabulate_uptime(document: Document) -> dict[str, tuple[str, str]]:
    """Return the uptime and the downtime per year of each role that has an estimate in a sweep."""
    return {
        name: (
            _format_uptime(role) + (" (too few outages)" if "warning" in role else ""),
            _format_estimate(role["downtime_per_year"], format_statistic),
        )
        for name, role in get_roles(document).items()
        if "uptime" in role
    }


def describe_uptime(name: str, role: Document) -> list[str]:
    """Return a role's uptime, followed by its details."""
    lines = [
        f"{name} uptime: {_format_uptime(role)}",
        f"downtime per year: {_format_estimate(role['downtime_per_year'], format_statistic)}",
    ]
    for cause, found in role["causes"].items():
        lines.append(
            f"{cause}: {100 * found['share']:.3g}% of the downtime, {format_count(found['outages'], 'outage')}"
        )
    if role["downtime"]["maximum"]:
        median, p95, worst = (format_statistic(role["downtime"][key]) for key in ("median", "p95", "maximum"))
        lines.append(f"per run: median {median}, 95th percentile {p95}, maximum {worst} (seed {role['worst']['seed']})")
    return lines


def describe_lost_changes(per_year: Document) -> list[str]:
    """Return a line for each step that changes the registry."""
    return [
        f"Lost changes per year, {label}: {_format_estimate(lost, _format_number) if lost['mean'] else 'none found'}"
        for label, lost in per_year.items()
    ]
