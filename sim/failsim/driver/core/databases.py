"""State of the cluster database: each node's copy, the agreed contents and the update in progress.

`handlers.global_updates` and `handlers.joining` change this state.
"""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from failsim.checkpoint.effects import Checkpoint, EnterList, LeaveList
from failsim.checkpoint.files import LogRecord
from failsim.cluster import database
from failsim.cluster.global_update import DatabaseCopy
from failsim.cluster.plan import ClusterPlan, ResourcePlan
from failsim.cluster.reconfiguration import ConfigChange
from failsim.commands.requests import SetParameters, Shell
from failsim.driver.core.outcomes import Edit
from failsim.json_types import Frozen
from failsim.registry import EMPTY, KeyPath, KeyTree, Registry, Value


class UpdatePurpose(Frozen):
    """The reason for a global update: a command's writes, a reconfiguration, or a checkpoint list entry."""

    command: int = 0
    edits: tuple[Edit, ...] = ()
    request: SetParameters | ConfigChange | None = None
    listing: EnterList | LeaveList | None = None
    because: tuple[int, ...] = ()


class ActiveUpdate(Frozen):
    """The update that holds the lock. `before` has the previous copy of each node that has applied it."""

    ticket: int
    sender: str
    update: LogRecord
    before: tuple[tuple[str, DatabaseCopy], ...] = ()
    logged: bool = False

    @property
    def has(self) -> frozenset[str]:
        return frozenset(node for node, _ in self.before)

    def forgotten_by(self, node: str) -> ActiveUpdate:
        """Return this update as if `node` had not applied it."""
        return replace(self, before=tuple(each for each in self.before if each[0] != node))


class AwaitUpdate(Frozen):
    """Effect: wait for the update with ticket `command`, sent by event `typed`. Returns True if acknowledged."""

    command: int
    typed: int
    shell: Shell


class AwaitListing(Frozen):
    """Effect: wait for the checkpoint list update with ticket `command`. Returns an error or None."""

    command: int
    effect: EnterList | LeaveList


class Databases:
    """All copies of the cluster database.

    `root`: the agreed contents, as HKEY_LOCAL_MACHINE with only the database: all acknowledged updates, no local edits.
    `disk`: what a node that forms a cluster would read from the quorum disk, or None.
    `known`: every resource the cluster has ever had. `purposes`, `caused`: each update's purpose and event, by ticket.
    `owed`: the trigger of a checkpoint that is deferred until no update is in progress.
    `outdated_images`: for each checkpoint whose latest change a node has missed, the image that the node still has.
    `missed_states`: each node with a "paused" or "wanted" flag, and its node or resource, that is opposite in its copy.
    `forced_sequence`: the sequence number that the last forced start gave its copy, or 0.
    `witness`: the copy on a disk witness if it is the only one left of its version, else `setup`.
    """

    def __init__(self, plan: ClusterPlan, tree: KeyTree) -> None:
        self.setup = DatabaseCopy(0, EMPTY.with_key(database.ROOT, tree))
        self.setup_plan = plan
        self.root = self.setup.root
        self.copies = dict.fromkeys(plan.nodes, self.setup)
        self.disk: KeyTree | None = None
        self.locker = plan.nodes_by_id[0]
        self.known: dict[str, ResourcePlan] = dict(plan.resources)  # copies share it, so it is only ever replaced
        self.underway: ActiveUpdate | None = None
        self.purposes: dict[int, UpdatePurpose] = {}
        self.caused: dict[int, int] = {}
        self.tickets = 0
        self.owed: str | None = None
        self.outdated_images: dict[tuple[str, Checkpoint], KeyTree | None] = {}
        self.missed_states: frozenset[tuple[str, str, str]] = frozenset()
        self.forced_sequence = 0
        self.witness = self.setup

    def copy(self) -> Databases:
        other = Databases.__new__(Databases)
        vars(other).update(vars(self))
        other.copies, other.outdated_images = dict(self.copies), dict(self.outdated_images)
        other.purposes, other.caused = dict(self.purposes), dict(self.caused)
        return other

    def sent(self, purpose: UpdatePurpose) -> int:
        """Register an update and return its ticket."""
        self.tickets += 1
        self.purposes[self.tickets] = purpose
        return self.tickets

    def hive(self, node: str) -> NodeDatabase:
        """Return the node's local copy, as reg.exe accesses it."""
        return NodeDatabase(self, node)


class NodeDatabase:
    """A registry interface to one node's copy of the database. Changes are not replicated."""

    __slots__ = ("_databases", "_node")

    def __init__(self, databases: Databases, node: str) -> None:
        self._databases, self._node = databases, node

    @property
    def root(self) -> KeyTree:
        return self._databases.copies[self._node].root

    def _change(self, change: Callable[[Registry], object]) -> None:
        copy = self._databases.copies[self._node]
        registry = Registry(copy.root)
        change(registry)
        self._databases.copies[self._node] = replace(copy, root=registry.root)

    def create_key(self, key: KeyPath) -> None:
        self._change(lambda registry: registry.create_key(key))

    def set_value(self, key: KeyPath, name: str, value: Value) -> None:
        self._change(lambda registry: registry.set_value(key, name, value))

    def delete_value(self, key: KeyPath, name: str) -> None:
        self._change(lambda registry: registry.delete_value(key, name))

    def delete_tree(self, key: KeyPath) -> None:
        self._change(lambda registry: registry.delete_tree(key))

    def restore_key(self, key: KeyPath, tree: KeyTree) -> None:
        self._change(lambda registry: registry.restore_key(key, tree))
