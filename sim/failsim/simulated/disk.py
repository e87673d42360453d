"""The simulated quorum disk: an in-memory file system under the real image store (`failsim.checkpoint.store`).

Files are kept as values, so a save costs only as much as it changes. `encode` produces their bytes on demand.

Two caches save work for a search, which copies the disk often: `_FORMED` for a new disk, and `_cache` for the store's
operations. Their keys contain the `id()` of immutable arguments, because equal registry trees can differ in the case of
their names. Each entry keeps its arguments alive, so that Python cannot give the same id to another object.

Faults:    offline; refused writes; slow transfers; an image damaged at rest.
Never:     a crash within a save (saves are atomic here; crashes between a save's effects are enumerated elsewhere, with
           the same store); loss of the quorum disk itself; undetected damage.
Invariant: an acknowledged save survives every fault above except damage at rest, after which the previous one is used.
Units:     microseconds. One transfer at a time, first come first served.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec

from failsim.checkpoint.effects import Checkpoint, Image, Op
from failsim.checkpoint.files import (
    UNREADABLE,
    Contents,
    Delete,
    FlushFile,
    FlushFolder,
    ImageFile,
    Link,
    ListFolder,
    LogFile,
    MakeFolder,
    ReadFile,
    Rename,
    WriteFile,
    carry_out,
)
from failsim.checkpoint.image import encode
from failsim.checkpoint.store import Slot, Tenure
from failsim.cluster.global_update import DatabaseCopy
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.quorum_log import get_database_tree
from failsim.driver.core.quorum_disk import InitialImages, QuorumStore
from failsim.json_types import Frozen
from failsim.registry import KeyTree, Win32


class DamagedFile(Frozen):
    """A file that is unreadable because of a flipped bit."""

    held: Contents


Files = dict[str, dict[str, Contents | DamagedFile]]


class CachedResult(msgspec.Struct):
    """A store operation's result, and the files after it.

    `then`: if the operation wrote, the cache for the new files. None: it only read, so the same cache still applies.
    """

    arguments: tuple[object, ...]  # kept alive, because the cache key contains their ids
    answer: object
    files: Files
    then: dict[object, CachedResult] | None


class _FormedDisk(Frozen):
    """The state of a disk directly after `QuorumDisk.form`."""

    files: Files
    tenure: Tenure
    log: LogFile | None
    arguments: object  # kept alive, because the key in `_FORMED` contains their ids


_FORMED: dict[object, _FormedDisk] = {}
_MAX_FORMED = 128


class QuorumDisk(QuorumStore):
    """The files by folder and name, and the disk's faults.

    Copies share their files (copy-on-write) and a cache of store operations, which are deterministic.
    """

    __slots__ = ("_cache", "files")

    def __init__(self, plan: ClusterPlan) -> None:
        super().__init__(plan)
        self.files: Files = {"": {}}
        # The operations that any copy has run on exactly these files. None: nothing else refers to these files, so
        # they can be changed in place, and nothing is cached.
        self._cache: dict[object, CachedResult] | None = None

    def copy(self) -> QuorumDisk:
        other = QuorumDisk(self._plan)
        if self._cache is None:
            self._cache = {}
        other.files, other._cache = self.files, self._cache
        other.offline, other.refuses, other.slower = self.offline, self.refuses, self.slower
        other.owner, other.tenure, other.reports = self.owner, self.tenure, list(self.reports)
        other.log = self.log
        return other

    @property
    def shares_files(self) -> bool:
        """Whether `files` is shared, and must be copied before a change."""
        return self._cache is not None

    def form(self, owner: str, copy: DatabaseCopy | None, images: InitialImages) -> None:
        """Set up the disk, or reuse what the store wrote for another seed, case or search of the same cluster.

        Trees are matched by identity, because equal trees can differ in the case of their names.
        """
        database = None if copy is None else (copy.sequence, id(get_database_tree(copy)))
        key = owner, database, *[(self._slot(checkpoint), id(tree)) for checkpoint, tree, _ in images]
        formed = _FORMED.get(key)
        if formed is None:
            super().form(owner, copy, images)
            if len(_FORMED) >= _MAX_FORMED:
                _FORMED.clear()
            formed = _FORMED[key] = _FormedDisk(self.files, self.tenure, self.log, (copy, tuple(images)))

        self.owner, self.tenure, self.log = owner, formed.tenure, formed.log
        self.files = _copy_files(formed.files)

    def ask(self, host: str, operation: Callable[..., Op[object]], *arguments: object) -> Any:
        """Execute the operation instantly. `host` is ignored."""
        return self._run(operation, arguments)

    def look_up(self, operation: Callable[..., Op[object]], *arguments: object) -> Any:
        return self._run(operation, arguments)

    def was_stored(self, checkpoint: Checkpoint, tree: KeyTree, version: int) -> bool:
        """Return False: simulated saves are atomic, so an unacknowledged one was never stored."""
        return False

    def damage(self, checkpoint: Checkpoint) -> tuple[int, int | None] | None:
        """Corrupt the newest image and its published copy. Return its version and the fallback version.

        Return None if there is no image or it is already unreadable.
        """
        before = self._looked_up(checkpoint)
        if not isinstance(before, Image) or before.damaged:
            return None
        slot = self._slot(checkpoint)
        self._unshare_files()
        files = self.files[slot.folder]
        for name, contents in files.items():
            if isinstance(contents, ImageFile) and (contents.number, contents.version) == (slot.number, before.version):
                files[name] = DamagedFile(contents)
        after = self._looked_up(checkpoint)
        return before.version, after.version if isinstance(after, Image) else None

    def damage_database(self, name: str) -> bool:
        contents = self.files[""].get(name)
        if contents is None or isinstance(contents, DamagedFile):
            return False
        self._unshare_files()
        self.files[""][name] = DamagedFile(contents)
        return True

    def images(self) -> dict[str, bytes]:
        """Return the bytes of every file in the store, by `/`-separated path."""
        images = {}
        for folder, files in sorted(self.files.items()):
            for name, contents in sorted(files.items()):
                path = f"{folder}/{name}" if folder else name
                if isinstance(contents, DamagedFile):
                    images[path] = _flip_bit(encode(contents.held))
                else:
                    images[path] = encode(contents)
        return images

    # --- the file system ----------------------------------------------------------------------------------

    def _run(self, operation: Callable[..., Op[object]], arguments: tuple[object, ...]) -> Any:
        """Execute a store operation, or reuse its result from a copy of this disk.

        The caches form a tree: an operation that changes the files leads to a new cache for the new files.
        """
        cache = self._cache
        if cache is None:
            return carry_out(operation(*arguments), self._perform)

        identities = [argument if type(argument) in (str, Slot) else id(argument) for argument in arguments]
        key = operation, self.offline, self.refuses, *identities
        if key not in cache:
            shared_files = self.files
            answer = carry_out(operation(*arguments), self._perform)
            has_written = self.files is not shared_files  # the first write copies them
            cache[key] = CachedResult(arguments, answer, self.files, {} if has_written else None)

        result = cache[key]
        self.files = result.files
        only_read = result.then is None
        self._cache = cache if only_read else result.then  # either way, the files are shared with the cache
        return result.answer

    def _unshare_files(self) -> None:
        """Copy the shared files before a change."""
        if self._cache is not None:
            self.files = _copy_files(self.files)
            self._cache = None

    def _perform(self, effect: object) -> object:
        files = self.files
        if type(effect) is ListFolder:
            names = files.get(effect.folder, ()) if effect.folder else [*files[""], *filter(None, files)]
            return tuple(sorted(names))
        if type(effect) is ReadFile:
            folder, _, name = effect.path.rpartition("/")
            contents = files[folder].get(name) if folder in files else None
            return UNREADABLE if type(contents) is DamagedFile else contents

        if self.offline:
            return Win32.NOT_READY
        if self.refuses:
            return Win32.WRITE_FAULT
        if type(effect) in _FLUSHES:
            return None  # the whole disk survives every node crash
        self._unshare_files()
        return _WRITERS[type(effect)](self, effect)

    def _make(self, effect: MakeFolder) -> None:
        self.files.setdefault(effect.folder, {})

    def _write(self, effect: WriteFile) -> Win32 | None:
        folder, _, name = effect.path.rpartition("/")
        if folder not in self.files:
            return Win32.PATH_NOT_FOUND
        self.files[folder][name] = effect.contents
        return None

    def _rename(self, effect: Rename) -> Win32 | None:
        folder, _, name = effect.old.rpartition("/")
        if name not in self.files[folder]:
            return Win32.FILE_NOT_FOUND
        self.files[folder][effect.new.rpartition("/")[2]] = self.files[folder].pop(name)
        return None

    def _link(self, effect: Link) -> Win32 | None:
        folder, _, name = effect.new.rpartition("/")
        if name in self.files[folder]:
            return Win32.ALREADY_EXISTS
        self.files[folder][name] = self.files[folder][effect.old.rpartition("/")[2]]
        return None

    def _delete(self, effect: Delete) -> None:
        folder, _, name = effect.path.rpartition("/")
        self.files.get(folder, {}).pop(name, None)


_FLUSHES = frozenset({FlushFile, FlushFolder})
_WRITERS: dict[type, Callable[[QuorumDisk, Any], Win32 | None]] = {
    MakeFolder: QuorumDisk._make,
    WriteFile: QuorumDisk._write,
    Rename: QuorumDisk._rename,
    Link: QuorumDisk._link,
    Delete: QuorumDisk._delete,
}
"""Handlers of the file effects that change the files."""


def _copy_files(files: Files) -> Files:
    return {folder: named.copy() for folder, named in files.items()}


def _flip_bit(data: bytes) -> bytes:
    middle = len(data) // 2
    return data[:middle] + bytes((data[middle] ^ 1,)) + data[middle + 1 :]
