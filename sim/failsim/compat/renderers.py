"""Released functions that render a table or a document. The source no longer uses them."""

from collections.abc import Iterable, Sequence

from failsim.history.account import Entry
from failsim.json_types import JsonObject
from failsim.judge.fates.fate import CAUSE_RULES
from failsim.judge.write_verdicts import WriteVerdict
from failsim.report.account import describe_entry
from failsim.scripts.report.file_report import FileReport
from failsim.scripts.report.findings import LineFinding
from failsim.scripts.report.formats.sarif import build_document


def render_sarif(found: Sequence[LineFinding], file: str, noted: Sequence[LineFinding] = ()) -> JsonObject:
    """Return the SARIF document for the findings and notes of one file."""
    return build_document([FileReport(file=file, name=file, passed=True, findings=tuple(found), notes=tuple(noted))])


def format_not_reached(entries: Iterable[Entry]) -> list[str]:
    """Return a warning for each command that did not run for a known reason."""
    return list(
        dict.fromkeys(f"Warning: {entry.location} was not reached: {describe_entry(entry)}" for entry in entries)
    )


def format_write_fate(write: WriteVerdict) -> str:
    return write.outcome


def render_cause_table() -> str:
    """Return the Markdown table of causes, as sim/docs/reference/fates.md shows it."""
    rows = (f"| `{rule.cause}` | {rule.when} |" for rule in CAUSE_RULES)
    return "\n".join(("| Cause | What happened |", "| --- | --- |", *rows))
