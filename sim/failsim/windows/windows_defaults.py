"""Registry keys, files and environment variables that every Windows server has, whatever a scenario lists.

A scenario lists the keys of its own services. Shared parent keys and Windows' own keys may contain more than it lists.

Sources:  learn.microsoft.com windows-commands (contents of `System32`), Registry Hives, Recognized Environment
          Variables.
Assumed:  Windows is installed on C:, and an administrator of a 64-bit server runs the script.
"""

from collections.abc import Iterable

from failsim.commands.reasons import needs_edit_reason
from failsim.registry import KeyPath, KeyTree, as_typed
from failsim.syntax import lazy_re as re

# --- the registry -------------------------------------------------------------------------------------------

_SHARED_PARENT = re.compile(
    r"""
    (?: SOFTWARE (?: \\WOW6432NODE )? (?: \\POLICIES )?
        (?: \\MICROSOFT (?: \\WINDOWS (?: \ NT )? (?: \\CURRENTVERSION )? )? )?
      | SOFTWARE \\CLASSES
      | SYSTEM (?: \\CONTROLSET001 (?: \\(?: SERVICES | CONTROL | ENUM ) )? )?
      | HARDWARE | SAM | SECURITY
    )?
    """,
    re.VERBOSE,
)
"""Keys that every server has, below which each program has its own."""

# A service's own key but not its subkeys, anything below Control or SOFTWARE\Microsoft\Windows, and some whole hives.
_WINDOWS_MANAGED = re.compile(
    r"SYSTEM\\CONTROLSET001\\(?:SERVICES\\[^\\]+$|CONTROL\\)"
    r"|SOFTWARE\\MICROSOFT\\WINDOWS(?: NT)?\\|HARDWARE\\|SAM\\|SECURITY\\|CLUSTER(?:\\|$)"
)
"""Keys in which Windows keeps values that no scenario lists."""


def has_key(key: KeyPath, listed: KeyTree, services: Iterable[str]) -> bool | None:
    """Return whether a real server has a key that is not in `listed`; None if unknown."""
    names = key.folded
    if _SHARED_PARENT.fullmatch("\\".join(names)):
        return True

    # The key of a service: only the cluster's own services are known to be installed.
    if names[:3] == ("SYSTEM", "CONTROLSET001", "SERVICES") and len(names) == 4:
        return True if names[3] in {"CLUSSVC", *(service.upper() for service in services)} else None

    # The first key below the shared parents belongs to one program, as SOFTWARE\Contoso does. A scenario that lists it
    # describes that program, so a key that it lacks there is absent, unless Windows manages the key.
    depth = next(depth for depth in range(1, len(names) + 1) if not _SHARED_PARENT.fullmatch("\\".join(names[:depth])))
    program_key = KeyPath(key.names[:depth])
    return None if listed.at(program_key) is None or _WINDOWS_MANAGED.match("\\".join(names)) else False


def can_have_unlisted_entries(key: KeyPath) -> bool:
    path = "\\".join(key.folded)
    return _SHARED_PARENT.fullmatch(path) is not None or _WINDOWS_MANAGED.match(path) is not None


_OWN = re.compile(
    r"(?:SYSTEM|HARDWARE|SAM|SECURITY|SOFTWARE(?:\\WOW6432NODE)?\\(?:MICROSOFT|POLICIES|CLASSES|ODBC))(?:\\|$)"
)


def is_windows_key(key: KeyPath) -> bool:
    """Whether a key lies where Windows and its components keep their settings."""
    return _OWN.match("\\".join(key.folded)) is not None


_OF_USERS = re.compile(
    r"(?:HKU|HKEY_USERS)(?:\\(?:S-1-5-(?:18|19|20)|\.DEFAULT)(?:\\(?:SOFTWARE|ENVIRONMENT))?)?"
    r"|(?:HKCU|HKEY_CURRENT_USER)(?:\\(?:SOFTWARE(?:\\MICROSOFT)?|ENVIRONMENT))?"
    r"|HKCR|HKEY_CLASSES_ROOT|HKCC|HKEY_CURRENT_CONFIG",
    re.IGNORECASE,
)
"""The keys outside HKLM that every server has: the roots, the built-in accounts' profiles, and their usual subkeys."""


def has_non_hklm_key(path: str) -> bool | None:
    """Return whether a real server has a key outside HKEY_LOCAL_MACHINE; None if unknown."""
    return _OF_USERS.fullmatch(path.rstrip("\\")) is not None or None


UNSUPPORTED_32_BIT = needs_edit_reason(
    "32-bit shells, which redirect SOFTWARE to SOFTWARE\\WOW6432Node, are not supported",
    "use a 64-bit shell and 'reg ... /reg:32'",
)


def not_listed_reason(key: KeyPath, name: str = "") -> str:
    return (
        f"depends on {f'the value {name} in ' if name else ''}{as_typed(key)}, which is not listed in the cluster file"
    )


# --- files --------------------------------------------------------------------------------------------------

SCRIPT_FOLDER = "C:\\Change"
"""The assumed value of `$PSScriptRoot` and `%~dp0`."""
STAND_IN_FOLDER = re.compile_nocase(r"C:\\Change\b|(?:C:)?\\Users\\Administrator\b[\w\\]*")
"""Matches a text with the assumed folder of the script or its user. Comparing it proves nothing."""
UNKNOWN_FOLDER = "depends on the path or properties of a file or folder on the server, which are unknown"
TEMP = "C:\\Users\\Administrator\\AppData\\Local\\Temp"
TEMP_FILE = f"{TEMP}\\tmp1.tmp"
"""The result of `GetTempFileName`."""

_FOLDERS = frozenset(
    [
        *("", "c:", SCRIPT_FOLDER.lower(), TEMP.lower(), "c:\\program files", "c:\\program files (x86)"),
        *("c:\\programdata", "c:\\users", "c:\\users\\administrator", "c:\\windows"),
        *(f"c:\\windows\\{name}" for name in ("cluster", "fonts", "inf", "logs", "system32", "syswow64", "temp")),
        *(f"c:\\windows\\system32\\{name}" for name in ("config", "drivers", "drivers\\etc", "wbem", "winevt\\logs")),
        "c:\\windows\\system32\\windowspowershell\\v1.0",
    ]
)
_NAMES = """
    arp attrib auditpol cacls certreq certutil chkdsk choice cipher clip cmd comp compact convert cscript diskpart
    driverquery eventcreate expand fc find findstr forfiles fsutil getmac gpresult gpupdate hostname icacls ipconfig
    klist logman logoff makecab mountvol msiexec msinfo32 nbtstat net net1 netsh netstat nltest notepad nslookup
    openfiles pathping ping powercfg print query reg regini regsvr32 replace robocopy route rundll32 runas sc schtasks
    sfc shutdown sort subst svchost systeminfo takeown taskkill tasklist taskmgr timeout tracert tzutil vssadmin w32tm
    waitfor wevtutil where whoami winrm winrs wscript xcopy
"""
_PROGRAMS = frozenset(_NAMES.split())
_FILES = frozenset(
    [
        TEMP_FILE.lower(),
        *(f"c:\\windows\\{place}\\{name}.exe" for place in ("system32", "syswow64") for name in _PROGRAMS),
        *(f"c:\\windows\\{name}" for name in ("explorer.exe", "regedit.exe", "notepad.exe", "win.ini")),
        "c:\\windows\\cluster\\clussvc.exe",
        "c:\\windows\\system32\\drivers\\etc\\hosts",
        "c:\\windows\\system32\\kernel32.dll",
        "c:\\windows\\system32\\windowspowershell\\v1.0\\powershell.exe",
        *(f"{SCRIPT_FOLDER.lower()}\\change{end}" for end in (".cmd", ".bat", ".ps1")),  # the script itself
    ]
)


def has_file(path: str) -> bool:
    """Whether every server has this file or folder. `path` is lowercase."""
    return path in _FOLDERS or path in _FILES


def is_program(name: str) -> bool:
    """Whether a command is a program that Windows has."""
    return name.lower().removesuffix(".exe") in _PROGRAMS


# --- environment variables ---

ENVIRONMENT = {
    "allusersprofile": "C:\\ProgramData",
    "commonprogramfiles": "C:\\Program Files\\Common Files",
    "comspec": "C:\\Windows\\system32\\cmd.exe",
    "homedrive": "C:",
    "homepath": "\\Users\\Administrator",
    "os": "Windows_NT",
    "pathext": ".COM;.EXE;.BAT;.CMD",
    "processor_architecture": "AMD64",
    "programdata": "C:\\ProgramData",
    "programfiles": "C:\\Program Files",
    "programfiles(x86)": "C:\\Program Files (x86)",
    "programw6432": "C:\\Program Files",
    "public": "C:\\Users\\Public",
    "systemdrive": "C:",
    "systemroot": "C:\\Windows",
    "temp": TEMP,
    "tmp": TEMP,
    "userprofile": "C:\\Users\\Administrator",
    "windir": "C:\\Windows",
}
"""Variables with the same value on every server, by lowercase name."""

UNSET = frozenset(["processor_architew6432", "clientname"])
"""Variables that only a 32-bit process or a remote session has."""

SERVER_SPECIFIC = {
    "appdata": "C:\\Users\\Administrator\\AppData\\Roaming",
    "localappdata": "C:\\Users\\Administrator\\AppData\\Local",
    "logonserver": "\\\\DC1",
    "number_of_processors": "4",
    "path": "C:\\Windows\\system32;C:\\Windows",
    "processor_identifier": "Intel64",
    "psmodulepath": "C:\\Program Files\\WindowsPowerShell\\Modules",
    "sessionname": "Console",
    "userdnsdomain": "CONTOSO.LOCAL",
    "userdomain": "CONTOSO",
    "username": "Administrator",
}
"""Variables whose values differ between servers. The values here are only stand-ins."""


def server_specific_reason(name: str) -> str:
    return f"depends on the value of %{name.upper()}% on the server, which is unknown"
