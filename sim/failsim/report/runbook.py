"""A runbook in the terminal: what happened when it was typed, and then, line by line, what does not survive."""

from __future__ import annotations

from collections.abc import Iterator

from failsim.history.events import CHANGED_NOTHING, NO_COMMAND, Command
from failsim.history.verdict import Fate
from failsim.judge.advice import GONE
from failsim.judge.verdict import Verdict, WriteGroup
from failsim.report.talk import NO_TALK, Talk, show_talk
from failsim.report.terminal import say, signs, tell
from rich.console import Console

SETTLED = (
    "If such a line changes nothing, put // before it. If it does something, write it as a command, or as"
    " 'stop ROLE', 'move ROLE to NODE', 'restart NODE', 'set VALUE to 5 in KEY'."
)
"""What settles a sentence that was not understood."""


def show_runbook(verdict: Verdict, out: Console, talk: Talk = NO_TALK) -> None:
    """The run of a runbook, each write labelled with its line."""
    tell(verdict, out)
    show_talk(talk, out)
    sign = signs(out)
    for label in verdict.writes.labels:
        group: WriteGroup = verdict.writes[label]
        undone = next((each for each in group if each.fate not in (Fate.KEPT, Fate.SUPERSEDED)), None)
        if undone is not None:
            cause = f" ({undone.cause})" if undone.cause else ""
            say(out, f"{sign['bad']} {label} is {undone.fate}{cause}: {undone.command}", style="bold red", hang=2)
    idle = [label for label in verdict.begin.expect.writes if label not in verdict.writes]
    for failure in verdict.failures:
        if not failure.startswith("writes: "):
            say(out, f"{sign['bad']} {failure}", style="bold red", hang=2)
        for label in idle:
            if failure.startswith(f"writes: {label}: "):
                say(out, f"{sign['bad']} {label}: {failure.partition('; ')[2]}", style="bold red", hang=2)
    if any(write.fate in GONE for write in verdict.writes):
        say(out, "With --fix your text is printed so that nothing is lost, if there is a way.", style="dim", hang=2)
    for name, said in verdict.warnings:
        say(out, said if name is None else f"{name}: {said}", style="yellow", hang=2)
    for line in verdict.undecided:
        say(out, f"{sign['bad']} {line}", style="yellow", hang=2)
    if verdict.passed_over:
        say(out, "What those lines change is not known, so nothing is promised.", style="yellow")
        if any(NO_COMMAND in line.why for line in verdict.passed_over):
            say(out, SETTLED, style="yellow")
    elif past := next((each for each in _said(verdict) if each.startswith(CHANGED_NOTHING)), ""):
        say(out, f"{sign['bad']} the script {past}", style="yellow", hang=2)
    elif not verdict.writes and verdict.passed:
        say(out, "No line writes to a registry: there is nothing that a failover could undo.", style="yellow")
    elif verdict.passed:
        say(out, f"{sign['ok']} every change survives the failover", style="green")


def _said(verdict: Verdict) -> Iterator[str]:
    return (event.output for event in verdict.history if isinstance(event, Command))
