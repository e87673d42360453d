"""Reads which logins, jobs and options a command changes, and on which servers (fact 258).

`failsim.commands.harmless_sql` and `failsim.commands.local_settings` decide what counts as such a command.

Sources:  the Transact-SQL reference, and the help of the dbatools and SqlServer cmdlets.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile

from failsim.commands.argument_rules import read_parameters
from failsim.commands.harmless_cmdlets import ON_EACH_REPLICA
from failsim.commands.harmless_sql import list_local_settings
from failsim.commands.local_settings import SQL_CLIENTS, list_queries
from failsim.commands.side_effects import command_name
from failsim.history.instance_changes import (
    CREATE,
    DROP,
    LOGIN,
    OPTION,
    UNKNOWN,
    InstanceChange,
    InstanceCopy,
    ServerChange,
)
from failsim.syntax.tsql import nodes
from failsim.syntax.tsql.compiler import compile_script
from failsim.syntax.tsql.lexer import tokenize
from failsim.syntax.tsql.statements import split_words

_MEMBER = "serverrolemember"

_VERBS = {
    **dict.fromkeys(("add", "new", "grant"), CREATE),
    **dict.fromkeys(("delete", "remove", "revoke"), DROP),
    **dict.fromkeys(("set", "update"), "alter"),
}
_KINDS = {"srvrolemember": _MEMBER, "configure": OPTION, "xesession": "eventsession", "customerror": "message"}
"""The words of procedures and cmdlets that differ from those of statements."""

_NAMING_PARAMETERS = split_words(
    "account_name alert_name configname job_name loginame msgnum name operator_name procname profile_name rolename "
    "rmtsrvname schedule_name server step_name"
)
"""The parameters of procedures that name an object. The others give values."""
_POSITIONS = {"sp_password": slice(2, 3), "sp_addsrvrolemember": slice(2), "sp_dropsrvrolemember": slice(2)}
"""The positional arguments that name an object, unless that is only the first."""
_LOGIN_OPTIONS = ("password", "disable", "enable", "defaultdatabase")


def list_changes(words: Sequence[str]) -> Iterator[ServerChange]:
    """Yield the changes of a program or cmdlet. `words`: its name and its arguments."""
    name = command_name(words[0])
    arguments = words[1:]
    given: dict[str, list[str]] = {}
    last = ""
    for parameter, value in read_parameters(arguments):
        last = parameter or last  # an array is expanded to several words
        given.setdefault(last, []).append(value or "")

    servers = _get_values(given, "sqlinstance", "serverinstance", "destination") or given.get("", [])
    if name not in SQL_CLIENTS:
        changes = list(_read_cmdlet(name, given))
        for server in servers or [UNKNOWN]:  # it can come from a pipeline
            yield from (ServerChange(f"{words[0]} {shown}".strip(), change, server) for shown, change in changes)
        return

    if "-" not in name:
        servers = re.findall(r"(?:^| )[-/]S ?(\S+)", " ".join(arguments))[:1] or ["."]
    elif name == "invoke-sqlcmd":  # it takes one server, and its positional argument is the query
        connection = "".join(_get_values(given, "connectionstring"))
        named = re.findall(r"(?i)(?:server|data source) *= *([^;]+)", connection)
        servers = [*_get_values(given, "serverinstance"), *named, "."][:1]
    for server in servers or [UNKNOWN]:
        for query in list_queries(arguments):
            yield from _read_query(query, server)


def _get_values(given: dict[str, list[str]], *names: str) -> list[str]:
    """Return the values of these parameters. PowerShell accepts a prefix of a name."""
    typed = (each for each in given if each and any(name.startswith(each) for name in names))
    return [value for each in typed for value in given[each]]


def _read_query(query: str, server: str) -> Iterator[ServerChange]:
    steps = compile_script([("", query)], {}).steps
    for step in steps:
        server = step.action.server if isinstance(step.action, nodes.Connect) else server
        yield from list_step_changes(step, server, steps)


def list_step_changes(step: nodes.Step, server: str, steps: Sequence[nodes.Step]) -> Iterator[ServerChange]:
    """Yield the changes of one T-SQL statement. `steps`: its whole script."""
    action = step.action
    titles = [title for title, why in list_local_settings(action, has_replicas=True) if why == ON_EACH_REPLICA]
    if not titles:
        return
    if isinstance(action, nodes.Call) and action.procedure == nodes.DYNAMIC:
        yield from _read_query(_get_text(action.arguments[0], ()), server)
        return

    changes = _read_call(action, steps) if isinstance(action, nodes.Call) else _read_statement(titles[0], step.text)
    yield from (ServerChange(f"{titles[0]} {shown}".strip(), change, server) for shown, change in changes)


def _read_statement(title: str, text: str) -> Iterator[tuple[str, InstanceChange]]:
    """Read the text of a statement, because the compiler keeps no quoted names. `title`: its first words."""
    verb, *kind = title.lower().split()
    tokens = [token for token in tokenize(text) if token.kind != "symbol"][1:]

    if verb in ("grant", "deny", "revoke"):
        permission = [token.key for token in takewhile(lambda token: token.key not in ("to", "from"), tokens)]
        logins = takewhile(lambda token: token.key not in ("with", "cascade", "as"), tokens[len(permission) + 1 :])
        for login in logins:
            yield from _make_changes(LOGIN, [login.value], " ".join((verb, *permission)))
        return

    # The name follows the kind, as in SERVER AUDIT SPECIFICATION. Without a name, RESOURCE GOVERNOR has only a keyword.
    rest = [token.value for token in tokens[len(kind) :] if token.key not in ("specification", "with")]
    name, keyword, detail, member = (*rest, "", "", "", "")[:4]
    if verb != "alter":
        yield from _make_changes("".join(kind), [name], verb)
    elif detail.lower() == "member":
        yield from _make_changes(_MEMBER, [member, name], _VERBS.get(keyword.lower(), DROP))
    else:
        yield from _make_changes("".join(kind), [name], f"alter {keyword.lower().replace('_', '')}")


def _get_text(argument: nodes.Argument, steps: Sequence[nodes.Step]) -> str:
    """Return the text of a literal, or of a variable if the script only ever assigns one literal to it."""
    value = argument.value
    if isinstance(value, nodes.Variable):
        assigned = []
        for action in (step.action for step in steps):
            if isinstance(action, nodes.Assign) and action.name == value.name:
                assigned.append(action.value.operand if isinstance(action.value, nodes.Cast) else action.value)
            elif isinstance(action, nodes.Call) and any(output.name == value.name for output in action.outputs):
                return UNKNOWN
        value = assigned[0] if len(assigned) == 1 else value
    if not isinstance(value, nodes.Constant) or isinstance(value.value, nodes.Unknown):
        return UNKNOWN
    return str(value.value or "")


def _read_call(call: nodes.Call, steps: Sequence[nodes.Step]) -> Iterator[tuple[str, InstanceChange]]:
    """Read a procedure's verb and kind from its name, as in `sp_add_job` and `sp_droplogin`."""
    positional = [_get_text(each, steps) for each in call.arguments if not each.name]
    names = positional[_POSITIONS.get(call.procedure, slice(1))]
    named = {each.name: _get_text(each, steps) for each in call.arguments}
    names += [named[parameter] for parameter in sorted(named) if parameter in _NAMING_PARAMETERS]

    rest = call.procedure.partition("_")[2].replace("_", "")
    if rest in ("password", "defaultdb"):
        return _make_changes(LOGIN, names, f"alter {rest.replace('db', 'database')}")
    verb = next((verb for verb in (*_VERBS, DROP, "alter") if rest.startswith(verb)), "")
    kind = rest.removeprefix(verb)
    return _make_changes(_KINDS.get(kind, kind), names, _VERBS.get(verb, verb))


def _read_cmdlet(name: str, given: dict[str, list[str]]) -> Iterator[tuple[str, InstanceChange | InstanceCopy]]:
    verb, _, noun = name.partition("-")
    noun = re.sub(r"^(?:dba|sql)(?:agent)?", "", noun)
    kind = _KINDS.get(noun, noun)
    action = _VERBS.get(verb, verb)
    # The parameter has the name of the kind, except in cmdlets for a part of a job or for a login's role.
    own = noun, f"{noun}name", "name", "configname", "login", "job"
    names = next((given[each] for each in own if each in given), [])

    if verb == "copy":
        copy = InstanceCopy(
            kind,
            source=given.get("source", [UNKNOWN])[0],
            included=_normalize(kind, names or ["*"]),
            excluded=_normalize(kind, _get_values(given, f"exclude{noun}", "excludeconfigname")),
            replaces="force" in given or kind == OPTION,
            has_permissions="excludepermissionsync" not in given,
        )
        yield "", copy
        return

    if kind == "maxmemory":
        kind = OPTION
        names = ["max server memory"]
    elif kind == LOGIN and action == "alter":
        action += " " + next((each for each in _LOGIN_OPTIONS if any(typed.endswith(each) for typed in given)), "")
    parts = given.get("serverrole" if kind == _MEMBER else "stepname", [""])
    for each in names or [""]:
        for part in parts:
            yield from _make_changes(kind, [each, part], action)


def _make_changes(kind: str, names: Sequence[str], action: str) -> Iterator[tuple[str, InstanceChange]]:
    """Yield the change with the name to show, if it matters. `names`: the object, and then its role or step."""
    names = list(filter(None, names))
    name, *parts = _normalize(kind, names) or [""]
    if kind == OPTION:
        action = ""  # every tool only sets it
        if name.startswith("showadvanced"):
            return  # almost every use of sp_configure begins with it, and it changes nothing for an application
    elif kind == _MEMBER:
        kind, action = LOGIN, f"{action} member"  # a copy of the login includes its roles
    yield ", ".join(names), InstanceChange(kind, name, " ".join((action, *parts)))


def _normalize(kind: str, names: Iterable[str]) -> tuple[str, ...]:
    """One option is `max server memory`, `max server memory (MB)` and, in dbatools, `MaxServerMemory`."""
    return tuple((re.sub(r"\(.*| ", "", name) if kind == OPTION else name).lower() for name in names)
