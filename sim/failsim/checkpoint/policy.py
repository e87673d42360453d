r"""Restore policies for local changes made since the node last restored or saved the key (three-way merge).

`overwrite`   as in MSCS, the image replaces everything (MSDN checkpointing: "overwritten with checkpointed data").
`quarantine`  the same, but local changes are first backed up to an undo `.reg` file on the quorum disk.
`merge`       local changes are first merged into a new image, value by value. In a conflict the checkpoint wins,
              and the local change is quarantined.

Windows has only `overwrite`. To distinguish a local change from an old image, each node keeps a *base* per checkpoint:
the tree that it last restored or saved. For example, under `merge`:

    base   local  image
    80     8080   80      only this node changed the value: 8080 is merged
    80     80     443     only the checkpoint changed it: 443 is restored
    80     8080   443     a conflict: 443 is restored, and 8080 goes to the undo file

Bases are in the node's own registry, in a hive loaded as `HKLM\failsim` (RegLoadKey: programs cannot create a key
directly under HKLM, fact 96). They are therefore flushed with the data, so a power loss reverts both to the same
instant and never makes an old value look like an edit. The base is marked unknown while it might be wrong: during a
save or a restore.

Invariant: `merge` never brings back what the checkpoint deleted, and each local change ends up in the image or in the
           undo file.
Assumed:   all of it. On a node without a base, every difference counts as a local change, and none is merged.
"""

from collections.abc import Iterable, Iterator
from enum import StrEnum

from failsim.json_types import Frozen
from failsim.registry import Change, ChangeKind, KeyPath, KeyTree, Value, diff, upcase

HIVE = KeyPath.parse("failsim")
"""Where a node keeps its bases, below HKEY_LOCAL_MACHINE."""


class Policy(StrEnum):
    """The treatment of local changes at a restore."""

    OVERWRITE = "overwrite"
    QUARANTINE = "quarantine"
    MERGE = "merge"


def base_key(folder: str, number: int, key: KeyPath) -> KeyPath:
    """Return the key that stores a checkpoint's base. `folder` is the resource's GUID."""
    return KeyPath((*HIVE.names, folder, f"{number:08d}", *key.names))


class Reconciled(Frozen):
    """The result of reconciling a local key with its image."""

    tree: KeyTree  # the new contents of the checkpoint
    taken: tuple[Change, ...]  # the local changes that were merged into `tree`
    lost: tuple[Change, ...]  # the local changes that the restore will undo, each with the local data as its `after`


def reconcile(base: KeyTree | None, local: KeyTree | None, image: KeyTree, policy: Policy) -> Reconciled:
    """Compare a node's key with the image that is to replace it.

    `base` is None if it is unknown, and `local` is None if the key was deleted. That deletion is never merged, because
    an image needs a key.
    """
    if local is None:
        deletion = () if base is None else (Change(path=(), kind=ChangeKind.DELETED),)
        return Reconciled(image, (), deletion)
    merged = image if base is None or policy is not Policy.MERGE else _merge(base, local, image)
    changes = diff(image if base is None else base, local)
    return Reconciled(merged, tuple(diff(image, merged)), tuple(_list_lost_changes(changes, local, merged)))


def _merge(base: KeyTree, local: KeyTree, image: KeyTree) -> KeyTree:
    """Return the image plus the local changes that do not conflict with the checkpoint's changes.

    A key deletion is merged only if the other side left the key unchanged, which avoids partial keys.
    """
    merged = image
    for change in diff(base, local):
        path = change.path
        parent = path[:-1]
        local_key = local.at(path)
        if local_key is None:  # in a deleted key: merge only the topmost deletion, which includes the rest
            topmost = change.name is None and local.at(parent) is not None
            if topmost and image.at(path) == base.at(path):
                merged = merged.without_key(path)
        elif change.name is None:  # a new key: it needs its parent
            if base.at(path) is None and merged.at(path) is None and merged.at(parent) is not None:
                merged = merged.with_key(path, KeyTree(class_name=local_key.class_name))
        elif merged.at(path) is not None and _read_target(image, change) == _read_target(base, change):
            # The checkpoint has not changed this value, so there is no conflict.
            value = local_key.value(change.name)
            if value is None:
                merged = merged.without_value(path, change.name)
            else:
                merged = merged.with_value(path, change.name, value)
    return merged


def _list_lost_changes(changes: Iterable[Change], local: KeyTree, merged: KeyTree) -> Iterator[Change]:
    """Yield, for each local change missing from `merged`, the change that would reapply it."""
    seen: set[tuple[tuple[str, ...], str | None]] = set()
    for change in changes:
        target = tuple(map(upcase, change.path)), None if change.name is None else upcase(change.name)
        data = _read_target(local, change)
        if data == _read_target(merged, change) or target in seen:
            continue
        seen.add(target)
        if isinstance(data, Value):
            yield Change(path=change.path, name=change.name, after=data, kind=ChangeKind.SET)
        else:
            yield Change(path=change.path, name=change.name, kind=ChangeKind.CREATED if data else ChangeKind.DELETED)


def _read_target(tree: KeyTree, change: Change) -> Value | bool | None:
    """Return what a change refers to in this tree: the value (None if absent), or whether the key exists."""
    key = tree.at(change.path)
    if change.name is None:
        return key is not None
    return None if key is None else key.value(change.name)
