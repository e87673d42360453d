"""What a runbook loses, for editors and CI: a line each, or SARIF 2.1.0."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import PurePath
from typing import Any

from failsim.history.verdict import Fate
from failsim.judge.verdict import Verdict

_LINE = re.compile(r"line (\d+)")
_HARMLESS = (Fate.KEPT, Fate.SUPERSEDED)
WARNING, NOT_RUN = "warning", "not run"
"""What is found besides fates: a write that may not be meant, though it survives, and a line that was not run."""

NOT_DECIDED = "not decided"
"""What a search of every schedule has left."""

Finding = tuple[int, str, str]

SCHEMA = "https://json.schemastore.org/sarif-2.1.0.json"


def findings(verdict: Verdict) -> Iterator[Finding]:
    """The line, what became of it, and why: what does not survive, may not be meant, or was not run."""
    for write in verdict.writes:
        if write.fate not in _HARMLESS:
            value = "" if write.value is None else f"\\{write.value or '(default)'}"
            yield _line(write.label), str(write.fate), f"{write.key}{value}: {write.why[-1]}"
    yield from ((_line(label), WARNING, said) for label, said in verdict.warnings)
    yield from ((line.line, NOT_RUN, f"{line.text} ({line.why})") for line in verdict.passed_over)


def of_schedules(verdicts: Iterable[Verdict], left: Iterable[str]) -> list[Finding]:
    """What several runs find, each fate of a line as the first tells it, and what their search has `left`."""
    found: list[Finding] = []
    for verdict in verdicts:
        known = {each[:2] for each in found}
        found += [each for each in findings(verdict) if each[:2] not in known]
    for said in left:
        found.append((_line(said), NOT_RUN, said.partition(": ")[2]) if _LINE.match(said) else (1, NOT_DECIDED, said))
    return list(dict.fromkeys(found))


def _line(label: str | None) -> int:
    found = _LINE.match(label or "")
    return int(found[1]) if found else 1


def as_lines(found: Iterable[Finding], file: str) -> Iterator[str]:
    """`change.ps1:14:1: lost: ...`, as compilers write it."""
    for line, fate, why in found:
        yield f"{file}:{line}:1: {fate}: {why}"


def as_sarif(found: Sequence[Finding], file: str) -> dict[str, Any]:
    """The same as a document of SARIF 2.1.0."""
    where = PurePath(file).as_posix()
    results = [
        {
            "ruleId": fate.replace(" ", "-"),
            "level": "warning" if fate in (WARNING, NOT_RUN, NOT_DECIDED) else "error",
            "message": {"text": why},
            "locations": [
                {
                    "physicalLocation": {
                        "artifactLocation": {"uri": where},
                        "region": {"startLine": line, "startColumn": 1},
                    }
                }
            ],
        }
        for line, fate, why in found
    ]
    rules = [{"id": each.replace(" ", "-")} for each in dict.fromkeys(fate for _, fate, _ in found)]
    return {
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [{"tool": {"driver": {"name": "failsim", "rules": rules}}, "results": results}],
    }
