"""`failsim runbook --fix`: the corrected text, or one whose first line says that it is none."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

import click
from failsim import api
from failsim.checkpoint.policy import Policy
from failsim.cli.ending import note, status, status_of
from failsim.explore.check import Check
from failsim.explore.corrected import corrected, shell_of
from failsim.judge.doubts import of_another_cluster
from failsim.judge.verdict import Verdict
from failsim.report.findings import NOT_REACHED, NOT_RUN, WARNING, as_lines, findings, notes
from failsim.report.talk import talk_as_lines, without
from failsim.scenario.document import read_bytes
from failsim.scenario.model import Scenario
from failsim.scenario.runbook import RUNBOOK_FILE
from failsim.scenario.scripted import taken_for_talk
from failsim.scenario.typed import text_of

_SIGNS = {"cmd": "@rem", "powershell": "#", "prose": "//"}
_MARKED = re.compile(r"\A(?:@rem|#|//) NOT (?:CORRECTED|DECIDED|PROVED)\b.*\n")
"""The first line of a text that is no correction."""


def fix(
    file: str,
    text: bytes | None,
    rehearse: Callable[[str], Scenario],
    policy: Policy | None,
    explored: Callable[[str], Check] | None,
) -> int:
    """Print the corrected text; where it is none, or nobody knows, its first line says so, and the status.

    `rehearse`: the scenario of a text. `explored`: every schedule of a text, if it is to be proved.
    """
    given = text_of(read_bytes(Path(file), file, RUNBOOK_FILE) if text is None else text, file)
    made, verdict = corrected(_MARKED.sub("", given.replace("\r\n", "\n")), rehearse, policy)
    said, ending, told = _left(verdict), status([verdict]), list[str]()
    if explored is not None and not said:
        result = explored(made)
        told = [f"not proved: {line}" for line in result.failures or result.left]
        ending, said = status_of(result.passed), "" if result.passed else "NOT PROVED"
        if result.passed:
            told = [f"proved: it loses nothing, in any of {result.schedules:,} schedules"]
    if said:
        made = f"{_SIGNS[shell_of(rehearse(made))]} {said}\n{made}"
        verdict = api.run(rehearse(made), policy=policy)  # whose lines are those of the text as it is printed
    click.echo(made.replace("\n", "\r\n") if "\r\n" in given else made, nl=not made.endswith("\n"))
    talk = without(taken_for_talk(rehearse(made)), verdict.unresolved)
    found = (*findings(verdict), *notes(verdict.assumptions))
    for line in (*talk_as_lines(talk, file), *as_lines(found, file), *told):
        note(line)
    keys = dict.fromkeys(event.key for _, event in verdict.reading.writes.values()) if made != given else ()
    for other in dict.fromkeys(of_another_cluster(verdict.begin, key) for key in keys):
        if other is not None:  # to protect it here may be worse than to lose it
            note(f"{file}: {other}")
    return ending


def _left(verdict: Verdict) -> str:
    """What a text that has been corrected as far as possible still loses, or nobody knows; empty: nothing."""
    if verdict.passed:
        return ""
    ignored = (WARNING, NOT_REACHED) if verdict.passed is None else (WARNING, NOT_REACHED, NOT_RUN)
    numbers = sorted({each.location.main_line + 1 for each in findings(verdict) if each.rule not in ignored})
    lines = f"line{'s' * (len(numbers) > 1)} {', '.join(map(str, numbers))}"
    if verdict.passed is False:
        return f"NOT CORRECTED, do not use it: {lines} would still be undone, or fail"
    return f"NOT DECIDED: what {lines} would do is not known, so something may still be lost"
