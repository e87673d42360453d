"""A real cluster as it was collected: what is known of it, and what is not.

Names:    those of Windows, found without regard to case.
Unknown:  a key that is neither in a node's `registry` nor among its `absent` was not collected there, and nothing is
          claimed of it (`Cluster.key`).
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime

import msgspec

from failsim.registry import EMPTY, KeyPath, KeyTree, Type, Value, as_typed, physical, upcase
from failsim.registry.files import with_end
from failsim.registry.placeholders import MASKED


class ClusterError(ValueError):
    """A collected cluster cannot be read. The message is one line that describes the problem and how to fix it."""

    def __init__(self, told: str) -> None:
        super().__init__("".join(char if char.isprintable() else "?" for char in told))


class Node(msgspec.Struct, frozen=True):
    """A node; `build` 0: not told."""

    name: str
    state: str = ""
    build: int = 0


class Group(msgspec.Struct, frozen=True):
    """A group (role); `owner` is the node that owns it now, empty where that was not told."""

    name: str
    owner: str = ""
    state: str = ""
    preferred_owners: tuple[str, ...] = ()
    properties: dict[str, object] = {}


class Resource(msgspec.Struct, frozen=True):
    """A resource; `checkpoints` are keys below HKEY_LOCAL_MACHINE, physical ones."""

    name: str
    group: str = ""
    type: str = ""
    state: str = ""
    depends_on: tuple[str, ...] = ()
    possible_owners: tuple[str, ...] = ()
    checkpoints: tuple[KeyPath, ...] = ()
    properties: dict[str, object] = {}
    parameters: dict[str, object] = {}


class Quorum(msgspec.Struct, frozen=True):
    """How votes are counted: the type and the witness as Get-ClusterQuorum tells them, and who has none."""

    type: str = ""
    witness: str = ""
    without_vote: tuple[str, ...] = ()


class StateChange(msgspec.Struct, frozen=True):
    """What an event log tells: the resource came into that state on that node."""

    time: datetime
    resource: str
    node: str
    state: str


class Unread(msgspec.Struct, frozen=True):
    """A file of which nothing was taken, and why."""

    file: str
    why: str


class Local(msgspec.Struct):
    """The collected part of one node's registry: `tops` are the keys that were taken whole.

    `disputed`: the values, by key and name, on which two of its files disagree, each with the file that was read later.
    """

    tree: KeyTree = EMPTY
    tops: list[KeyPath] = []
    absent: list[KeyPath] = []
    written: dict[KeyPath, datetime] = {}
    disputed: dict[tuple[KeyPath, str], str] = {}

    def key(self, key: KeyPath) -> KeyTree | None:
        """What stands at a key that is `known`; None where the node has no such key."""
        return self.tree.at(key)

    def known(self, key: KeyPath) -> bool:
        """Whether the node was asked for it."""
        return any(top.covers(key) for top in (*self.tops, *self.absent))

    def written_at(self, key: KeyPath) -> datetime | None:
        """When the key, or the nearest one above it that is there, was last written."""
        while len(key):
            if self.tree.at(key) is not None:
                return self.written.get(key)
            key = key.parent
        return None


class Cluster(msgspec.Struct, frozen=True):
    """All that is known. `states` are in order of time, and reach back to `states_since` (None: not collected)."""

    name: str
    nodes: tuple[Node, ...]
    groups: tuple[Group, ...]
    resources: tuple[Resource, ...]
    registry: dict[str, Local]
    quorum: Quorum | None = None
    states: tuple[StateChange, ...] = ()
    states_since: datetime | None = None
    missed: tuple[str, ...] = ()
    unread: tuple[Unread, ...] = ()

    def group(self, name: str) -> Group | None:
        return next((group for group in self.groups if same(group.name, name)), None)

    def conflicts(self) -> list[str]:
        """One line for each file that contradicts another export of the same node."""
        found: dict[tuple[str, str], list[str]] = {}
        for node, local in self.registry.items():
            for (key, name), file in local.disputed.items():
                found.setdefault((node, file), []).append(f"{as_typed(key)} : {name or '(default)'}")
        return [
            f"{file} and another export of {node} disagree on {first}" + (f" and {len(more):,} more" if more else "")
            for (node, file), (first, *more) in found.items()
        ]

    def host(self, resource: Resource) -> str:
        """The node that owns its group; empty where that is not known."""
        group = self.group(resource.group)
        return "" if group is None else group.owner

    def runs(self, resource: Resource) -> bool:
        """Whether it is known in which state it is, and on which node."""
        return bool(resource.state) and self.host(resource) in self.registry

    def owners(self, resource: Resource) -> tuple[str, ...]:
        """The nodes that may host it."""
        return resource.possible_owners or tuple(node.name for node in self.nodes)


def same(one: str, other: str) -> bool:
    """Whether Windows takes two names for equal."""
    return upcase(one) == upcase(other)


def differ(one: Value | None, other: Value | None, *, same_node: bool = False) -> bool:
    """Whether two values that are not identical are different settings. Secrets are compared by their hashes.

    The collector applies the same rules on every node, so a value that it masked on only one of them differs. Of two
    exports of the `same_node`, one may simply not have been masked.
    """
    if one is None or other is None:
        return True
    if with_end(one) == with_end(other):
        return False
    masks = [each for each in map(mask_of, (one, other)) if each is not None]
    return MASKED + ")" not in masks and not (same_node and len(masks) == 1)


def mask_of(value: Value) -> str | None:
    """The text that the collector put in place of a secret; None: the value is no secret."""
    plain = value.plain() if value.type == Type.SZ else None
    return plain if isinstance(plain, str) and plain.startswith(MASKED) else None


def named(name: str, known: Iterable[str]) -> str:
    """The name as the cluster writes it; itself where it knows none."""
    return next((each for each in known if same(each, name)), name)


def key_of(text: str) -> KeyPath | None:
    """A key below HKEY_LOCAL_MACHINE however people write it; None for what is none."""
    text = text.strip().replace("HKLM:", "HKLM").strip("\\")
    root, _, rest = text.partition("\\")
    names = [name for name in (rest if upcase(root) in ("HKLM", "HKEY_LOCAL_MACHINE") else text).split("\\") if name]
    return physical(KeyPath(names)) if names else None
