"""The typed events of a run: what happened, when, on which node and because of what.

A history is a sequence of these from `Begin` to `End`, in order of time; a reader needs nothing else.
The simulated and the live world write the same events.

Units:    `at` is in integer microseconds of simulated time; in JSON lines it is decimal seconds.
Fields:   `id` counts from 1 without gaps; `because` holds ids of earlier events that caused this one;
          `node` is the node where it happened, None where there is none.
Filled:   `replaced`, `writes` and `undone` hold ids of writes and come from the provenance ledger
          (`failsim.history.ledger`), never from the engine, which cannot see who wrote what.
"""

from __future__ import annotations

from enum import StrEnum
from typing import Literal

import msgspec
from failsim.history.expect import Expect
from failsim.registry import KeyPath, KeyTree, Value

FORMAT = 1
"""The version of the history's form, in `Begin.format`."""

OPERATOR = "operator"
"""Who typed a command, where it was no application."""


class Change(StrEnum):
    """What a write does: sets a value, creates a key, deletes a value or key."""

    SET = "set"
    CREATE = "create"
    DELETE = "delete"


class Trigger(StrEnum):
    """Why a checkpoint is saved (KB 174070: added, changed while online, brought offline; and one of our own)."""

    ADDED = "added"
    CHANGE = "change"
    OFFLINE = "offline"
    FAILURE = "failure"  # by an engine that is told to save then
    MERGE = "merge"  # by a policy that the product does not have


class ErrorCode(msgspec.Struct, frozen=True):
    """A Win32 error as the product reports it: `ERROR_FILE_NOT_FOUND`, 2."""

    name: str
    number: int


class GroupAtStart(msgspec.Struct, frozen=True):
    """A group when time starts."""

    owner: str
    preferred_owners: tuple[str, ...]
    resources: tuple[str, ...]


class ResourceAtStart(msgspec.Struct, frozen=True):
    """A resource when time starts; `guid` names its folder on the quorum disk."""

    type: str
    group: str
    guid: str
    state: str
    node: str
    depends_on: tuple[str, ...]


class CheckpointAtStart(msgspec.Struct, frozen=True):
    """A checkpoint that was added and saved before time starts: file `number` of the resource's folder."""

    resource: str
    key: KeyPath
    number: int
    version: int


class Event(msgspec.Struct, frozen=True, kw_only=True, tag_field="kind"):
    """What all events have."""

    id: int
    at: int
    node: str | None = None
    because: tuple[int, ...] = ()


class Begin(Event, frozen=True, kw_only=True, tag="begin"):
    """The cluster as it stands when time starts, and what the scenario expects.

    `registry`: the tree of each node's HKEY_LOCAL_MACHINE; `database`: the tree of `HKLM\\Cluster`.
    `timing`: seconds by name, a pair of them for a window. `starts_at`: the local time of day, in seconds.
    `release`: which release of the profile's generation. `quorum`: its model, and its witness if there is one.
    `engine`: when the engine saves, by the scenario's words.
    `networks`: the role of each network; one without a name where none is stated.
    `assumed`: the resources whose checkpoints nobody has read: their images are taken to hold what the owner has.
    """

    format: int
    scenario: str
    file: str
    seed: int | None
    profile: str
    policy: str
    engine: dict[str, bool]
    timing: dict[str, float | tuple[float, float]]
    nodes: tuple[str, ...]
    quorum_owner: str
    groups: dict[str, GroupAtStart]
    resources: dict[str, ResourceAtStart]
    checkpoints: tuple[CheckpointAtStart, ...]
    registry: dict[str, KeyTree]
    database: KeyTree
    expect: Expect
    starts_at: float = 0.0
    release: str = ""
    quorum: dict[str, str] = {}

    @property
    def store(self) -> str:
        """Where the images of checkpoints are kept, in words: on the quorum disk, or with the cluster database."""
        return "the cluster database" if self.profile == "wsfc" else "the quorum disk"

    networks: dict[str, str] = {}
    assumed: tuple[str, ...] = ()


class Command(Event, frozen=True, kw_only=True, tag="command"):
    """A command was typed (or an application did its work); `step` counts the scenario's steps from 1.

    Commands of one step are one transaction. `status` is the exit status, 0 for success.
    `is_change`: the command belongs to a procedure (`expect.changes`) and does more than read.
    """

    text: str
    by: str
    step: int
    label: str | None
    status: int
    error: ErrorCode | None
    output: str
    is_change: bool = False


class Completed(Event, frozen=True, kw_only=True, tag="completed"):
    """A command that waited has ended; `command` is the id of its event."""

    command: int
    status: int
    error: ErrorCode | None
    output: str


NO_COMMAND = "not a recognized command, so its effect is unknown"
"""Why a sentence of a ticket was passed over."""

CHANGED_NOTHING = "changed nothing"
"""How it begins what is said of a script whose conditions lead past all that it would change."""


class PassedOver(Event, frozen=True, kw_only=True, tag="passed-over"):
    """A line of a procedure was not run, though it could change a registry, a service or the cluster."""

    step: int
    line: int
    text: str
    why: str


class Write(Event, frozen=True, kw_only=True, tag="write"):
    """One change to one value or key (`value` None) on one node; `command` is the id of its command's event.

    `rejected`: the command failed and this is only what it intended. Below `HKLM\\Cluster`, `nodes` are those whose
    copies of the cluster database have it from now on, and `logged` says whether the quorum log has it.
    """

    write: int
    command: int
    key: KeyPath
    value: str | None
    change: Change
    data: Value | None
    replaced: tuple[int, ...] = ()
    rejected: bool = False
    nodes: tuple[str, ...] | None = None
    logged: bool = False


class Notified(Event, frozen=True, kw_only=True, tag="notified"):
    """A watch of the resource's checkpoint fired."""

    resource: str
    key: KeyPath


class WatchEnded(Event, frozen=True, kw_only=True, tag="watch-ended"):
    """The checkpointed key was deleted while it was watched: a key that is made in its place is captured no more."""

    resource: str
    key: KeyPath


class SaveStarted(Event, frozen=True, kw_only=True, tag="save-started"):
    """The key was read; `writes` are those whose data the image holds."""

    resource: str
    key: KeyPath
    version: int
    trigger: Trigger
    writes: tuple[int, ...] = ()


class Saved(Event, frozen=True, kw_only=True, tag="saved"):
    """The image that `save` started is durable on the quorum disk."""

    resource: str
    key: KeyPath
    version: int
    trigger: Trigger
    save: int
    writes: tuple[int, ...] = ()


class SaveFailed(Event, frozen=True, kw_only=True, tag="save-failed"):
    """A save failed; the store holds what it held. `save` is None where the key could not even be read."""

    resource: str
    key: KeyPath
    version: int
    trigger: Trigger
    error: ErrorCode
    save: int | None = None
    writes: tuple[int, ...] = ()


class Restored(Event, frozen=True, kw_only=True, tag="restored"):
    """The image replaced the local key; `undone` are the writes whose data it replaced here."""

    resource: str
    key: KeyPath
    version: int
    writes: tuple[int, ...] = ()
    undone: tuple[int, ...] = ()


class RestoreFailed(Event, frozen=True, kw_only=True, tag="restore-failed"):
    """The local key was left alone."""

    resource: str
    key: KeyPath
    error: ErrorCode


class LocalChange(msgspec.Struct, frozen=True):
    """A change that a node has and a checkpoint has not: a value is set or deleted, a key (`value` None) as well."""

    key: KeyPath
    value: str | None
    change: Change
    data: Value | None


class Merged(Event, frozen=True, kw_only=True, tag="merged"):
    """Before a restore, local changes go into a new image; `writes` are those whose data they are."""

    resource: str
    key: KeyPath
    changes: tuple[LocalChange, ...]
    writes: tuple[int, ...] = ()


class Quarantined(Event, frozen=True, kw_only=True, tag="quarantined"):
    """Before a restore, the local changes that it undoes were kept in an undo `.reg` file on the quorum disk."""

    resource: str
    key: KeyPath
    file: str
    changes: tuple[LocalChange, ...]
    writes: tuple[int, ...] = ()


class ResourceState(Event, frozen=True, kw_only=True, tag="resource-state"):
    """The resource entered a state, by its documented name."""

    resource: str
    state: str


class ProcessStarted(Event, frozen=True, kw_only=True, tag="process-started"):
    """The resource's own process began to run, from the registry as it stands."""

    resource: str


class Misfit(msgspec.Struct, frozen=True):
    """A value that a process cannot live with: what it found there (None: nothing), and what would have fitted."""

    key: KeyPath
    value: str
    found: Value | None
    wanted: str


class ProcessEnded(Event, frozen=True, kw_only=True, tag="process-ended"):
    """The resource's own process is gone; `reason`: stopped, died, killed (with its node or cluster service),
    terminated (by its Resource Monitor, since it did not answer). `misfit`: what in its registry it died of.
    """

    resource: str
    reason: Literal["stopped", "died", "killed", "terminated"]
    misfit: Misfit | None = None


class ResourceCreated(Event, frozen=True, kw_only=True, tag="resource-created"):
    """The resource belongs to the cluster now, Offline in its group."""

    resource: str
    group: str
    type: str
    guid: str


class ResourceMoved(Event, frozen=True, kw_only=True, tag="resource-moved"):
    """The resource is in another group of the same node now."""

    resource: str
    group: str


class ResourceDeleted(Event, frozen=True, kw_only=True, tag="resource-deleted"):
    """The resource belongs to the cluster no more; its checkpoints were removed before."""

    resource: str


class GroupOwner(Event, frozen=True, kw_only=True, tag="group-owner"):
    """The group has a new owner; or there is a new group, owned by this node."""

    group: str
    owner: str


class NodeState(Event, frozen=True, kw_only=True, tag="node-state"):
    """The node's cluster service: Up, Down, Paused, Joining (MSDN clusnode-state)."""

    state: str


class QuorumOwner(Event, frozen=True, kw_only=True, tag="quorum-owner"):
    """A node reserved the quorum disk, or nobody has it (None)."""

    owner: str | None


class Reservation(Event, frozen=True, kw_only=True, tag="reservation"):
    """The node broke the reservation of the quorum disk, or asked for it and was granted it or refused.

    A renewal that changes nothing is none of these. Where votes are counted: it registered with the witness in order to
    take it, defended it by throwing such a challenger out, preempted it, or was refused that.
    """

    action: Literal["reset", "granted", "refused", "registered", "defended", "preempted"]


class Regroup(Event, frozen=True, kw_only=True, tag="regroup"):
    """These nodes are at this stage of a regroup."""

    stage: str
    nodes: tuple[str, ...]


class View(Event, frozen=True, kw_only=True, tag="view"):
    """Whom `nodes` take for the cluster from now on; `owner` has the quorum disk."""

    epoch: int
    members: tuple[str, ...]
    owner: str | None
    nodes: tuple[str, ...]


class Votes(Event, frozen=True, kw_only=True, tag="votes"):
    """These nodes have a vote from now on, and the witness, if there is one, has or has not."""

    nodes: tuple[str, ...]
    witness: bool


class Fault(Event, frozen=True, kw_only=True, tag="fault"):
    """Something broke, or was mended; `parameters` by their names in the scenario."""

    fault: str
    parameters: dict[str, str] = {}


class CheckpointAdded(Event, frozen=True, kw_only=True, tag="checkpoint-added"):
    """The key entered the resource's list, its first image durable. `nodes`, `logged`: as for a write.

    `loaded`: it is in the list of the database that was loaded; the image, if there is one, is as it was left.
    """

    resource: str
    key: KeyPath
    number: int
    nodes: tuple[str, ...] | None = None
    logged: bool = False
    loaded: bool = False


class CheckpointRemoved(Event, frozen=True, kw_only=True, tag="checkpoint-removed"):
    """The key left the resource's list, its image is deleted. `nodes`, `logged`: as for a write.

    `loaded`: it is not in the list of the database that was loaded. `image_left`: the image lies there as it was, for
    that reason or since the disk refused to delete it.
    """

    resource: str
    key: KeyPath
    number: int
    nodes: tuple[str, ...] | None = None
    logged: bool = False
    loaded: bool = False
    image_left: bool = False


class DatabaseLoaded(Event, frozen=True, kw_only=True, tag="database-loaded"):
    """The node's copy of the cluster database was replaced by another one: the `sponsor`'s, when it joined, or, None,
    that of the quorum disk, when it formed the cluster. `undone` are the writes whose data it replaced in this copy.
    """

    sponsor: str | None
    sequence: int
    writes: tuple[int, ...] = ()
    undone: tuple[int, ...] = ()


class DatabaseSaved(Event, frozen=True, kw_only=True, tag="database-saved"):
    """The quorum disk holds the node's copy of the cluster database now: a checkpoint, and an empty log after it.

    `writes` are those whose data it holds. Written where the disk held anything else.
    """

    trigger: Literal["formed", "node-down", "log-full", "interval"]
    sequence: int
    writes: tuple[int, ...] = ()


class DatabaseDamaged(Event, frozen=True, kw_only=True, tag="database-damaged"):
    """The quorum log, or the checkpoint that it goes on from, became unreadable: the disk says nothing any more."""

    file: str


class ImageDamaged(Event, frozen=True, kw_only=True, tag="image-damaged"):
    """The newest image became unreadable; `left` is the version that a restore would use now, None for none."""

    resource: str
    key: KeyPath
    version: int
    left: int | None


class HiveFlushed(Event, frozen=True, kw_only=True, tag="hive-flushed"):
    """The node's registry, as it stands now, is on its own disk."""


class HiveReverted(Event, frozen=True, kw_only=True, tag="hive-reverted"):
    """The node's registry fell back: to its last flush (power loss) or to its setup (its disk is gone)."""

    to: Literal["flush", "setup"]
    undone: tuple[int, ...] = ()


class EventLog(Event, frozen=True, kw_only=True, tag="event-log"):
    """An entry in the system event log of the node; `stamp`: the time that the node's own clock showed, as `at`."""

    source: str
    event_id: int
    text: str
    stamp: int


class End(Event, frozen=True, kw_only=True, tag="end"):
    """The run ended; `unfinished` names the steps that did not complete, or were not run for that."""

    reason: Literal["until", "interrupted"]
    unfinished: tuple[str, ...] = ()


AnyEvent = (
    Begin
    | Command
    | Completed
    | PassedOver
    | Write
    | Notified
    | WatchEnded
    | SaveStarted
    | Saved
    | SaveFailed
    | Restored
    | RestoreFailed
    | Merged
    | Quarantined
    | ResourceState
    | ResourceCreated
    | ResourceMoved
    | ResourceDeleted
    | ProcessStarted
    | ProcessEnded
    | GroupOwner
    | NodeState
    | QuorumOwner
    | Reservation
    | Regroup
    | View
    | Votes
    | Fault
    | CheckpointAdded
    | CheckpointRemoved
    | DatabaseLoaded
    | DatabaseSaved
    | DatabaseDamaged
    | ImageDamaged
    | HiveFlushed
    | HiveReverted
    | EventLog
    | End
)
"""Every kind of event."""
