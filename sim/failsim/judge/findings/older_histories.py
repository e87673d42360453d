"""Findings in a history that an earlier release has saved."""

from __future__ import annotations

from collections.abc import Sequence

from failsim.history import events
from failsim.history.account import (
    SECOND_CLUSTER_REMAINS,
    Entries,
    Entry,
    Location,
    Status,
    make_unnoticed_entry,
)
from failsim.history.events import AnyEvent
from failsim.judge.tracking.monitor import Monitor
from failsim.syntax.sequences import distinct


def list_older_entries(history: Sequence[AnyEvent], monitor: Monitor) -> Entries:
    """Return the unresolved commands that the account lacks. A history from before 0.9.0 has them only as events."""
    known = {(entry.step, entry.text, entry.why) for entry in monitor.account if entry.status is Status.UNRESOLVED}
    recorded = []
    for event in history:
        if not isinstance(event, events.PassedOver) or (event.step, event.text, event.why) in known:
            continue
        if event.step:
            recorded.append(Entry(Status.UNRESOLVED, Location(event.line), event.text, event.why, step=event.step))
        elif event.text == SECOND_CLUSTER_REMAINS.text:
            recorded.append(SECOND_CLUSTER_REMAINS)
        else:
            recorded.append(make_unnoticed_entry(event.why))
    return distinct(recorded)
