"""What a typed command asks for: the commands of both generations as plain data.

`reg.exe`, `cluster.exe`, the cmdlets and `net` are spelled differently and ask for the same things;
`failsim.commands.parse` reads the spellings, the world carries the requests out. A request that no state
of the cluster could satisfy (an unknown resource, data out of range) never becomes one: that is an error
of the scenario, with its place.

Units: `wait` is in microseconds; None: return when the request is accepted; `FOREVER`: wait without limit.
"""

from __future__ import annotations

from enum import StrEnum

import msgspec

from failsim.cluster.reconfiguration import AnyChange
from failsim.registry import KeyPath, KeyTree, Value
from failsim.registry.reg_text import RegFile

FOREVER = 2**62
"""A wait without limit (`/wait` without a number; the default of cmdlets): microseconds beyond any run."""


STATE_WAIT = 10_000_000
"""`cluster.exe` waits so long by itself at `/online` and `/offline` (fact 182); a group, too."""


QUORUM = "Q:\\MSCS"
"""The store's folder on the quorum disk, as people type it (assumed: the letter is the custom)."""


CANCELLED = "The operation was cancelled."
"""What reg says where its question is not answered with yes; its status is 0 then (Wine's tests of reg.exe)."""

UNANSWERED = "the command asks for confirmation and gets no answer; add /f to skip the prompt"
"""Why nothing has changed then."""


class Shell(StrEnum):
    """Which tool was typed: decides the words of its output and its exit status."""

    REG = "reg"
    CLUSTER = "cluster"
    POWERSHELL = "powershell"
    NET = "net"
    SC = "sc"


class Target(msgspec.Struct, frozen=True):
    r"""A key as addressed: HKLM-relative and physical (views and links resolved), on `node` if `\\NODE\` was typed."""

    key: KeyPath
    node: str | None = None


# --- the registry -------------------------------------------------------------------------------------------


class CreateKey(msgspec.Struct, frozen=True, tag=True):
    """`reg add KEY`, `New-Item`. `may_exist` False: fails where the key is there (New-Item without -Force).

    `parents` False: the parent must exist (New-Item without -Force). `default`: the default value it gets (-Value).
    `opens`: a key that is there stays as it is in PowerShell too (.NET's CreateSubKey).
    """

    target: Target
    may_exist: bool = True
    parents: bool = True
    default: Value | None = None
    opens: bool = False


class SetValue(msgspec.Struct, frozen=True, tag=True):
    """`reg add /v`, `Set-ItemProperty`, `New-ItemProperty`; "" is the default value.

    `creates_key` False: the key must exist. `may_exist` False: the value must not (New-ItemProperty without -Force).
    `keeps_type`: a value that is there keeps its type if the data fits it (Set-ItemProperty without -Type).
    `confirmed` False: reg asks whether to overwrite a value that is there, and nobody says yes.
    """

    target: Target
    name: str
    value: Value
    creates_key: bool = True
    may_exist: bool = True
    keeps_type: bool = False
    confirmed: bool = True


class DeleteValue(msgspec.Struct, frozen=True, tag=True):
    """`reg delete /v`, `/ve`, `Remove-ItemProperty`."""

    target: Target
    name: str


class DeleteValues(msgspec.Struct, frozen=True, tag=True):
    """`reg delete /va`, `Clear-Item`: all values of the key, its subkeys stay."""

    target: Target


class DeleteKey(msgspec.Struct, frozen=True, tag=True):
    """`reg delete KEY`, `Remove-Item`. `recurse` False: fails where the key has subkeys."""

    target: Target
    recurse: bool = True


class ImportFile(msgspec.Struct, frozen=True, tag=True):
    r"""`reg import FILE`, `regedit /s FILE`. `content` is None for a file of the run: from `reg export`, or an undo
    file of a policy. `view` 32: below Wow6432Node, as a 32-bit program has it (`/reg:32`).

    Undo files lie on the quorum disk: `Q:\MSCS\RESOURCE\0000000N-undo-K.reg`, RESOURCE a name or GUID.
    """

    file: str
    content: RegFile | None
    view: int = 64


class ExportKey(msgspec.Struct, frozen=True, tag=True):
    """`reg export KEY FILE`: into the run's own files, never onto the disk of whoever runs the scenario."""

    target: Target
    file: str
    overwrite: bool


class SaveKey(msgspec.Struct, frozen=True, tag=True):
    """`reg save KEY FILE`: the key's tree without volatile keys, into the run's own files."""

    target: Target
    file: str
    overwrite: bool


class RestoreKey(msgspec.Struct, frozen=True, tag=True):
    """`reg restore KEY FILE`: RegRestoreKey, which no watch sees (fact 103).

    `content` is None where an earlier step of the run writes the file.
    """

    target: Target
    file: str
    content: KeyTree | None


class CopyKey(msgspec.Struct, frozen=True, tag=True):
    """`reg copy K1 K2 [/s]`."""

    source: Target
    target: Target
    recurse: bool


class Show(StrEnum):
    """What `reg compare` prints of what it compared (TechNet cc742038)."""

    ALL = "/oa"
    DIFFERENCES = "/od"
    MATCHES = "/os"
    NOTHING = "/on"


class CompareKeys(msgspec.Struct, frozen=True, tag=True):
    """`reg compare K1 K2`: status 0 identical, 2 different. `name` None: all values."""

    left: Target
    right: Target
    name: str | None
    recurse: bool
    show: Show = Show.DIFFERENCES


class Search(msgspec.Struct, frozen=True):
    """What `reg query /f` looks for: text in names of keys (`/k`), of values (`/v`), in data (`/d`), or in all three.

    `types`: only in values of these (`/t`). `*` and `?` in the text are wildcards (fact 110).
    """

    text: str = "*"
    keys: bool = True
    names: bool = True
    data: bool = True
    types: tuple[int, ...] = ()
    exact: bool = False
    case: bool = False


class Listing(StrEnum):
    """What a query lists."""

    KEY = "key"  # the key with its values, and the names of the keys below (reg query; with recurse: all of them)
    VALUES = "values"  # the key with its values (Get-ItemProperty, Get-Item)
    CHILDREN = "children"  # the keys below with their values (Get-ChildItem)
    DATA = "data"  # one value's data alone (Get-ItemPropertyValue)


class QueryKey(msgspec.Struct, frozen=True, tag=True):
    """`reg query`, `Get-ItemProperty`, `Get-Item`, `Get-ChildItem`: changes nothing. `name` None: all values.

    `separator`: between the texts of a REG_MULTI_SZ (`/se`). `numbers`: types with their numbers (`/z`).
    """

    target: Target
    name: str | None = None
    recurse: bool = False
    listing: Listing = Listing.KEY
    search: Search | None = None
    separator: str = "\\0"
    numbers: bool = False
    shell: Shell = Shell.REG


class CopyValue(msgspec.Struct, frozen=True, tag=True):
    """`Copy-ItemProperty`, `Move-ItemProperty`, `Rename-ItemProperty`: `moves`: the first one goes.

    `new_name`: what it is called there.
    """

    source: Target
    name: str
    target: Target
    new_name: str
    moves: bool = False


class ClearValue(msgspec.Struct, frozen=True, tag=True):
    """`Clear-ItemProperty`: the value stays, its data is empty: no text, no bytes, 0."""

    target: Target
    name: str


class CopyItem(msgspec.Struct, frozen=True, tag=True):
    """`Copy-Item`, `Move-Item`, `Rename-Item`: into the target where that is there, else under its name.

    `recurse`: with the keys below. `moves`: the first one goes. `renames`: the target must not be there.
    """

    source: Target
    target: Target
    recurse: bool = False
    moves: bool = False
    renames: bool = False


class Nothing(msgspec.Struct, frozen=True, tag=True):
    """What changes nothing and says this: help, a log that is written, a question that nobody answers with yes."""

    output: str = ""


# --- the cluster --------------------------------------------------------------------------------------------


class ResourceVerb(StrEnum):
    ONLINE = "online"
    OFFLINE = "offline"
    FAIL = "fail"
    STATUS = "status"
    CHECKPOINTS = "checkpoints"
    CRYPTO = "crypto"
    PRIVATE = "private"
    COMMON = "common"
    OWNERS = "owners"
    DEPENDENCIES = "dependencies"


class OnResource(msgspec.Struct, frozen=True, tag=True):
    """`cluster resource R /online` and its like, `Start-ClusterResource`.

    `resource` None, with what only lists: all of them. `name`: the one property, or a pattern of checkpoints.
    """

    verb: ResourceVerb
    resource: str | None
    wait: int | None = None
    name: str | None = None


class AddCheckpoints(msgspec.Struct, frozen=True, tag=True):
    r"""`cluster resource R /addcheckpoints:KEY[,KEY]`, `Add-ClusterCheckpoint`: keys as typed, HKLM-relative.

    `text` keeps each key as it was typed, since a leading backslash makes the call fail (fact 15).
    """

    resource: str
    text: tuple[str, ...]


class RemoveCheckpoints(msgspec.Struct, frozen=True, tag=True):
    """`cluster resource R /removecheckpoints:KEY`, `Remove-ClusterCheckpoint`. `text` empty: all of them."""

    resource: str
    text: tuple[str, ...]


class SetParameters(msgspec.Struct, frozen=True, tag=True):
    """`cluster resource R /priv NAME=VALUE`, `/prop`, `Set-ClusterParameter`: a write below HKLM\\Cluster.

    `common` True: a common property (`/prop`), kept in the resource's own key; else private (`Parameters`).
    A value None: back to its default (`/usedefault`), or deleted.
    """

    resource: str
    values: tuple[tuple[str, Value | None], ...]
    common: bool = False


class GroupVerb(StrEnum):
    ONLINE = "online"
    OFFLINE = "offline"
    MOVE = "move"
    STATUS = "status"
    OWNERS = "owners"
    COMMON = "common"


class OnGroup(msgspec.Struct, frozen=True, tag=True):
    """`cluster group G /moveto:NODE` and its like. `node` None with MOVE: the best other node.

    With STATUS: of the groups that this node owns. `name`: the one property.
    """

    verb: GroupVerb
    group: str | None
    node: str | None = None
    wait: int | None = None
    name: str | None = None


class NodeVerb(StrEnum):
    PAUSE = "pause"
    DRAIN = "drain"
    RESUME = "resume"
    START = "start"
    STOP = "stop"
    STATUS = "status"
    COMMON = "common"
    INTERFACES = "interfaces"


class Failback(StrEnum):
    """Whether the groups that were drained from a node return when it is resumed: at once, or as each is set to."""

    NO = "NoFailback"
    IMMEDIATE = "Immediate"
    POLICY = "Policy"


class OnNode(msgspec.Struct, frozen=True, tag=True):
    """`cluster node N /pause`, `Suspend-ClusterNode`; START and STOP: the cluster service, `net start|stop clussvc`.

    `node` None: the node on which the command is typed (with STATUS: all nodes). `columns`: what is shown of each, if
    not the usual. DRAIN, `Suspend-ClusterNode -Drain`: paused, and its groups move, `to` a node if one is named.
    `failback`, `Resume-ClusterNode -Failback`: whether those that were drained return.
    `clears_quarantine`, `Start-ClusterNode -ClearQuarantine`: the node may join again, however often it has failed.
    """

    verb: NodeVerb
    node: str | None
    wait: int | None = FOREVER
    columns: tuple[str, ...] = ()
    to: str | None = None
    failback: Failback = Failback.NO
    clears_quarantine: bool = False


class ClusterVerb(StrEnum):
    VERSION = "version"
    LIST = "list"
    QUORUM = "quorum"


class OnCluster(msgspec.Struct, frozen=True, tag=True):
    """`cluster /version`, `cluster /list`, `Get-ClusterQuorum`: nothing changes."""

    verb: ClusterVerb


class ReadEventLog(msgspec.Struct, frozen=True, tag=True):
    """`Get-EventLog System`: what the logs of these nodes say; none: of the node on which it is typed.

    `newest`: so many entries of each. `by_time`: those of all nodes by their stamps, the oldest first.
    """

    nodes: tuple[str, ...] = ()
    newest: int | None = None
    by_time: bool = False


class ReadProperty(msgspec.Struct, frozen=True, tag=True):
    """`(Get-ClusterNode N).DynamicWeight`, `(Get-Cluster).DynamicQuorum`: one property; `node` None: the cluster's."""

    node: str | None
    name: str


class Reconfigure(msgspec.Struct, frozen=True, tag=True):
    """A change of the cluster's setup: owners, dependencies, `/create`, `/delete`, `node /evict`."""

    change: AnyChange


class ServiceVerb(StrEnum):
    START = "start"
    STOP = "stop"
    RESTART = "restart"
    STATUS = "status"


class OnService(msgspec.Struct, frozen=True, tag=True):
    r"""`net start|stop SERVICE`, `Restart-Service`: the service itself, behind the cluster's back (fact 140).

    `node` None: on the node on which it is typed; `sc \\NODE2 stop SERVICE` names another.
    """

    resource: str
    verb: ServiceVerb
    node: str | None = None


RegistryRequest = (
    CreateKey
    | SetValue
    | DeleteValue
    | DeleteValues
    | DeleteKey
    | ImportFile
    | ExportKey
    | SaveKey
    | RestoreKey
    | CopyKey
    | CompareKeys
    | QueryKey
    | CopyValue
    | ClearValue
    | CopyItem
    | Nothing
)
"""What reads or writes a node's registry."""

Request = (
    RegistryRequest
    | OnResource
    | AddCheckpoints
    | RemoveCheckpoints
    | SetParameters
    | OnGroup
    | OnNode
    | OnCluster
    | ReadProperty
    | OnService
    | ReadEventLog
    | Reconfigure
)


class Shutdown(msgspec.Struct, frozen=True):
    """How a machine shuts down: after `delay`. `waits`: the command returns only when that, or the restart, is over."""

    restarts: bool
    delay: int = 0
    waits: bool = False


class Command(msgspec.Struct, frozen=True):
    """One typed line: its text as typed, the tool it calls and what it asks for.

    `cluster`: the cluster that it names, if any. `shutdown`: it stops a node by shutting its machine down.
    """

    text: str
    shell: Shell
    request: Request
    cluster: str = ""
    shutdown: Shutdown | None = None
