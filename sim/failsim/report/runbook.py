"""A runbook in the terminal: what happened when it was typed, and then, line by line, what does not survive."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from failsim.judge.advice import Advice
from failsim.judge.conditions import OwnerCondition
from failsim.judge.verdict import Verdict
from failsim.report import account
from failsim.report.talk import NO_TALK, Talk, show_talk
from failsim.report.terminal import say, show_conditions, show_notes, signs, tell
from rich.console import Console


def without_advice(verdict: Verdict) -> Verdict:
    """The verdict without commands for single writes, which would compete with the recommendation."""
    withheld = Advice(withheld=True)
    return Verdict(
        verdict.history, lambda: verdict.replay, verdict.file, verdict.diverged, lambda *_: withheld, verdict.monitor
    )


def show_recommendation(recommended: str, out: Console) -> None:
    """The one recommendation for a procedure, if there is one."""
    if recommended:
        say(out, recommended, style="bold", hang=2)


def show_runbook(
    verdict: Verdict,
    out: Console,
    talk: Talk = NO_TALK,
    conditions: Iterable[OwnerCondition] = (),
    recommended: str = "",
) -> None:
    """The run of a runbook, each write labelled with its line.

    `conditions`: the owners on which a pass depends. `recommended`: the fix, which replaces each write's advice.
    """
    verdict = without_advice(verdict) if recommended else verdict
    tell(verdict, out)
    show_talk(talk, out)
    show_notes(verdict.not_reached, verdict.assumptions, out)
    sign = signs(out)
    for line in dict.fromkeys(failures(verdict)):
        say(out, f"{sign['bad']} {line}", style="bold red", hang=2)
    show_recommendation(recommended, out)
    for label, location, said in account.warnings(verdict):
        say(out, said if label is None else f"{account.source(label, location)}: {said}", style="yellow", hang=2)
    for line in verdict.undecided:
        say(out, f"{sign['bad']} {line}", style="yellow", hang=2)
    show_conditions(conditions, out)
    if verdict.unresolved:
        say(out, "What those lines change is not known, so nothing is promised.", style="yellow")
    elif verdict.passed and not verdict.writes:
        say(out, account.without_writes(verdict), style="yellow", hang=2)
    elif verdict.passed:
        say(out, f"{sign['ok']} every change survives the failover", style="green")


def failures(verdict: Verdict) -> Iterator[str]:
    """Each write that does not survive, with its command, and then every other failure."""
    shown = set()
    for write in verdict.told:
        name = account.source(write.label or f"write {write.id}", write.location)
        if not write.survives and name not in shown:
            shown.add(name)
            cause = "; otherwise it would not have been kept" if write.fate.survives else f" ({write.cause})"
            yield f"{name} is {write.fate}{cause if write.cause or write.fate.survives else ''}: {write.command}"
    for failure in verdict.failed:
        if failure.write is None:
            name = account.source(failure.name, failure.location)
            yield f"{name}: {failure.why}" if name else failure.why
