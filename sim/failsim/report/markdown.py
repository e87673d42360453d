"""A verdict as Markdown for a ticket: each write's fate, explanation and fix, the outages, and the replay command.

Format:    CommonMark with GitHub-style tables.
Invariant: scenario text (titles, labels, names, values) is escaped, never interpreted as Markdown or HTML. Commands
           appear unabridged in code blocks, for copying.
"""

import re
from collections.abc import Iterator

from failsim.judge.outages.stops import find_settled_end
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.judge.wording import convert_long_times, format_elapsed, format_release
from failsim.log_text import blank_unprintable
from failsim.report import account
from failsim.report.availability.run import report_availability
from failsim.report.expected_failure import MarkedResult
from failsim.report.last_line import mark_run
from failsim.report.result_summary import Summary, summarize_run

# A character that Markdown may interpret. A backslash is one only before ASCII punctuation, so `HKLM\SOFTWARE` stays.
_SPECIAL = re.compile(r"([`*_\[\]<>|~#&$]|\\(?=[!-/:-@\[-`{-~]))")


def markdown(verdict: Verdict) -> str:
    return "\n".join(_lines(verdict)) + "\n"


def escape_markdown(text: str) -> str:
    """Escape the text for Markdown and put it on one line."""
    shown = blank_unprintable(text)
    return _SPECIAL.sub(r"\\\1", " ".join(shown.split()))


def inline_code(text: str) -> str:
    shown = blank_unprintable(text)
    fence = "`" * (_longest_run(shown) + 1)
    gap = " " if shown[:1] in ("`", " ") or shown[-1:] in ("`", " ") else ""
    return f"{fence}{gap}{shown}{gap}{fence}"


def code_block(lines: tuple[str, ...]) -> Iterator[str]:
    shown = [blank_unprintable(line) for line in lines]
    fence = "`" * max(3, _longest_run("\n".join(shown)) + 1)
    yield from (fence, *shown, fence)


def format_write_name(write: WriteVerdict) -> str:
    """Return a write's display name: its label, or else its ID."""
    return f"write {write.id}" if write.label is None else account.format_source(write.label, write.location)


def format_write_fate(write: WriteVerdict) -> str:
    return f"{write.fate} ({write.cause})" if write.cause else str(write.fate)


def _format_sentence(text: str) -> str:
    return escape_markdown(convert_long_times(text))


def _longest_run(text: str) -> int:
    return max((len(run) for run in re.findall("`+", text)), default=0)


def _lines(verdict: Verdict) -> Iterator[str]:
    begin, summary = verdict.begin, summarize_run(verdict)
    yield from (f"# {escape_markdown(begin.scenario)}", "", *_outcome(summary, mark_run(verdict)))
    seed = "" if begin.seed is None else f", seed {begin.seed}"
    where = f"{inline_code(verdict.file)}: " if verdict.file else ""
    settings = f"{format_release(begin)}, policy {begin.policy}{seed}"
    yield f"{where}{len(begin.nodes)} nodes, {settings}, {format_elapsed(find_settled_end(verdict.history))}."
    for write in verdict.told:
        yield from ("", *_write(write))
    if verdict.anomalies:
        yield from ("", "## Anomalies", "")
        for each in verdict.anomalies:
            node = f" on {escape_markdown(each.node)}" if each.node else ""
            yield f"- {each.kind} at {format_elapsed(each.at)}{node}: {escape_markdown(each.detail)}"
    yield from ("", "## Availability", "")
    for line in report_availability(verdict.availability, verdict.estimate):
        indent = "  " if line.startswith(" ") else ""
        yield f"{indent}- {_format_sentence(line)}"
    if summary.counted:
        yield from ("", "## Other assumptions", "", *(f"- {escape_markdown(note.text)}" for note in summary.counted))
    yield from ("", *_end(verdict))


def _outcome(summary: Summary, result: MarkedResult) -> Iterator[str]:
    yield from (f"**{result.word}:** {_format_sentence(summary.reason)}", "")
    if problems := (*summary.failures, *summary.causes, *summary.unresolved):
        yield from (*(f"- {_format_sentence(problem)}" for problem in problems), "")
    for line in filter(
        None,
        (
            result.note,
            summary.next_step,
            *summary.estimates,
            *(note.text for note in (*summary.shown, *summary.warnings)),
        ),
    ):
        yield from (escape_markdown(line), "")


def _write(write: WriteVerdict) -> Iterator[str]:
    yield from (f"## {escape_markdown(format_write_name(write))}: {format_write_fate(write)}", "")
    yield from (inline_code(write.command), "")
    yield from (f"- {_format_sentence(sentence)}" for sentence in write.why)
    if write.advice:
        yield from ("", escape_markdown(write.advised.heading(write.fate)), "", *code_block(write.advice))


def _end(verdict: Verdict) -> Iterator[str]:
    yield from ("## Final state", "", "| Resource | State | Node |", "| --- | --- | --- |")
    for name, found in verdict.resources.items():
        yield f"| {escape_markdown(name)} | {found['state']} | {escape_markdown(found['node'])} |"
    if verdict.replay:
        yield from ("", "To repeat this run exactly:", "", *code_block((f"failsim replay {verdict.replay}",)))
