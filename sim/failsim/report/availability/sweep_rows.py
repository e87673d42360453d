"""The result of a sweep as a table with one figure in each row, from its JSON document."""

from collections.abc import Iterator

from failsim.files.csv_text import Cell
from failsim.json_types import Document
from failsim.report.availability.fault_sets import group_by_faults

Row = tuple[Cell, ...]


def list_sweep_rows(document: Document) -> Iterator[Row]:
    """Yield a header, then the figures of each role, of quorum and of each labeled write."""
    found = document["availability"]
    yield "subject", "measure", "detail", "value", "unit", "ci95_low", "ci95_high"
    yield _row(
        "sweep", "guided runs (not probabilities)" if document["guided"] else "runs", "", document["seeds"], "runs"
    )
    for name, role in found["roles"].items():
        for statistic, seconds in {"mean": role["mean_downtime"], **role["downtime"]}.items():
            yield _row(name, "downtime per run", statistic, seconds, "seconds")
        if "mean_partly_online" in role:
            yield _row(name, "partly online per run", "mean", role["mean_partly_online"], "seconds")
        for key, unit in (("uptime", "fraction"), ("downtime_per_year", "seconds")):
            if key in role:
                yield _row(name, key.replace("_", " "), role.get("warning", ""), role[key]["mean"], unit, role[key])
        for cause, each in role["causes"].items():
            yield _row(name, "cause", cause, each["share"], "fraction of downtime")
        for group in group_by_faults(role["ends_down"]):
            yield _row(name, "down at the end", group.reason, group.runs, "runs")
    for group in group_by_faults(found["quorum_lost"]):
        yield _row("cluster", "quorum lost", group.reason, group.runs, "runs")
    for label, lost in found["lost_changes_per_year"].items():
        yield _row(label, "lost changes per year", "", lost["mean"], "changes", lost)
    for label, writes in document["writes"].items():
        for fate, share in writes["fates"].items():
            yield _row(label, "result", fate, share["share"], "fraction of runs", share)
    for key, measure in (("failures", "failure"), ("left", "inconclusive")):
        yield from (_row("sweep", measure, line, None, "") for line in document.get(key, ()))


def _row(subject: str, measure: str, detail: str, value: Cell, unit: str, estimate: Document | None = None) -> Row:
    low, high = (estimate or {}).get("ci95") or (None, None)
    return subject, measure, detail, value, unit, low, high
