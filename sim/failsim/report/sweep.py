"""A sweep in the terminal: for each label what became of its writes, how often, and the way back to the first."""

from __future__ import annotations

from typing import Any

from failsim.history.verdict import Fate
from failsim.report.terminal import NOTHING_EXPECTED, STYLES, replay, say, signs
from rich.console import Console

Document = dict[str, Any]


def show_sweep(document: Document, out: Console) -> None:
    """The whole result, from its JSON document."""
    say(out, document["scenario"], style="bold")
    file = f"{document['file']}: " if document["file"] else ""
    drawn = (
        "each a guided draw: shares tell what the guide finds, not how often it happens"
        if document["guided"]
        else "each drawn from a seed; shares with exact 95 % intervals"
    )
    say(out, f"{file}{_count(document['seeds'], 'run')}, {drawn}", style="dim")
    for label, swept in document["writes"].items():
        out.print()
        say(out, label, style="bold")
        for fate, share in swept["fates"].items():
            _share(fate, share, out, style=STYLES[Fate(fate)] if fate in list(Fate) else "yellow")
        _causes(swept["causes"], out)
    if document["anomalies"]:
        out.print()
        say(out, "anomalies", style="bold")
        for kind, share in document["anomalies"].items():
            _share(kind, share, out, style="yellow")
    out.print()
    _outcome(document, out)


def _share(what: str, share: Document, out: Console, *, style: str) -> None:
    told = percent(share["share"])
    if "ci95" in share:
        told += f" [{' .. '.join(map(percent, share['ci95']))}]"
    say(
        out,
        f"{what}: {told}, {_count(share['count'], 'run')}, first seed {share['first_seed']}",
        indent=2,
        style=style,
    )
    if share["replay"]:
        replay(out, share["replay"], indent=6)


def _causes(causes: Document, out: Console) -> None:
    if causes:
        listed = ", ".join(
            f"{cause} {share['count']:,} (seed {share['first_seed']})" for cause, share in causes.items()
        )
        say(out, f"causes: {listed}", indent=2, hang=2)


def _outcome(document: Document, out: Console) -> None:
    sign = signs(out)
    if document["passed"] and not document["expected"]:
        say(out, NOTHING_EXPECTED, style="yellow")
    elif document["passed"]:
        say(out, f"{sign['ok']} no expectation failed in {_count(document['seeds'], 'run')}", style="green")
        say(out, "That is no proof: other times were not drawn.", style="dim")
    for failure in document["failures"]:
        say(out, f"{sign['bad']} {failure}", style="bold red", hang=2)
    for left in document.get("left", ()):
        say(out, f"Not decided: {left}", style="yellow", hang=2)


def _count(number: int, what: str) -> str:
    return f"{number:,} {what}" if number == 1 else f"{number:,} {what}s"


def percent(share: float) -> str:
    """A percentage with as many digits as tell it from 0 and from 100."""
    if share in (0.0, 1.0):
        return f"{share:.0%}".replace("%", " %")
    digits = 1
    while digits < 9 and round(share * 100, digits) in (0.0, 100.0):
        digits += 1
    return f"{share * 100:.{digits}f} %"
