"""A what-if analysis: replays a history with one command's changes made on another node or in another way.

This is not a simulation: the recorded saves and restores carry the changed data instead of the original data.
Events that would go differently altogether, such as a failover or a rejection, are not predicted.

`would_survive` feeds the recorded events to a `_WhatIfReplay`, which skips the original writes. At the right times it
inserts the alternative edit (`make`) and its saves (`save`). At the end, `stands` judges each write.

Invariant: a restore uses the newest image, whatever its version was in the history.
Assumed:   a careful change delays later commands and faults by a minute; operations in progress continue meanwhile.
Units:     times are in microseconds, as in the history.
"""

from msgspec.structs import replace

from failsim.history.events import (
    AnyEvent,
    CheckpointRemoved,
    Command,
    End,
    Fault,
    ImageDamaged,
    NodeState,
    ResourceState,
    Restored,
    RestoreFailed,
    Saved,
    SaveFailed,
    SaveStarted,
    Trigger,
    Write,
)
from failsim.history.ledger import PREPARED_TRIGGERS, Ledger
from failsim.json_types import Frozen
from failsim.judge.fates.fate import find_holding_checkpoint
from failsim.judge.fixes.suggested_writes import select_top_level_writes
from failsim.judge.tracking.history_index import ONLINE_OR_STARTING, HistoryIndex
from failsim.registry import EMPTY, KeyPath, Win32, physical

EDIT_DURATION = 60_000_000
"""The time allowed for a careful change. Later commands and faults are delayed by this much."""

UNREADABLE = (Win32.FILE_NOT_FOUND.value, Win32.REGISTRY_CORRUPT.value)
"""The errors of a restore that found no image. A save in between would have prevented them."""


Place = tuple[str, KeyPath]
"""A checkpoint: its resource and its key."""


class WhatIfEdit(Frozen, kw_only=True):
    """The writes of one command, made on `node` instead of their original node, at event `index`.

    `made`: their time; simultaneous events come first. `brought`: the resources brought online there, dependencies
    first. `saved`: when the online resources there have saved them; None: only the history's own saves apply.
    `stopped`: the resources taken offline afterward, which saves again. `added`: the resources whose checkpoints of the
    key are removed before and added again after, which saves them.
    """

    writes: tuple[int, ...]
    node: str
    index: int
    made: int
    brought: tuple[str, ...] = ()
    saved: int | None = None
    stopped: tuple[str, ...] = ()
    added: tuple[str, ...] = ()


def would_survive(reading: HistoryIndex, instead: WhatIfEdit) -> bool:
    """Whether every one of the writes that a checkpoint covers would have been kept, or superseded."""
    replay = _WhatIfReplay(reading, instead)
    for event in reading.history[: instead.index]:
        replay.read(event)
    saved_at = None if instead.saved is None else max(instead.made, instead.saved)
    made = False
    saved = saved_at is None
    for at, event in postpone_events(reading, instead.index):
        if not made and at > instead.made:
            made = True
            if not replay.make():
                return False
        if not saved and at > (saved_at or 0):
            saved = True
            replay.save()
        replay.read(event)
    return all(replay.stands(event) for event in replay.writes)


def postpone_events(reading: HistoryIndex, index: int) -> list[tuple[int, AnyEvent]]:
    """Return the events from `index` on with their new times. Those not yet in progress come a minute later."""
    late: set[int] = set()
    found = []
    for event in reading.history[index:]:
        is_new_fault = isinstance(event, Fault) and "ended" not in event.parameters
        if is_new_fault or isinstance(event, Command | End) or not late.isdisjoint(event.because):
            late.add(event.id)
        found.append((event.at + EDIT_DURATION if event.id in late else event.at, event))
    return sorted(found, key=lambda each: each[0])


class _WhatIfReplay:
    """A replay of a history that tracks where the changed data is."""

    def __init__(self, reading: HistoryIndex, instead: WhatIfEdit) -> None:
        self.reading = reading
        self.instead = instead
        self.ledger = Ledger(reading.begin)
        self.writes = [reading.writes[write][1] for write in instead.writes]
        self.listed = [span for span in reading.spans if span.at(instead.index)]
        resources = reading.begin.resources
        self.online = {name: each.node for name, each in resources.items() if each.state in ONLINE_OR_STARTING}
        self.damaged: set[Place] = set()
        self.before = EMPTY  # the node's registry just before the alternative edit
        self.superseding: dict[int, set[int]] = {}  # by write, those that it supersedes if it reaches the service
        self.superseded: set[int] = set()

    # --- the alternative edit

    def make(self) -> bool:
        """Bring online what is needed, and make the writes; False where a deletion finds nothing to delete."""
        node = self.instead.node
        place = self.ledger.nodes[self.instead.node]
        for resource in self.instead.brought:
            self.online[resource] = node
            for span in self.listed:
                if span.resource == resource:
                    self._restore(node, (resource, span.key))
        self.before = place.tree
        deleted = [event for event in select_top_level_writes(self.writes) if event.is_deletion]
        if not all(place.value_for(event) for event in deleted):
            return False
        for event in self.writes:
            self.ledger.take(replace(event, node=node))
        # It is on the node's own disk before anything else happens.
        self.ledger.flushed[node] = place.copy()
        return True

    def save(self) -> None:
        """Save the changes for the resources online on the node, and again for those taken offline."""
        node = self.instead.node
        instead = self.instead
        engine = self.reading.begin.engine
        after = self.ledger.nodes[node].tree
        for span in self.listed:
            place = span.checkpoint
            self._finish_saves(place)
            if span.resource in instead.added and any(span.physical.covers(event.key) for event in self.writes):
                self.read(CheckpointRemoved(id=0, at=0, resource=span.resource, key=span.key, number=0))
                self._save(node, place)
                continue
            image = self.ledger.newest.get(place)
            unread = image is not None and bool(image.assumed)  # its real contents may differ
            changed = unread or self.before.at(span.physical) != after.at(span.physical)
            finishes = span.resource not in instead.stopped or engine.get("offline_waits_for_saves", True)
            if engine["saves_on_change"] and changed and finishes and self.online.get(span.resource) == node:
                self._save(node, place)
            if engine["saves_on_offline"] and span.resource in instead.stopped:
                self._save(node, place)

    def _save(self, node: str, place: Place) -> None:
        resource, key = place
        save = SaveStarted(id=0, at=0, node=node, resource=resource, key=key, version=0, trigger=Trigger.OFFLINE)
        self.read(save)
        self._finish_save(save)

    def _finish_saves(self, place: Place) -> None:
        """Finish the saves in progress, which are stored before the next one starts."""
        for save in list(self.ledger.saving):
            started = self.reading.history[save - 1]
            if isinstance(started, SaveStarted) and started.checkpoint == place:
                self._finish_save(started)

    def _finish_save(self, save: SaveStarted) -> None:
        shared = {name: getattr(save, name) for name in ("node", "resource", "key", "version", "trigger")}
        self.read(Saved(id=0, at=0, save=save.id, **shared))

    # --- the recorded events

    def read(self, event: AnyEvent) -> None:
        """Apply the event to the what-if state, using the newest image, or skip it if it would not happen."""
        match event:
            case Write() if event.command == self.writes[0].command:
                self._leave_out(event)
            case Write():
                taken = self.ledger.take(event)
                assert isinstance(taken, Write)
                indirect = (self.superseding.get(write, ()) for write in taken.replaced)
                if earlier := set(taken.replaced).union(*indirect).intersection(self.instead.writes):
                    self.superseding[event.write] = earlier
            case Restored():
                self._restore(event.node, event.checkpoint)
            case RestoreFailed() if event.error.number in UNREADABLE:
                self._restore(event.node, event.checkpoint)
            case Fault(fault="quorum-damage"):
                self._damage(event.parameters["file"])
            case ImageDamaged():
                pass  # already handled by its fault event
            case SaveStarted() if event.trigger not in PREPARED_TRIGGERS and not self._finds_news(event):
                pass  # without the original write, there may be nothing to save
            case Saved() | SaveFailed() if event.save not in (None, *self.ledger.saving):
                pass  # this replay has skipped that save, or has already completed it
            case Saved():
                self.damaged.discard(event.checkpoint)
                self.ledger.take(event)
            case ResourceState():
                self.online.pop(event.resource, None)
                if event.state in ONLINE_OR_STARTING and event.node is not None:
                    self.online[event.resource] = event.node
            case NodeState(state="Down"):
                self.online = {name: node for name, node in self.online.items() if node != event.node}
            case _:
                self.ledger.take(event)
        for write, earlier in self.superseding.items():
            if not earlier <= self.superseded and self._reaches_service(self.reading.writes[write][1], event):
                self.superseded |= earlier

    def _reaches_service(self, write: Write, now: AnyEvent) -> bool:
        """Whether the write is saved, is made where its resource runs, or has no checkpoint that could revert it."""
        spans = [span for span in self.reading.covering(write.key) if span.reaches(now.id)]
        images = (self.ledger.newest.get(span.checkpoint) for span in spans)
        is_served = now.id == write.id and any(self.online.get(span.resource) == write.node for span in spans)
        return not spans or is_served or any(image and write.write in image.writes for image in images)

    def _finds_news(self, event: SaveStarted) -> bool:
        """Return whether the key exists and has changed. Writing equal data triggers no save."""
        assert event.node is not None
        tree = self.ledger.nodes[event.node].tree.at(physical(event.key))
        newest = self.ledger.newest.get(event.checkpoint)
        same = event.trigger is Trigger.CHANGE and newest is not None and not newest.assumed and tree == newest.tree
        return tree is not None and not same

    def _restore(self, node: str | None, place: Place) -> None:
        newest = self.ledger.newest.get(place)
        if newest is not None:
            resource, key = place
            restored = Restored(id=0, at=0, node=node, resource=resource, key=key, version=newest.version)
            self.ledger.take(restored)

    def _damage(self, file: str) -> None:
        """Damage the newest image, if it exists and is not damaged yet."""
        folder, _, name = file.replace("/", "\\").rpartition("\\")
        for span in self.reading.spans:
            resource, key = place = span.checkpoint
            known = self.reading.resources.get(resource)
            named = folder.lower() in (resource.lower(), "" if known is None else known.guid.lower())
            newest = self.ledger.newest.get(place)
            left = self.ledger.previous.get(place)
            if not named or int(name.partition(".")[0]) != span.number or newest is None or place in self.damaged:
                continue
            self.damaged.add(place)
            version = None if left is None else left.version
            damaged = ImageDamaged(id=0, at=0, resource=resource, key=key, version=newest.version, left=version)
            self.ledger.take(damaged)

    def _leave_out(self, event: Write) -> None:
        """Skip the original write, but create its key for the saves that read it."""
        if event.rejected or event.is_deletion:
            return
        assert event.node is not None
        place = self.ledger.place_of(event.node, event.key)
        if place.tree.at(event.key) is None:
            place.tree = place.tree.with_key(event.key)

    def stands(self, event: Write) -> bool:
        """Return whether the write is kept, superseded, or not covered by any checkpoint."""
        made = replace(event, node=self.instead.node)
        spans = [span for span in self.reading.covering(event.key) if span.reaches(self.instead.index)]
        listed = [span.checkpoint for span in spans if span.last is None]
        holder, others = find_holding_checkpoint(self.reading.ledger, self.ledger, made, listed)
        kept = holder is not None and not others
        return kept or not spans or event.write in self.superseded
