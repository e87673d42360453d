"""Clues about a cluster: what a procedure's text, and a run of it on a provisional cluster, say about the real one."""

from collections.abc import Iterable, Iterator, Sequence
from enum import Enum, auto
from fnmatch import fnmatchcase
from typing import NamedTuple

from failsim.cluster.reconfiguration import CreateGroup, CreateResource
from failsim.commands import requests as rq
from failsim.commands.arguments import CORE_OBJECTS, LOCALHOST_NAMES, ClusterNames
from failsim.commands.lookups import Lookup
from failsim.registry import KeyPath, RegDeleteKey, Type, in_view, physical
from failsim.sql_server.instance import DEFAULT_INSTANCE, INSTANCE_ID, INSTANCE_NAMES, PRODUCT_KEY, split_server_name
from failsim.syntax import lazy_re as re


class Kind(Enum):
    """A kind of clue. The comments name the fields of `Clue` that each kind uses; the others keep their defaults."""

    # `name`: a computer
    NODE = auto()
    COMPUTER = auto()  # a node or a network name
    PORT_TESTED = auto()  # a host that may be the network name of an instance
    OWNER = auto()
    PASSIVE = auto()
    RUNS_ON = auto()
    FIRST_EDIT = auto()  # the node of the first registry change; empty: the script's own

    # `name`: a cluster object, its type, or a service
    GROUP = auto()
    RESOURCE = auto()
    RESOURCE_TYPE = auto()
    SERVICE = auto()
    CREATED = auto()  # a group or resource that the procedure creates
    STOPPED = auto()  # a group or resource that it takes offline

    # No fields
    SQL_MENTIONED = auto()
    SQL_USED = auto()

    # `name`: a part of SQL Server
    INSTANCE = auto()  # `PROD`
    INSTANCE_ID = auto()  # `MSSQL15.PROD`
    WRITTEN_ID = auto()  # the id of an instance whose registry it changes
    SQL_VERSION = auto()  # the major version
    SQL_HOST = auto()  # also `detail`: the instance, if known
    AVAILABILITY_GROUP = auto()  # the name is empty if the procedure gives none
    LISTENER = auto()

    # `key`
    WRITTEN = auto()
    EXISTS = auto()  # for a value in the key, also `detail`: its name, and `number`: it is a REG_DWORD
    ABSENT = auto()
    CHECKPOINT = auto()  # one that exists before the procedure; also `detail`: the resource
    NEW_CHECKPOINT = auto()  # one that the procedure adds; also `detail`: the resource


class Clue(NamedTuple):
    """One fact about the real cluster. `Kind` says which fields it uses."""

    kind: Kind
    name: str = ""
    key: KeyPath = KeyPath(())
    detail: str | None = None
    number: bool = False


class IssuedRequest(NamedTuple):
    """A request of a run. `node` None: the script's own. `value`: the registry value that a cmdlet asked for."""

    request: rq.Request
    node: str | None
    value: str | None = None


_HOST = re.compile_nocase(r"(?!\d+\Z)[a-z0-9][\w-]{0,62}")
_INSTANCE = r"[a-z_][\w$#]{0,15}"
_SQL_OBJECT = re.compile_nocase(
    rf"SQL Server(?: Agent| CEIP)?(?: \((?P<in_parentheses>{_INSTANCE})\))?"
    rf"|(?:MSSQL|SQLAgent)\$(?P<after_dollar>{_INSTANCE})"
    r"|MSSQLSERVER|SQLSERVERAGENT|SQL (?:Network Name|IP Address \d) \((?P<host>[\w-]+)\)"
)
"""The names that SQL Server Setup gives to a role, a resource or a service: `SQL Server (PROD)`, `MSSQL$PROD`."""
_INCOMPLETE = re.compile(
    r".*(?:\(\s*\)|\$)|\W*"  # an empty value: `SQL Server ()`, `MSSQL$`, or no word at all
    r"|\$.*"  # `$name`
    r"|.*(?:[%!]\S|[^ -\ud7ff]).*",  # `%NAME%`, `!NAME!`, or a character that no real name has
    re.DOTALL,
)
"""A name with a variable that is not expanded, or whose value is empty or unknown."""

_SERVER_ARGUMENT = re.compile_nocase(r"(?:Sql|Server)Instance=(.+)")
_URN = re.compile_nocase(r"ManagedComputer\[@Name='([^']+)'")
_WMI_NAMESPACE = re.compile_nocase(r"ComputerManagement(\d\d)\b")

_OBJECTS = {"group": Kind.GROUP, "resource": Kind.RESOURCE, "service": Kind.SERVICE}
_HOSTS = {"node": Kind.NODE, "computer": Kind.COMPUTER, "port test": Kind.PORT_TESTED}
_MACHINE = r"_?(?:node|server|host|computer)(?:name)?"
_NODE_VARIABLES = {
    Kind.OWNER: re.compile(rf"\$(?:active|owner|primary){_MACHINE}"),
    Kind.PASSIVE: re.compile(rf"\$(?:passive|standby|secondary){_MACHINE}"),
}


def host_clues(kind: Kind, name: str, detail: str | None = None) -> Iterator[Clue]:
    """Yield the clue, without the domain, if the name can be that of another computer."""
    host = name.strip().lstrip("\\").partition(".")[0]
    if _HOST.fullmatch(host) and host.lower() not in LOCALHOST_NAMES:
        yield Clue(kind, host, detail=detail)


def server_clues(server: str) -> Iterator[Clue]:
    r"""Yield the clues in a name of the form `HOST\INSTANCE`."""
    host, instance = split_server_name(server)
    if not _INCOMPLETE.fullmatch(server) and re.fullmatch_nocase(f"(?:{_INSTANCE})?", instance):
        yield from host_clues(Kind.SQL_HOST, host, instance or None)
        yield from instance_clues(instance)


def instance_clues(name: str) -> Iterator[Clue]:
    """Yield the clues in an instance's name or id."""
    if instance_id := INSTANCE_ID.fullmatch(name):
        major_version, instance = instance_id.groups()
        if major_version and re.fullmatch_nocase(_INSTANCE, instance):
            yield Clue(Kind.INSTANCE_ID, name)
    elif re.fullmatch_nocase(_INSTANCE, name):
        yield Clue(Kind.INSTANCE, name)


def object_clues(kind: Kind, name: str) -> Iterator[Clue]:
    """Yield the clues in the name of a group, a resource or a service."""
    sql = _SQL_OBJECT.fullmatch(name)
    if sql and sql["host"]:
        yield Clue(Kind.SQL_HOST, sql["host"])
    elif sql and (kind is not Kind.GROUP or sql["in_parentheses"]):
        yield Clue(Kind.INSTANCE, sql["in_parentheses"] or sql["after_dollar"] or DEFAULT_INSTANCE)
        if kind is Kind.GROUP or (kind is Kind.RESOURCE and "ceip" in name.lower()):
            yield Clue(kind, name)
    elif not _INCOMPLETE.fullmatch(name) and name.lower() not in CORE_OBJECTS:
        yield Clue(kind, name)


def name_clues(lookups: Iterable[Lookup], names: ClusterNames) -> Iterator[Clue]:
    """Yield the clues in the names that a run used. `names`: those of the provisional cluster."""
    # `used_as` is a word such as `group` or `node`, or else the variable that contained the name, such as `$listener`.
    known = {"group": names.groups, "resource": names.resources, "service": ()}
    for used_as, name in lookups:
        if used_as in _OBJECTS:
            if _SQL_OBJECT.fullmatch(name):
                yield Clue(Kind.SQL_USED)
            if not any(_matches(existing.lower(), name.lower()) for existing in known[used_as]):
                yield from object_clues(_OBJECTS[used_as], name.strip("* ") if used_as != "service" else name)
        elif used_as in _HOSTS:
            yield from host_clues(_HOSTS[used_as], name)
        elif used_as in ("server", "instance"):
            yield Clue(Kind.SQL_USED)
            yield from server_clues(name) if used_as == "server" else instance_clues(name)
        elif used_as == "argument":
            yield from _argument_clues(name)
        elif used_as == "availability group":
            yield Clue(Kind.AVAILABILITY_GROUP, name)
        elif re.fullmatch(r"\$\w*listener(?:name)?", used_as):
            yield from host_clues(Kind.LISTENER, split_server_name(name)[0])
        else:  # a variable such as `$activeNode`
            for kind, pattern in _NODE_VARIABLES.items():
                if pattern.fullmatch(used_as):
                    yield from host_clues(kind, name)


def _argument_clues(argument: str) -> Iterator[Clue]:
    """Yield the clues about SQL Server in an argument of the form `Name=value`."""
    for major_version in _WMI_NAMESPACE.findall(argument):
        yield Clue(Kind.SQL_VERSION, major_version)
    for host in _URN.findall(argument):
        yield from host_clues(Kind.RUNS_ON, host)
    if group := re.fullmatch_nocase(r"AvailabilityGroup=(\w[\w -]*)", argument):
        yield Clue(Kind.AVAILABILITY_GROUP, group[1])
    if servers := _SERVER_ARGUMENT.fullmatch(argument):
        yield Clue(Kind.SQL_USED)
        for server in servers[1].split():
            yield from server_clues(server)


def _matches(name: str, pattern: str) -> bool:
    return name == pattern or fnmatchcase(name, pattern)


def variable_clues(lookups: Iterable[Lookup]) -> Iterator[Clue]:
    """Yield the instances that variables such as `$Instance` may name, for a script that uses them only as an index."""
    for variable, text in lookups:
        if re.fullmatch(r"\$\w*inst(?:ance)?_?(?:name|id)?", variable):
            yield from server_clues(text) if "\\" in text else instance_clues(text)


def request_clues(issued: Sequence[IssuedRequest]) -> Iterator[Clue]:
    """Yield the clues in the requests of a run, other than the registry keys that they need."""
    moved = False
    for request, node, value in issued:
        for key in written_keys(request):
            yield Clue(Kind.WRITTEN, key=key)
            remote = getattr(getattr(request, "target", None), "node", None)  # as in `reg add \\NODE2\HKLM\...`
            yield Clue(Kind.FIRST_EDIT, remote or node or "")
            yield from (Clue(Kind.WRITTEN_ID, clue.name) for clue in _key_clues(key) if clue.kind is Kind.INSTANCE_ID)
        for key in (*written_keys(request), *_read_keys(request)):
            yield from _key_clues(key)

        match request:
            case rq.QueryKey(target=target) if target.key == INSTANCE_NAMES:
                yield from instance_clues(request.name or value or "")
            case rq.OnGroup(verb=rq.GroupVerb.MOVE, node=to) | rq.OnNode(verb=rq.NodeVerb.DRAIN, to=to) if not moved:
                moved = True  # only the first destination counts as passive: a later move may lead back
                yield from host_clues(Kind.PASSIVE, to or "")
            case (
                rq.OnGroup(verb=rq.GroupVerb.OFFLINE, group=str(name))
                | rq.OnResource(verb=rq.ResourceVerb.OFFLINE, resource=str(name))
                | rq.OnService(verb=rq.ServiceVerb.STOP, resource=name)
            ):
                yield Clue(Kind.STOPPED, name)
            case rq.Reconfigure(change=CreateGroup(group=name) | CreateResource(resource=name)):
                yield Clue(Kind.CREATED, name)
            case rq.AddCheckpoints() | rq.RemoveCheckpoints():
                kind = Kind.NEW_CHECKPOINT if isinstance(request, rq.AddCheckpoints) else Kind.CHECKPOINT
                for text in request.text:
                    if all(text.split("\\")) and not text.upper().startswith(("HKLM", "HKEY_")):
                        key = physical(KeyPath.parse(text))
                        yield Clue(kind, key=key, detail=request.resource)
                        yield from _key_clues(key)


def _key_clues(key: KeyPath) -> Iterator[Clue]:
    if PRODUCT_KEY.covers(key):
        yield Clue(Kind.SQL_USED)
        for name in filter(INSTANCE_ID.fullmatch, key.below(PRODUCT_KEY)[:1]):
            yield from instance_clues(name)
    # The key of a service, such as `SYSTEM\CurrentControlSet\Services\MSSQL$PROD`
    elif key.folded[:3] == ("SYSTEM", "CONTROLSET001", "SERVICES") and _SQL_OBJECT.fullmatch("".join(key.names[3:4])):
        yield from object_clues(Kind.SERVICE, key.names[3])


def written_keys(request: rq.Request) -> list[KeyPath]:
    """Return the registry keys that a request changes."""
    if isinstance(request, rq.ImportFile):
        entries = () if request.content is None else in_view(request.content, request.view).entries
        return [entry.key for entry in entries if isinstance(entry, RegDeleteKey) or hasattr(entry, "name")]
    target = getattr(request, "target", None)
    return [] if target is None or _read_keys(request) else [target.key]


def _read_keys(request: rq.Request) -> list[KeyPath]:
    return [request.target.key] if isinstance(request, rq.QueryKey | rq.ExportKey | rq.SaveKey) else []


def registry_clues(issued: Sequence[IssuedRequest], *, reads: bool) -> Iterator[Clue]:
    """Yield the keys and values without which a command fails. `reads`: instead, those that are only queried.

    `reg delete KEY /v Old` shows that the value exists, unless an earlier command of the procedure has created it.
    """
    # What the procedure has created so far: a key with None, or with the name of a value in lowercase.
    made: list[tuple[KeyPath, str | None]] = []
    # The data that it writes shows the type of a value.
    sets = (request for request, _, _ in issued if isinstance(request, rq.SetValue))
    types = {(request.target.key, request.name.lower()): request.value.type for request in sets}

    for request, _, value in issued:
        needed = _queried(request, value) if reads else _needed(request)
        if needed is not None:
            key, name = needed
            # Creating a subkey, or a value, counts as creating the key.
            is_made = any(key.covers(other) for other, _ in made) if name is None else (key, name.lower()) in made
            if not is_made:
                is_number = types.get((key, (name or "").lower())) == Type.DWORD
                yield Clue(Kind.EXISTS, key=key, detail=name, number=is_number)

        if isinstance(request, rq.CreateKey | rq.CopyKey | rq.CopyItem | rq.ImportFile):
            made += [(key, None) for key in written_keys(request)]
        elif isinstance(request, rq.SetValue):
            made.append((request.target.key, request.name.lower()))
        elif isinstance(request, rq.CopyValue):
            made.append((request.target.key, request.new_name.lower()))


def _queried(request: rq.Request, value: str | None) -> tuple[KeyPath, str | None] | None:
    if not isinstance(request, rq.QueryKey):
        return None
    name = value if request.name is None else request.name
    return request.target.key, None if name is None or "*" in name else name


def _needed(request: rq.Request) -> tuple[KeyPath, str | None] | None:
    """The key, and any value of it, that must exist for a request to succeed; None if it needs nothing."""
    match request:
        case (
            rq.SetValue(creates_key=False)
            | rq.DeleteValues()
            | rq.DeleteKey()
            | rq.RestoreKey()
            | rq.ExportKey()
            | rq.SaveKey()
        ):
            return request.target.key, None
        case rq.CreateKey(parents=False) if len(request.target.key):
            return request.target.key.parent, None
        case rq.DeleteValue() | rq.ClearValue():
            return request.target.key, request.name
        case rq.CopyValue():
            return request.source.key, request.name
        case rq.CopyKey() | rq.CopyItem():
            return request.source.key, None
    return None
