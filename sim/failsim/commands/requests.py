"""Requests: parsed commands as plain data, independent of the tool and the Windows version.

`reg.exe`, `cluster.exe`, `net` and the cmdlets have different syntax for the same requests. `failsim.commands.parse`
builds them and the simulator executes them. A command that no cluster state could satisfy (an unknown resource, data
out of range) never becomes a request; it is a scenario error with a position.

Units: `wait` is in microseconds; None: return when the request is accepted; `FOREVER`: wait without limit.
"""

from enum import StrEnum

from failsim.cluster.reconfiguration import AnyChange
from failsim.cluster.records import Mode
from failsim.history.names import NodeNames, ResourceNames
from failsim.json_types import Frozen
from failsim.registry import KeyPath, KeyTree, Value
from failsim.registry.reg_text import RegFile

FOREVER = 2**62
"""A wait without limit (`/wait` without a number; the default of cmdlets): microseconds beyond any run."""


STATE_WAIT = 10_000_000
"""The default wait of `cluster.exe` for `/online` and `/offline` (fact 182), also used for groups."""


QUORUM = "Q:\\MSCS"
"""The checkpoint folder on the quorum disk (assumed: the conventional drive letter)."""


CANCELLED = "The operation was cancelled."
"""reg's output when its prompt is not confirmed. The exit code is then 0 (Wine's tests of reg.exe)."""

UNANSWERED = "the command asks for confirmation and gets no answer; add /f to skip the prompt"


class Shell(StrEnum):
    """The tool that was called, which determines the output text and the exit code."""

    REG = "reg"
    CLUSTER = "cluster"
    POWERSHELL = "powershell"
    NET = "net"
    SC = "sc"


class _Tagged(Frozen, tag=True):
    """The base of the requests. msgspec tags each with the name of its class."""


class Target(Frozen):
    r"""A key as addressed: HKLM-relative and physical (views and links resolved), on `node` if `\\NODE\` was typed."""

    key: KeyPath
    node: str | None = None


# --- the registry -------------------------------------------------------------------------------------------


class CreateKey(_Tagged):
    """`reg add KEY`, `New-Item`. `may_exist` False: fails if the key exists (New-Item without -Force).

    `parents` False: the parent must exist (New-Item without -Force). `default`: its default value (-Value).
    `opens`: an existing key is left unchanged, even in PowerShell (.NET's CreateSubKey).
    """

    target: Target
    may_exist: bool = True
    parents: bool = True
    default: Value | None = None
    opens: bool = False


class SetValue(_Tagged):
    """`reg add /v`, `Set-ItemProperty`, `New-ItemProperty`; "" is the default value.

    `creates_key` False: the key must exist. `may_exist` False: the value must not (New-ItemProperty without -Force).
    `keeps_type`: an existing value keeps its type if the data fits it (Set-ItemProperty without -Type).
    `confirmed` False: reg's prompt to overwrite an existing value is not confirmed.
    `is_declared`: it stands for whatever a program that the user has declared writes in this key.
    """

    target: Target
    name: str
    value: Value
    creates_key: bool = True
    may_exist: bool = True
    keeps_type: bool = False
    confirmed: bool = True
    is_declared: bool = False


class DeleteValue(_Tagged):
    """`reg delete /v`, `/ve`, `Remove-ItemProperty`."""

    target: Target
    name: str


class DeleteValues(_Tagged):
    """`reg delete /va`, `Clear-Item`: all values of the key, its subkeys stay."""

    target: Target


class DeleteKey(_Tagged):
    """`reg delete KEY`, `Remove-Item`. `recurse` False: fails where the key has subkeys."""

    target: Target
    recurse: bool = True


class ImportFile(_Tagged):
    r"""`reg import FILE`, `regedit /s FILE`. `view` 32: under Wow6432Node, as for a 32-bit program (`/reg:32`).

    `content` is None for a file that the run creates: an export, or a policy's undo file. Undo files are on the quorum
    disk, at `Q:\MSCS\RESOURCE\0000000N-undo-K.reg`, where RESOURCE is a name or GUID.
    """

    file: str
    content: RegFile | None
    view: int = 64


class ExportKey(_Tagged):
    """`reg export KEY FILE`: writes a simulated file, never one on the real disk."""

    target: Target
    file: str
    overwrite: bool


class SaveKey(_Tagged):
    """`reg save KEY FILE`: writes the key's tree, without volatile keys, to a simulated file."""

    target: Target
    file: str
    overwrite: bool


class RestoreKey(_Tagged):
    """`reg restore KEY FILE`: RegRestoreKey, which triggers no change notification (fact 103).

    `content` is None if an earlier step of the run writes the file.
    """

    target: Target
    file: str
    content: KeyTree | None


class CopyKey(_Tagged):
    """`reg copy K1 K2 [/s]`."""

    source: Target
    target: Target
    recurse: bool


class Show(StrEnum):
    """The output mode of `reg compare` (TechNet cc742038)."""

    ALL = "/oa"
    DIFFERENCES = "/od"
    MATCHES = "/os"
    NOTHING = "/on"


class CompareKeys(_Tagged):
    """`reg compare K1 K2`: exit code 0 if identical, 2 if different. `name` None: all values."""

    left: Target
    right: Target
    name: str | None
    recurse: bool
    show: Show = Show.DIFFERENCES


class Search(Frozen):
    """A `reg query /f` search: in key names (`/k`), value names (`/v`), data (`/d`), or all three.

    `types`: only values of these types (`/t`). `*` and `?` in the text are wildcards (fact 110).
    """

    text: str = "*"
    keys: bool = True
    names: bool = True
    data: bool = True
    types: tuple[int, ...] = ()
    exact: bool = False
    case: bool = False


class Listing(StrEnum):
    """The scope of a query's output."""

    KEY = "key"  # the key with its values, and the names of the keys below (reg query; with recurse: all of them)
    VALUES = "values"  # the key with its values (Get-ItemProperty, Get-Item)
    CHILDREN = "children"  # the keys below with their values (Get-ChildItem)
    DATA = "data"  # one value's data alone (Get-ItemPropertyValue)
    NONE = "none"  # no output, only an error if the key is missing


class QueryKey(_Tagged):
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


class CopyValue(_Tagged):
    """`Copy-ItemProperty`, `Move-ItemProperty`, `Rename-ItemProperty`. `moves`: the source is deleted."""

    source: Target
    name: str
    target: Target
    new_name: str
    moves: bool = False


class ClearValue(_Tagged):
    """`Clear-ItemProperty`: the value stays, its data is empty: no text, no bytes, 0."""

    target: Target
    name: str


class CopyItem(_Tagged):
    """`Copy-Item`, `Move-Item`, `Rename-Item`: copies into the target if it exists, otherwise creates it.

    `recurse`: include subkeys. `moves`: the source is deleted. `renames`: the target must not exist.
    """

    source: Target
    target: Target
    recurse: bool = False
    moves: bool = False
    renames: bool = False


class Nothing(_Tagged):
    """A no-op that prints `output`: help, writing a log, or an unconfirmed prompt."""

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


class OnResource(_Tagged):
    """A resource command such as `cluster resource R /online` or `Start-ClusterResource`.

    `resource` None (listing verbs only): all resources. `name`: one property, or a checkpoint pattern.
    """

    verb: ResourceVerb
    resource: str | None
    wait: int | None = None
    name: str | None = None


class AddCheckpoints(_Tagged):
    r"""`cluster resource R /addcheckpoints:KEY[,KEY]`, `Add-ClusterCheckpoint`: keys as typed, HKLM-relative.

    `text` keeps each key as it was typed, since a leading backslash makes the call fail (fact 15).
    """

    resource: str
    text: tuple[str, ...]


class RemoveCheckpoints(_Tagged):
    """`cluster resource R /removecheckpoints:KEY`, `Remove-ClusterCheckpoint`. `text` empty: all of them."""

    resource: str
    text: tuple[str, ...]


class SetParameters(_Tagged):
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
    SUSPEND = "pause"  # data movement for the database `name`, on the replica `node`
    RESUME = "resume"


PLANNED_FAILOVER, ALLOW_DATA_LOSS = "Failover", "AllowDataLoss"
"""The `name` of a move that SQL Server makes: a planned or a forced failover of an availability group."""


class MigrationType(StrEnum):
    """The values of `Move-ClusterVirtualMachineRole -MigrationType`. All but Live stop the machine (fact 243)."""

    LIVE = "Live"
    QUICK = "Quick"
    SHUTDOWN = "Shutdown"
    SHUTDOWN_FORCE = "ShutdownForce"
    TURN_OFF = "TurnOff"


class OnGroup(_Tagged):
    """A group command such as `cluster group G /moveto:NODE`. `name`: one property.

    With MOVE, `node` None means the best other node. With STATUS, `node` selects the groups that it owns.
    `migration`: the move is that of `Move-ClusterVirtualMachineRole`.
    """

    verb: GroupVerb
    group: str | None
    node: str | None = None
    wait: int | None = None
    name: str | None = None
    migration: MigrationType | None = None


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
    """Whether drained groups return when their node is resumed: never, at once, or by each group's policy."""

    NO = "NoFailback"
    IMMEDIATE = "Immediate"
    POLICY = "Policy"


class OnNode(_Tagged):
    """`cluster node N /pause`, `Suspend-ClusterNode`; START and STOP: the Cluster service, `net start|stop clussvc`.

    `node` None: the local node (with STATUS: all nodes). `columns`: the properties to show, if not the default.
    DRAIN (`Suspend-ClusterNode -Drain`) pauses the node and moves its groups, to the node `to` if given.
    `failback` (`Resume-ClusterNode -Failback`): whether drained groups return.
    `clears_quarantine` (`Start-ClusterNode -ClearQuarantine`): the node may rejoin, however often it has failed.
    `mode` (`-ForceQuorum`, `-PreventQuorum`): how the service starts.
    `is_direct` (`Stop-Service`, `net stop`): it goes to the Service Control Manager, which does not check the quorum.
    `is_forced` (`-ForceDrain`): a group that no other node can run is stopped and moved anyway.
    `starts_all` (`Start-Cluster`): an evicted node is skipped. `awaits_all`: it waits for all nodes that are starting.
    `stops_all` (`Stop-Cluster`): the members that the node reaches stop with it, and no group moves.
    """

    verb: NodeVerb
    node: str | None
    wait: int | None = FOREVER
    columns: tuple[str, ...] = ()
    to: str | None = None
    failback: Failback = Failback.NO
    clears_quarantine: bool = False
    mode: Mode = Mode.NORMAL
    is_direct: bool = False
    is_forced: bool = False
    awaits_all: bool = False
    stops_all: bool = False
    starts_all: bool = False


class ClusterVerb(StrEnum):
    VERSION = "version"
    LIST = "list"
    QUORUM = "quorum"


class OnCluster(_Tagged):
    """`cluster /version`, `cluster /list`, `Get-ClusterQuorum`: nothing changes."""

    verb: ClusterVerb


class ReadEventLog(_Tagged):
    """`Get-EventLog System` on these nodes, or on the local node if there are none.

    `newest`: the maximum entries per node. `by_time`: merge all nodes' entries by timestamp, oldest first.
    """

    nodes: NodeNames = ()
    newest: int | None = None
    by_time: bool = False


class ReadProperty(_Tagged):
    """`(Get-ClusterNode N).DynamicWeight`, `(Get-Cluster).DynamicQuorum`: one property; `node` None: the cluster's."""

    node: str | None
    name: str


class Reconfigure(_Tagged):
    """A change of the cluster's setup: owners, dependencies, `/create`, `/delete`, `node /evict`."""

    change: AnyChange


class ServiceVerb(StrEnum):
    START = "start"
    STOP = "stop"
    RESTART = "restart"
    STATUS = "status"


class OnService(_Tagged):
    r"""`net start|stop SERVICE`, `Restart-Service`: acts on the service directly, bypassing the cluster (fact 140).

    `node` None: the local node. `sc \\NODE2 stop SERVICE` names another.
    `dependents`: the resources whose services depend on it. While one runs, a stop fails unless `force` stops it too.
    """

    resource: str
    verb: ServiceVerb
    node: str | None = None
    dependents: ResourceNames = ()
    force: bool = False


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
"""A request that reads or writes a node's registry."""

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


class Shutdown(Frozen):
    """A machine shutdown after `delay`. `waits`: the command blocks until the shutdown or restart completes."""

    restarts: bool
    delay: int = 0
    waits: bool = False
    is_scheduled: bool = False
    """The target has already accepted it, so it no longer needs its caller."""
    powers_on: bool = False
    """A person switches on the computer, which is off."""
    is_slowest: bool = False
    """The script continues meanwhile, so a range of boot times gives its maximum."""

    @property
    def awaits_return(self) -> bool:
        return self.restarts and self.waits


class Command(Frozen):
    """A parsed line: its original text, the tool that it calls, and its request.

    `cluster`: the cluster that it names, if any. `shutdown`: it stops a node by shutting its machine down.
    `is_call`: it is a Win32 call by Python code, which sees only the keys and values that are listed.
    """

    text: str
    shell: Shell
    request: Request
    cluster: str = ""
    shutdown: Shutdown | None = None
    is_call: bool = False
