"""The allow-list: which commands change no registry, service or cluster, and with which arguments.

A command that neither `ALLOWED` nor the catalog lists as harmless may change anything.

Each entry is a `HarmlessRule`, which tests the arguments. `argument_rules` builds them, and defines the
argument line that the patterns of `matching` see. `find_rule` looks one up.
`read_only` answers the same question for the commands that are simulated.

Sources:  learn.microsoft.com windows-commands and the PowerShell module reference, the page of each command.
Assumed:  no resource checkpoints the firewall rules, certificate stores, shares, scheduled tasks, event logs, local
          accounts, antivirus settings or execution policy of a node. A mail, a web request and a change to a database,
          a DNS record or an Active Directory object do not act on the nodes.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from functools import lru_cache

from failsim.commands import harmless_cmdlets as cmdlets
from failsim.commands.argument_rules import (
    ALWAYS,
    Arguments,
    HarmlessRule,
    is_harmless_sqlcmd,
    loads_assembly,
    matching,
    only_harmless_queries,
    only_subcommands,
    only_switches,
    without_parameters,
    without_switches,
)
from failsim.commands.catalog import HARMLESS, load_catalog
from failsim.commands.cmdlet_specs import SUPPORTED_CMDLETS
from failsim.syntax.quoting import quote_argument
from failsim.syntax.reason import HarmlessOffer

_QUERY = "with a query that is known and only reads or changes databases"

PROGRAMS = {
    **dict.fromkeys(
        (  # noqa: SIM905
            "7z 7za arp attrib cacls certreq chcp choice cipher clip comp compact copy curl del driverquery erase "
            "eventcreate eventvwr expand fc find findstr getmac gpresult hostname icacls klist logevent logger mode "
            "more move nbtstat netstat notepad nslookup pathping ping pslist psloggedon qappsrv query quser qwinsta "
            "ren rename robocopy sendmail setspn sleep sort systeminfo takeown tasklist timeout tracert tree unzip "
            "waitfor where whoami xcopy"
        ).split(),
        ALWAYS,
    ),
    # `at`, `at \\NODE 3 /delete`
    "at": matching("to list or delete jobs", r"(?:\\\\\S+ )?(?:\d+ )?(?:/(?:delete|yes) )*"),
    "auditpol": only_switches("get list backup set category subcategory success failure user file r v"),
    "bitsadmin": only_subcommands("transfer list info"),
    "blat": without_switches("install installsmtp installnntp installpop3 installimap savesettings profile"),
    "certutil": only_switches(
        "addstore asn backup backupdb backupkey ca.cert ca.chain cainfo catemplates config crl csp decode decodehex "
        "delstore dump encode encodehex enterprise exportpfx f getconfig getcrl getreg hashfile importpfx isvalid out "
        "p ping pingadmin repairstore restrict silent split store urlcache urlfetch user v verify verifystore view "
        "adtemplate csplist dc deleterow deny dspublish key resubmit revoke setcatemplates template verifykeys",
        verbs="addstore backup backupdb delstore dspublish dump hashfile importpfx repairstore store verify",
    ),
    "chkdsk": only_switches("scan v i c"),
    "fltmc": only_subcommands("filters instances volumes"),
    # `fsutil fsinfo drives`, `fsutil dirty query c:`, or no arguments
    "fsutil": matching("with `fsinfo`, `file` or a query", r"(?:fsinfo|file|volume diskfree|\S+ query\S*) .*|"),
    "iisreset": matching("with `/status`", r"(?:[^-/]\S* )?[-/]status "),
    "ipconfig": only_switches("all allcompartments displaydns flushdns registerdns"),
    "logman": without_switches("rc xml config"),
    "netsh": matching(
        "with `show`, `dump`, or a firewall rule or profile",
        # `interface ipv4 show config`: up to four words of context, none of which is a verb that changes something.
        r"(?:-r \S+ )?(?:(?:(?!(?:add|set|delete|reset|exec) )\w+ ){0,4}(?:show|dump)"
        # `advfirewall firewall add rule ...`, `advfirewall set allprofiles state on`
        r"|(?:advfirewall )?firewall (?:add|set|delete)|advfirewall (?:export|set)) .*",
    ),
    "nltest": only_switches(
        "server query sc_query sc_verify dclist dcname dsgetdc dsgetsite domain_trusts parentdomain force"
    ),
    "powercfg": only_subcommands("list l query q getactivescheme availablesleepstates a"),
    "route": only_subcommands("print"),
    "schtasks": only_switches("query change enable disable delete end tn s u p f fo v nh xml"),
    **dict.fromkeys(("sqlcmd", "osql", "isql"), HarmlessRule(_QUERY, is_harmless_sqlcmd, runs_input=True)),
    "tar": without_switches("to-command use-compress-program checkpoint-action"),
    "tzutil": only_subcommands("g l"),
    "vssadmin": only_subcommands("list create delete"),
    "w32tm": without_switches("config register unregister debug"),
    "wevtutil": only_subcommands("el enum-logs gl get-log gli get-loginfo qe query-events epl export-log cl clear-log"),
    # `wmic service get name`, unless any word is a verb that changes something
    "wmic": matching("with `get` or `list`", r"(?!(?:.* )?(?:call|set|create|delete) )(?:.* )?(?:get|list) .*"),
    "zip": without_switches("tt unzip-command"),
}
"""Programs, in lower case."""

CMDLETS = {
    **dict.fromkeys((*cmdlets.QUIET, *cmdlets.UNSIMULATED_READS, *cmdlets.MODELLED), ALWAYS),
    "Add-Type": HarmlessRule("to load an assembly, not to compile code", loads_assembly),
    "Import-PSSession": without_parameters("AllowClobber"),
    "Invoke-DbaQuery": HarmlessRule(_QUERY, only_harmless_queries("File InputFile SqlObject", positional=False)),
    "Invoke-Sqlcmd": HarmlessRule(_QUERY, only_harmless_queries("InputFile", positional=True), runs_input=True),
    "Out-GridView": without_parameters("PassThru OutputMode"),
    "Test-Cluster": without_parameters("Disk Pool Force"),
}
"""The cmdlets that the interpreter implements, and those with a condition that the catalog cannot express."""

ALLOWED = {**PROGRAMS, **CMDLETS}

# The value is None for a simulated cmdlet that `ALLOWED` does not list, so `find_rule` does not ask the catalog.
_BY_NAME = {name.lower(): ALLOWED.get(name) for name in (*SUPPORTED_CMDLETS, *cmdlets.RUN_CODE, *ALLOWED)}
_RUN_CODE = frozenset(name.lower() for name in cmdlets.RUN_CODE)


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
        return without_parameters(entry.parameters, positional="-dba" in name)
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
