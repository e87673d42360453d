r"""The copies of the cluster database, as state: each node's own, what is agreed on, and the update that is under way.

`failsim.driver.handlers.updates` and `failsim.driver.handlers.joining` change them. `root` is what the members have agreed on:
HKEY_LOCAL_MACHINE with nothing but the database below it, every acknowledged update in it and no local edit. `disk` is
what the quorum disk would give whoever forms a cluster, None where it gives nothing. `known` holds every resource that
the cluster ever had.
"""

from __future__ import annotations

from collections.abc import Callable

from msgspec import Struct
from msgspec.structs import replace

from failsim.checkpoint.effects import EnterList, LeaveList
from failsim.checkpoint.files import LogRecord
from failsim.cluster import database
from failsim.cluster.global_update import Copy
from failsim.cluster.plan import ClusterPlan, ResourcePlan
from failsim.cluster.reconfiguration import Change
from failsim.commands.requests import SetParameters, Shell
from failsim.driver.core.outcomes import Edit
from failsim.registry import EMPTY, KeyPath, KeyTree, Registry, Value


class Purpose(Struct, frozen=True):
    """What an update is for: the writes of a command, what they change of the setup, or an entry in a list."""

    command: int = 0
    edits: tuple[Edit, ...] = ()
    request: SetParameters | Change | None = None
    listing: EnterList | LeaveList | None = None
    because: tuple[int, ...] = ()


class Underway(Struct, frozen=True):
    """The update that holds the lock; `before`: the copies of the nodes that have applied it, as they were."""

    ticket: int
    sender: str
    update: LogRecord
    before: tuple[tuple[str, Copy], ...] = ()
    logged: bool = False

    @property
    def has(self) -> frozenset[str]:
        """The nodes whose copies have it."""
        return frozenset(node for node, _ in self.before)

    def forgotten_by(self, node: str) -> Underway:
        """The same, the node's copy as it was before."""
        return replace(self, before=tuple(each for each in self.before if each[0] != node))


class AwaitUpdate(Struct, frozen=True):
    """Answered when the update of this ticket, sent by the command of event `typed`, is over: was it acknowledged?"""

    command: int
    typed: int
    shell: Shell


class AwaitListing(Struct, frozen=True):
    """Answered when the update of this ticket, which changes a list of checkpoints, is over: None, or why not."""

    command: int
    effect: EnterList | LeaveList


class Databases:
    """Every copy there is. `purposes`: of the updates that were sent, by ticket; `caused`: the events of some.

    `owed`: why a checkpoint is due as soon as no update is under way.
    """

    __slots__ = (
        "caused",
        "copies",
        "disk",
        "known",
        "locker",
        "owed",
        "purposes",
        "root",
        "setup",
        "tickets",
        "underway",
    )

    def __init__(self, plan: ClusterPlan, tree: KeyTree) -> None:
        self.setup = Copy(0, EMPTY.with_key(database.ROOT, tree))
        self.root = self.setup.root
        self.copies = dict.fromkeys(plan.nodes, self.setup)
        self.disk: KeyTree | None = None
        self.locker = plan.nodes[0]
        self.known: dict[str, ResourcePlan] = dict(plan.resources)
        self.underway: Underway | None = None
        self.purposes: dict[int, Purpose] = {}
        self.caused: dict[int, int] = {}
        self.tickets = 0
        self.owed: str | None = None

    def copy(self) -> Databases:
        """Independent copies of the same."""
        other = Databases.__new__(Databases)
        other.setup, other.root, other.disk = self.setup, self.root, self.disk
        other.copies, other.locker, other.known = dict(self.copies), self.locker, dict(self.known)
        other.underway, other.purposes, other.caused = self.underway, dict(self.purposes), dict(self.caused)
        other.tickets, other.owed = self.tickets, self.owed
        return other

    def sent(self, purpose: Purpose) -> int:
        """The ticket of an update for this purpose."""
        self.tickets += 1
        self.purposes[self.tickets] = purpose
        return self.tickets

    def hive(self, node: str) -> Hive:
        """The node's own copy as reg.exe reaches it there."""
        return Hive(self, node)


class Hive:
    """One node's copy with the verbs of a registry: what is changed here is changed in no other copy."""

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
