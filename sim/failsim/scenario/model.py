"""A scenario as data: what the YAML loader fills and what a run reads.

Units: every time is in integer microseconds of simulated time; a `Window` of them is a choice of the run.
"""

from __future__ import annotations

from enum import StrEnum
from functools import cached_property

import msgspec

from failsim.cluster import database
from failsim.cluster.network import Loss
from failsim.cluster.plan import ClusterPlan, under
from failsim.cluster.profile import Profile, Span
from failsim.commands.requests import Command
from failsim.history.expect import Expect
from failsim.registry import EMPTY, KeyPath, KeyTree
from failsim.shells.inputs import Inputs
from failsim.text import WESTERN


class FaultKind(StrEnum):
    """What can break, and what mends it."""

    CRASH = "crash"
    BOOT = "boot"
    STOP_SERVICE = "stop-service"
    START_SERVICE = "start-service"
    FREEZE = "freeze"
    THAW = "thaw"
    PARTITION = "partition"
    HEAL = "heal"
    NETWORK_LOSS = "network-loss"
    NETWORK_DELAY = "network-delay"
    FAIL = "fail"
    HANG = "hang"
    QUORUM_OFFLINE = "quorum-offline"
    QUORUM_ONLINE = "quorum-online"
    QUORUM_WRITE_ERROR = "quorum-write-error"
    QUORUM_SLOW = "quorum-slow"
    QUORUM_DAMAGE = "quorum-damage"
    IGNORE_RESERVATIONS = "ignore-reservations"
    SHARE_OFFLINE = "share-offline"
    SHARE_ONLINE = "share-online"
    DISK_LOSS = "disk-loss"
    OPEN_KEY = "open-key"
    CLOSE_KEY = "close-key"


class Place(msgspec.Struct, frozen=True):
    """Where something stands in the scenario's file: line and column from 1 (0: built without a file)."""

    line: int = 0
    column: int = 0


class Do(msgspec.Struct, frozen=True):
    """An operator types commands on `node` (None: the first that can take them); several are one transaction."""

    commands: tuple[Command, ...]
    node: str | None = None


class App(msgspec.Struct, frozen=True):
    """The resource's own process changes its registry, on the node that hosts it."""

    resource: str
    commands: tuple[Command, ...]


class Script(msgspec.Struct, frozen=True):
    """A shell runs a text on `node`: what it types next depends on what it was told.

    `shell`: `powershell` or `cmd`. `name`: how people call the text. `pace`: what passes after each command, where
    somebody types it. `files`: those that it names, by their names in small letters. `code_page`: that of files in
    ANSI. `inputs`: what the user supplies.
    """

    shell: str
    text: str
    node: str
    name: str
    pace: Span = 0
    files: dict[str, bytes] = {}
    code_page: int = WESTERN
    inputs: Inputs = Inputs()


class Fault(msgspec.Struct, frozen=True):
    """Something breaks, or is mended. `lasts` None: until its opposite or the end.

    `between`: groups of nodes; no network connects those of different groups, or only `network`; `one_way`: the first
    group hears nothing of the second, which hears it. `share`: so many of so many heartbeats are lost.
    """

    kind: FaultKind
    node: str | None = None
    resource: str | None = None
    key: KeyPath | None = None
    file: str | None = None
    by: Span | None = None
    lasts: Span | None = None
    between: tuple[tuple[str, ...], ...] = ()
    network: str | None = None
    one_way: bool = False
    share: Loss | None = None


class At(msgspec.Struct, frozen=True):
    """At a time of its own, whatever the other steps do."""

    time: Span


class After(msgspec.Struct, frozen=True):
    """`delay` after the step before in the list has completed."""

    delay: Span = 0


class Step(msgspec.Struct, frozen=True, kw_only=True):
    """One step of a scenario; `label` is the name of its writes."""

    act: Do | App | Script | Fault
    when: At | After = After()
    label: str | None = None
    place: Place = Place()


class May(msgspec.Struct, frozen=True, kw_only=True):
    """What may happen in a run at any time, at most so many times: a fault, or what somebody else types."""

    act: Fault | Do
    at_most: int = 1
    place: Place = Place()


HIVES = (("SAM",), ("SECURITY",), ("SOFTWARE",), ("SYSTEM", "ControlSet001", "Services"))
"""What HKEY_LOCAL_MACHINE has on every machine, as far as it matters here: nobody can create them (fact 96)."""


class Scenario(msgspec.Struct, frozen=True, kw_only=True, dict=True):
    """A cluster, what is in its registries before it forms, what happens, and what is expected.

    `registry` maps a node's name to the tree of its HKEY_LOCAL_MACHINE. `until` None: 60 s after the last step.
    `choices` are pinned: what each run of it takes under these names (`failsim.driver.core.choices`).
    `generation`: the one that it was put under, if that is not its own.
    `file` is the path as given (empty: built without a file), `sha256` the digest of the file's bytes.
    `text` is the YAML itself where it needs no file beside it (empty: it does, or was built without).
    `code_page`: that of files in ANSI. `remarks`: what somebody should know of the files that were read, a line each.
    """

    title: str
    cluster: ClusterPlan
    about: str = ""
    registry: dict[str, KeyTree] = {}
    steps: tuple[Step, ...] = ()
    until: int | None = None
    may: tuple[May, ...] = ()
    choices: dict[str, int] = {}
    expect: Expect = Expect()
    file: str = ""
    sha256: str = ""
    generation: Profile | None = None
    text: str = ""
    code_page: int = WESTERN
    remarks: tuple[str, ...] = ()

    def __repr__(self) -> str:
        return f"<scenario {self.file or self.title!r}: {len(self.cluster.nodes)} nodes, {len(self.steps)} steps>"

    def under(self, profile: Profile) -> Scenario:
        """The same scenario on a cluster of that generation."""
        if profile is self.cluster.profile:
            return self
        return msgspec.structs.replace(self, cluster=under(self.cluster, profile), generation=profile)

    @cached_property
    def machines(self) -> dict[str, KeyTree]:
        """Each node's registry when time starts: that of a machine that runs Windows, whose hives are there."""
        return {node: _with_hives(self.registry.get(node, EMPTY)) for node in self.cluster.nodes}

    @property
    def scripted(self) -> bool:
        """Whether a step is a script, of which lines may be passed over."""
        return any(isinstance(step.act, Script) for step in self.steps)

    @cached_property
    def database(self) -> KeyTree:
        """The cluster database when time starts, the stated checkpoints listed."""
        return database.at_start(self.cluster)


def _with_hives(tree: KeyTree) -> KeyTree:
    for hive in HIVES:
        if tree.at(hive) is None:
            tree = tree.with_key(hive)
    return tree
