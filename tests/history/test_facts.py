"""The digest that identifies a run ignores message wording and fields added later."""

from __future__ import annotations

from msgspec.structs import replace

from failsim.history import events
from failsim.history.facts import facts_digest
from tests.library import scenario
from tests.support.runs import run_once


def test_digest_ignores_wording_but_not_data() -> None:
    history = run_once(scenario("offline-edit")).history
    reworded = [
        replace(event, output="other words") if isinstance(event, events.Command) else event for event in history
    ]
    assert facts_digest(reworded) == facts_digest(history)
    other = [replace(event, at=event.at + 1) if isinstance(event, events.Write) else event for event in history]
    assert facts_digest(other) != facts_digest(history)
