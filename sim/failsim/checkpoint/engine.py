"""The registry checkpoint engine: how the Cluster service saves and restores a resource's checkpointed keys.

Documented behavior (KB 174070, fact 1): a key is saved to the quorum device when it is added, when it changes while the
resource is online, and when the resource is taken offline. It is restored when the resource comes online.

For each resource, `before_online` runs first, then `save_on_change` whenever a watch fires, and finally
`before_offline` and `after_offline`, or `after_failure`. The package's docstring defines the terms.

Invariant: the engine never loses a save that was reported as successful, nor a change made between notification and
           read. A failed save or restore never stops the resource (events 1080 and 1024, KB 251284, KB 316772).
Never:     direct use of I/O, a clock or the registry; the driver provides them through effects.
Assumed:   a save starts at the notification, and another follows if the key changed meanwhile; a failed save is retried
           after `checkpoint_retry` while online and once more at offline; no save when the resource fails, unless
           `Obligations` require it (facts 13, 41, 73, 142-144).
"""

from failsim.checkpoint import effects
from failsim.checkpoint.effects import Checkpoint, Image, Op, Trigger, Woken
from failsim.checkpoint.obligations import MSCS, Obligations
from failsim.checkpoint.policy import Policy, Reconciled, reconcile
from failsim.registry import Change, KeyPath, KeyTree, Win32

# The source and the IDs of the entries that Windows writes to the system event log.
SOURCE = "ClusSvc"
RESTORE_FAILED = 1024
SAVE_FAILED = 1080

# The same for entries that only failsim writes. The first three belong to the `quarantine` and `merge` policies.
OWN_SOURCE = "failsim"
QUARANTINED = 1  # local changes were backed up before a restore
NOT_QUARANTINED = 2  # that backup failed
MERGED = 3  # local changes were merged into the checkpoint
STORE_DAMAGED = 4  # damage was found outside a restore (1024 is documented only for restores)


def add_checkpoint(
    resource: str,
    key: KeyPath,
    policy: Policy = Policy.OVERWRITE,
    obligations: Obligations = MSCS,
    *,
    online_here: bool,
) -> Op[Win32 | None]:
    """Checkpoint a key (KB 174070: "when a registry key is specified ... it is checkpointed").

    The key is watched first if the resource is online on this node, then saved, and listed once the image is durable.
    Return None, ALREADY_EXISTS for a listed key (fact 16), FILE_NOT_FOUND for an absent one (fact 20, assumed), or the
    save's error. Nested keys are allowed; each has its own image (fact 21).
    """
    checkpoint = yield from effects.claim(resource, key)
    if isinstance(checkpoint, Win32):
        return checkpoint
    if (yield from effects.read_key(key)) is None:
        yield from effects.give_up(checkpoint)
        return Win32.FILE_NOT_FOUND
    watched = online_here and obligations.saves_on_change
    if watched:
        yield from effects.watch(checkpoint)
    error = yield from save(checkpoint, Trigger.ADDED, policy)
    if error is not None:
        if watched:
            yield from effects.unwatch(resource, checkpoint)
        yield from effects.give_up(checkpoint)
        return error
    error = yield from effects.enter_list(checkpoint)
    if error is not None and watched:
        yield from effects.unwatch(resource, checkpoint)
    return error


def remove_checkpoint(resource: str, key: KeyPath) -> Op[Win32 | None]:
    """Remove a checkpoint and its image. Return FILE_NOT_FOUND if the key is not listed (fact 17)."""
    for checkpoint in (yield from effects.list_checkpoints(resource)):
        if checkpoint.key == key:
            error = yield from effects.leave_list(checkpoint)
            if error is None:
                yield from effects.unwatch(resource, checkpoint)
            return error
    return Win32.FILE_NOT_FOUND


def before_online(resource: str, policy: Policy = Policy.OVERWRITE, obligations: Obligations = MSCS) -> Op[None]:
    """Restore every checkpoint over the local registry before the resource starts (facts 5, 7).

    The restore is mandatory; whether the key is then watched depends on `obligations` (fact 5).
    """
    for checkpoint in (yield from effects.list_checkpoints(resource)):
        if (yield from still_listed(checkpoint)):
            yield from restore(checkpoint, policy)
        # Watch only after the restore, because the watch's open handle could make the restore fail (fact 104).
        # The save at offline catches an edit in between. Skip a checkpoint that was removed meanwhile: its watch
        # would never be closed, and its saves would write orphaned images.
        if obligations.saves_on_change and (yield from still_listed(checkpoint)):
            yield from effects.watch(checkpoint)


def restore(checkpoint: Checkpoint, policy: Policy) -> Op[None]:
    """Replace the local key with the image. On failure, log event 1024 and continue (fact 38)."""
    image = yield from effects.load_image(checkpoint)
    if isinstance(image, Image) and not (yield from still_listed(checkpoint)):
        image = Win32.FILE_NOT_FOUND  # removed during the read: ignore the file, even if it still exists
    if isinstance(image, Win32):
        yield from effects.restore_impossible(checkpoint, image)
        yield from log_restore_failed(checkpoint)
        return
    if image.damaged:
        yield from log_restore_failed(checkpoint)
    if policy is Policy.OVERWRITE:
        error = yield from effects.restore_key(checkpoint, image)
    else:
        error = yield from restore_reconciled(checkpoint, image, policy)
    if error is not None:
        yield from log_restore_failed(checkpoint)


def restore_reconciled(checkpoint: Checkpoint, image: Image, policy: Policy) -> Op[Win32 | None]:
    """Restore under the `merge` or `quarantine` policy, which first merges or backs up the local changes.

    A local change is a difference from the *base*: the tree that this node last restored or saved (see `policy`).
    """
    base = yield from effects.read_base(checkpoint)
    local = yield from effects.read_key(checkpoint.key)
    # Mark the base as unknown, because after a crash in the following steps it could be wrong.
    yield from effects.keep_base(checkpoint, None)
    previous = base
    while True:
        image = yield from reconcile_image(checkpoint, previous, local, image, policy)
        if not (yield from still_listed(checkpoint)):  # removed during the save, so there is nothing to restore
            yield from effects.restore_impossible(checkpoint, Win32.FILE_NOT_FOUND)
            return Win32.FILE_NOT_FOUND
        # Saving takes time, so changes made meanwhile must be reconciled in another round.
        previous = local
        local = yield from effects.read_key(checkpoint.key)
        if local == previous:
            break
    error = yield from effects.restore_key(checkpoint, image)
    yield from effects.keep_base(checkpoint, base if error is not None else image.tree)
    return error


def reconcile_image(
    checkpoint: Checkpoint, base: KeyTree | None, local: KeyTree | None, image: Image, policy: Policy
) -> Op[Image]:
    """Return the image with local changes merged in where possible, and back up the rest."""
    found = reconcile(base, local, image.tree, policy)
    if found.taken:
        merged = yield from save_merged(checkpoint, found, image.version)
        if merged is None:  # the disk failed, so back up all local changes instead
            found = reconcile(base, local, image.tree, Policy.QUARANTINE)
        else:
            image = merged
    # Skip the backup of a removed checkpoint. During that wait, it could be added again with another image.
    if found.lost and (yield from still_listed(checkpoint)):
        yield from back_up_changes(checkpoint, found)
    return image


def save_merged(checkpoint: Checkpoint, found: Reconciled, base: int | None = None) -> Op[Image | None]:
    """Save the tree that was merged from image version `base`, and read it back. Return None if either fails."""
    yield from effects.record_merge(checkpoint, found.taken, base)
    error = yield from effects.save_image(checkpoint, found.tree, Trigger.MERGE)
    if error is not None:
        yield from log_save_failed(checkpoint, error)
        return None
    text = f"{_count_text(found.taken)} of this node to HKEY_LOCAL_MACHINE\\{checkpoint.key} went into the checkpoint."
    yield from effects.log_event(OWN_SOURCE, MERGED, text)
    image = yield from effects.load_image(checkpoint)
    return image if isinstance(image, Image) else None


def back_up_changes(checkpoint: Checkpoint, found: Reconciled) -> Op[None]:
    """Write the local changes that the restore will undo to a `.reg` file on the quorum disk.

    On failure, log an event and continue (as in fact 38).
    """
    file = yield from effects.quarantine(checkpoint, found.lost)
    what = f"{_count_text(found.lost)} of this node to HKEY_LOCAL_MACHINE\\{checkpoint.key}"
    if isinstance(file, Win32):
        text = f"{what} could not be kept aside and will be overwritten: error {file.value}."
        yield from effects.log_event(OWN_SOURCE, NOT_QUARANTINED, text)
    else:
        yield from effects.log_event(
            OWN_SOURCE, QUARANTINED, f"{what} will be overwritten, and can be found in {file}."
        )


def _count_text(changes: tuple[Change, ...]) -> str:
    return "One change" if len(changes) == 1 else f"{len(changes)} changes"


def save_on_change(checkpoint: Checkpoint, policy: Policy = Policy.OVERWRITE) -> Op[None]:
    """Save the key after a watch fired, and repeat while it keeps changing.

    A failed save is retried after the retry time or at the next change, until the watch is closed.
    """
    has_logged_failure = False  # consecutive failures get only one event
    while True:
        # Re-arm before reading. A notification fires only once (fact 100), so a write between reading
        # and re-arming would be missed unless the handle keeps collecting changes (fact 101).
        yield from effects.rearm(checkpoint)
        error = yield from save(checkpoint, Trigger.CHANGE, policy)
        if error is not None:
            if not has_logged_failure:
                yield from log_save_failed(checkpoint, error)
            has_logged_failure = True
            if (yield from effects.await_retry(checkpoint)) is Woken.CLOSED:
                return
        elif not (yield from effects.signalled(checkpoint)):  # the key has not changed during the save
            return
        else:
            has_logged_failure = False


def before_offline(resource: str, obligations: Obligations) -> Op[None]:
    """Handle the start of going offline: abandon the saves in progress, if this engine does not wait for them."""
    if not obligations.offline_waits_for_saves:
        yield effects.AbandonSaves(resource)
        yield from effects.unwatch(resource)


def after_offline(resource: str, policy: Policy = Policy.OVERWRITE, obligations: Obligations = MSCS) -> Op[None]:
    """Handle the stop of the resource's process: stop watching, and wait for the saves in progress.

    Then save every checkpoint, if `obligations` require it.
    """
    yield from effects.unwatch(resource)
    yield from effects.await_saves(resource)
    if obligations.saves_on_offline:
        yield from save_all(resource, Trigger.OFFLINE, policy)


def save_all(resource: str, trigger: Trigger, policy: Policy) -> Op[None]:
    """Save every checkpoint of the resource, in the order of the file numbers."""
    for checkpoint in (yield from effects.list_checkpoints(resource)):
        if not (yield from still_listed(checkpoint)):
            continue
        error = yield from save(checkpoint, trigger, policy)
        if error is not None:
            yield from log_save_failed(checkpoint, error)


def still_listed(checkpoint: Checkpoint) -> Op[bool]:
    """Return whether the checkpoint is still listed; it may have been removed during another save or restore."""
    return checkpoint in (yield from effects.list_checkpoints(checkpoint.resource))


def after_failure(resource: str, policy: Policy = Policy.OVERWRITE, obligations: Obligations = MSCS) -> Op[None]:
    """Stop watching a failed resource. By default nothing is saved, as its data is suspect (assumed, fact 73)."""
    yield from effects.unwatch(resource)
    if obligations.saves_on_failure:
        yield from effects.await_saves(resource)
        yield from save_all(resource, Trigger.FAILURE, policy)


def save(checkpoint: Checkpoint, trigger: Trigger, policy: Policy) -> Op[Win32 | None]:
    """Save the key's whole current tree (fact 3). Return None or the error."""
    tree = yield from effects.read_key(checkpoint.key)
    if tree is None:
        yield from effects.save_impossible(checkpoint, trigger, Win32.FILE_NOT_FOUND)
        return Win32.FILE_NOT_FOUND
    if policy is Policy.OVERWRITE:
        return (yield from effects.save_image(checkpoint, tree, trigger))
    return (yield from save_keeping_base(checkpoint, tree, trigger))


def save_keeping_base(checkpoint: Checkpoint, tree: KeyTree, trigger: Trigger) -> Op[Win32 | None]:
    """Save the tree, and make it the node's base once the save has succeeded.

    The base is unknown during the save, because a node that dies then cannot tell whether the image was stored.
    """
    base = yield from effects.read_base(checkpoint)
    yield from effects.keep_base(checkpoint, None)
    error = yield from effects.save_image(checkpoint, tree, trigger)
    yield from effects.keep_base(checkpoint, tree if error is None else base)
    return error


def log_restore_failed(checkpoint: Checkpoint) -> Op[None]:
    """Log event 1024 with the text that Windows uses (KB 316772)."""
    yield from effects.log_event(
        SOURCE,
        RESTORE_FAILED,
        f"The registry checkpoint for cluster resource '{checkpoint.resource}' could not be restored to registry key "
        f"HKEY_LOCAL_MACHINE\\{checkpoint.key}. The resource may not function correctly. Make sure that no other "
        "processes have open handles to registry keys in this registry subtree.",
    )


def log_save_failed(checkpoint: Checkpoint, error: Win32) -> Op[None]:
    """Log event 1080 (KB 251284), the closest match: none is documented for a failed save (fact 41, assumed)."""
    yield from effects.log_event(
        SOURCE,
        SAVE_FAILED,
        f"The Cluster service could not write the registry checkpoint {checkpoint.number:08d}.CPT of cluster resource "
        f"'{checkpoint.resource}' (HKEY_LOCAL_MACHINE\\{checkpoint.key}) to the quorum disk: error {error.value}.",
    )
