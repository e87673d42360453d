"""A check in the terminal: of each label's writes whether they always fare alike, and the shortest way to each fate."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

from failsim.history.account import Location
from failsim.history.verdict import Fate
from failsim.judge.verdict import Verdict, WriteGroup
from failsim.report.terminal import NOTHING_EXPECTED, STYLES, command, replay, say, signs
from rich.console import Console

Document = dict[str, Any]
Told = Callable[[str], Verdict]
"""The run that a token means."""


def show_check(document: Document, told: Told, out: Console) -> None:
    """The whole result, from its JSON document; `told` runs a schedule again for its story."""
    say(out, document["scenario"], style="bold")
    file = f"{document['file']}: " if document["file"] else ""
    every = "every schedule within its bounds" if document["complete"] else "schedules within its bounds, not all"
    say(out, f"{file}{every}, {_count(document['schedules'])}", style="dim")
    for line in bounds(document["bounds"]):
        say(out, line, indent=2, hang=2, style="dim")
    for label, writes in document["writes"].items():
        out.print()
        _label(label, writes, document, told, out)
    if not document["writes"]:
        out.print()
        unlabelled = "No step has a label; 'as: edit' below one tells what becomes of its writes."
        say(out, "No schedule writes to a registry." if document.get("changes") else unlabelled, style="yellow")
    out.print()
    _outcome(document, out)


def bounds(within: Document) -> Iterator[str]:
    """What the schedules may choose, a line each."""
    held = within.get("choices", {})
    for name, (low, high) in within["windows"].items():
        if f"{name}/1" not in held or not name.startswith(("step/", "for/", "quorum-slow/")):
            yield f"{name} from {low:g} s to {high:g} s"
    for number, may in enumerate(within["may"], 1):
        told = [str(may[part]) for part in ("do", "fault", "node", "resource") if may.get(part)]
        told += [f"{name} {value}" for name, value in may.get("parameters", {}).items()]
        when = "as pinned" if any(name.startswith(f"may/{number}/") for name in held) else "at any time"
        yield f"at most {may['at_most']} x {' '.join(told)}, {when}"
    yield from (f"pinned: {name} is {value}" for name, value in held.items())
    if "until" in within:
        until = within["until"]
        rest = "60 s after its last step, and not before the cluster has come to rest"
        yield f"each run ends {rest if until is None else f'at {until:g} s'}"


def would_finish(within: Document) -> Iterator[str]:
    """What multiplies the schedules, and can be left out or stated."""
    strikes = sum(may["at_most"] for may in within["may"])
    if strikes > 1:
        yield f"one fault at a time, in a scenario each, not {strikes} together"
    windows = [name for name in within["windows"] if f"{name}/1" not in within.get("choices", {})]
    if windows:
        yield f"a time in place of a window ({', '.join(windows[:3])}{' and others' if len(windows) > 3 else ''})"
    if within["may"] and within.get("until") is None:
        yield "fewer steps at once: check the first half of the procedure, then the second"


def _label(label: str, writes: Document, document: Document, told: Told, out: Console) -> None:
    sign = signs(out)
    fates = writes["fates"]
    head = f"{sign['dot']} {label} {heading(writes, complete=document['complete'])}"
    if not fates:
        say(out, head, style="yellow")
        return
    say(out, head, style=_style(writes["always"] or ""))
    for fate, shown in fates.items():
        _fate(label, fate, shown, document, told, out)
    if writes["without"]:
        say(out, f"its step made no write in {_count(writes['without'])}", indent=2, hang=2)


def heading(writes: Document, *, complete: bool) -> str:
    """What is said of a label's writes as a whole."""
    fates = writes["fates"]
    if not fates:
        return "MAKES NO WRITE in any schedule" if complete else "made NO WRITE so far"
    if writes["always"] is not None:
        return f"is ALWAYS {writes['always'].upper()}"
    if len(fates) == 1 and not complete:
        return f"was {next(iter(fates)).upper()} so far"
    return "DEPENDS on the schedule"


def _fate(label: str, fate: str, shown: Document, document: Document, told: Told, out: Console) -> None:
    of = f"{shown['schedules']:,} of {_count(document['schedules'])}"
    say(out, f"{fate} in {of}; the shortest:", indent=2, hang=2, style=_style(fate))
    sign = signs(out)
    for line in shown["departures"] or ["the run without a seed"]:
        say(out, f"{sign['arrow']} {line}", indent=4, hang=2 if sign["arrow"] == "→" else 3)
    if not shown["replay"]:
        return
    group = told(shown["replay"]).writes[label]
    assert isinstance(group, WriteGroup), f"{label} is {group!r}"
    if not all(write.survives for write in group):
        for sentence in group.why:
            say(out, f"{sign['bullet']} {sentence}", indent=4, hang=2)
        if group.advice:
            say(out, group.advised.heading(group.fate), indent=6, style="bold")
            for line in group.advice:
                command(out, line, indent=8)
    replay(out, shown["replay"], indent=4)


def _outcome(document: Document, out: Console) -> None:
    sign = signs(out)
    for failure in document["failures"]:
        say(out, f"{sign['bad']} {failure}", style="bold red", hang=2)
    if document["counterexample"]:
        say(out, "The shortest schedule that is not as expected:")
        replay(out, document["counterexample"], indent=4)
    _account(document, out)
    unfinished = len(document["left"]) > len(document.get("passed_over", ()))  # no search resolves a command
    if unfinished and (cures := list(would_finish(document["bounds"]))):
        say(out, f"What would make it finish: {'; or '.join(cures)}.", style="yellow", hang=2)
    if document["passed"] and not document["expected"]:
        say(out, NOTHING_EXPECTED, style="yellow")
    elif document["passed"] and (unjudged := document.get("unjudged")):
        lost = f"the writes of {', '.join(unjudged)} do not always survive, and 'expect:' does not cover them"
        say(out, f"No stated expectation fails, but {lost}. Add 'changes: survive' there.", style="yellow", hang=2)
    elif document["passed"] and not all(each["passed"] for each in document.get("disturbed", {}).values()):
        say(out, "Without a disturbance, nothing is lost in any schedule.", hang=2)
    elif document["passed"]:
        say(out, f"{sign['ok']} every expectation holds in every schedule: there is no other", style="green", hang=2)
        if not document["bounds"]["may"]:
            say(out, "No fault was tried but those of the steps; 'may:' names what could strike at any time.", hang=2)


def _account(document: Document, out: Console) -> None:
    """What is not decided and how to settle it, what no schedule reaches, and what is assumed."""
    for left in document["left"]:
        say(out, f"Not decided: {left}", style="yellow", hang=2)
    for entry in document.get("passed_over", ()):
        if "remedy" in entry:
            say(out, f"To settle {_where(entry)}: {entry['remedy']}", indent=2, hang=2)
    for title, key in (("Not reached in any schedule", "not_reached"), ("Assumed", "assumptions")):
        for entry in document.get(key, ()):
            say(out, f"{title}: {_where(entry)}: {entry['text']} ({entry['why']})", style="yellow", hang=2)


def _where(entry: Document) -> str:
    called = "called_file" in entry
    return str(Location(entry["called_line"], entry["called_file"]) if called else Location(entry["line"]))


def show_disturbed(documents: dict[str, Document], out: Console) -> None:
    """What comes of the change where it is disturbed at any time, by one thing at a time: from a check of each."""
    sign = signs(out)
    out.print()
    say(out, "Disturbed at any time, by one thing at a time:", style="bold")
    for what, document in documents.items():
        of = _count(document["schedules"])
        if document["passed"]:
            say(out, f"{sign['ok']} {what}: nothing is lost, {of}", style="green", hang=2)
            continue
        if document["passed"] is None:
            say(out, f"{what}: nothing is lost so far, {of}", style="yellow", hang=2)
        else:
            say(out, f"{sign['bad']} {what}:", style="bold red", hang=2)
        gone = [
            (label, fate, shown)
            for label, writes in document["writes"].items()
            for fate, shown in writes["fates"].items()
            if not all(each.survives or each is Fate.REJECTED for each in map(Fate, fate.split("+")))
        ]
        for label, fate, shown in gone:
            _disturbed(label, fate, shown, of, out)
        if not gone and document["counterexample"]:  # such as a superseded write that hides a loss
            for failure in document["failures"]:
                say(out, failure, indent=2, hang=2)
            replay(out, document["counterexample"], indent=4)
        for label, writes in document["writes"].items():
            if writes["without"]:
                say(
                    out, f"{label} makes no write in {writes['without']:,} of {of}: look what it said", indent=2, hang=2
                )
        for left in document["left"]:
            say(out, f"Not decided: {left}", indent=2, style="yellow", hang=2)


def _disturbed(label: str, fate: str, shown: Document, of: str, out: Console) -> None:
    say(out, f"{label} is {fate.upper()} in {shown['schedules']:,} of {of}; the shortest:", indent=2, hang=2)
    for line in shown["departures"]:
        say(out, f"{signs(out)['arrow']} {line}", indent=4, hang=2)
    replay(out, shown["replay"], indent=4)


def _style(fate: str) -> str:
    return STYLES[Fate(fate)] if fate in list(Fate) else "yellow"


def _count(number: int) -> str:
    return f"{number:,} {'schedule' if number == 1 else 'schedules'}"
