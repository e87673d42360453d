"""The allow-list: which commands change no registry, service or cluster, and with which arguments.

A command that neither `ALLOWED` nor the catalog lists as harmless may change anything.

Each entry is a `HarmlessRule`, which tests the arguments. The functions under "rules for arguments" build them, and
`find_rule` looks one up. `is_query` and `is_read_only` answer the same question for the commands that are simulated.

Sources:  learn.microsoft.com windows-commands and the PowerShell module reference, the page of each command.
Assumed:  no resource checkpoints the firewall rules, certificate stores, shares, scheduled tasks, event logs, local
          accounts, antivirus settings or execution policy of a node. A mail, a web request and a change to a database,
          a DNS record or an Active Directory object do not act on the nodes.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from functools import lru_cache
from itertools import pairwise, takewhile
from typing import NamedTuple

from failsim.commands import harmless_cmdlets as cmdlets
from failsim.commands import requests
from failsim.commands.catalog import HARMLESS, load_catalog
from failsim.commands.cmdlet_specs import SUPPORTED_CMDLETS
from failsim.commands.harmless_cmdlets import ON_EACH_REPLICA, UNTIL_RESTART
from failsim.history.account import ON_EACH_NODE, Entry, Location, Status
from failsim.syntax import lazy_re as re
from failsim.syntax.quoting import quote_argument
from failsim.syntax.reason import HarmlessOffer, with_arguments
from failsim.syntax.sequences import distinct

Arguments = Sequence["str | None"]


@lru_cache(1024)
def command_name(name: str) -> str:
    """A command's name in lower case, without its folder, module or `.exe`."""
    return re.split(r"[\\/]", name.strip('"'))[-1].lower().removesuffix(".exe").removesuffix(".com")


def is_harmless(name: str, arguments: Arguments, *, piped: bool = False, declared: Collection[str] = ()) -> bool:
    """Return whether a program or cmdlet is harmless with these arguments. None stands for an unknown argument.

    `piped`: it also reads from a pipe. `declared`: commands that the user has declared harmless.
    """
    rule = find_rule(name)
    allowed = rule is not None and not (piped and rule.runs_input) and rule.allows(arguments)
    return allowed or is_declared_harmless(name, declared)


def find_rule(name: str) -> HarmlessRule | None:
    """Return when a command is harmless; None if it never is. Simulated commands do not need the catalog."""
    name = command_name(name)
    if name in _BY_NAME or "-" not in name:
        return _BY_NAME.get(name)

    entry = load_catalog().get(name)
    if entry is not None and entry.parameters:  # any parameter of a dbatools function can be positional
        return _without_parameters(entry.parameters, positional="-dba" in name)
    return ALWAYS if entry is not None and entry.effect == HARMLESS else None


def is_declared_harmless(name: str, declared: Collection[str]) -> bool:
    """Return whether the user has declared this command harmless, with or without the extension of a script."""
    return _without_script_suffix(name) in map(_without_script_suffix, declared)


def _without_script_suffix(name: str) -> str:
    return re.sub(r"\.(?:cmd|bat|ps1)\Z", "", command_name(name))


def suggest_harmless_remedy(name: str) -> str:
    """Return the remedy for a command that is not in the allow-list."""
    text = f"if {name} does not change the registry, a service or the cluster, pass --harmless {quote_argument(name)}"
    return HarmlessOffer(text, name)


def describe_harmless_args(name: str) -> str:
    """Describe the arguments with which a command is harmless; "" if that does not depend on them."""
    rule = find_rule(name) or ALWAYS
    if rule is ALWAYS:
        return ""
    when = rule.when.replace("`", "'")
    return f"{when} (and without piped input)" if rule.runs_input else when


def can_change_state(name: str) -> bool:
    """Return whether some arguments make this command itself change something. Code that it runs does not count."""
    return not is_code_runner(name) and find_rule(name) is not ALWAYS


def is_code_runner(name: str) -> bool:
    """Return whether this is a modelled cmdlet that only runs other code, such as `Invoke-Command`."""
    return command_name(name) in _RUN_CODE


def is_query(name: str, arguments: Arguments) -> bool:
    """Return whether a `reg`, `sc`, `net` or `cluster` line is read-only. Names in it may be unknown."""
    pattern = _QUERIES.get(command_name(name))
    return pattern is not None and _matches_line(pattern, ["?" if word is None else word for word in arguments])


def _matches_line(pattern: str, words: Sequence[str]) -> bool:
    """Match a whole command line in lower case. A space ends each word, and spaces inside a word become `_`."""
    line = "".join(re.sub(r"\s", "_", word.lower()) + " " for word in words)
    return re.fullmatch(pattern, line) is not None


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


def is_read_only(command: requests.Command) -> bool:
    """Return whether a modelled command changes no registry, service or cluster."""
    request = command.request
    if isinstance(request, requests.OnResource | requests.OnGroup | requests.OnNode | requests.OnService):
        return request.verb.value not in _CHANGES
    return isinstance(request, _READS)


def may_fail(command: requests.Command) -> bool:
    """Return whether a modelled command changes something, writes a file, or reads from another computer.

    A start is left out, because whether it works is a question of its own.
    """
    match command.request:
        case request if getattr(request, "verb", "") in ("online", "start"):
            return False
        case requests.ExportKey() | requests.SaveKey() | requests.OnService(node=str()):
            return True
        case requests.QueryKey(target=target):
            return target.node is not None
        case requests.CompareKeys(left=left, right=right):
            return bool(left.node or right.node)
    return not is_read_only(command)


FAILURE_CODES = {requests.Shell.NET: 2, requests.Shell.CLUSTER: None, requests.Shell.SC: None}
"""The exit code of a program that fails, if it is not 1. None: a Win32 error code (assumed: fact 122)."""
STATE_CODES = (0, 183, 997, 1062)
"""Win32 codes that follow from the simulated state: success, already exists, pending, and service not started."""

_READS = (
    requests.Nothing,
    requests.QueryKey,
    requests.CompareKeys,
    requests.ExportKey,
    requests.SaveKey,
    requests.OnCluster,
    requests.ReadEventLog,
    requests.ReadProperty,
)
_CHANGES = ("online", "offline", "fail", "move", "pause", "drain", "resume", "start", "stop", "restart")


# --- rules for arguments --------------------------------------------------------------------------------------


class HarmlessRule(NamedTuple):
    """When a command is harmless. `when` is for the manual. `runs_input`: it executes what it reads from a pipe."""

    when: str
    allows: Callable[[Arguments], bool]
    runs_input: bool = False


ALWAYS = HarmlessRule("with any arguments", lambda _: True)

# The name and the value of `/name:value` or `--name=value`, also with a typographic dash.
_SWITCH = re.compile(r"[-/\u2013\u2014]+([^:=]*)[:=]?(.*)", re.DOTALL)


def _known(arguments: Arguments) -> list[str] | None:
    """Return the arguments in lower case; None if one is unknown."""
    return None if None in arguments else [str(argument).lower() for argument in arguments]


def _words(text: str) -> list[str]:
    return text.split()


def _switch_names(words: Sequence[str]) -> set[str]:
    return {switch[1] for word in words if (switch := _SWITCH.match(word))}


def _listed(words: str, prefix: str = "") -> str:
    return ", ".join(f"`{prefix}{word}`" for word in words.split())


def _subcommands(allowed: str) -> HarmlessRule:
    """Return a rule for a program whose first argument is a subcommand. Without arguments it prints state or help."""

    def allows(arguments: Arguments) -> bool:
        words = _known(arguments[:1])
        return words is not None and all(word.lstrip("-/").partition(":")[0] in allowed.split() for word in words)

    return HarmlessRule(f"with the subcommand {_listed(allowed)}", allows)


def _only_switches(allowed: str, verbs: str = "") -> HarmlessRule:
    """Return a rule for a program that is harmless with only these switches.

    `verbs`: switches that exclude every other action, so that unknown arguments after them are data.
    """

    def allows(arguments: Arguments) -> bool:
        leading = [str(argument).lower() for argument in takewhile(bool, arguments)]
        # A verb counts only before the first unknown argument, which could itself be another action.
        if _switch_names(leading) & set(verbs.split()):
            arguments = [argument for argument in arguments if argument is not None]
        words = _known(arguments)
        return words is not None and _switch_names(words) <= {"?", *allowed.split()}

    return HarmlessRule(f"with no switches other than {_listed(allowed)}", allows)


def _without_switches(refused: str) -> HarmlessRule:
    def allows(arguments: Arguments) -> bool:
        words = _known(arguments)
        return words is not None and _switch_names(words).isdisjoint(refused.split())

    return HarmlessRule(f"without the switches {_listed(refused)}", allows)


def _matching(when: str, pattern: str) -> HarmlessRule:
    """Return a rule whose pattern must match all the arguments, in the form of `_matches_line`: `query user `."""

    def allows(arguments: Arguments) -> bool:
        words = _known(arguments)
        return words is not None and _matches_line(pattern, words)

    return HarmlessRule(when, allows, runs_input=True)


_COMMON_SWITCHES = ("verbose", "debug", "confirm", "whatif", "wait", "force")
_ANY_CMDLET = "ErrorAction EA ErrorVariable WarningAction Verbose PassThru"


def read_parameters(arguments: Arguments) -> list[tuple[str, str | None]]:
    """A cmdlet's arguments as (name as typed in lower case, value). A positional argument has an empty name."""
    parameters: list[tuple[str, str | None]] = []
    takes_value = False
    for argument in arguments:
        named = re.fullmatch(r"[-\u2013\u2014]([A-Za-z]\w*)(?::(.*))?", argument or "", re.DOTALL)
        if named is not None:
            parameters.append((named[1].lower(), named[2] or ""))
        elif takes_value:
            name, _ = parameters.pop()
            parameters.append((name, argument))
        else:
            parameters.append(("", argument))
        takes_value = named is not None and not named[2] and named[1].lower() not in _COMMON_SWITCHES
    return parameters


def _is_one_of(typed: str, names: str) -> bool:
    """PowerShell accepts any prefix of a parameter's name."""
    return bool(typed) and any(name.startswith(typed) for name in names.lower().split())


def _without_parameters(refused: str, *, positional: bool = False) -> HarmlessRule:
    """`positional`: any positional argument but the first may be a refused parameter."""

    def allows(arguments: Arguments) -> bool:
        given = read_parameters(arguments)
        if positional and not all(name for name, _ in given[1:]):
            return False
        # An unknown argument without a name could stand for a refused parameter.
        return ("", None) not in given and not any(_is_one_of(name, refused) for name, _ in given)

    return HarmlessRule(f"without {_listed(refused, '-')}", allows)


def _loads_assembly(arguments: Arguments) -> bool:
    """Whether `Add-Type` is given only assembly names and DLL paths, and so no source code."""
    sources = [(name, value) for name, value in read_parameters(arguments) if not _is_one_of(name, _ANY_CMDLET)]
    return bool(sources) and all(
        _is_one_of(name, "AssemblyName AN") or (_is_one_of(name, "Path LiteralPath") and _is_library(value))
        for name, value in sources
    )


def _is_library(path: str | None) -> bool:
    return path is not None and path.lower().endswith(".dll")


def _is_harmless_sql(query: str) -> bool:
    from failsim.commands.harmless_sql import is_harmless_sql  # noqa: PLC0415 - it loads the T-SQL parser

    return is_harmless_sql(query)


def _queries_only(refused: str, *, positional: bool) -> Callable[[Arguments], bool]:
    """Return a test for a cmdlet that runs `-Query`. `positional`: the query may be given without that name."""

    def allows(arguments: Arguments) -> bool:
        given = read_parameters(arguments)
        queries = [value for name, value in given if (positional and not name) or _is_one_of(name, "Query")]
        if not queries or any(_is_one_of(name, refused) for name, _ in given):
            return False
        return all(query is not None and _is_harmless_sql(query) for query in queries)

    return allows


def _is_harmless_sqlcmd(arguments: Arguments) -> bool:
    """Its switches are case-sensitive, and a value may follow without a space. Only `-Q` exits after the query."""
    if None in arguments:
        return False

    switches = []
    for word, following in pairwise(map(str, [*arguments, ""])):
        if word.startswith(("-", "/")):
            switches.append((word[1:2], word[2:] or following))

    # -L and -? only print. -i runs a file, and -q then reads standard input.
    letters = {letter for letter, _ in switches}
    queries = (value for letter, value in switches if letter == "Q")
    return bool(letters & {"Q", "L", "?"}) and not letters & {"i", "q"} and all(map(_is_harmless_sql, queries))


# --- the table ------------------------------------------------------------------------------------------------

_QUERY = "with a query that is known and only reads or changes databases"

PROGRAMS = {
    **dict.fromkeys(
        _words(
            "7z 7za arp attrib cacls certreq chcp choice cipher clip comp compact copy curl del driverquery erase "
            "eventcreate eventvwr expand fc find findstr getmac gpresult hostname icacls klist logevent logger mode "
            "more move nbtstat netstat notepad nslookup pathping ping pslist psloggedon qappsrv query quser qwinsta "
            "ren rename robocopy sendmail setspn sleep sort systeminfo takeown tasklist timeout tracert tree unzip "
            "waitfor where whoami xcopy"
        ),
        ALWAYS,
    ),
    # `at`, `at \\NODE 3 /delete`
    "at": _matching("to list or delete jobs", r"(?:\\\\\S+ )?(?:\d+ )?(?:/(?:delete|yes) )*"),
    "auditpol": _only_switches("get list backup set category subcategory success failure user file r v"),
    "bitsadmin": _subcommands("transfer list info"),
    "blat": _without_switches("install installsmtp installnntp installpop3 installimap savesettings profile"),
    "certutil": _only_switches(
        "addstore asn backup backupdb backupkey ca.cert ca.chain cainfo catemplates config crl csp decode decodehex "
        "delstore dump encode encodehex enterprise exportpfx f getconfig getcrl getreg hashfile importpfx isvalid out "
        "p ping pingadmin repairstore restrict silent split store urlcache urlfetch user v verify verifystore view "
        "adtemplate csplist dc deleterow deny dspublish key resubmit revoke setcatemplates template verifykeys",
        verbs="addstore backup backupdb delstore dspublish dump hashfile importpfx repairstore store verify",
    ),
    "chkdsk": _only_switches("scan v i c"),
    "fltmc": _subcommands("filters instances volumes"),
    # `fsutil fsinfo drives`, `fsutil dirty query c:`, or no arguments
    "fsutil": _matching("with `fsinfo`, `file` or a query", r"(?:fsinfo|file|volume diskfree|\S+ query\S*) .*|"),
    "iisreset": _matching("with `/status`", r"(?:[^-/]\S* )?[-/]status "),
    "ipconfig": _only_switches("all allcompartments displaydns flushdns registerdns"),
    "logman": _without_switches("rc xml config"),
    "netsh": _matching(
        "with `show`, `dump`, or a firewall rule or profile",
        # `interface ipv4 show config`: up to four words of context, none of which is a verb that changes something.
        r"(?:-r \S+ )?(?:(?:(?!(?:add|set|delete|reset|exec) )\w+ ){0,4}(?:show|dump)"
        # `advfirewall firewall add rule ...`, `advfirewall set allprofiles state on`
        r"|(?:advfirewall )?firewall (?:add|set|delete)|advfirewall (?:export|set)) .*",
    ),
    "nltest": _only_switches(
        "server query sc_query sc_verify dclist dcname dsgetdc dsgetsite domain_trusts parentdomain force"
    ),
    "powercfg": _subcommands("list l query q getactivescheme availablesleepstates a"),
    "route": _subcommands("print"),
    "schtasks": _only_switches("query change enable disable delete end tn s u p f fo v nh xml"),
    **dict.fromkeys(("sqlcmd", "osql", "isql"), HarmlessRule(_QUERY, _is_harmless_sqlcmd, runs_input=True)),
    "tar": _without_switches("to-command use-compress-program checkpoint-action"),
    "tzutil": _subcommands("g l"),
    "vssadmin": _subcommands("list create delete"),
    "w32tm": _without_switches("config register unregister debug"),
    "wevtutil": _subcommands("el enum-logs gl get-log gli get-loginfo qe query-events epl export-log cl clear-log"),
    # `wmic service get name`, unless any word is a verb that changes something
    "wmic": _matching("with `get` or `list`", r"(?!(?:.* )?(?:call|set|create|delete) )(?:.* )?(?:get|list) .*"),
    "zip": _without_switches("tt unzip-command"),
}
"""Programs, in lower case."""

CMDLETS = {
    **dict.fromkeys((*cmdlets.QUIET, *cmdlets.UNSIMULATED_READS, *cmdlets.MODELLED), ALWAYS),
    "Add-Type": HarmlessRule("to load an assembly, not to compile code", _loads_assembly),
    "Import-PSSession": _without_parameters("AllowClobber"),
    "Invoke-DbaQuery": HarmlessRule(_QUERY, _queries_only("File InputFile SqlObject", positional=False)),
    "Invoke-Sqlcmd": HarmlessRule(_QUERY, _queries_only("InputFile", positional=True), runs_input=True),
    "Out-GridView": _without_parameters("PassThru OutputMode"),
    "Test-Cluster": _without_parameters("Disk Pool Force"),
}
"""The cmdlets that the interpreter implements, and those with a condition that the catalog cannot express."""

ALLOWED = {**PROGRAMS, **CMDLETS}

_QUERIES = {
    "reg": r"(?:query|export|save|compare) .*",
    # `sc \\NODE qc Spooler`
    "sc": r"(?:(?:\\\\\S+|\?) )?(?:query|queryex|q[cdft]\w*|sdshow|enumdepend|get\w+name) .*",
    **dict.fromkeys(
        ("net", "net1"), r"start |(?:use|user|view|session|share|localgroup|group|time(?!.*/setsntp)|send|help\w*) .*"
    ),
    # `cluster [CLUSTER] [res [NAME]] /status`. Only switches may follow, which rules out `/priv Name=Value`.
    "cluster": r"(?:/cluster:\S+ |[^/?]\S* )?(?:(?:res|resource|group|node) (?:[^/]\S* )?)?"
    r"(?:/(?:stat|status|list|listowners|listdep|ver|version|node:\S+|check|checkpoints|priv|prop) )*",
}
"""Command lines of the modelled programs that only read; `?` is an unknown word."""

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

QUERY_PROGRAMS = _words("comp fc netstat nltest nslookup ping query quser qwinsta tasklist where wmic")
"""Harmless programs whose exit code reports a result. The others are assumed to succeed."""

CONSOLE_COMMANDS = (
    *("rem", "#", "echo", "write-host", "write-output", "write-verbose", "write-warning", "read-host", "pause"),
    *("cls", "title", "color", "chcp", "setlocal", "endlocal", "cd", "chdir", "pushd", "popd", "set-location"),
    *("import-module", "hostname", "whoami", "get-date", "start-transcript", "stop-transcript"),
    *("exit", "exit-pssession"),
)
"""First words of pasted lines that concern only the console or the session, so that `do:` does not need them."""

# The value is None for a simulated cmdlet that `ALLOWED` does not list, so `find_rule` does not ask the catalog.
_BY_NAME = {name.lower(): ALLOWED.get(name) for name in (*SUPPORTED_CMDLETS, *cmdlets.RUN_CODE, *ALLOWED)}
_RUN_CODE = frozenset(name.lower() for name in cmdlets.RUN_CODE)
