"""Finds the second kind of lost update: an application overwrites someone else's change that it has not read.

The checkpoint works as designed, so the change's fate is `superseded`. Typically, a service reads its settings when it
starts and saves them all when it stops.

Holds:    a write is not reported if the application has read the value since the change (`Command.reread`).
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from failsim.history import events
from failsim.history.events import OPERATOR, AnyEvent, Begin
from failsim.history.ledger import Ledger


class Overwrite(NamedTuple):
    """An application's write that undid a change. `write` and `lost` are the IDs of the two writes."""

    write: int
    lost: int
    text: str


class _Change(NamedTuple):
    """A write, who made it, and the value before it."""

    event: events.Write
    by: str
    before: object


def find_overwrites(history: Sequence[AnyEvent], commands: Mapping[int, events.Command]) -> Iterator[Overwrite]:
    """Yield the overwrites in time order. `commands`: those of the history, by ID."""
    if all(issued.by == OPERATOR for issued in commands.values()):
        return

    begin = history[0]
    assert isinstance(begin, Begin)
    ledger = Ledger(begin)
    made: dict[int, _Change] = {}
    for event in history[1:]:
        if isinstance(event, events.Write) and event.value is not None and not event.rejected:
            assert event.node is not None
            command = commands[event.command]
            before = ledger.place_of(event.node, event.key).value_at(event.key, event.value)
            made[event.write] = _Change(event, command.by, before)
            if command.by != OPERATOR and not command.reread and event.data != before:
                replaced = _list_replaced(made, made[event.write])
                if any(change.before != before for change in replaced):  # otherwise they changed nothing
                    yield Overwrite(event.write, replaced[0].event.write, _describe(made[event.write], replaced))
        ledger.take(event)


def _list_replaced(made: Mapping[int, _Change], own: _Change) -> list[_Change]:
    """Return the unbroken series of changes by others that this write replaces, latest first."""
    series: dict[int, _Change] = {}
    pending = list(own.event.replaced)
    while pending:
        number = pending.pop()
        if number in made and number not in series and made[number].by != own.by:
            series[number] = made[number]
            pending += made[number].event.replaced
    return list(series.values())


def _describe(own: _Change, replaced: list[_Change]) -> str:
    who = "an operator" if replaced[0].by == OPERATOR else replaced[0].by
    name, data = own.event.value or "(default)", own.event.data
    if any(change.before == data for change in replaced):
        now = "deletes it again" if data is None else f"writes the earlier value {data.show()} back"
    else:
        now = f"{'deletes' if data is None else 'overwrites'} it without having read the change"
    return f"Lost update: {who} changed {name}, and {own.by} {now}."
