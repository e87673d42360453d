"""Finds the harmless commands that change a local setting.

A *local setting* is one that each node or replica keeps for itself, so that a failover leaves it behind.
The patterns match the start of a command line in lower case: the command's name, without a folder or `.exe`, and then
its arguments, with one space between the words.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from failsim.commands.harmless_cmdlets import ON_EACH_REPLICA, UNTIL_RESTART
from failsim.commands.side_effects import command_name
from failsim.history.account import ON_EACH_NODE, Entry, Location, Status
from failsim.syntax import lazy_re as re
from failsim.syntax.reason import with_arguments
from failsim.syntax.sequences import distinct

_NODE_SETTING = re.compile(
    # `auditpol /set ...`, `netsh advfirewall firewall add rule ...`
    r"auditpol .*[-/]set\b|netsh (?:-r \S+ )?(?:advfirewall set|(?:advfirewall )?firewall (?:add|set|delete)) "
    # `certutil -addstore ...` and `net user NAME /add`, unless they are for the user's store or for the domain
    r"|certutil (?!.*[-/]user\b).*[-/](?:addstore|delstore|importpfx|repairstore)\b|schtasks .*[-/](?:change|delete)\b"
    r"|net1? (?:user|localgroup) (?!.*/domain).*/(?:add|delete)\b|import-(?:pfx)?certificate .*localmachine"
    # `New-NetFirewallRule ...`, unless it has -WhatIf
    r"|(?:add|disable|enable|new|remove|rename|set)-(?:netfirewall|localuser|localgroup|mppreference)(?!.* -whatif)"
)
"""Harmless command lines that change a setting which each node keeps for itself."""

_INSTANCE_SETTING = re.compile(
    r"(?:add|copy|new|remove|rename|set)-(?:dba|sql)"
    r"(?:login|credential|serverrole|linkedserver|agent|dbmail|spconfigure|maxmemory|maxdop)(?!.* -whatif)"
)
"""Harmless cmdlets that change a setting which each replica of an availability group keeps for itself."""

SQL_CLIENTS = ("sqlcmd", "osql", "isql", "invoke-sqlcmd", "invoke-dbaquery")


def find_local_setting(
    words: Sequence[str], text: str, location: Location, replicas: Collection[object]
) -> Entry | None:
    """Return an assumption if a harmless command changes a setting that a failover leaves behind.

    If the arguments can contain a password, the assumption shows only the command's name instead of its `text`.
    """
    name = command_name(words[0])
    arguments = words[1:]
    line = " ".join((name, *arguments)).lower()
    has_replicas = bool(replicas)
    found: dict[str, str] = {}  # the assumption for each command or statement
    if _NODE_SETTING.match(line):
        found[words[0]] = ON_EACH_NODE
    elif name in ("enable-dbatraceflag", "disable-dbatraceflag"):
        found[text] = UNTIL_RESTART
    elif has_replicas and _INSTANCE_SETTING.match(line):
        found[words[0]] = ON_EACH_REPLICA
    elif name in SQL_CLIENTS:
        from failsim.commands.harmless_sql import list_query_settings  # noqa: PLC0415 - it loads the T-SQL parser

        for query in list_queries(arguments):
            found.update(list_query_settings(query, has_replicas=has_replicas))

    why = with_arguments("; ".join(distinct(found.values())), per_replica=ON_EACH_REPLICA in found.values())
    return Entry(Status.ASSUMED, location, ", ".join(found), why) if found else None


def list_queries(arguments: Sequence[str]) -> list[str]:
    """Return each argument of a SQL client as a query. Only the real query can be a statement."""
    return [re.sub(r"^(?:-\w+:|[-/]Q)", "", word) for word in arguments]
