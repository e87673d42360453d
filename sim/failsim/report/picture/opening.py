"""Finds the moment at which a page opens: the first loss or outage, and of those, one that fails the run."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import pairwise
from operator import attrgetter

from msgspec.structs import replace

from failsim.history.fates import Fate
from failsim.json_types import Frozen
from failsim.judge.expectations import Failure, Subject
from failsim.judge.outages import Outage
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.judge.wording import convert_long_times, format_elapsed

MAX_QUOTED = 24
"""A sentence leaves a longer value to the picture."""

_TIME = attrgetter("at")


class Opening(Frozen):
    """What a run is about."""

    position: int
    """The position in the history of the event to show."""
    what: str = ""
    """The loss or outage in one sentence, or empty if there is none."""
    why: str = ""
    write: int | None = None
    """The write whose value is shown first."""
    roles: tuple[str, ...] = ()
    caption: str = ""
    """A sentence for the picture, if the event itself does not explain it."""
    is_failure: bool = False
    """Whether `what` is the reason why the run fails."""


def find_opening(verdict: Verdict) -> Opening:
    failing = [opening for failure in verdict.failed if (opening := _open_failure(verdict, failure))]
    if failing:
        first = min(failing, key=attrgetter("position"))
        return replace(first, is_failure=bool(first.what))
    return _open_incident(verdict) or Opening(len(verdict.history) - 1, write=_find_first_write(verdict))


def _find_first_write(verdict: Verdict) -> int | None:
    """Prefer a value to the keys that its command creates on the way."""
    made = [write for write in verdict.writes if write.fate is not Fate.REJECTED]
    return min(made, key=lambda write: write.value is None).id if made else None


def _open_incident(verdict: Verdict) -> Opening | None:
    """A lost change matters more than the outage that was planned for it."""
    lost = (write for write in verdict.writes if write.fate in (Fate.LOST, Fate.STRANDED))
    if first := min(lost, key=lambda write: (write.value is None, write.undone_at or write.at), default=None):
        return _open_write(verdict, first)
    roles = verdict.availability.roles
    down = [(role.outages[0], name) for name, role in roles.items() if role.outages]
    if not down:
        return None
    outage, name = min(down, key=lambda each: (each[0].start, -each[0].length))
    return _open_outage(verdict, outage, name)


def _open_failure(verdict: Verdict, failure: Failure) -> Opening | None:
    """Return the loss or outage behind a failure, or else the moment at which a role or a step failed it."""
    availability = verdict.availability
    if failure.subject is Subject.QUORUM and availability.quorum_losses:
        opening = _open_outage(verdict, availability.quorum_losses[0], "")
        return replace(opening, what=f"{opening.what.removesuffix('.')} (expected quorum to be kept).")
    if failure.subject is Subject.WRITES:
        write = _find_unexpected_loss(verdict, failure)
        return None if write is None else _open_write(verdict, write)

    resource = verdict.begin.resources.get(failure.name) if failure.subject is Subject.RESOURCES else None
    name = resource.group if resource else failure.name
    role = availability.roles.get(name) if resource or failure.subject is Subject.ROLES else None
    if role is None and failure.at is None:
        return None

    # Any outage counts against a limit on downtime. Otherwise, only one that lasts when the failure is found does.
    found_at = verdict.ended_at if failure.at is None else failure.at
    is_limit = "downtime" in failure.expectation
    outages = [each for each in role.outages if is_limit or includes(each, found_at)] if role else []
    if not outages:
        position = bisect_right(verdict.history, found_at, key=_TIME) - 1
        what = convert_long_times(f"{name}: {failure.why}.") if role else ""
        # The role's latest outage tells how it came to its owner, or why it failed over.
        earlier = [each for each in role.outages if each.start <= found_at] if role else []
        why = _explain(verdict, earlier[-1]) if earlier else ""
        if earlier and failure.subject is Subject.ROLES:
            return replace(_open_outage(verdict, earlier[-1], name), what=what)
        return Opening(position, what, why, _find_first_write(verdict), (name,) if role else ())

    opening = _open_outage(verdict, max(outages, key=lambda outage: (outage.end is None, outage.length)), name)
    total = format_elapsed(sum(outage.length for outage in outages))
    others = f", and for {total} in total" if len(outages) > 1 else ""
    expectation = convert_long_times(failure.expectation or failure.why)
    return replace(opening, what=f"{opening.what.removesuffix('.')}{others} ({expectation}).")


def includes(outage: Outage, time: int) -> bool:
    return outage.start <= time and (outage.end is None or time < outage.end)


def _find_unexpected_loss(verdict: Verdict, failure: Failure) -> WriteVerdict | None:
    expected = verdict.begin.expect.writes.get(failure.name)
    accepted = (Fate.REJECTED, *(expected.fates if expected else ()))
    named = (write for write in verdict.writes if failure.write == write.id or failure.name == write.label)
    doomed = (write for write in named if not write.survives and write.fate not in accepted)
    return min(doomed, key=lambda write: write.value is None, default=None)


def _open_write(verdict: Verdict, write: WriteVerdict) -> Opening:
    event = verdict.monitor.records[write.id].event
    reverts = [each.id for each in verdict.history if write.id in getattr(each, "undone", ())]
    # A change that no event reverts is lost with the checkpoint, which the end shows, or never reaches it.
    shown = reverts[-1] if reverts else len(verdict.history) if write.fate is Fate.LOST else event.id
    roles = (span.resource for span in verdict.reading.spans if span.physical.covers(event.key))
    groups = (verdict.begin.resources[name].group for name in roles if name in verdict.begin.resources)

    name = write.key if write.value is None else write.value or "(default)"
    data = "" if event.data is None else event.data.show()
    change = f"{name} = {data}" if 0 < len(data) <= MAX_QUOTED else f"The change to {name}"
    what = f"{change} on {write.node} is {write.fate}."
    why = " ".join(verdict.story(write.id, advice=False)[1:])  # the first sentence only repeats the change
    return Opening(shown - 1, what, convert_long_times(why), write.id, tuple(dict.fromkeys(groups)))


def _open_outage(verdict: Verdict, outage: Outage, role: str) -> Opening:
    """Show the state that lasts longest during the outage, because that is what the role waits for."""
    end = outage.start + outage.length
    _, position = max(_list_waits(verdict, outage.start, end), key=lambda wait: wait[0], default=(0, 0))

    start = format_elapsed(outage.start)
    period = f"from {start} on" if outage.end is None else f"for {format_elapsed(outage.length)}, from {start}"
    what = f"{role or 'The cluster'} is down {period}."
    why = _explain(verdict, outage)
    is_later = verdict.history[position].at > outage.start
    caption = f"{role or 'The cluster'} has been down since {start}." if is_later else ""
    return Opening(position, what, why, _find_first_write(verdict), (role,) if role else (), caption)


def _explain(verdict: Verdict, outage: Outage) -> str:
    """Return the reason as a sentence. It can start with a name, whose case must stay."""
    reason = convert_long_times(outage.reason)
    is_name = reason.startswith((*verdict.begin.nodes, *verdict.begin.resources))
    return reason and f"{reason[0] if is_name else reason[0].upper()}{reason[1:]}."


def _list_waits(verdict: Verdict, start: int, end: int) -> Iterator[tuple[int, int]]:
    """Yield the time from each event of a period to the next, with the event's position."""
    history = verdict.history
    for event, following in pairwise(history[bisect_left(history, start, key=_TIME) :]):
        if event.at >= end:
            return
        yield min(following.at, end) - event.at, event.id - 1
