"""Finds clues about the cluster in a procedure's text, for a check without a cluster file.

Most clues come from a run of the procedure (`infer_clues`). A run cannot show the names in a ticket's sentences, in a
comment or in a comparison, so the patterns here look for those. A wrong match only gives a wrong guess, and the
result says what was guessed.
"""

from collections.abc import Iterator
from fnmatch import fnmatchcase

from failsim.declarations.resource_types import ResourceType
from failsim.scripts.runbook.loading.infer_clues import (
    Clue,
    Kind,
    host_clues,
    instance_clues,
    object_clues,
    server_clues,
)
from failsim.syntax import lazy_re as re

# --- SQL Server ---

# "SQL Server", `sqlcmd`, `Set-DbaTcpPort`, `xp_regwrite`, or a file named `*.sql`
_MENTIONS_SQL = re.compile_nocase(r"mssql|sql ?server|sqlcmd|\b\w+-(?:Dba|Sql)\w|xp_\w*reg|\bSSMS\b|\.sql\b")

# "availability group", `Get-DbaAgReplica`, "each replica", "the AG listener"
_AVAILABILITY_GROUP = re.compile_nocase(
    r"availability[ _]?(?:group|replica)|-DbaAg(?!ent)|dm_hadr_|\b(?:primary|secondary|each|every|all|both) replicas?\b"
    r"|\$replicas\b|(?-i:\bAG\b)[ -](?:listener|replica|node)"
)

# "FCI", `Stop-ClusterGroup 'SQL Server (PROD)'`
_CLUSTERED_INSTANCE = re.compile(r"\bFCI\b|failover cluster instance|SQL Network Name|-Cluster\w+ [^\n|]*SQL Server \(")

# "availability group AG1", "AVAILABILITY GROUP [Sales AG]"
_GROUP_NAME = re.compile(
    r"(?i:availability ?group)s?(?: [\['\"]?|\\)(?!FAILOVER|FORCE_|SET\b)([A-Z][\w-]+)"
    r"|(?i:availability group) \[(\w[\w -]*)\]"
)

# The names that Setup gives to resources and services: `SQL Server Agent (PROD)`, `MSSQL$PROD`
_SQL_NAME = re.compile(r"SQL Server(?: Agent)? \(\w+\)|SQL Network Name \([\w-]+\)|(?:MSSQL|SQLAgent)\$\w+")

# `MSSQL15.PROD`, "Protocols for PROD", `ServerInstances['PROD']`, `InstanceName -eq 'PROD'`
_INSTANCE = re.compile_nocase(
    r"""\b(MSSQL\d+(?:_\d+)?\.\w+) | \bProtocols\ for\ (\w+)
      | (?: ServerInstances?\[(?:@Name=)? | InstanceName\s*(?:=|-eq)\s* ) ['"]+(\w+)['"]
      | Instance\ Names\\SQL\\?['"]?\s*\)\s*\.(?:GetValue\(['"])?(?!PS|Property|GetValue)(\w+)""",
    re.VERBOSE,
)

# A T-SQL script's test that it runs on the intended server: `@@SERVERNAME <> 'SQL01'`
_SERVER_CHECK = re.compile_nocase(
    r"(?:@@(?P<variable>SERVERNAME|SERVICENAME)|SERVERPROPERTY\s*\(\s*N?'(?P<property>ServerName|InstanceName)'\s*\))"
    r"(?:\s+AS\s+\w+(?:\(\w+\))?)?[\s)]*(?P<operator><>|!=|=|(?:NOT\s+)?IN\s*\()\s*N?'(?P<name>[\w\\$-]+)'"
)

# "the instance PROD"
_INSTANCE_IN_SENTENCE = re.compile(r"\b[Ii]nstance:? (?!SQL\b|ID\b)([A-Z][A-Z0-9_]+)\b(?!\\)")

# `SQLVNN\PROD`, but not a registry key or an account such as `NT\SYSTEM`
_SERVER_AND_INSTANCE = re.compile(r"(?<![\w\\:.%$-])(?!HK|NT\b)[A-Z][A-Z0-9-]+\\[A-Z][A-Z0-9_]+(?![\w\\])")

# --- nodes: each pattern comes with the kind of its clue, and its first group is the name ---

# A word that looks like a computer's name: `SQL02`, `node1`
_HOST = r"((?-i:[A-Z][A-Z0-9-]*(?:\d[A-Z]?|-[A-D])|[A-Z]{2,}-?NODE-?[A-Z]|[A-Za-z][a-z-]{2,}\d\d?))(?![\w\\-])"
_MACHINE = r"(?:\s+(?:cluster\s+)?(?:node|server|host|replica))"
_ROLE_WORDS = {Kind.OWNER: "(?:active|owner|owning|primary)", Kind.PASSIVE: "(?:passive|standby|secondary|inactive)"}

# "# Run this on SQL01", `$env:COMPUTERNAME -eq 'SQL01'`
_NODES_IN_SCRIPTS = (
    (Kind.RUNS_ON, rf"^\W*(?:rem\s+)?(?:\w+\s+){{0,2}}(?:run|executed?)\s+(?:\w+\s+){{0,3}}on:?\s+{_HOST}\W*$"),
    (Kind.NODE, r"""COMPUTERNAME%?["']?\s*(?:-i?eq|-i?ne|==|equ|neq)\s*["']([\w-]+)["']"""),
)

_NODES_IN_TICKETS = (
    *(
        (kind, pattern)
        for kind, word in _ROLE_WORDS.items()
        for pattern in (
            # "The active node is SQL01"
            rf"\b{word}{_MACHINE}?(?:\s+is|:|,)?\s+\(?(?:currently\s+)?{_HOST}",
            # "SQL02 (passive)", "SQL01 is the owner"
            rf"\b{_HOST}(?:\s+is|\s*\(|,)\s*(?:currently\s+)?(?:the\s+)?{word}\b(?!{_MACHINE}?:? +{_HOST})",
        )
    ),
    # "SQL01 owns"
    (Kind.OWNER, rf"\b{_HOST}\s+(?:currently\s+)?(?:owns|hosts)\b"),
    # "on SQL01", "log on to node SQL01"
    (Kind.NODE, rf"\b(?:(?:on|onto|nodes?|(?:log\s?(?:on|in)|connect|rdp|over|back)\s+to):?\s+)+{_HOST}"),
    # "move the role to SQL02"
    (Kind.NODE, rf"\b(?:move|fail)\w*\s[^.\n]{{0,60}}?\bto\s+{_HOST}"),
    # The second name in "on both SQL01 and SQL02"
    (Kind.NODE, rf"\b(?:on|nodes):?\s+(?:both\s+)?\S+\d(?:,|\s+and)\s+{_HOST}"),
    # "fail over to BIRCH": a name without a number
    (Kind.NODE, r"\b(?:move|fail)\w*\s[^.\n]{0,60}?\bto\s+((?-i:[A-Z][A-Z-]{2,}))\b"),
    # A remote session, and its prompt `[SQL02]: PS`
    (Kind.NODE, r"\bEnter-PSSession\s+(?:-ComputerName\s+)?(\w[\w.-]*)"),
    (Kind.NODE, r"^\W*\[([\w.-]+)\]:\s*PS\b"),
)

# --- roles and resources ---

_QUOTED = r"""["'`](?P<name>\w[\w ()-]{1,40})["'`]"""
_NOUN = r"(?P<noun>role|group|resource|service)\b(?!\s+account)"
_VERB = r"\b(?:take|bring|stop|start|restart|move|fail over|right-click(?: on)?|select)\s+(?:the\s+)?"
_NOT_A_NAME = "the|this|that|an?|each|its?|cluster|clustered|and|or|on|of|to|in|all|both|whole|same|stop|start|move"
_WORD = rf"(?!(?:{_NOT_A_NAME})\b)\w[\w-]+"
_OBJECT_NAMES = (
    rf"{_QUOTED}\s+{_NOUN}",  # the "Fax Queue" resource
    rf"\b{_NOUN}\s+{_QUOTED}",  # the role 'Ledger'
    rf"{_VERB}(?P<name>{_WORD}(?: {_WORD}){{0,2}}?) {_NOUN}",  # stop the Ledger role
    rf"{_VERB}{_QUOTED}\s+(?P<noun>)(?:off|on)line",  # take "Fax Queue" offline
)

# `$_.ResourceType -eq 'Generic Service'`; the groups are the operator and the type
_TYPE_TEST = re.compile_nocase(
    r"""Type(?:\.\w+(?:\(\))?)?[)"']*\s*(?:-[ic]?(eq|like|match)|=)\s*["']?((?<=["'])[\w *]+|[\w*]+)"""
)

# A block comment, or a comment on its own line, in PowerShell, T-SQL or a batch file
_COMMENTS = re.compile_nocase(r"<#.*?#>|/\*.*?\*/|^[ \t]*(?:#|--|::|@?rem\b)[^\n]*", re.DOTALL | re.MULTILINE)


def text_clues(text: str) -> Iterator[Clue]:
    """Yield the clues that hold for any procedure. `text` includes its file name and its arguments."""
    if _MENTIONS_SQL.search(text):
        yield Clue(Kind.SQL_MENTIONED)
    if _AVAILABILITY_GROUP.search(text) and not _CLUSTERED_INSTANCE.search(text):
        yield from (Clue(Kind.SQL_MENTIONED), Clue(Kind.AVAILABILITY_GROUP))
        yield from (Clue(Kind.AVAILABILITY_GROUP, name[1] or name[2]) for name in _GROUP_NAME.finditer(text))
        yield from _node_clues(((Kind.LISTENER, r"\blistener:? \(?((?-i:[A-Z][A-Z0-9-]+))\b"),), text)
    yield from _node_clues(_NODES_IN_SCRIPTS, text)
    if "resourcetype" in text.lower():
        yield from _type_clues(_COMMENTS.sub("", text))
    if _SERVER_CHECK.search(text):
        yield from _server_check_clues(_COMMENTS.sub("", text))


def _server_check_clues(text: str) -> Iterator[Clue]:
    """Yield the server that a script expects. A test for inequality comes first: `=` may name a server to avoid."""
    if check := min(_SERVER_CHECK.finditer(text), key=lambda check: check["operator"] == "=", default=None):
        is_server = (check["variable"] or check["property"]).lower() == "servername"
        yield from server_clues(check["name"]) if is_server else instance_clues(check["name"])


def _type_clues(text: str) -> Iterator[Clue]:
    """Yield the first resource type that matches each comparison. SQL Server's types come with an instance."""
    for operator, name in _TYPE_TEST.findall(text):
        pattern = f"*{name}*" if operator.lower() == "match" else name
        kind = next((known for known in ResourceType if fnmatchcase(known.lower(), pattern.lower())), None)
        if kind is not None and name.strip("*"):
            yield Clue(Kind.SQL_USED) if kind.startswith("SQL") else Clue(Kind.RESOURCE_TYPE, kind)


def literal_instance_clues(text: str) -> Iterator[Clue]:
    """Yield the instances that are named outside comments."""
    return _sql_clues(_COMMENTS.sub("", text))


def ticket_clues(text: str) -> Iterator[Clue]:
    """Yield the names in a ticket, whose sentences cannot be parsed without them."""
    yield from _node_clues(_NODES_IN_TICKETS, text)
    if _MENTIONS_SQL.search(text):
        yield from _sql_clues(text)
        yield from (clue for name in _INSTANCE_IN_SENTENCE.findall(text) for clue in instance_clues(name))
        for match in _SERVER_AND_INSTANCE.finditer(text):
            # Only the words before it tell a server's name from an account such as `CONTOSO\ANN`.
            if re.search_nocase(r"(?:connect\w* to|instance:?|on)\s+\Z", text[: match.start()][-20:]):
                yield from server_clues(match[0])

    # The names of SQL Server's own objects are dealt with above.
    rest = _SQL_NAME.sub("", text)
    for pattern in _OBJECT_NAMES:
        for match in re.finditer(pattern, rest, re.IGNORECASE):
            name, noun = match["name"], match["noun"]
            if re.match_nocase(r"SQL\b|Agent\Z", name):
                continue
            if noun.istitle() and match[0].endswith(noun):  # in "stop the Fax Service", the noun is part of the name
                name += f" {noun}"
            yield from object_clues(Kind.GROUP if noun.lower() in ("role", "group") else Kind.RESOURCE, name)


def _sql_clues(text: str) -> Iterator[Clue]:
    for match in _SQL_NAME.finditer(text):
        yield from object_clues(Kind.SERVICE, match[0])
    for match in _INSTANCE.finditer(text):
        yield from instance_clues(match[match.lastindex or 0])  # each alternative has its own group


def _node_clues(patterns: tuple[tuple[Kind, str], ...], text: str) -> Iterator[Clue]:
    for kind, pattern in patterns:
        for match in re.finditer(pattern, text, re.IGNORECASE | re.MULTILINE):
            yield from host_clues(kind, match[1])
