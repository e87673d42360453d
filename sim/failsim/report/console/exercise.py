"""Prints a run as a classroom exercise: only the commands and faults, without the outcome."""

from collections.abc import Iterator

from rich.console import Console

from failsim.history import events
from failsim.history.notes import summarize_names
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_clock
from failsim.report.console.terminal import print_paragraph
from failsim.report.evidence import list_evidence


def show_exercise(verdict: Verdict, out: Console) -> None:
    """Print the cluster's state, the commands and faults, the evidence, and the question."""
    begin = verdict.begin
    for name, resource in begin.resources.items():
        keys = [f"HKLM\\{each.key}" for each in begin.checkpoints if each.resource == name]
        covers = f"; its checkpoint covers {summarize_names(keys)}" if keys else ""
        print_paragraph(out, f"{name} is {resource.state} on {resource.node}{covers}.")
    out.print()
    for line in (*_typed(verdict), *list_evidence(verdict)):
        print_paragraph(out, line, hang=2)
    out.print()
    labels = [f"'{label}'" for label in verdict.writes.labels]
    print_paragraph(
        out, f"What happens to {summarize_names(labels) if labels else 'the registry changes'}?", style="bold"
    )


def _typed(verdict: Verdict) -> Iterator[str]:
    for event in verdict.history:
        match event:
            case events.Command():
                by = "" if event.by == events.OPERATOR else f", run by {event.by}"
                label = f"  ({event.label}{by})" if event.label else ""
                yield f"{format_clock(event.at)}  {event.node}  {event.text}{label}"
            case events.Fault():
                what = " ".join([event.fault, *event.parameters.values()])
                yield f"{format_clock(event.at)}  {event.node or ''}  fault: {what}"
