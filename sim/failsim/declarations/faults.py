"""The kinds of fault, each declared once. The loader, the driver, the search and the reports derive their tables here.

Never:    a default in `FaultSpec`. The search skips what no fault can affect, so an omission would be a wrong pass.
Checked:  `tests/laws/test_fault_kinds.py` compares each declaration with what the fault does.
"""

import re
from collections.abc import Mapping
from enum import Flag, StrEnum, auto

from failsim.json_types import Frozen


class FaultKind(StrEnum):
    """The kinds of fault and of recovery. A fault's docstring is its description in the manual."""

    CRASH = "crash"
    """The node loses power."""
    BOOT = "boot"
    STOP_SERVICE = "stop-service"
    """The node's Cluster service is killed, and nothing is saved. From Server 2016 on, the others notice after
    `service_exit`. For a graceful stop, use `net stop clussvc`."""
    START_SERVICE = "start-service"
    FREEZE = "freeze"
    """The node stops responding, even while it starts, but keeps its state."""
    THAW = "thaw"
    PARTITION = "partition"
    """The sets of nodes in `between: [[NODE1], [NODE2]]` cannot reach each other."""
    HEAL = "heal"
    NETWORK_LOSS = "network-loss"
    """A fraction (`share:`) of the heartbeats is lost."""
    NETWORK_DELAY = "network-delay"
    """From now on, heartbeats are delayed by the time in `by:`."""
    FAIL = "fail"
    """The process of `resource:` exits. For an availability group, that is SQL Server, which stays stopped."""
    HANG = "hang"
    """The process of `resource:` stops responding, until it is restarted."""
    QUORUM_OFFLINE = "quorum-offline"
    """The quorum disk is unavailable."""
    QUORUM_ONLINE = "quorum-online"
    QUORUM_WRITE_ERROR = "quorum-write-error"
    """Writes to the quorum disk fail."""
    QUORUM_SLOW = "quorum-slow"
    """The quorum disk is slower by the time in `by:`."""
    QUORUM_DAMAGE = "quorum-damage"
    """A `file:` on the quorum disk becomes unreadable: a checkpoint file, `quolog.log` or `Chk.tmp`. From Server 2008
    on, a checkpoint is damaged on every node."""
    IGNORE_RESERVATIONS = "ignore-reservations"
    """The quorum disk grants a reservation to every node that asks."""
    SHARE_OFFLINE = "share-offline"
    """The file share witness is unavailable. A new witness on another server works."""
    SHARE_ONLINE = "share-online"
    DISK_LOSS = "disk-loss"
    """The node's own disk is replaced. Its registry and its copies of the cluster database and checkpoints return to
    their initial state. A checkpoint that no node or disk witness has at the end counts as damaged.
    With shared disks, write `system-disk-loss` to avoid a warning."""
    OPEN_KEY = "open-key"
    """Another process keeps `key:` open on `node:`."""
    CLOSE_KEY = "close-key"
    UNAVAILABLE = "unavailable"
    """A `resource:`, `storage:` or `network:` is unavailable, everywhere or on `node:`."""
    UNPLUG = "unplug"
    """All network cables of the node are unplugged. It loses the other nodes, its clients, a file share or cloud
    witness, and any storage that has `networks:`."""
    BLOCK_START = "block-start"
    """`resource:` keeps running, but each later start fails, everywhere or on `node:`. A deleted computer object does
    that to a network name. A live migration is not a start."""


WITNESS_FAULTS = {
    "witness-offline": (FaultKind.QUORUM_OFFLINE, FaultKind.SHARE_OFFLINE),
    "witness-online": (FaultKind.QUORUM_ONLINE, FaultKind.SHARE_ONLINE),
}
"""The names that fit any witness, and the kinds that each means for a disk and for a share."""


def choose_witness_fault(alias: str, *, is_share: bool) -> FaultKind:
    of_disk, of_share = WITNESS_FAULTS[alias]
    return of_share if is_share else of_disk


class Component(Frozen):
    """A type of thing that can fail. `identity`: the parameters that tell two of them apart."""

    name: str
    identity: tuple[str, ...]


NODE = Component("node", ("node",))
CABLES = Component("network cables", ("node",))
KEY = Component("registry key", ("node", "key"))
PROCESS = Component("process", ("node", "resource"))
STARTS = Component("starts of a resource", ("node", "site", "resource"))
LINKS = Component("links between the nodes", ())  # one component, because a fault can span all networks
DISK = Component("quorum disk", ())
SHARE = Component("witness share", ())

TARGETS = ("resource", "storage", "network")
"""The kinds of component that can be unavailable. The fault names exactly one of them."""
TARGET = Component("resource, storage or network", ("node", "site", *TARGETS))


class Impact(Flag):
    """The effects of a fault on which the search's reductions depend."""

    NONE = 0
    ENDS_PROCESS = auto()  # a process dies, hangs or cannot start on a node that keeps running
    CHANGES_MEMBERS = auto()  # a node leaves or joins, so that votes are counted
    HALTS_NODE = auto()  # the whole machine stops answering; in a site, so does the witness
    CUTS_POWER = auto()  # a node loses its unflushed data
    SPLITS_NODES = auto()  # running nodes compete for the witness
    TAKES_WITNESS = auto()


_MEMBERS = Impact.CHANGES_MEMBERS
_HALT = _MEMBERS | Impact.HALTS_NODE
_POWER = _HALT | Impact.CUTS_POWER
_SPLIT = _MEMBERS | Impact.SPLITS_NODES
_WITNESS = _MEMBERS | Impact.TAKES_WITNESS


class FaultSpec(Frozen):
    """The declaration of a kind of fault or recovery.

    `parameters`: its keys in a scenario, with `?` after an optional one. A fault that takes `for` is lasting.
    `repair`: the recovery that ends it. `live`: real processes and folders can have it.
    `phrase`: its wording in `judge.outages.parts` if it can stop a node or a save; otherwise empty.
    """

    component: Component
    parameters: str
    impact: Impact
    repair: FaultKind | None
    phrase: str
    live: bool

    @property
    def required(self) -> tuple[str, ...]:
        return tuple(name for name in self.parameters.split() if not name.endswith("?"))

    @property
    def allowed(self) -> list[str]:
        return self.parameters.replace("?", "").split()


FAULT_SPECS: dict[str, FaultSpec] = {
    FaultKind.CRASH: FaultSpec(
        NODE, "node for? manual_failover?", _POWER, FaultKind.BOOT, "{nodes} crashed{at}", live=True
    ),
    FaultKind.DISK_LOSS: FaultSpec(NODE, "node", _POWER, FaultKind.BOOT, "{nodes} had a disk failure{at}", live=True),
    FaultKind.BOOT: FaultSpec(NODE, "node", _MEMBERS, None, "", live=True),
    FaultKind.STOP_SERVICE: FaultSpec(
        NODE, "node for?", _MEMBERS, FaultKind.START_SERVICE, "the Cluster service on {nodes} was killed{at}", live=True
    ),
    FaultKind.START_SERVICE: FaultSpec(NODE, "node", _MEMBERS, None, "", live=True),
    FaultKind.FREEZE: FaultSpec(NODE, "node for?", _HALT, FaultKind.THAW, "{nodes} froze{at}", live=False),
    FaultKind.THAW: FaultSpec(NODE, "node", _MEMBERS, None, "", live=True),
    FaultKind.PARTITION: FaultSpec(
        LINKS, "between for? network? one_way?", _SPLIT, FaultKind.HEAL, "the network split{at}", live=True
    ),
    FaultKind.HEAL: FaultSpec(LINKS, "network?", _MEMBERS, None, "", live=True),
    FaultKind.NETWORK_LOSS: FaultSpec(
        LINKS, "share for? network?", _SPLIT, None, "the network began to lose heartbeats{at}", live=True
    ),
    FaultKind.NETWORK_DELAY: FaultSpec(LINKS, "by network?", _SPLIT, None, "heartbeats were delayed{at}", live=True),
    FaultKind.FAIL: FaultSpec(
        PROCESS, "resource traceback? resource_only? node? for?", Impact.ENDS_PROCESS, None, "", live=True
    ),
    FaultKind.HANG: FaultSpec(PROCESS, "resource node? for?", Impact.ENDS_PROCESS, None, "", live=True),
    FaultKind.IGNORE_RESERVATIONS: FaultSpec(DISK, "for?", _MEMBERS, FaultKind.QUORUM_ONLINE, "", live=False),
    FaultKind.QUORUM_OFFLINE: FaultSpec(
        DISK, "for?", _WITNESS, FaultKind.QUORUM_ONLINE, "the quorum disk went offline{at}", live=False
    ),
    FaultKind.QUORUM_WRITE_ERROR: FaultSpec(
        DISK, "for?", _WITNESS, FaultKind.QUORUM_ONLINE, "the quorum disk began to reject writes{at}", live=False
    ),
    FaultKind.QUORUM_SLOW: FaultSpec(DISK, "by for?", _WITNESS, FaultKind.QUORUM_ONLINE, "", live=False),
    FaultKind.QUORUM_ONLINE: FaultSpec(DISK, "", _WITNESS, None, "", live=False),
    FaultKind.QUORUM_DAMAGE: FaultSpec(DISK, "file", _WITNESS, None, "", live=True),
    FaultKind.SHARE_OFFLINE: FaultSpec(
        SHARE, "for?", _WITNESS, FaultKind.SHARE_ONLINE, "the witness went offline{at}", live=True
    ),
    FaultKind.SHARE_ONLINE: FaultSpec(SHARE, "", _WITNESS, None, "", live=True),
    FaultKind.OPEN_KEY: FaultSpec(KEY, "node key for?", Impact.NONE, FaultKind.CLOSE_KEY, "", live=True),
    FaultKind.CLOSE_KEY: FaultSpec(KEY, "node key", Impact.NONE, None, "", live=True),
    FaultKind.UNAVAILABLE: FaultSpec(
        TARGET, "resource? storage? network? node? for?", Impact.ENDS_PROCESS | _SPLIT | _WITNESS, None, "", live=False
    ),
    FaultKind.UNPLUG: FaultSpec(
        CABLES, "node for?", Impact.ENDS_PROCESS | _SPLIT | _WITNESS, None, "{nodes} lost all networks{at}", live=False
    ),
    FaultKind.BLOCK_START: FaultSpec(STARTS, "resource node? for?", Impact.ENDS_PROCESS, None, "", live=False),
}

BLOCKING = (FaultKind.UNAVAILABLE, FaultKind.UNPLUG)
"""The faults that make components unavailable, and so keep resources from running."""

CUTTING = (FaultKind.PARTITION, *BLOCKING)
"""The faults that can cut a running node off from other nodes or from the witness."""


_PARAMETER_PHRASES = {
    "owner_of": "(owner of {})",
    "site": "(site {})",
    "including": "(with {})",
    "resource": "{}",
    "between": "{}",
}

_RECOVERIES: dict[str, str] = {
    FaultKind.BOOT: "the node boots",
    FaultKind.START_SERVICE: "the Cluster service starts",
    FaultKind.THAW: "the node resumes",
    FaultKind.HEAL: "the links are repaired",
    FaultKind.QUORUM_ONLINE: "the quorum disk works again",
    FaultKind.SHARE_ONLINE: "the witness is back",
    FaultKind.CLOSE_KEY: "the program closes its handle",
}


def describe_fault(kind: str, parameters: Mapping[str, str]) -> str:
    """A fault or recovery in a timeline, such as `fault: crash for 5 min` or `the node boots`."""
    has_ended = "ended" in parameters
    details = [
        _PARAMETER_PHRASES.get(name, name + " {}").format(_spell_time(value) if name in ("for", "by") else value)
        for name, value in parameters.items()
        if not has_ended or name not in ("ended", "for")
    ]
    if kind in _RECOVERIES:
        return ": ".join([_RECOVERIES[kind], *details])
    # A cloud witness has the faults of a share, so these get the name that fits both.
    word = next((alias for alias, (_, of_share) in WITNESS_FAULTS.items() if of_share == kind), kind)
    return " ".join(["fault ends:" if has_ended else "fault:", word, *details])


def _spell_time(stored: str) -> str:
    """Read a stored format: the history has `1min30s500ms` for `1 min 30.5 s`."""
    decimal = re.sub(r"(\d+)s(\d+)ms", lambda time: f"{int(time[1]) + int(time[2]) / 1000:g}s", stored)
    return " ".join(re.findall(r"[\d.-]+|[a-z]+", decimal))


def kinds_with(impact: Impact) -> tuple[str, ...]:
    """Return the kinds that can have any part of the impact."""
    return tuple(kind for kind, spec in FAULT_SPECS.items() if spec.impact & impact)


def kinds_of(*components: Component) -> tuple[str, ...]:
    """Return the faults and recoveries of these components."""
    return tuple(kind for kind, spec in FAULT_SPECS.items() if spec.component in components)
