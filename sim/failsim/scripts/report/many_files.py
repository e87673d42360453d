"""The result of `failsim runbook` for several files.

The files that have no findings and did not fail come first, with one line each: they passed, were skipped, or are
inconclusive or invalid. The other files follow with their findings, and the last line has the counts.
"""

from collections import Counter
from collections.abc import Sequence

from rich.console import Console
from rich.text import Text

from failsim.history.notes import MAX_LISTED, summarize_names
from failsim.json_types import JsonObject
from failsim.judge.result import combine_results
from failsim.judge.wording import RESULT_WORDS, format_count
from failsim.report.console.summary import STYLES, show_last_line
from failsim.report.console.terminal import print_item, print_paragraph
from failsim.scripts.report.acceptance import format_tolerated
from failsim.scripts.report.file_report import FileReport
from failsim.scripts.report.finding_rows import print_parts
from failsim.scripts.report.findings import TOLERATED, WARNING, LineFinding, locate_finding
from failsim.syntax.sequences import distinct


def show_reports(reports: Sequence[FileReport], out: Console, *, full: bool = False) -> None:
    """Print every file. `full`: as if each were checked alone. The caller prints the errors."""
    brief = []
    detailed = []
    for report in reports:
        if _list_findings(report) or report.passed is False or (full and report.text):
            detailed.append(report)
        else:
            brief.append(report)

    for report in brief:
        _show_heading(report, out)
    if brief:
        out.print()

    for report in detailed:
        _show_heading(report, out)
        if full:
            for line in report.text.rstrip().splitlines()[:-1]:  # the heading has the last line
                out.print(Text(line), soft_wrap=True)
        else:
            _show_findings(report, out)
            out.print()


def show_total(reports: Sequence[FileReport], out: Console, excluded: int = 0) -> None:
    """Print the last line, with the counts."""
    checked = [report for report in reports if not report.loaded_by]
    valid = Counter(report.passed for report in checked if not report.error)
    internal = sum(report.is_internal_error for report in checked)
    counts = {
        "failed": valid[False],
        "inconclusive": valid[None],
        "invalid": len(checked) - valid.total() - internal,
        "with an internal error": internal,
        "passed": valid[True],
        "skipped": len(reports) - len(checked),
        "excluded": excluded,
    }
    outcomes = ", ".join(f"{count:,} {word}" for word, count in counts.items() if count)

    file_count = len({report.file for report in reports})
    scope = format_count(file_count + excluded, "file")
    if file_count < len(reports):  # a file has several sets of arguments
        scope += f", {len(reports):,} checks"

    text = f"{outcomes} ({scope})"
    if suppressed := sum(len(report.suppressed) for report in reports):
        text += f"; {format_count(suppressed, 'finding')} suppressed"
    if tolerated := sum(note.rule == TOLERATED for report in reports for note in report.notes):
        text += f"; {format_tolerated(tolerated)}"
    show_last_line(out, combine_results(*(report.passed for report in reports)), f"{text}.")


def reports_as_json(reports: Sequence[FileReport]) -> list[JsonObject]:
    """Each file's own document, with its `name`, and with `error` or `loaded_by` if it has no result."""
    documents = []
    for report in reports:
        own = report.document or {"file": report.file, "passed": report.passed}
        document: JsonObject = {**own, "name": report.name}
        if report.error:
            document["error"] = report.error
        if report.loaded_by:
            document["loaded_by"] = list(report.loaded_by)
        documents.append(document)
    return documents


def _show_heading(report: FileReport, out: Console) -> None:
    """The file's name and its own last line. The name is first, so that only the total starts with PASS or FAIL."""
    if report.error:
        reason = "an internal error" if report.is_internal_error else "invalid input"
        word = "ERROR"
        style = STYLES[False]
        text = f"not checked, because of {reason}."
    elif report.loaded_by:
        word = "SKIPPED"
        style = "dim"
        text = f"only defines functions; loaded by {summarize_names(report.loaded_by)}."
    else:
        word = RESULT_WORDS[report.passed]
        style = STYLES[report.passed]
        text = report.reason
    print_parts(out, (f"{report.name}: ", "bold"), (word, style), (f": {text}", ""))


def _list_findings(report: FileReport) -> list[LineFinding]:
    """The findings, and the warnings about settings."""
    return [*distinct(report.findings), *(note for note in report.notes if note.rule == WARNING)]


def _show_findings(report: FileReport, out: Console) -> None:
    seen: Counter[str] = Counter()
    for finding in _list_findings(report):
        seen[finding.rule] += 1
        if seen[finding.rule] <= MAX_LISTED:
            file, line, message = locate_finding(finding.location, finding.message, report.file)
            style = STYLES[False if report.passed is False else None]
            print_parts(out, (f"  {file}:{line}: ", ""), (finding.label, style), (f": {message}", ""))
    if more := sum(max(0, count - MAX_LISTED) for count in seen.values()):
        print_paragraph(out, f"... and {more:,} more. --verbose lists them all.", indent=2)

    if report.guessed and report.passed is False:
        print_item(out, "The cluster is a guess. --verbose shows it; pass --cluster to confirm.")
    if report.fix:
        print_item(out, report.fix, style="bold")
