"""An index of a history that answers "what was the state at this event?" for explanations, fixes and reports.

Deciding a fate does not need it (see `failsim.judge.tracking.monitor`).

Units: indices are positions in the event sequence, so they also order simultaneous events.
"""

from bisect import bisect_right
from collections.abc import Sequence

from msgspec.structs import replace

from failsim.history import events
from failsim.history.events import AnyEvent, Checkpoint
from failsim.json_types import Frozen
from failsim.judge.tracking.monitor import Monitor
from failsim.judge.tracking.write_record import OFFLINE, ONLINE
from failsim.registry import KeyPath, Value, physical

ONLINE_OR_STARTING = (ONLINE, "OnlinePending")
"""Online, or about to be: a command that asks for it just waits."""


class CheckpointSpan(Frozen):
    """The period in which a checkpoint is registered: event indices [first, last); `last` None: to the end."""

    resource: str
    key: KeyPath
    physical: KeyPath
    number: int
    first: int
    last: int | None = None

    @property
    def checkpoint(self) -> Checkpoint:
        return self.resource, self.key

    def reaches(self, index: int) -> bool:
        """Whether the checkpoint was listed at that index or later."""
        return self.last is None or self.last > index

    def at(self, index: int) -> bool:
        return self.first <= index and self.reaches(index)


class ValueHistory:
    """A value that changes over time, with the event index of each change."""

    __slots__ = ("_at", "values")

    def __init__(self, first: object) -> None:
        self._at = [0]
        self.values = [first]

    def add(self, index: int, value: object) -> None:
        self._at.append(index)
        self.values.append(value)

    def at(self, index: int) -> object:
        """The value that held when the event at `index` happened (one taken by that very event included)."""
        return self.values[bisect_right(self._at, index) - 1]

    def changes(self, after: int) -> list[tuple[int, object]]:
        """Return the (index, value) pairs of the changes after this index."""
        first = bisect_right(self._at, after)
        return list(zip(self._at[first:], self.values[first:], strict=True))

    @property
    def last(self) -> object:
        return self.values[-1]


class HistoryIndex:
    """An index of a complete history that a monitor has processed."""

    def __init__(self, history: Sequence[AnyEvent], monitor: Monitor) -> None:
        begin = monitor.begin
        self.history = history
        self.begin = begin
        self.ledger = monitor
        self.commands = monitor.commands
        self.resources = monitor.resources
        self.deleted = monitor.deleted
        self.writes: dict[int, tuple[int, events.Write]] = {}
        self.made: dict[int, list[int]] = {}
        self.saves: list[events.Saved] = []
        self.aside: dict[int, events.Quarantined] = {}
        self.deaths: dict[tuple[KeyPath, str, Value | None], list[events.ProcessEnded]] = {}
        self.spans: list[CheckpointSpan] = []
        self.states = {name: ValueHistory(each.state) for name, each in begin.resources.items()}
        self.hosts = {name: ValueHistory(each.node) for name, each in begin.resources.items()}
        self.exists = {name: ValueHistory(True) for name in begin.resources}
        self.checkpoints: dict[Checkpoint, None] = {}  # every resource and key, in order of registration
        self.nodes = {node: ValueHistory("Up") for node in begin.nodes}
        self.disk = ValueHistory(frozenset())
        self._groups = {name: each.group for name, each in begin.resources.items()}
        self._open: dict[Checkpoint, CheckpointSpan] = {}
        for checkpoint in begin.checkpoints:
            self._open_span(checkpoint, 0)
        for index, event in enumerate(history):
            self._read(index, event)
        self.spans += self._open.values()

    def _open_span(self, added: events.CheckpointAtStart | events.CheckpointAdded, index: int) -> None:
        resource = added.resource
        key = added.key
        self.checkpoints[resource, key] = None
        self._open[resource, key] = CheckpointSpan(resource, key, physical(key), added.number, index)

    def _read(self, index: int, event: AnyEvent) -> None:
        match event:
            case events.Write():
                self.writes[event.write] = index, event
                self.made.setdefault(event.command, []).append(event.write)
            case events.Saved():
                self.checkpoints[event.checkpoint] = None  # an interrupted command saves it without adding it
                self.saves.append(event)
            case events.Quarantined():
                self.aside |= dict.fromkeys(event.writes, event)
            case events.ProcessEnded(misfit=misfit) if misfit is not None:
                self.deaths.setdefault((misfit.key, misfit.value, misfit.found), []).append(event)
            case events.ResourceState():
                self.states[event.resource].add(index, event.state)
                self.hosts[event.resource].add(index, event.node)
            case events.GroupOwner():
                for name, group in self._groups.items():
                    if group == event.group:
                        self.hosts[name].add(index, event.owner)
            case events.ResourceCreated():
                self._groups[event.resource] = event.group
                self.states.setdefault(event.resource, ValueHistory(OFFLINE)).add(index, OFFLINE)
                self.hosts.setdefault(event.resource, ValueHistory(event.node)).add(index, event.node)
                self.exists.setdefault(event.resource, ValueHistory(False)).add(index, True)
            case events.ResourceDeleted():
                self.exists[event.resource].add(index, False)
            case events.ResourceMoved():
                self._groups[event.resource] = event.group
            case events.NodeState():
                assert event.node is not None
                self.nodes[event.node].add(index, event.state)
            case events.Fault():
                self._look_at_disk(index, event)
            case events.CheckpointAdded():
                self._open_span(event, index)
            case events.CheckpointRemoved():
                span = self._open.pop(event.checkpoint)
                self.spans.append(replace(span, last=index))

    def _look_at_disk(self, index: int, event: events.Fault) -> None:
        """Track the faults that prevent writes to the quorum disk."""
        ailing = self.disk.last
        assert isinstance(ailing, frozenset)
        if event.fault == "quorum-online":
            self.disk.add(index, frozenset())
        elif event.fault in ("quorum-offline", "quorum-write-error"):
            ended = "ended" in event.parameters
            self.disk.add(index, ailing - {event.fault} if ended else ailing | {event.fault})

    # --- questions ----------------------------------------------------------------------------------------

    def covering(self, key: KeyPath) -> list[CheckpointSpan]:
        """The checkpoints that ever covered a key, in order of resources and file numbers."""
        order = list(self.resources)
        found = [span for span in self.spans if span.physical.covers(key)]
        return sorted(found, key=lambda span: (order.index(span.resource), span.number, span.first))

    def state_at(self, resource: str, index: int) -> str:
        return str(self.states[resource].at(index))

    def host_at(self, resource: str, index: int) -> str:
        """The node that owned the resource's group when the event at `index` happened."""
        return str(self.hosts[resource].at(index))

    def in_database(self, key: KeyPath) -> bool:
        return self.ledger.in_database(key)

    def disk_failing(self, index: int) -> bool:
        """Whether the quorum disk was gone or refused to be written when the event at `index` happened."""
        return bool(self.disk.at(index))
