"""The notes of tests: those of a failed test in its report, and the others once at the end. PYTEST_DONT_REWRITE"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from failsim.log_text import make_log_safe
from failsim.pytest_plugin.items import NOTED
from failsim.syntax.sequences import distinct

if TYPE_CHECKING:
    from failsim.judge.verdict import Verdict

DECIDING = "failsim deciding assumption"
COUNTED = "failsim other assumption"
RELEVANT = "failsim relevant assumption"
"""An assumption that a single run shows, but that is not known to decide its result."""


def list_properties(verdict: Verdict, *, verbose: bool = False) -> Iterator[tuple[str, str]]:
    """Yield the notes of a run as properties of its test, in the form `FILE: TEXT`."""
    from failsim.history.notes import (  # noqa: PLC0415
        ACCEPTED_WARNING,
        DEFAULT_RELEASE,
        TIMINGS,
    )
    from failsim.report.result_summary import summarize_run  # noqa: PLC0415

    summary = summarize_run(verdict)
    file = verdict.file or verdict.begin.scenario
    deciding = {"choices", *(note.key for note in verdict.deciding)}
    yield from ((COUNTED, f"{file}: {note.text}") for note in summary.counted)
    if not verdict.passed:
        yield from ((RELEVANT, f"{file}: {line}") for line in summary.estimates)
    for note in (*summary.shown, *summary.warnings):
        if note.code not in (TIMINGS, DEFAULT_RELEASE) and (verbose or note.code != ACCEPTED_WARNING):
            kind = NOTED
            if note.is_assumption:
                kind = DECIDING if note.key in deciding else RELEVANT
            yield kind, f"{file}: {note.text if verbose else note.short_text}"


def summarize_notes(properties: Sequence[tuple[str, str]], *, verbose: bool) -> Iterator[str]:
    """Merge the equal notes of passing tests, the most common first. Without `verbose`, only count the assumptions."""
    for kind in (COUNTED, RELEVANT, NOTED, DECIDING) if verbose else (NOTED,):
        for text, files in _group_by_text(properties, kind):
            where = ", ".join(files) if verbose or len(files) == 1 else f"{files[0]} and {len(files) - 1} more"
            yield from [f"{where}: {text}"] if text else files
    if not verbose and (assumed := _group_by_text(properties, COUNTED, RELEVANT, DECIDING)):
        deciding = len(_group_by_text(properties, DECIDING))
        yield f"assumptions: {len(assumed)} ({deciding} can decide a result); use -v to list them"


def render_notes(properties: Sequence[tuple[str, object]], *, verbose: bool) -> list[tuple[str, str]]:
    """Return the section with a failed test's notes, if it has any. Its title sets them apart from the failure."""
    kinds = NOTED, RELEVANT, DECIDING, *([COUNTED] if verbose else [])
    lines = distinct(make_log_safe(str(text)) for kind, text in properties if kind in kinds)
    return [("failsim notes (not failures)", "\n".join(lines))] if lines else []


def _group_by_text(properties: Sequence[tuple[str, str]], *kinds: str) -> list[tuple[str, list[str]]]:
    files_of: dict[str, list[str]] = {}
    for note in sorted({value for name, value in properties if name in kinds}):
        file, _, text = note.partition(": ")
        files_of.setdefault(text, []).append(file)
    return sorted(files_of.items(), key=lambda item: -len(item[1]))
