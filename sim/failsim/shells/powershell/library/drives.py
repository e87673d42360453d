"""The item cmdlets on paths outside HKEY_LOCAL_MACHINE: files, variables, and drives that are not modelled.

Changing a file, a variable or a per-user key is harmless, because no cluster restores those. The contents of any other
drive (`Cert:`, `WSMan:`, `IIS:`, ...) are unknown, and a change to it is unresolved.

Sources:  about_Providers, about_Environment_Provider, about_Variable_Provider.
"""

from __future__ import annotations

import re
from pathlib import PureWindowsPath
from typing import Any

from failsim.shells.environment import OTHER_PROVIDER
from failsim.shells.powershell.library import files
from failsim.shells.powershell.library.paths import ABSOLUTE, NOT_FOUND, is_other_root, key_of, not_modelled
from failsim.shells.powershell.library.wildcards import has_wildcards
from failsim.shells.powershell.runtime.frames import Stage
from failsim.shells.powershell.runtime.state import Shell
from failsim.shells.powershell.runtime.values import Assumed, Thing, Trouble, Unclear, Unknown, text_of
from failsim.shells.reasons import MARK_HARMLESS, Reason, prefixed

_OF_SCRIPT = re.compile(r"(env|variable|function):\\?([^*?\[]+)\Z", re.IGNORECASE)
r"""Matches one variable or function of the script, such as `Env:\PATH`."""

_OF_FILES = ("isreadonly", "attributes", "lastwritetime", "lastaccesstime", "creationtime", "")
"""Properties that a file has."""

_MEANT = re.compile(
    r"(?:HKLM|HKEY_LOCAL_MACHINE)\\"
    r"|(?!(?:env|variable|function|alias|cert|wsman|iis|temp|hk\w+|microsoft[\w.]*|registry):)[a-z]\w+:(?![:]|\\\\)",
    re.IGNORECASE,
)
r"""Matches a likely mistyped key: `HKLM\SOFTWARE` without the colon, or a drive that Windows does not have."""

_OF_USERS = re.compile(r"(?:[\w.]+\\)?(?:registry::)?(?:HKCU|HKU|HKEY_CURRENT_USER|HKEY_USERS)\b", re.IGNORECASE)


def _whole(shell: Shell, path: Any) -> str:
    """Return a path as text, joined to the current location unless that is a folder. Raises UnknownValueError."""
    text = text_of(path.get("PSPath") or path if isinstance(path, Thing) else path)
    here = shell.process.location[-1]
    if type(here) is Assumed and not ABSOLUTE.match(text):
        raise Unclear(Unknown(here.why))
    return f"{here}\\{text}" if OTHER_PROVIDER.match(here) and not ABSOLUTE.match(text) else text


def exists(shell: Shell, path: Any) -> Any:
    """Return whether a path outside HKLM exists, or Unknown."""
    text = _whole(shell, path)
    if is_other_root(text):
        return Unknown(f"depends on {text}, which is not simulated")
    own = _OF_SCRIPT.match(text)
    if own is None:
        return not_modelled(text) if OTHER_PROVIDER.match(text) else files.exists(shell, text)
    if own[1].lower() == "function":
        return shell.run_frame().scope.function(own[2].lower()) is not None
    if own[1].lower() == "variable" and shell.run_frame().scope.holder(own[2].lower()) is not None:
        return True  # even if it holds $null
    found = shell.variable(_variable(own))
    return found if type(found) is Unknown else found is not None


def test(shell: Shell, path: Any, kind: str) -> Any:
    """Run `Test-Path`. `kind` is `any`, `container` or `leaf`."""
    there, text = exists(shell, path), _whole(shell, path)
    if there is not True or kind == "any":
        return there
    if _is_file(shell, text):
        return kind == "leaf"
    if kind == "container" and not PureWindowsPath(text).suffix and not _OF_SCRIPT.match(text):
        return True  # assumed: a name without an extension is a folder's
    return Unknown(f"depends on whether {text} is a file or a folder, which is unknown")


def _is_file(shell: Shell, path: str) -> bool:
    """Return whether the path is a file that the script wrote, or one in the script's folder."""
    return bool(PureWindowsPath(path).suffix) and shell.surroundings.held(path, shell.disks, shell.here) is not None


def _variable(own: re.Match[str]) -> str:
    return f"env:{own[2]}" if own[1].lower() == "env" else own[2]


def read(shell: Shell, stage: Stage, path: Any) -> None:
    """Run `Get-Item`, `Get-ChildItem`, `Get-ItemProperty` or `Get-ItemPropertyValue`."""
    text, there = _whole(shell, path), exists(shell, path)
    own = _OF_SCRIPT.match(text)
    lists = stage.does == "Get-ChildItem" and own is None and not _is_file(shell, text)
    if type(there) is Unknown:
        shell.write([there], stage.out)
    elif lists and not _MEANT.match(text):
        shell.write([Unknown(f"depends on the files in {text}, which are unknown")], stage.out)
    elif not there:
        shell.complain(Trouble("PathNotFound", _not_found(text), NOT_FOUND), stage.action)
    elif own is not None:
        members = (("Name", own[2]), ("Value", shell.variable(_variable(own))))
        shell.write([Thing("System.Collections.DictionaryEntry", members, own[2])], stage.out)
    else:
        shell.write([Thing("System.IO.FileInfo", (("Name", text), ("FullName", text)), text)], stage.out)


def _not_found(path: str) -> str:
    return f"Cannot find path '{path}' because it does not exist."


def change(shell: Shell, stage: Stage, path: Any) -> None:
    """Run a cmdlet that changes an item or property. Raises ScriptError if an HKLM key was probably intended."""
    text, given = _whole(shell, path), stage.given
    on_file = not OTHER_PROVIDER.match(text) and not is_other_root(text)
    of_key = on_file and stage.does.endswith("-ItemProperty") and text_of(given.get("Name")).lower() not in _OF_FILES
    if of_key or _MEANT.match(text):
        raise Trouble("NoKeysPath", _not_found(text), NOT_FOUND)
    goal, own = given.get("Destination"), _OF_SCRIPT.match(text)
    if goal is not None and key_of(shell, goal) is not None:
        _unresolved(shell, stage, Unknown(f"depends on {text}, which is not simulated"))
    elif own is not None and own[1].lower() != "function" and stage.does in _SET_VARIABLES:
        stage.harmless = True
        if not given.get("WhatIf"):
            shell.assign(_variable(own), given.get("Value"))
    elif _OF_USERS.match(text) or text.lower().startswith("temp:"):
        stage.harmless = True
        shell.write([Unknown(f"depends on {text}, which is not simulated")] if _hands_on(stage) else [], stage.out)
    elif not on_file:
        _unresolved(shell, stage, not_modelled(text))
    else:
        stage.harmless = True
        _change_file(shell, stage, text)


_SET_VARIABLES = ("Set-Item", "New-Item", "Remove-Item", "Clear-Item")


def _hands_on(stage: Stage) -> bool:
    return stage.does.startswith("New-") or bool(stage.given.get("PassThru"))


def _change_file(shell: Shell, stage: Stage, path: str) -> None:
    if stage.given.get("WhatIf"):
        return
    if stage.does == "New-Item":
        name = stage.given.get("Name")
        path = path if name is None else f"{path.rstrip(chr(92))}\\{text_of(name)}"
        files.keep(shell, path)
    elif stage.does in ("Copy-Item", "Move-Item", "Rename-Item", "Remove-Item"):
        files.carry(shell, stage, path)
    if stage.does == "New-Item" and not has_wildcards(path):
        members = (("Name", path.rpartition("\\")[2]), ("FullName", path))
        shell.write([Thing("System.IO.FileInfo", members, path)], stage.out)
    elif _hands_on(stage):
        shell.write([Unknown(f"depends on the properties of {path}, which are unknown")], stage.out)


def _unresolved(shell: Shell, stage: Stage, unknown: Unknown) -> None:
    if not stage.given.get("WhatIf"):
        shell.write([unknown] if _hands_on(stage) else [], stage.out)
        shell.pass_over(stage.call.line, stage.call.text, prefixed("its effect", Reason(unknown.why, MARK_HARMLESS)))
