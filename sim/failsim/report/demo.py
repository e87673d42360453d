"""`failsim demo`: the story that this program exists for, told in a minute, with the cure tried out.

The scenario is the library's own; the fix that the verdict recommends, to edit before the stop, is then run.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from failsim.history.verdict import Fate
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.report.scenario_result import outcome
from failsim.report.terminal import say, timeline, writes
from rich.console import Console

Run = Callable[[str], Verdict]

Page = Callable[[Mapping[str, Verdict]], str]
"""Puts runs side by side on a web page; the sentence that says where it is."""


def play(
    out: Console, scenario: Callable[[], str], run: Run, page: Page | None = None, written: str | None = None
) -> bool:
    """Tell the story; whether it came out as it should. `page` makes the web page of it as well.

    `written`: where the scenario was written for the reader to go on with.
    """
    text = scenario()
    verdict = run(text)
    begin = verdict.begin
    checkpoint = begin.checkpoints[0]
    owner = begin.resources[checkpoint.resource].node
    say(out, "failsim demo: a registry change that is silently undone", style="bold")
    out.print()
    say(
        out,
        f"{checkpoint.resource} runs on {owner}, one of {len(begin.nodes)} nodes of a cluster. The cluster keeps "
        f"HKLM\\{checkpoint.key} on its quorum disk as a checkpoint: saved while {checkpoint.resource} is online and "
        "when it goes offline, put back over the local registry each time it comes online.",
    )
    out.print()
    say(out, "An engineer does what looks tidy: service offline, edit, service online.", style="bold")
    out.print()
    timeline(verdict, out)
    out.print()
    say(out, "What became of the change:", style="bold")
    lost = next(write for write in verdict.writes if write.fate is Fate.LOST)
    writes([lost], out)
    say(out, "The same again with that fix: edit, service offline, service online.", style="bold")
    out.print()
    cured = run(with_edit_first(text, lost))
    timeline(cured, out)
    out.print()
    writes([write for write in cured.writes if write.label == lost.label], out)
    if page is not None:
        say(out, page({"as it was typed": verdict, "as it is advised": cured}), style="bold")
    mine = written or "my.yaml"
    if written is None:
        say(out, f"As a file, to make your own change of it: failsim demo --scenario {mine}", style="dim")
    say(out, f"With your names and commands in {mine}: failsim run {mine}", style="dim")
    kept = all(write.fate is Fate.KEPT for write in cured.writes if write.label == lost.label)
    if not kept:
        outcome(cured, out)
    return verdict.passed is True and kept


def with_edit_first(text: str, lost: WriteVerdict) -> str:
    """The scenario's text with the lost write's step and the step before it swapped. Their times stay in place."""
    lines, first, last = _step(text, lost)
    stop = max(number for number in range(first) if lines[number].lstrip().startswith("- "))
    swapped = [lines[stop], *lines[first + 1 : last], lines[first], *lines[stop + 1 : first]]
    return "\n".join([*lines[:stop], *swapped, *lines[last:]]) + "\n"


def _step(text: str, lost: WriteVerdict) -> tuple[list[str], int, int]:
    """The scenario's lines without its expectations, and the range of the step that made the lost write."""
    lines = text.split("expect:", maxsplit=1)[0].splitlines()
    step = next(number for number, line in enumerate(lines) if f"as: {lost.label}" in line)
    starts = [number for number, line in enumerate(lines) if line.lstrip().startswith("- ")]
    return lines, max(at for at in starts if at <= step), next((at for at in starts if at > step), len(lines))


def with_cure(text: str, lost: WriteVerdict) -> str:
    """The scenario's text with the advised commands in place of the step that made the lost write."""
    lines, first, last = _step(text, lost)
    dash = lines[first].index("-") * " "
    when = next((line.split("#")[0].split("at:")[1].strip() for line in lines[first:last] if "at:" in line), None)
    cure = []
    for number, line in enumerate(lost.advice):
        quoted = line.replace("'", "''")
        cure.append(f"{dash}- do: '{quoted}'")
        if number == 0 and when is not None:
            cure.append(f"{dash}  at: {when}")
        if line.startswith(("reg add", "reg delete", "& reg ", "Invoke-Command")):
            cure.append(f"{dash}  as: {lost.label}")
    return "\n".join([*lines[:first], *cure, *lines[last:]]) + "\n"
