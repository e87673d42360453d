"""The index page of a report folder: one row per scenario, with its result and links to its reports.

Holds:    plain HTML that is readable where scripts are blocked, as in Jenkins. Failures come first.
"""

from collections.abc import Mapping, Sequence
from urllib.parse import quote

from failsim.judge.verdict import Verdict
from failsim.judge.wording import convert_long_times, inflect
from failsim.report.failure_text import summarize_writes
from failsim.report.page.document import LOSSES, fill_template, read_asset
from failsim.report.page.escaping import escape_html
from failsim.report.result_summary import is_specific, summarize_run


def index(verdicts: Mapping[str, Verdict], reports: Mapping[str, Sequence[str]]) -> str:
    """Return the index page. `verdicts` and `reports` (each run's other files) are keyed by page name."""
    failed = sum(verdict.passed is False for verdict in verdicts.values())
    undecided = sum(verdict.passed is None for verdict in verdicts.values())
    title = f"{len(verdicts)} {inflect(len(verdicts), 'scenario', 'scenarios')}, {failed} failed"
    pages = sorted(verdicts, key=lambda page: (False, None, True).index(verdicts[page].passed))
    return fill_template(
        "index.html",
        read_asset("index.js"),
        title=f"{title}, {undecided} inconclusive" if undecided else title,
        rows="\n".join(_row(page, verdicts[page], reports.get(page, ())) for page in pages),
    )


def _row(page: str, verdict: Verdict, others: Sequence[str]) -> str:
    outcome, word = _outcome(verdict)
    others = [_link(name, name.removeprefix(page.removesuffix(".html")).lstrip(".")) for name in others]
    return (
        f'<tr><td class="outcome {outcome}">{word}</td>'
        f'<th scope="row">{_link(page, verdict.begin.scenario)}'
        f'<span class="note">{escape_html(verdict.file)}</span></th>'
        f"<td><bdi>{escape_html(convert_long_times(_sentence(verdict)))}</bdi></td><td>{' '.join(others)}</td></tr>"
    )


def _outcome(verdict: Verdict) -> tuple[str, str]:
    """Return the result's CSS class and text."""
    if verdict.failures:
        return "failed", "FAIL"
    if verdict.undecided:
        return "", "INCONCLUSIVE"
    if not verdict.begin.expect.stated:
        return "", "no expectations"
    losses = [str(fate) for fate in LOSSES if any(write.fate is fate for write in verdict.writes)]
    return ("expected", f"PASS: {' and '.join(losses)}, as expected") if losses else ("passed", "PASS")


def _sentence(verdict: Verdict) -> str:
    """Return the first failure, doubt, warning or assumption that matters, or else the writes or the reason."""
    summary = summarize_run(verdict)
    notes = (*summary.warnings, *filter(is_specific, summary.shown))
    problems = summary.failures or summary.unresolved or [note.text for note in notes]
    if not problems:
        return summarize_writes(verdict) if verdict.writes else summary.reason
    first, *more = problems
    return f"{first}; and {len(more)} more" if more else first


def _link(name: str, text: str) -> str:
    return f'<a href="./{quote(name)}"><bdi>{escape_html(text)}</bdi></a>'
