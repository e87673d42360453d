"""The live quorum disk: store operations run in the Cluster service of the requesting node."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from failsim.checkpoint import store
from failsim.checkpoint.effects import Checkpoint, Image, Op
from failsim.checkpoint.files import UNREADABLE, read_file
from failsim.cluster.plan import ClusterPlan
from failsim.driver.core.quorum_disk import QuorumStore
from failsim.live.files import RealFiles
from failsim.live.machine import LiveMachine
from failsim.registry import KeyTree


class LiveDisk(QuorumStore):
    """A folder shared by all nodes. Inspection and injected damage access the files directly."""

    def __init__(self, plan: ClusterPlan, folder: Path, machines: Mapping[str, LiveMachine]) -> None:
        super().__init__(plan)
        self._machines = machines
        self._files = RealFiles(folder)

    def ask(self, host: str, operation: Callable[..., Op[object]], *arguments: object) -> Any:
        """Execute the operation in the node's Cluster service. Raises UnreachableError."""
        return self._machines[host].ask_service("store", operation, arguments, self.refuses)

    def look_up[T](self, operation: Callable[..., Op[T]], *arguments: object) -> T:
        return self._files.carry_out(operation(*arguments))

    def was_stored(self, checkpoint: Checkpoint, tree: KeyTree, version: int) -> bool:
        """Return whether an unacknowledged save became the newest image."""
        image = self._looked_up(checkpoint)
        return isinstance(image, Image) and image.version >= version and image.tree == tree

    def damage(self, checkpoint: Checkpoint) -> tuple[int, int | None] | None:
        before = self._looked_up(checkpoint)
        if not isinstance(before, Image) or before.damaged:
            return None

        slot = self._slot(checkpoint)
        for path in (self._files.root / slot.folder).iterdir():
            name = store.image_name(path.name)
            newest = name is not None and (name.number, name.version) == (slot.number, before.version)
            if newest or path.name == slot.published.rpartition("/")[2]:
                _flip_one_bit(path)
        after = self._looked_up(checkpoint)
        return before.version, after.version if isinstance(after, Image) else None

    def damage_database(self, name: str) -> bool:
        path = self._files.root / name
        if not path.is_file() or self.look_up(read_file, name) is UNREADABLE:
            return False
        _flip_one_bit(path)
        return True

    def copy(self) -> LiveDisk:
        raise AssertionError("a real disk cannot be copied")


def _flip_one_bit(path: Path) -> None:
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)
