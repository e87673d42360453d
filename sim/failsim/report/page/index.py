"""The index of a folder of pages: a line for each scenario with its verdict, and links to what there is of it.

Holds:  plain HTML, so that it can be read where a server lets no script run (as Jenkins does); what fails stands first.
"""

from __future__ import annotations

import html
from collections.abc import Mapping, Sequence
from urllib.parse import quote

from failsim.history.fates import Fate
from failsim.judge.verdict import Verdict
from failsim.report.failure_text import in_a_line
from failsim.report.page.document import asset, filled
from failsim.report.page.escaping import legible


def index(verdicts: Mapping[str, Verdict], reports: Mapping[str, Sequence[str]]) -> str:
    """The verdicts by the names of their pages; `reports`: the other files of each, by the same names."""
    failed = sum(verdict.passed is False for verdict in verdicts.values())
    undecided = sum(verdict.passed is None for verdict in verdicts.values())
    title = f"{len(verdicts)} scenario{'s' * (len(verdicts) != 1)}, {failed} failed"
    lines = sorted(verdicts.items(), key=lambda each: (False, None, True).index(each[1].passed))
    return filled(
        "index.html",
        asset("index.js"),
        title=f"{title}, {undecided} inconclusive" if undecided else title,
        rows="\n".join(_row(page, verdict, reports.get(page, ())) for page, verdict in lines),
    )


def _row(page: str, verdict: Verdict, others: Sequence[str]) -> str:
    outcome, word = _outcome(verdict)
    others = [_link(name, name.removeprefix(page.removesuffix(".html")).lstrip(".")) for name in others]
    return (
        f'<tr><td class="outcome {outcome}">{word}</td>'
        f'<th scope="row">{_link(page, verdict.begin.scenario)}<span class="note">{_text(verdict.file)}</span></th>'
        f"<td><bdi>{_text(_sentence(verdict))}</bdi></td><td>{' '.join(others)}</td></tr>"
    )


def _outcome(verdict: Verdict) -> tuple[str, str]:
    """As the page's style calls it, and in words."""
    if verdict.failures:
        return "failed", "FAIL"
    if verdict.undecided:
        return "", "INCONCLUSIVE"
    if not verdict.begin.expect.stated:
        return "", "no expectations"
    gone = [str(fate) for fate in (Fate.LOST, Fate.STRANDED) if any(write.fate is fate for write in verdict.writes)]
    return ("expected", f"PASS: {' and '.join(gone)}, as expected") if gone else ("passed", "PASS")


def _sentence(verdict: Verdict) -> str:
    """What is not as expected, or else what became of the writes."""
    if not verdict.failures:
        return in_a_line(verdict)
    first, *more = verdict.failures
    return f"{first}{f'; and {len(more)} more' if more else ''}"


def _link(name: str, text: str) -> str:
    return f'<a href="./{quote(name)}"><bdi>{_text(text)}</bdi></a>'


def _text(text: str) -> str:
    return html.escape(legible(text))
