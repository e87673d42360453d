"""What a monitor remembers of one write: all that its fate, its cause and its story will ever be asked of.

Events are kept where a story tells of them; for a verdict it only counts that there was one. What could excuse or
explain a loss is noted until the write comes to its end where it was made, and not after: replaced by another write, or
undone. From then on only `saved` may still be found, for the story of one that a checkpoint kept all the same.
"""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from failsim.history import events
from failsim.history.ledger import Cell, Image, cell
from failsim.registry import KeyPath, physical

ONLINE = "Online"
OFFLINE = "Offline"
PENDING = ("OnlinePending", "OfflinePending")

Undoing = events.Restored | events.HiveReverted | events.DatabaseLoaded
"""What can undo a write where it was made."""

QUORUM = ""
"""What stands for the quorum disk among the resources that save a write: it saves those to the cluster database."""

Situation = tuple[str, str]
"""A resource's state, and the owner of its group."""

Content = tuple[Cell, object]
"""A value or key, and the data that a write leaves there."""


def data_of(event: events.Write) -> object:
    """What is there after the write: the value (None: absent), or for a key whether it is there."""
    return event.change is not events.Change.DELETE if event.value is None else event.data


def has_data(image: Image, key: KeyPath, event: events.Write) -> bool:
    """Whether this image of the checkpointed key has the data that the write left."""
    tree = image.tree.at(event.key.below(physical(key)))
    held = (tree is not None) if event.value is None else None if tree is None else tree.value(event.value)
    return held == data_of(event)


def content_of(event: events.Write) -> Content:
    """The target and new data of a write; equal for the same edit on two nodes."""
    return cell(event.key, event.value), data_of(event)


class Course(msgspec.Struct, frozen=True, kw_only=True):
    """One write, and what came of it so far.

    `name`: its step, and which of the step's writes it is. `around`: the resources when it was made. `owner`: who had
    the quorum disk then. `covered`: whether a checkpoint covered it when it was made.
    `unwatched`: the resources whose checkpoint of it was watched no more by then, and since when.
    `savers`: whose completed saves held it. `outrun`: what failed or went down with a resource that was online there,
    before any save held it. `failed`: the save that would have held it. `unread`: saves, one of each resource that was
    online there, that could not read the key. `damaged`: the image that held it. `unrestored`: a restore of such
    an image that failed. `displaced`: a save without it took the place of one that held it, or began a checkpoint anew.
    `secured`, in a procedure only: the resources that saved it, or would have if no later write had replaced it.
    """

    event: events.Write
    name: tuple[int, int]
    around: Mapping[str, Situation]
    owner: str | None
    covered: bool = True
    unwatched: Mapping[str, events.WatchEnded] = {}
    savers: frozenset[str] = frozenset()
    saved: events.Saved | events.DatabaseSaved | events.Write | None = None
    outrun: Mapping[str, events.NodeState | events.ResourceState] = {}
    failed: events.SaveFailed | None = None
    unread: Mapping[str, events.SaveFailed] = {}
    damaged: events.ImageDamaged | events.DatabaseDamaged | None = None
    unrestored: events.RestoreFailed | None = None
    displaced: events.Saved | events.DatabaseSaved | None = None
    undone: Undoing | None = None
    replaced: events.Write | None = None
    secured: frozenset[str] = frozenset()

    @property
    def ended(self) -> bool:
        """Whether it was replaced or undone where it was made."""
        return self.undone is not None or self.replaced is not None

    @property
    def explained(self) -> bool:
        """Whether what comes later changes its cause no more: it has ended, and no image could bring it back."""
        spared = isinstance(self.undone, events.HiveReverted) and self.undone.to == "flush" and bool(self.savers)
        return self.ended and not spared

    def situation(self, resource: str) -> Situation:
        """The resource's state and host when the write was made; one that there was not yet is as good as offline."""
        return self.around.get(resource, (OFFLINE, ""))

    def distance(self, resource: str) -> int:
        """How far the resource was when the write was made: 0 online there, 1 in transition there, 2 anything else."""
        state, host = self.situation(resource)
        if host != self.event.node:
            return 2
        return 0 if state == ONLINE else 1 if state in PENDING else 2
