"""A history of any length, for the tests of large report pages."""

from __future__ import annotations

from collections.abc import Iterator

from failsim.history import events
from failsim.history.events import AnyEvent, Change, Trigger
from failsim.history.ledger import Ledger
from failsim.judge.verdict import Verdict
from failsim.registry import KeyPath, Value
from tests.library import scenario
from tests.support.runs import run_once


def busy(count: int) -> Verdict:
    """An application that writes one of fifty values again and again, each saved; now and then an edit is undone."""
    begin = run_once(scenario("offline-edit")).begin
    ledger = Ledger(begin)
    history: list[AnyEvent] = [begin, *map(ledger.take, _busy(count - 2))]
    history.append(events.End(id=len(history) + 1, at=history[-1].at, reason="until"))
    return Verdict(history)


def _busy(count: int) -> Iterator[AnyEvent]:
    key, where, who = KeyPath.parse(r"SOFTWARE\Contoso\Spooler"), "NODE1", "Spooler"
    version = 1
    for turn in range(count // 5):
        first, at = 5 * turn + 2, (turn + 1) * 60_000_000
        text = f"reg add {key.hklm} /v Value{turn % 50} /d {turn}"
        yield events.Command(
            id=first, at=at, node=where, text=text, by="operator", step=turn + 1, label=f"edit{turn % 7}", status=0,
            error=None, output="",
        )  # fmt: skip
        yield events.Write(
            id=first + 1, at=at, node=where, because=(first,), write=turn + 1, command=first, key=key,
            value=f"Value{turn % 50}", change=Change.SET, data=Value.dword(turn),
        )  # fmt: skip
        if turn % 100 == 99:
            yield events.Restored(id=first + 2, at=at, node=where, resource=who, key=key, version=version)
            yield events.HiveFlushed(id=first + 3, at=at, node=where)
            yield events.Notified(id=first + 4, at=at, node=where, resource=who, key=key)
            continue
        version += 1
        trigger = Trigger.CHANGE
        yield events.Notified(id=first + 2, at=at, node=where, because=(first + 1,), resource=who, key=key)
        yield events.SaveStarted(
            id=first + 3, at=at, node=where, resource=who, key=key, version=version, trigger=trigger
        )  # fmt: skip
        yield events.Saved(
            id=first + 4, at=at + 200_000, node=where, resource=who, key=key, version=version, trigger=trigger,
            save=first + 3,
        )  # fmt: skip
