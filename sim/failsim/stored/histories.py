"""Histories of earlier releases. Before 0.9.0, the `end` event had no context."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from failsim.history import events
from failsim.history.account import (
    NOTHING_CHECKED,
    SECOND_CLUSTER_REMAINS,
    Entry,
    Location,
    Status,
    make_unnoticed_entry,
)
from failsim.history.events import AnyEvent
from failsim.history.expect import Invariant
from failsim.history.run_facts import Noted, RunContext
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import distinct, select_instances

_BACKOUT_QUESTION = re.compile(rb'"kind":"backout"(,"location":.*?"text":")')
_BACKOUT_ANSWER = re.compile(rb'(?<=[{,]")backout/(?=(?:[^"\\]|\\.)*":"(?:fails|succeeds)")')


def convert_backouts(data: bytes) -> bytes:
    """Up to 0.11.0, a question asked whether a ticket's change is backed out. It now asks whether that change fails."""
    data = _BACKOUT_QUESTION.sub(rb'"kind":"outcome"\1the change above ', data)
    return _BACKOUT_ANSWER.sub(b"outcome/the change above ", data)


def convert_history(history: tuple[AnyEvent, ...]) -> tuple[AnyEvent, ...]:
    """Give a history that has no context the one that its events imply."""
    match history:
        case (events.Begin() as begin, *_, events.End(context=None) as end):
            unresolved = distinct(map(_to_entry, select_instances(events.PassedOver, history)))
            annotations = tuple((end.id - 1, Noted(entry)) for entry in unresolved)
            disputes = tuple(_list_possible_errors(history)) if begin.expect.changes is Invariant.SURVIVE else ()
            findings = {"uncertainty": {"disputes": disputes}} if disputes else None
            context = RunContext(annotations=annotations, findings=findings)
            return *history[:-1], replace(end, context=events.Attachment(context))
    return history


def _to_entry(event: events.PassedOver) -> Entry:
    """Such a history has its unresolved commands only as events."""
    if event.step:
        return Entry(Status.UNRESOLVED, Location(event.line), event.text, event.why, step=event.step)
    if event.text == SECOND_CLUSTER_REMAINS.text:
        return SECOND_CLUSTER_REMAINS
    return make_unnoticed_entry(event.why)


def _list_possible_errors(history: Sequence[AnyEvent]) -> Iterator[Entry]:
    """Such a history does not say whether a script has stopped early. Its last exit code suggests it."""
    last_commands = {command.step: command for command in select_instances(events.Command, history)}
    for step, command in last_commands.items():
        if step and command.status and not (command.error or command.must_fail):
            why = f"step {step} may have ended with an error, which a history from before 0.9.0 does not record"
            remedy = "run the scenario again"
            yield Entry(Status.UNRESOLVED, Location(0), command.text, why, remedy, step, NOTHING_CHECKED)


def may_omit_deletions(begin: events.Begin) -> bool:
    """Earlier releases listed no deletions in the save of a key with volatile subkeys."""
    return any(tree.has_volatile for tree in begin.registry.values())
