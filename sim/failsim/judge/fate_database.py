r"""The fate of a write below `HKLM\Cluster`: for it the cluster database is the checkpoint.

The database in force is the copies of the members. Where nobody is one, it is what the quorum disk would give whoever
forms the cluster, or, where it gives nothing, the copy of every node, since any of them may form it; where votes are
counted, the newest copy. A write is kept where all of that has it, and pending where only the copy in which it was made
has it, and its node is a member.

Saved is what the quorum disk has, by its log or by a checkpoint: a write that never was, and whose node went down, is
`unsaved`; one that was, and is not any more, is `checkpoint-damaged` or `checkpoint-rolled-back`. An edit by reg.exe in
the hive of one node is `wrong-node`, unless that node owned the quorum disk and so was to take the next checkpoint
(assumed: the documents only say never to do it).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from failsim.history import events
from failsim.history.fates import Cause, Fate
from failsim.history.ledger import Place, cell
from failsim.judge.judgment import Judged
from failsim.judge.write_record import QUORUM, Course, data_of

if TYPE_CHECKING:
    from failsim.judge.monitor import Monitor

UP = ("Up", "Paused")


def of_database(monitor: Monitor, course: Course) -> Judged:
    """The fate of one write that was not refused outright."""
    event = course.event
    node = event.node
    assert node is not None
    if event.command in monitor.refused and not event.nodes:
        return Judged(Fate.REJECTED)
    if all(_has(monitor, event, place) for place in in_force(monitor)):
        return Judged(Fate.KEPT)
    if course.replaced is not None:
        return Judged(Fate.SUPERSEDED, masked=monitor.begin.expect.changes is not None and QUORUM not in course.secured)
    if course.undone is not None:
        return Judged(Fate.LOST, _cause(monitor, course))
    stands = event.write in monitor.copies[node].standing.get(cell(event.key, event.value), ())
    if stands and monitor.members[node] in UP:
        return Judged(Fate.PENDING)
    return Judged(Fate.STRANDED, _cause(monitor, course))


def in_force(monitor: Monitor) -> list[Place]:
    """The copies that make up the database in force now."""
    members = [monitor.copies[node] for node in monitor.begin.nodes if monitor.members[node] in UP]
    if members:
        return members
    if monitor.begin.profile == "wsfc":  # the newest copy counts (fact 30): that of who went last
        assert monitor.last_down is not None, "nobody is up, and nobody went down"
        return [monitor.copies[monitor.last_down]]
    return list(monitor.copies.values()) if monitor.quorum is None else [monitor.quorum]


def _has(monitor: Monitor, event: events.Write, place: Place) -> bool:
    """Whether the write stands there, or stands where it was made and equal data does there."""
    assert event.node is not None
    at = cell(event.key, event.value)
    if event.write in place.standing.get(at, ()):
        return True
    made = event.write in monitor.copies[event.node].standing.get(at, ())
    return made and place.value_at(event.key, event.value) == data_of(event)


def is_local(monitor: Monitor, event: events.Write) -> bool:
    """Whether the write was made in the hive of one node, by a tool that tells nobody."""
    command = monitor.commands[event.command]
    return event.nodes == (event.node,) and command.by == events.OPERATOR and command.text.lower().startswith("reg ")


def _cause(monitor: Monitor, course: Course) -> Cause:
    """Why the write is lost or stranded: the first cause that fits."""
    if not course.savers:
        own = course.owner == course.event.node
        return Cause.WRONG_NODE if is_local(monitor, course.event) and not own else Cause.UNSAVED
    return Cause.CHECKPOINT_ROLLED_BACK if course.damaged is None else Cause.CHECKPOINT_DAMAGED
