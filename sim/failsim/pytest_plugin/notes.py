"""The notes of all tests, each stated once at the end of the run. PYTEST_DONT_REWRITE"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from failsim.pytest_plugin.items import NOTED

if TYPE_CHECKING:
    from failsim.judge.verdict import Verdict

DECIDING, COUNTED = "failsim deciding assumption", "failsim other assumption"


def list_properties(verdict: Verdict, *, verbose: bool = False) -> Iterator[tuple[str, str]]:
    """Yield the notes of a run as properties of its test, in the form `FILE: TEXT`."""
    from failsim.gate.scenario_tests import TIMINGS  # noqa: PLC0415 - who has no scenarios imports nothing
    from failsim.history.notes import DEFAULT_RELEASE  # noqa: PLC0415
    from failsim.report.result_summary import is_specific, summarize_run  # noqa: PLC0415

    summary, file = summarize_run(verdict), verdict.file or verdict.begin.scenario
    yield from ((COUNTED, f"{file}: {note.text}") for note in summary.counted)
    for note in (*summary.shown, *summary.warnings):
        if note.code not in (TIMINGS, DEFAULT_RELEASE):
            text = note.text if verbose else note.short_text
            yield DECIDING if is_specific(note) else NOTED, f"{file}: {text}"


def summarize_notes(properties: Sequence[tuple[str, str]], *, verbose: bool) -> Iterator[str]:
    """Merge equal notes, the most common first. A deciding assumption comes last, and names all of its files."""
    for kind in (COUNTED, NOTED, DECIDING) if verbose else (NOTED, DECIDING):
        for text, files in _group_by_text(properties, kind):
            names_all = verbose or kind == DECIDING or len(files) == 1
            where = ", ".join(files) if names_all else f"{files[0]} and {len(files) - 1} more"
            yield from [f"{where}: {text}"] if text else files
    if not verbose and (counted := _group_by_text(properties, COUNTED)):
        yield f"assumptions not shown: {len(counted)}; use -vv to list them"


def _group_by_text(properties: Sequence[tuple[str, str]], kind: str) -> list[tuple[str, list[str]]]:
    files_of: dict[str, list[str]] = {}
    for note in sorted({value for name, value in properties if name == kind}):
        file, _, text = note.partition(": ")
        files_of.setdefault(text, []).append(file)
    return sorted(files_of.items(), key=lambda item: -len(item[1]))
