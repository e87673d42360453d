"""The story of a write: the shortest chain of events from it to its undoing, one plain sentence each.

Its course has the events (`failsim.judge.course`); here each is told. One that cannot be told is a bug, so there is no
default.
"""

from __future__ import annotations

from collections.abc import Iterator

from failsim.history import events
from failsim.history.events import Change
from failsim.history.verdict import Cause, Fate
from failsim.judge import why_database
from failsim.judge.course import ONLINE, PENDING, Course
from failsim.judge.doubts import of_another_cluster
from failsim.judge.everywhere import lacking, owners, service_of
from failsim.judge.judged import Judged
from failsim.judge.monitor import Monitor
from failsim.judge.reading import Reading
from failsim.judge.telling import clock, place
from failsim.registry import as_typed, physical


def of_misfit(found: events.Misfit) -> str:
    """What in its registry a process could not live with."""
    name = found.value or "(default)"
    there = f"{name} is not there" if found.found is None else f"{name} = {found.found.show()}"
    return f"{there}; it needs {_wanted(found)}"


def _wanted(found: events.Misfit) -> str:
    """What would have fitted. The history writes texts with doubled backslashes; people do not."""
    return found.wanted.replace("\\\\", "\\")


def why(reading: Reading, write: int, judged: Judged) -> tuple[str, ...]:
    """The story in sentences, in time order; what would have helped is not part of it."""
    monitor = reading.ledger
    course = monitor.courses[write]
    event = course.event
    story = [_made(monitor, event)]
    match judged.fate:
        case Fate.REJECTED:
            error = monitor.refused[event.command]
            story.append(f"The command failed with {error.name} ({error.number}): nothing changed.")
        case Fate.UNPROTECTED:
            asked = of_another_cluster(monitor.begin, event.key)
            story += [] if asked is None else [asked]
            story.append(_unprotected(monitor, event))
        case Fate.KEPT:
            story.append(_kept(monitor, course))
            story += _deaths(reading, event)
        case Fate.UNKNOWN:
            story += _unknown(reading, course, judged)
        case Fate.SUPERSEDED:
            other = course.replaced
            assert other is not None
            story.append(f"At {clock(other.at)} {_who(monitor, other)} replaced it by {_what(other)} on {other.node}.")
            story += _masked(reading, course, judged) if judged.masked else ()
        case Fate.LOST | Fate.STRANDED if judged.held_by is not None:
            story += _partly_held(reading, course, judged)
        case Fate.LOST | Fate.STRANDED | Fate.PENDING if monitor.in_database(event.key):
            story += why_database.lost(monitor, course, judged)
        case Fate.LOST | Fate.STRANDED | Fate.PENDING:
            story += _lost(reading, course, judged)
    return tuple(story)


def _who(monitor: Monitor, event: events.Write) -> str:
    by = monitor.commands[event.command].by
    return "an operator" if by == events.OPERATOR else f"{by} itself"


def _what(event: events.Write) -> str:
    match event.change:
        case Change.SET:
            assert event.data is not None
            return event.data.show()
        case Change.CREATE:
            return "a new key"
        case Change.DELETE:
            return "nothing (it was deleted)"


def _made(monitor: Monitor, event: events.Write) -> str:
    verb = {Change.SET: "set", Change.CREATE: "created", Change.DELETE: "deleted"}[event.change]
    if event.rejected:
        verb = {Change.SET: "tried to set", Change.CREATE: "tried to create", Change.DELETE: "tried to delete"}[
            event.change
        ]
    to = f" to {_what(event)}" if event.change is Change.SET else ""
    return f"At {clock(event.at)} {_who(monitor, event)} {verb} {place(event)}{to} on {event.node}."


def _unprotected(monitor: Monitor, event: events.Write) -> str:
    others = [node for node in owners(monitor, event) if node != event.node]
    without = lacking(monitor, event)
    if 0 < len(without) < len(others) and event.node not in without:
        return f"No checkpoint covers {as_typed(event.key)}, and {' and '.join(without)} can come to run without it."
    if monitor.covering(event):
        return f"At the end no checkpoint covers {as_typed(event.key)}: the change lives on {event.node} alone."
    alone = f"the change lives on {event.node} alone, and no failover takes it along"
    return f"No checkpoint covers {as_typed(event.key)}: {alone}."


def _kept(monitor: Monitor, course: Course) -> str:
    if monitor.in_database(course.event.key):
        return "The cluster database holds it, which every member shares."
    if not monitor.is_covered(course.event):
        return _everywhere(monitor, course.event)
    save = course.saved
    if isinstance(save, events.Saved):
        store = monitor.begin.store
        return (
            f"At {clock(save.at)} version {save.version} of the checkpoint of {save.resource} held it "
            f"{'in' if 'database' in store else 'on'} {store}: it follows every failover."
        )
    return "The checkpoint holds equal data, so it follows every failover."


def _everywhere(monitor: Monitor, event: events.Write) -> str:
    service, nodes = service_of(monitor, event.key), owners(monitor, event)
    which = "every node has it" if service is None else f"{' and '.join(nodes)} can own {service}, and have it"
    return f"No checkpoint covers {as_typed(event.key)}: {which}, so that a failover changes nothing."


def _deaths(reading: Reading, event: events.Write) -> list[str]:
    """Who died of the value: how often, from when to when, and on which nodes."""
    if event.value is None:
        return []
    deaths: dict[str, list[events.ProcessEnded]] = {}
    for each in reading.deaths.get((physical(event.key), event.value, event.data), ()):
        if each.id > event.id:
            deaths.setdefault(each.resource, []).append(each)
    return [_died(resource, found) for resource, found in deaths.items()]


def _died(resource: str, deaths: list[events.ProcessEnded]) -> str:
    first, last = deaths[0], deaths[-1]
    assert first.misfit is not None
    nodes = " and ".join(sorted({str(each.node) for each in deaths}))
    needs = f"the process of {resource} died of it, which needs {_wanted(first.misfit)}"
    if len(deaths) == 1:
        return f"At {clock(first.at)} {needs}."
    return f"From {clock(first.at)} to {clock(last.at)} {needs}: {len(deaths)} times, on {nodes}."


def _lost(reading: Reading, course: Course, judged: Judged) -> Iterator[str]:
    """What came between a write and its undoing."""
    resource = judged.resource
    assert resource is not None
    yield _circumstance(reading, course, resource)
    yield from _accident(reading, course, resource, judged.cause)
    if judged.fate is Fate.PENDING:
        yield "When the run ends no completed save holds it: it is on its way, or was never noticed."
    elif course.undone is None and judged.cause is not Cause.RESTORE_FAILED:
        yield (
            f"At the end it still stands on {course.event.node} alone: the next time {resource} comes online there "
            "undoes it, and no other node ever sees it."
        )
    elif course.undone is not None:
        yield _undone(reading, course.undone)
        yield from _kept_aside(reading, course.event, course.undone)


def _masked(reading: Reading, course: Course, judged: Judged) -> Iterator[str]:
    """Why a superseded write would not have been kept."""
    if judged.resource is not None and course.distance(judged.resource):
        yield _circumstance(reading, course, judged.resource)
    yield "The cluster did not save this change or the one that replaced it, so it would not have survived a failover."


def _partly_held(reading: Reading, course: Course, judged: Judged) -> Iterator[str]:
    """One checkpoint has the write, and another one that covers the same key does not."""
    other = judged.resource
    yield f"The checkpoint of {judged.held_by} has the change, but {other} also checkpoints this key and does not."
    if isinstance(course.undone, events.Restored):
        yield _undone(reading, course.undone)
    else:
        yield f"When {other} comes online on a node that has the change, the cluster restores the old data over it."


def _unknown(reading: Reading, course: Course, judged: Judged) -> Iterator[str]:
    """What nobody has read, and what tells it."""
    resource = judged.resource
    assert resource is not None
    yield _circumstance(reading, course, resource)
    yield (
        f"Whether the checkpoint of {resource} has the same is not known: {resource} was offline when time started, "
        "and its image is assumed to hold what its owner had. If it holds something else, that replaces the change."
    )
    yield f"To know it, bring {resource} online and collect the cluster again: what its host has then is what it holds."


def _kept_aside(reading: Reading, event: events.Write, undoing: events.Event) -> Iterator[str]:
    """Where a policy has kept what was undone, and how it comes back."""
    kept = reading.aside.get(event.write)
    if isinstance(undoing, events.Restored) and kept is not None and kept.node == undoing.node:
        host = f"on the node where {undoing.resource} is online"
        yield f"The change was kept aside first: typed {host}, 'reg import {kept.file}' brings it back."


def _circumstance(reading: Reading, course: Course, resource: str) -> str:
    """What the resource was doing when the write was made."""
    (state, host), event = course.situation(resource), course.event
    if state == ONLINE and host == event.node and not reading.begin.engine["saves_on_change"]:
        return f"{resource} was online there, but this cluster's engine does not watch (saves_on_change: false)."
    if state == ONLINE and host == event.node and resource in course.unwatched:
        ended = course.unwatched[resource]
        if event.change is Change.DELETE and event.command in ended.because:
            return (
                f"{resource} was online there, but with {ended.key} went its watch: the checkpoint still has the key, "
                "and brings it back."
            )
        return (
            f"{resource} was online there, but {ended.key} had been deleted at {clock(ended.at)}: of the key that was "
            f"made in its place nothing is captured until {resource} comes online again."
        )
    if state == ONLINE and host == event.node:
        return f"{resource} was online there, so the change was watched."
    if state in PENDING and host == event.node:
        doing = "coming online" if state == "OnlinePending" else "going offline"
        return f"{resource} was just {doing} there, in a gap in which no save was to catch it."
    if state in (ONLINE, *PENDING):
        return f"{resource} was on {host}, so nothing watched {as_typed(event.key)} on {event.node}."
    return f"{resource} was online on no node ({state}), so nothing watched {as_typed(event.key)}."


def _accident(reading: Reading, course: Course, resource: str, cause: Cause | None) -> Iterator[str]:
    """What came between, where the cause is more than where and when the write was made."""
    match cause:
        case Cause.UNSAVED:
            gone = course.outrun.get(resource)
            if isinstance(gone, events.NodeState):
                yield f"At {clock(gone.at)} the cluster service of {gone.node} was gone before a save held it."
            elif gone is not None:
                after = "" if reading.begin.engine["saves_on_failure"] else ", and a failure saves nothing"
                yield f"At {clock(gone.at)} {resource} failed before a save held it{after}."
            else:
                yield "No save held it before the resource stopped."
        case Cause.SAVE_FAILED:
            failed = course.failed or course.unread[resource]
            yield f"At {clock(failed.at)} the save failed with {failed.error.name} ({failed.error.number})."
        case Cause.CHECKPOINT_DAMAGED:
            damage = course.damaged
            assert isinstance(damage, events.ImageDamaged)
            yield f"At {clock(damage.at)} the image that held it was damaged (version {damage.version})."
        case Cause.RESTORE_FAILED:
            yield from _not_restored(course, resource, "runs")
        case Cause.CHECKPOINT_ROLLED_BACK if _saved_over(course):
            yield from _not_restored(course, resource, "ran")
        case Cause.CHECKPOINT_ROLLED_BACK:
            anew = course.displaced
            assert anew is not None
            yield f"At {clock(anew.at)} the checkpoint was taken anew on {anew.node}, whose registry did not have it."
        case Cause.SHARED_KEY:
            yield f"The checkpoint of {resource} held it, but another resource checkpoints the same key."
        case _:
            pass


def _saved_over(course: Course) -> bool:
    """Whether a node that could not restore the image that held it has then saved what it had itself."""
    failed, save = course.unrestored, course.displaced
    return failed is not None and save is not None and (save.node, save.id > failed.id) == (failed.node, True)


def _not_restored(course: Course, resource: str, runs: str) -> Iterator[str]:
    """A restore that failed, and what came of it; `runs`: whether it does so there now, or did."""
    failed = course.unrestored
    assert failed is not None
    error = f"{failed.error.name} ({failed.error.number}), event 1024"
    yield (
        f"The checkpoint of {resource} held it. At {clock(failed.at)} {failed.node} could not restore it: {error}; "
        f"{resource} {runs} there on what that node had."
    )
    if course.displaced is None:
        yield f"The next save on {failed.node} puts that over the checkpoint."
    else:
        yield f"At {clock(course.displaced.at)} a save put that over the checkpoint."


def _undone(reading: Reading, undoing: events.Event) -> str:
    match undoing:
        case events.Restored():
            return (
                f"At {clock(undoing.at)}, when {undoing.resource} came online, {undoing.node} restored version "
                f"{undoing.version} of {undoing.key} from {reading.begin.store}, which does not hold it."
            )
        case events.HiveReverted(to="flush"):
            return f"At {clock(undoing.at)} {undoing.node} lost power before its registry was flushed to its own disk."
        case events.HiveReverted():
            return f"At {clock(undoing.at)} the disk of {undoing.node} was gone, and the only copy with it."
    raise AssertionError(f"event {undoing.id} undoes nothing")
