"""Reasons why a command is unresolved, each with a remedy.

The patterns read the source text of an unresolved command, in any shell. They select its remedy, and limit what
`failsim: harmless` comments can excuse (see `failsim.scripts.accounting`). A comment for a block covers a command only
if `choose_last_remedy` offers to declare it harmless. No comment covers one for which `is_certain_change` holds.
"""

from __future__ import annotations

from failsim.commands.arguments import CommandError, CommandErrorCode
from failsim.commands.catalog import CHANGES, RUNS_CODE, load_catalog
from failsim.history.account import UNKNOWN_VALUE, Location
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import blank_prose
from failsim.syntax.reason import STANDARD_REMEDIES, HarmlessOffer, Reason, as_variant, get_kind

MISSING_FILE = "missing-file"
"""Reason code: it is unknown whether a file exists."""

MARK_HARMLESS = HarmlessOffer(
    "if the line does not change the registry, a service or the cluster, add the comment 'failsim: harmless' above it"
)
"""The remedy for a command that no other option settles."""

_STATE_MOVE_THRESHOLD = (
    "changes to a resource type are not simulated; "
    "set MoveTypeThreshold under the cluster's 'defaults:', and check a copy without this line"
)
REWRITE_EDIT = (
    "this command can change the registry, a service or the cluster; "
    "rewrite it in a supported form with known values, or review it manually"
)
"""Replaces `MARK_HARMLESS` for a known change, which that comment would hide."""

DECLARE_KEY = "review this line yourself, or name the key that it writes with --writes or a 'failsim: writes' comment"
"""Replaces `MARK_HARMLESS` for an installer, and for an unsupported command that is known to change only settings."""

SHOW_CODE = (
    "this command runs code that failsim cannot analyze; put those commands in the script, or review them manually"
)
"""Replaces `MARK_HARMLESS` for a cmdlet that runs other code."""

# Follows a command's name, and rejects it if its path is plainly outside HKLM: `HKCU:\App`, `-Path 'C:\Temp'`.
_OTHER_DRIVE = r"(?!\s+(?:-(?:Literal)?Path\s+)?['\"]?(?:HKCU|HKEY_CURRENT_USER|(?:[a-z]|Cert|Env|IIS|AD):))"
# A cmdlet's name, to look up in the catalog. `Remove-Item C:\Temp\a` is left out because of its drive.
_CMDLET = re.compile_nocase(rf"(?<![\w$-])[a-z]+-(?:(?:Item|ItemProperty|Acl)\b{_OTHER_DRIVE}|(?!Item|Acl)\w+)")
_KNOWN_CHANGE = re.compile(
    # T-SQL: xp_instance_regwrite, ALTER AVAILABILITY GROUP.
    r"\b(?:xp_(?:instance_)?reg(?:write|delete|add|remove)|sp_set_sqlagent_properties|sp_MSsetalertinfo"
    r"|sp_MSset_oledb_prop|sp_msx_(?:enlist|defect|set_account)|xp_servicecontrol"
    r"|ALTER\s+(?:AVAILABILITY\s+GROUP|SERVER\s+CONFIGURATION)\b"
    # .NET, SMO and WMI: `$key.SetValue(`, `$service.Stop(`, `$ip.IPAddressProperties[`.
    r"|(?:Alter|Set(?:String|Numerical|DWord)?Value|SetFlag|SetEnable|SetDisable|(?:Create|Delete)SubKey\w*"
    r"|DeleteValue|(?:Start|Stop)(?:Service)?|Restart|ChangeStartMode|Enable|Disable|Failover)\(|(?:IPAddress|Protocol)Properties\["
    # `reg add`, any mention of HKLM, `certutil -setreg`, and programs such as regedit.
    rf"|reg(?:\.exe)?\"?\s+(?:add|delete|import|restore|copy|load|unload)\b{_OTHER_DRIVE}"
    r"|HKLM\b|HKEY_LOCAL_MACHINE|(?:set|del)reg\b|(?:regedit|regedt32|regini|iisreset)\b"
    # `(Get-ClusterNode N1).NodeWeight = 0`, `sc \\N1 config`, `net stop`, `wmic service call`.
    r"|Get-Cluster[^=]*\)\.\w+\s*=|sc(?:\.exe)?\"?\s+(?:\S+\s+)?(?:config|create|delete|start|stop)\b"
    r"|net1?(?:\.exe)?\"?\s+(?:start|stop|pause|continue)\b|cluster\.exe|wmic\b.*\s(?:set|call)\b"
    # Machine-wide variables (`setx A 1 /m`), system tools, and cmdlets such as `Restart-DbaService`.
    r"|SetEnvironmentVariable\(.*Machine|setx\b.*\s/m\b|(?:dism|psservice|regsvr32)\b"
    r"|certutil\b.*\s[-/](?:shutdown|renewcert|installcert|restore\w*)\b"
    r"|(?:Start|Stop|Restart|Move|Suspend|Resume|Set|Remove)-\w*(?:Service|Cluster))"
    # Short names and aliases count only where a command begins: `sp $key A 1`, `x | taskkill`. Not `shutdown /a`.
    r"|(?:^|[|;&{(])\s*(?:cluster|sc|shutdown(?!\S*\s+[-/]a\b)|ri|ni|si|sp|rp|clp|sasv|spsv|spps|\w*kill)"
    rf"(?:\.exe)?(?=\s|\Z){_OTHER_DRIVE}",
    re.IGNORECASE,
)
"""Procedures, methods, programs and aliases that make a change, and any mention of HKLM. Cmdlets are in the catalog."""

_CERTAIN_CHANGE = re.compile(
    # Registry cmdlets. `Remove-Item` and its like usually act on files, so they count only if HKLM is named.
    rf"(?<![\w$-])(?:(?:Set|New|Remove|Rename|Clear|Copy|Move)-ItemProperty\b{_OTHER_DRIVE}"
    r"|(?:Set|New|Remove|Rename|Clear|Copy|Move)-Item\s.*\b(?:HKLM|HKEY_LOCAL_MACHINE)\b"
    # `Restart-Service`, `Move-ClusterGroup`, but not a longer noun such as `Set-ClusterLog`.
    r"|(?:Start|Stop|Restart|Move|Suspend|Resume|Set|Add|Remove)-"
    r"(?:Service|Computer|Cluster(?:Group|Resource|Node|Checkpoint|Parameter)?)(?![\w-])"
    # `reg add`, `regedit /s`, `xp_regwrite`, `net stop X`, `sc \\N1 start X`, `cluster res X /offline`.
    rf"|reg(?:\.exe)?\s+(?:add|delete|import|restore|copy)\b{_OTHER_DRIVE}|regedit(?:\.exe)?\s+[-/]s\b"
    r"|xp_(?:instance_)?reg(?:write|delete|add|remove)|net1?(?:\.exe)?\s+(?:start|stop)\s"
    r"|sc(?:\.exe)?\s+(?:\S+\s+)?(?:start|stop)\s|cluster(?:\.exe)?\s.*/(?:off|on|move|fail|(?:add|remove)check))"
    # `certutil -setreg`, `[Microsoft.Win32.Registry]::SetValue(`, `$key.DeleteValue(`, and aliases such as `sp`.
    r"|\s[-/](?:set|del)reg\b|Registry\]::SetValue\(|\.(?:DeleteValue|(?:Create|Delete)SubKey\w*)\("
    r"|\A(?:sp|rp|clp|sasv|spsv)\s",
    re.IGNORECASE,
)
"""The changes that failsim simulates if it knows their arguments. Unlike `_KNOWN_CHANGE`, it has no mere suspicions."""

# `$service.Stop(`. A stopwatch has such methods too, so the object must come from a `_SERVICE_OBJECT`.
_CONTROL_METHOD = re.compile_nocase(r"(?P<variable>\$\w+)?\.(?:Stop|Start|Pause|Continue)(?:Service)?\(")
_SERVICE_OBJECT = r"\b(?:Get-Service|gsv|Win32_Service|ServiceController|St(?:op|art)Service)\b"

_CHANGES_SETTINGS = re.compile(
    # `setup.exe`, `start C:\Kit\install.cmd`, `& msiexec`, but not a folder (`setup\x.exe`) or `Install-Module`.
    r"\W*(?:(?:call|start|Start-Process(?:\s+-FilePath)?)\s+\W*)?(?:[^\s'\"]*[\\/])?(?:\w*setup|install\w*|msiexec)\b(?![\\/-])"
    # `Set-RemoteRegValue` or `Write-RegistryKey`, but not `Set-Region` or `Get-RegistryKey`.
    r"|(?:Set|New|Add|Remove|Clear|Import|Update)-\w*Reg(?!ist[er]|ion|ular|ex)|\w+(?<!Get)(?<!Test)-\w*Registry(?:Key|Value)",
    re.IGNORECASE,
)
"""An installer, or a module's cmdlet whose name says that it writes the registry."""

_SETTINGS_ONLY = re.compile(
    # `Set-SmbServerConfiguration` or `Install-WindowsFeature X`, but not with -Restart, and not `Set-NetIPAddress`.
    r"(?!.*(?:Cluster| -Restart))(?:Set|Add|New|Remove|Install|Enable|Disable)-"
    r"(?!Net|\w*(?:Service|Computer|Process|Disk|Volume|Partition|Sql|Dba|VM|Item|Acl|Cim|Wmi))",
    re.IGNORECASE,
)
"""A changing cmdlet that a declared write can stand for: it stops, starts and moves nothing."""

DESCRIBE_INPUT = STANDARD_REMEDIES["no-target"]
"""The remedy for a command that had nothing to work on."""


SUPPLY_FILE = STANDARD_REMEDIES["file-not-supplied"]
"""The remedy for a file that the script reads."""

REPLACE_CHECK = "failsim cannot see the server's disks; in a copy of the script, replace the check with its result"
"""The remedy for a test for a folder, a program or anything else that is not an input of the script."""

_INPUT_FILE = re.compile_nocase(r"[^*?]*\.(?:reg|hiv|txt|log|csv|xml|json|ini|cfg|conf|config|ps[md]?1|cmd|bat|sql)\"?")

FILE_NOT_FOUND = "file-not-found"
"""The code of a reason: a command needs a file that is not on its node."""

CORRECT_NAME = STANDARD_REMEDIES["unknown-name"]
"""The remedy for a node, a group or a resource that the cluster does not have."""

NEEDS_EDIT = "needs-edit"
"""The code of a reason whose remedy is an edit to the script."""

NO_ARGUMENTS = "no-arguments"
"""The code of a reason: the script needs arguments, and none were given."""


def stopped_reason(why: str, where: Location | str = "this line") -> Reason:
    """The reason for a command that does not run because the script has met an error, or has given up, `where`."""
    return Reason.of("stopped", problem=why, where=where)


def exit_reason(why: str, where: Location) -> Reason:
    """The reason for a command that does not run because of an exit with an error code."""
    return Reason.of("stopped.exit", problem=why, where=where)


def needs_edit_reason(why: str, fix: str) -> Reason:
    return Reason(why, fix, NEEDS_EDIT)


DROPPED_ARGUMENT = needs_edit_reason(
    "Windows PowerShell 5.1 drops an empty argument, so the program reads the next argument in its place",
    """use a cmdlet such as Set-ItemProperty, or write the empty argument as '""'""",
)
GARBLED_ARGUMENT = needs_edit_reason(
    "Windows PowerShell 5.1 garbles an argument that contains a space and ends with a backslash",
    "use a cmdlet such as Set-ItemProperty, or remove the final backslash",
)


def stale_backup_reason(path: str) -> Reason:
    why = f"{path} has not been exported yet in this case, so it may be left from an earlier run"
    return needs_edit_reason(why, "set a variable after the export, and import the file only if it is set")


def maybe_missing_reason(path: str) -> Reason:
    remedy = SUPPLY_FILE if _INPUT_FILE.fullmatch(path) else REPLACE_CHECK
    return Reason(f"depends on the existence of {path}, which is unknown", remedy, MISSING_FILE)


def choose_last_remedy(text: str, offered: str = "") -> str:
    """Return the remedy for a command. Its reason's remedy, `offered`, must not call a known change harmless."""
    if offered and not isinstance(offered, HarmlessOffer):
        return offered
    effects = {entry.effect for name in _CMDLET.findall(text) if (entry := load_catalog().get(name.lower()))}
    # DECLARE_KEY is tested first, because the commands that it suits may also count as known changes.
    if _CHANGES_SETTINGS.match(text) or (effects == {CHANGES} and _SETTINGS_ONLY.match(text)):
        return DECLARE_KEY
    if CHANGES in effects or _KNOWN_CHANGE.search(text):
        return _STATE_MOVE_THRESHOLD if "movetypethreshold" in text.lower() else REWRITE_EDIT
    return SHOW_CODE if RUNS_CODE in effects else offered or MARK_HARMLESS


def is_certain_change(text: str, script: str = "") -> bool:
    """Whether a command edits the registry, or controls a service or the cluster, so that it cannot be harmless."""
    text = blank_prose(text, "powershell")
    script = blank_prose(script, "powershell")
    if call := _CONTROL_METHOD.search(text):
        receiver = re.escape(call["variable"] or "")
        # Where the script may get the object: `Get-Service X | ...` for `$_`, else `$s = Get-Service X` or `$s in`.
        origin = (
            rf"{_SERVICE_OBJECT}.*\|" if call["variable"] == "$_" else rf"{receiver}\s*(?:=|in\s).*{_SERVICE_OBJECT}"
        )
        if re.search_nocase(_SERVICE_OBJECT, text) or (receiver and re.search_nocase(origin, script)):
            return True

    # Without its punctuation, `Start-Process reg -ArgumentList 'add', 'KEY'` contains `reg add KEY`.
    words = re.sub(r"""['",]|@\(|-Arg\w*""", " ", text, flags=re.IGNORECASE)
    return _CERTAIN_CHANGE.search(words) is not None


def truncated_service_reason(why: str) -> Reason:
    """The reason for a service name that ends where the name of a clustered service has a `$`."""
    return needs_edit_reason(why, "write the whole name; in PowerShell, use single quotes so that $ is not expanded")


def not_supplied_reason(path: str) -> Reason:
    """The reason for a command that depends on the contents of a file that may exist only on the server."""
    return Reason(f"depends on the file {path}, which is not in the script's folder", SUPPLY_FILE)


def rejected_reason(error: CommandError) -> str:
    """The reason for a command that could not be parsed, with the remedy that fits the error's code."""
    if error.code in (CommandErrorCode.UNKNOWN_NAME, CommandErrorCode.CORE_OBJECT):
        return Reason(error.problem, CORRECT_NAME)
    if error.code is CommandErrorCode.TRUNCATED_SERVICE:
        return truncated_service_reason(error.problem)
    if error.code is CommandErrorCode.INVALID and not isinstance(error.problem, Reason):
        return Reason.of("invalid-command", problem=error.problem)
    return as_variant(error.problem, "entry")


def effect_reason(cause: str) -> Reason:
    """The reason for a command whose effect depends on an unknown value. `cause` says on which."""
    specific = as_variant(cause, "effect")
    return _nest(Reason.of("unknown-value.effect", cause=cause) if specific is cause else specific, cause)


def condition_reason(cause: str) -> Reason:
    """The reason for a command that may or may not run. `cause` says on which unknown value that depends."""
    return _nest(Reason.of("unknown-value.condition", cause=cause), cause)


def _nest(why: str, cause: str, code: str = UNKNOWN_VALUE) -> Reason:
    """Give a reason the remedy and the code of its cause. `code` applies if the cause has none."""
    is_sentence = get_kind(cause) == "uncertain-service.display-name"
    return Reason(cause if is_sentence else why, get_remedy(cause), get_reason_code(cause) or code)


def prefix_reason(prefix: str, why: str, code: str = UNKNOWN_VALUE) -> str:
    """Prefix a reason, keeping its remedy and code, which an f-string would drop. `code` applies if it has none."""
    return _nest(f"{prefix} {why}", why, code)


def get_remedy(why: str) -> str:
    """Return the remedy; empty if there is none."""
    return why.remedy if isinstance(why, Reason) else ""


def get_reason_code(why: str) -> str:
    """Return the code; empty if there is none."""
    return why.code if isinstance(why, Reason) else ""
