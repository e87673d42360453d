"""A simulated node's registry, in memory and on its local disk.

Faults:    power loss (unflushed changes are lost); disk loss (the registry reverts to its initial state).
Invariant: the hive on disk is the registry as of the last flush, without volatile keys. It is written `registry_flush`
           after the first unflushed change (lazy flush; assumed 5 s).
"""

from __future__ import annotations

from failsim.checkpoint.effects import Checkpoint
from failsim.registry import EMPTY, KeyPath, KeyTree, Registry


class SimulatedMachine:
    """One node's registry, its flushed image, and the watches that the cluster service holds on it.

    `dirty`: a flush is due. `opened`: keys that another process holds open, with their handles.
    """

    __slots__ = ("dirty", "flushed", "name", "opened", "registry", "setup", "watches")

    def __init__(self, name: str, setup: KeyTree = EMPTY) -> None:
        self.name = name
        self.setup = setup
        self.registry = Registry(setup, large_values=True)  # the driver applies the release's limit
        self.flushed = setup
        self.dirty = False
        self.opened: dict[KeyPath, int] = {}
        self.watches: dict[Checkpoint, int] = {}

    def copy(self) -> SimulatedMachine:
        other = SimulatedMachine.__new__(SimulatedMachine)
        other.name, other.setup = self.name, self.setup
        other.registry, other.flushed, other.dirty = self.registry.copy(), self.flushed, self.dirty
        other.opened, other.watches = dict(self.opened), dict(self.watches)
        return other

    @property
    def on_disk(self) -> KeyTree:
        return self.flushed

    def lose_power(self) -> None:
        """Fall back to the flushed hive."""
        self.flushed = self.flushed.without_volatile()  # until the first flush, it is the setup, which may have some
        self._reload(self.flushed)

    def lose_disk(self) -> None:
        self.flushed = self.setup
        self.lose_power()

    def flush(self) -> None:
        self.flushed = self.registry.root.without_volatile()
        self.dirty = False

    @property
    def unflushed(self) -> bool:
        return self.registry.root is not self.flushed

    def registry_of(self, by: str) -> Registry:
        """Return the registry, which is the same for all writers."""
        return self.registry

    def power_up(self) -> None:
        """Do nothing: `lose_power` has already reloaded the registry."""

    def start_service(self) -> None:
        """Do nothing: the simulated Cluster service exists only in the cluster state."""

    def start_process(self, resource: str) -> None:
        """Do nothing: simulated processes exist only in the cluster state."""

    def end_process(self, resource: str) -> None:
        """Do nothing; see `start_process`."""

    def hang_process(self, resource: str, *, is_hung: bool = True) -> None:
        """Do nothing; see `start_process`."""

    def stop_service(self) -> None:
        """Close the Cluster service's watches."""
        for watch in self.watches.values():
            self.registry.unwatch(watch)
        self.watches.clear()

    def _reload(self, root: KeyTree) -> None:
        self.registry = Registry(root, large_values=True)
        self.dirty = False
        self.opened.clear()
        self.watches.clear()
