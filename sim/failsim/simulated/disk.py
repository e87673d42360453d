r"""The quorum disk: the shared disk on which the store of checkpoint images lies.

The store is the real one (`failsim.checkpoint.store`); this is the disk under it. Files are kept as values, so that a
save costs what changed; `encode` gives their bytes where somebody wants them.

Faults:   offline; refused writes; slow transfers; an image damaged at rest.
Never:    a crash within a save (a save lands at one instant here; the crashes between its effects are enumerated
          elsewhere, with the same store); loss of the quorum disk itself; damage that goes unnoticed.
Holds:    an acknowledged save survives every fault above but damage at rest, and then the one before it is used.
Units:    microseconds. One transfer at a time, first come first served.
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
    MakeFolder,
    ReadFile,
    Rename,
    Unreadable,
    WriteFile,
    carry_out,
)
from failsim.checkpoint.image import encode
from failsim.checkpoint.store import Slot
from failsim.cluster.plan import ClusterPlan
from failsim.driver.core.quorum_disk import QuorumStore
from failsim.registry import KeyTree, Win32


class Damaged(msgspec.Struct, frozen=True):
    """A file in whose bytes a bit has flipped: nobody reads what it held."""

    held: Contents


Files = dict[str, dict[str, Contents | Damaged]]


class Done(msgspec.Struct):
    """What an operation of the store has answered and left. `then`: what was done to that; None: it only read."""

    arguments: tuple[Any, ...]  # kept alive, since it is found by their ids
    answer: Any
    files: Files
    then: dict[object, Done] | None


class QuorumDisk(QuorumStore):
    """The files by folder and name, and what is wrong with the disk.

    Copies share their files, and what the store has done to them: it does the same to the same files every time.
    """

    __slots__ = ("_done", "files")

    def __init__(self, plan: ClusterPlan) -> None:
        super().__init__(plan)
        self.files: Files = {"": {}}
        self._done: dict[object, Done] | None = None

    def copy(self) -> QuorumDisk:
        """An independent disk with the same files and faults."""
        other = QuorumDisk(self._plan)
        self._done = {} if self._done is None else self._done
        other.files, other._done = self.files, self._done
        other.offline, other.refuses, other.slower = self.offline, self.refuses, self.slower
        other.owner, other.tenure, other.reports = self.owner, self.tenure, list(self.reports)
        other.log = self.log
        return other

    @property
    def shares_files(self) -> bool:
        """Whether `files` is never changed again: a change is made to others that take their place."""
        return self._done is not None

    def ask(self, host: str, operation: Callable[..., Op[Any]], *arguments: Any) -> Any:
        """At this instant, and on no node in particular."""
        return self._run(operation, arguments)

    def look_up(self, operation: Callable[..., Op[Any]], *arguments: Any) -> Any:
        return self._run(operation, arguments)

    def landed(self, checkpoint: Checkpoint, tree: KeyTree, version: int) -> bool:
        """A save lands at one instant here: one that was not acknowledged has not landed."""
        return False

    def damage(self, checkpoint: Checkpoint) -> tuple[int, int | None] | None:
        """Make the newest image and its published copy unreadable: its version and the one that is left.

        None where there is none, or where it is unreadable already.
        """
        before = self._looked_up(checkpoint)
        if not isinstance(before, Image) or before.damaged:
            return None
        slot = self._slot(checkpoint)
        self._set_apart()
        files = self.files[slot.folder]
        for name, contents in files.items():
            if isinstance(contents, ImageFile) and (contents.number, contents.version) == (slot.number, before.version):
                files[name] = Damaged(contents)
        after = self._looked_up(checkpoint)
        return before.version, after.version if isinstance(after, Image) else None

    def damage_database(self, name: str) -> bool:
        found = self.files[""].get(name)
        if found is None or isinstance(found, Damaged):
            return False
        self._set_apart()
        self.files[""][name] = Damaged(found)
        return True

    def images(self) -> dict[str, bytes]:
        """Every file of the store as it lies on the disk, by its path (`/` between)."""
        found = {}
        for folder, files in sorted(self.files.items()):
            for name, contents in sorted(files.items()):
                path = f"{folder}/{name}" if folder else name
                found[path] = _damaged(encode(contents.held)) if isinstance(contents, Damaged) else encode(contents)
        return found

    # --- the disk under it --------------------------------------------------------------------------------

    def _run(self, operation: Callable[..., Op[Any]], arguments: tuple[Any, ...]) -> Any:
        """Carry an operation of the store out, at this instant, unless a copy has."""
        known = self._done
        if known is None:
            return carry_out(operation(*arguments), self._perform)
        same = [each if type(each) in (str, Slot) else id(each) for each in arguments]
        which = operation, self.offline, self.refuses, *same
        if which not in known:
            answer = carry_out(operation(*arguments), self._perform)
            known[which] = Done(arguments, answer, self.files, {} if self._done is None else None)
        done = known[which]
        self.files, self._done = done.files, known if done.then is None else done.then
        return done.answer

    def _set_apart(self) -> None:
        """Its files are about to change: those of its copies are not."""
        if self.shares_files:
            self.files, self._done = {folder: dict(files) for folder, files in self.files.items()}, None

    def _perform(self, effect: Any) -> Any:
        reader = _READERS.get(type(effect))
        if reader is not None:
            return reader(self, effect)
        if self.offline:
            return Win32.NOT_READY
        if self.refuses:
            return Win32.WRITE_FAULT
        self._set_apart()
        return _WRITERS[type(effect)](self, effect)

    def _list(self, effect: ListFolder) -> tuple[str, ...]:
        names = [*self.files.get(effect.folder, ())]
        if not effect.folder:
            names += filter(None, self.files)  # the folders
        return tuple(sorted(names))

    def _read(self, effect: ReadFile) -> Contents | Unreadable | None:
        folder, _, name = effect.path.rpartition("/")
        found = self.files.get(folder, {}).get(name)
        return UNREADABLE if isinstance(found, Damaged) else found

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

    def _flush(self, effect: FlushFile | FlushFolder) -> None:
        """Nothing is lost here: the whole disk survives every crash of a node."""


_READERS: dict[type, Callable[[QuorumDisk, Any], Any]] = {ListFolder: QuorumDisk._list, ReadFile: QuorumDisk._read}
_WRITERS: dict[type, Callable[[QuorumDisk, Any], Win32 | None]] = {
    MakeFolder: QuorumDisk._make,
    WriteFile: QuorumDisk._write,
    Rename: QuorumDisk._rename,
    Link: QuorumDisk._link,
    Delete: QuorumDisk._delete,
    FlushFile: QuorumDisk._flush,
    FlushFolder: QuorumDisk._flush,
}
"""What each file effect does, by its type: those that read, and those that a broken disk refuses."""


def _damaged(data: bytes) -> bytes:
    """The bytes with one bit flipped in the middle, as on a disk at rest."""
    middle = len(data) // 2
    return data[:middle] + bytes((data[middle] ^ 1,)) + data[middle + 1 :]
