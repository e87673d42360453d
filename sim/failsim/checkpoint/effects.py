"""Effects that the checkpoint engine yields to its driver, each with a typed wrapper function.

An operation is a generator that yields effects and receives their results. It changes state only through effects,
because its node can die between any two. The driver performs each effect on the operation's node. Failures are returned
as `Win32` values, never raised, so that they appear in the history.

Each class documents an effect. The function of the same name yields it, and checks the type of the result:

    tree = yield from read_key(key)  # yields ReadKey(key), and returns what the driver sends back
"""

from collections.abc import Generator
from enum import StrEnum
from typing import Any

from failsim.json_types import Frozen
from failsim.registry import Change, KeyPath, KeyTree, Win32

type Op[T] = Generator[Any, Any, T]
"""An operation that yields effects and returns a T."""


class Trigger(StrEnum):
    """Why a checkpoint is saved (KB 174070)."""

    ADDED = "added"
    CHANGE = "change"
    OFFLINE = "offline"
    FAILURE = "failure"  # undocumented: the resource failed, and `saves_on_failure` is set
    MERGE = "merge"  # not in Windows: the `merge` policy saves local changes before a restore


class Checkpoint(Frozen, cache_hash=True):
    """A registry key that the cluster saves and restores for a resource."""

    resource: str
    number: int  # the N in the name of its file, `<resource GUID>\0000000N.CPT`
    key: KeyPath  # relative to HKLM, as it was specified (fact 15)


class Image(Frozen):
    """A saved copy of a checkpoint's key, as a restore reads it."""

    version: int  # increases with each save
    tree: KeyTree
    damaged: bool = False  # the newest image was unreadable, and this is an older one


class Woken(StrEnum):
    """The event that ended the wait after a failed save."""

    RETRY = "retry"  # the retry time has passed
    CHANGED = "changed"  # the key has changed again
    CLOSED = "closed"  # the watch was closed


class ListCheckpoints(Frozen):
    """List the resource's checkpoints by file number."""

    resource: str


class Claim(Frozen):
    """Reserve a free file number until `EnterList` or `GiveUp`. Result: the checkpoint, or ALREADY_EXISTS."""

    resource: str
    key: KeyPath


class GiveUp(Frozen):
    """Release a claimed file number without listing the checkpoint."""

    checkpoint: Checkpoint


class EnterList(Frozen):
    """Add the claimed checkpoint to the resource's list in the cluster database. Result: None or an error."""

    checkpoint: Checkpoint


class LeaveList(Frozen):
    """Remove the checkpoint from that list, and delete its image. Result: None or an error."""

    checkpoint: Checkpoint


class ReadKey(Frozen):
    """Read the key's current tree on this node, without volatile keys. Result: None if it is absent."""

    key: KeyPath


class SaveImage(Frozen):
    """Store an image. Result: None once it would survive a crash, or an error, which leaves the store unchanged."""

    checkpoint: Checkpoint
    tree: KeyTree
    trigger: Trigger


class SaveImpossible(Frozen):
    """Record a save that failed before there was anything to store."""

    checkpoint: Checkpoint
    trigger: Trigger
    error: Win32


class LoadImage(Frozen):
    """Load the newest readable image. Result: the image, or an error if there is none."""

    checkpoint: Checkpoint


class RestoreKey(Frozen):
    """Replace the local key's whole tree with the image (RegRestoreKey, fact 104). Result: None or an error."""

    checkpoint: Checkpoint
    image: Image


class RestoreImpossible(Frozen):
    """Record a restore that found no usable image."""

    checkpoint: Checkpoint
    error: Win32


class ReadBase(Frozen):
    """Read the base: the tree that this node last restored or saved. Result: None if it is unknown."""

    checkpoint: Checkpoint


class KeepBase(Frozen):
    """Set the node's base, or mark it unknown (None). It reaches the disk together with the node's registry."""

    checkpoint: Checkpoint
    tree: KeyTree | None


class Quarantine(Frozen):
    """Back up local changes that a restore will undo. Result: the file name or an error."""

    checkpoint: Checkpoint
    lost: tuple[Change, ...]  # those changes


class RecordMerge(Frozen):
    """Record the local changes that are merged into the next image."""

    checkpoint: Checkpoint
    taken: tuple[Change, ...]  # those changes
    base: int | None = None  # the version of the image that they are merged into


class Watch(Frozen):
    """Start watching the checkpoint's key and subkeys on this node (RegNotifyChangeKeyValue, fact 100)."""

    checkpoint: Checkpoint


class Rearm(Frozen):
    """Re-arm a watch that has fired, so that it reports the next change."""

    checkpoint: Checkpoint


class Unwatch(Frozen):
    """Close the resource's watches on this node, or only the watch for `checkpoint`."""

    resource: str
    checkpoint: Checkpoint | None = None


class Signalled(Frozen):
    """Ask whether the watch has fired since it was last armed. Result: False if it is closed."""

    checkpoint: Checkpoint


class AwaitRetry(Frozen):
    """Wait for the retry time, the next change, or the watch to close. Result: `Woken`."""

    checkpoint: Checkpoint


class AwaitSaves(Frozen):
    """Wait until no change-triggered save of the resource is in progress on this node."""

    resource: str


class AbandonSaves(Frozen):
    """Cancel the resource's change-triggered saves on this node. The stored images stay as they are."""

    resource: str


class LogEvent(Frozen):
    """Write an entry to this node's system event log."""

    source: str
    event_id: int
    text: str


def list_checkpoints(resource: str) -> Op[tuple[Checkpoint, ...]]:
    listed = yield ListCheckpoints(resource)
    assert isinstance(listed, tuple), f"ListCheckpoints answered with {listed!r}"
    return listed


def claim(resource: str, key: KeyPath) -> Op[Checkpoint | Win32]:
    claimed = yield Claim(resource, key)
    assert isinstance(claimed, Checkpoint | Win32), f"Claim answered with {claimed!r}"
    return claimed


def give_up(checkpoint: Checkpoint) -> Op[None]:
    yield GiveUp(checkpoint)


def enter_list(checkpoint: Checkpoint) -> Op[Win32 | None]:
    return _as_error((yield EnterList(checkpoint)))


def leave_list(checkpoint: Checkpoint) -> Op[Win32 | None]:
    return _as_error((yield LeaveList(checkpoint)))


def _as_error(answer: object) -> Win32 | None:
    assert answer is None or isinstance(answer, Win32), f"a change of the list answered with {answer!r}"
    return answer


def read_key(key: KeyPath) -> Op[KeyTree | None]:
    tree = yield ReadKey(key)
    assert tree is None or isinstance(tree, KeyTree), f"ReadKey({key}) answered with {tree!r}"
    return tree


def save_image(checkpoint: Checkpoint, tree: KeyTree, trigger: Trigger) -> Op[Win32 | None]:
    error = yield SaveImage(checkpoint, tree, trigger)
    assert error is None or isinstance(error, Win32), f"SaveImage answered with {error!r}"
    return error


def save_impossible(checkpoint: Checkpoint, trigger: Trigger, error: Win32) -> Op[None]:
    yield SaveImpossible(checkpoint, trigger, error)


def load_image(checkpoint: Checkpoint) -> Op[Image | Win32]:
    image = yield LoadImage(checkpoint)
    assert isinstance(image, (Image, Win32)), f"LoadImage answered with {image!r}"
    return image


def restore_key(checkpoint: Checkpoint, image: Image) -> Op[Win32 | None]:
    error = yield RestoreKey(checkpoint, image)
    assert error is None or isinstance(error, Win32), f"RestoreKey answered with {error!r}"
    return error


def restore_impossible(checkpoint: Checkpoint, error: Win32) -> Op[None]:
    yield RestoreImpossible(checkpoint, error)


def read_base(checkpoint: Checkpoint) -> Op[KeyTree | None]:
    tree = yield ReadBase(checkpoint)
    assert tree is None or isinstance(tree, KeyTree), f"ReadBase({checkpoint}) answered with {tree!r}"
    return tree


def keep_base(checkpoint: Checkpoint, tree: KeyTree | None) -> Op[None]:
    yield KeepBase(checkpoint, tree)


def quarantine(checkpoint: Checkpoint, lost: tuple[Change, ...]) -> Op[str | Win32]:
    file = yield Quarantine(checkpoint, lost)
    assert isinstance(file, str | Win32), f"Quarantine answered with {file!r}"
    return file


def record_merge(checkpoint: Checkpoint, taken: tuple[Change, ...], base: int | None = None) -> Op[None]:
    yield RecordMerge(checkpoint, taken, base)


def watch(checkpoint: Checkpoint) -> Op[None]:
    yield Watch(checkpoint)


def rearm(checkpoint: Checkpoint) -> Op[None]:
    yield Rearm(checkpoint)


def unwatch(resource: str, checkpoint: Checkpoint | None = None) -> Op[None]:
    yield Unwatch(resource, checkpoint)


def signalled(checkpoint: Checkpoint) -> Op[bool]:
    fired = yield Signalled(checkpoint)
    assert isinstance(fired, bool), f"Signalled answered with {fired!r}"
    return fired


def await_retry(checkpoint: Checkpoint) -> Op[Woken]:
    woken = yield AwaitRetry(checkpoint)
    assert isinstance(woken, Woken), f"AwaitRetry answered with {woken!r}"
    return woken


def await_saves(resource: str) -> Op[None]:
    yield AwaitSaves(resource)


def log_event(source: str, event_id: int, text: str) -> Op[None]:
    yield LogEvent(source, event_id, text)
