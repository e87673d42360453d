"""The questions about a history that every part of an outage's reason asks, and the facts of one outage.

An event's index in the history is its ID minus 1. Its `because` has the IDs of the events that caused it.
A *snapshot* is the state of the nodes and the settings after one event.
"""

from collections.abc import Iterator, Mapping, Sequence
from operator import attrgetter
from typing import NamedTuple

from failsim.declarations.resource_types import ResourceType
from failsim.history.events import (
    AnyEvent,
    Command,
    ProcessEnded,
    ResourceState,
)
from failsim.judge.outages import OutageCause
from failsim.judge.outages.obstacles import ClusterSnapshot
from failsim.judge.outages.parts import Part
from failsim.judge.outages.stops import Stops

MIN_STRIDE = 100
MAX_SNAPSHOTS = 500
"""Bounds on the number of events between two snapshots that are kept, and on the number of those."""

Finding = tuple[OutageCause | None, Part]
"""One part of a reason, and the cause that it stands for, if any."""


class Timeline:
    """A history with its snapshots. The private attributes are caches, so no answer depends on earlier calls."""

    def __init__(self, stops: Stops, defaults: Mapping[str, int] | None) -> None:
        self.history = stops.history
        self.stops = stops
        self.auxiliary = {name for name, initial in stops.begin.resources.items() if initial.auxiliary}
        self._bookmark = ClusterSnapshot([stops.begin], defaults)  # just before the latest outage
        self._latest = self._bookmark  # the last that was asked for
        self._kept = [self._bookmark]  # one for every `_stride` events, so that each role need not read them all again
        self._stride = max(MIN_STRIDE, len(self.history) // MAX_SNAPSHOTS)

    def snapshot(self, event: AnyEvent) -> ClusterSnapshot:
        """The cluster after an event."""
        kept = self._kept
        index = (event.id - 1) // self._stride
        while len(kept) <= index:
            kept.append(kept[-1].advance(self.history, self.history[len(kept) * self._stride]))
        earlier = (each for each in (kept[index], self._bookmark, self._latest) if each.last.id <= event.id)
        self._latest = max(earlier, key=attrgetter("last.id")).advance(self.history, event)
        return self._latest

    def snapshot_before(self, first: int) -> ClusterSnapshot:
        """The cluster before the event at this index. Later snapshots can be computed from it."""
        self._bookmark = self.snapshot(self.history[max(0, first - 1)])
        return self._bookmark

    def back_from(self, event: AnyEvent) -> Iterator[AnyEvent]:
        """The event and those before it, latest first."""
        return (self.history[index] for index in reversed(range(event.id)))

    def find_origin(self, event: AnyEvent) -> AnyEvent:
        """The nearest cause of an event that is not itself a change of a resource."""
        while event.because:
            event = self.history[event.because[0] - 1]
            if not isinstance(event, ResourceState | ProcessEnded):
                break
        return event

    def results_from(self, event: AnyEvent, cause: AnyEvent) -> bool:
        """Whether `cause` led to the event, directly or through the states of other resources."""
        while event is not cause and event.because and isinstance(event, ResourceState):
            event = self.history[event.because[0] - 1]
        return event is cause

    def name_command(self, event: AnyEvent) -> str:
        """The step or script line that asked for an event; empty if none did."""
        origin = self.find_origin(event)
        if isinstance(origin, ProcessEnded) and origin.reason == "stopped":
            # A command that stops a service directly is recorded after its effect.
            origin = next((later for later in self.history[origin.id :] if isinstance(later, Command)), origin)
        if not isinstance(origin, Command):
            return ""
        if origin.step == 0:
            return "the operator"
        label = origin.label or ""
        return label if self.stops.begin.expect.changes and label.startswith("line") else f"step {origin.step}"

    def is_requested(self, event: AnyEvent) -> bool:
        """Whether a command is a direct cause of the event."""
        return any(isinstance(self.history[cause - 1], Command) for cause in event.because)

    def is_availability_group(self, resource: str) -> bool:
        planned = self.stops.begin.resources.get(resource)
        return planned is not None and planned.type == ResourceType.SQL_SERVER_AVAILABILITY_GROUP


class OutageContext(NamedTuple):
    """The facts from which one outage of one role is explained."""

    timeline: Timeline
    role: str
    first: int  # the index of the event that the outage follows from
    last: int | None  # the index of the event that ends it; None if it never ends
    before: ClusterSnapshot  # the cluster just before the first event
    role_of: Mapping[str, str]  # the role of each resource at that time; for a later resource, its final role
    during: Sequence[AnyEvent]  # the events of the outage, without those of other roles
