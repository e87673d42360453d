"""How the SQL Server tools appear in a PowerShell script, so that `--fix` can move and redirect their edits.

Names are in lowercase, and a method's name starts with a dot. A match only allows a change to be tried; the runs
before and after it decide whether it is safe.
"""

from __future__ import annotations

from failsim.syntax import lazy_re as re

EDITS = re.compile(
    r"(?:set|enable|disable|remove)-dba(?:tcpport|startupparameter|network\w+|forcenetworkencryption|hideinstance"
    r"|filestream|extendedprotection|defaultpath|errorlogconfig|agentserver|aghadr)|set-sqlerrorlog"
    r"|\.(?:alter|put|set(?:string|numerical)value|setflag|setenable|setdisable|setcurrentcertificate)"
    r"|invoke-(?:cim|wmi)method"
)
"""The commands that write settings."""

LOOKUPS = re.compile(
    r"new-object|add-type|import-module|get-(?:wmiobject|ciminstance|dba\w+)"
    r"|\.(?:new|load|loadwithpartialname|getsmoobject|item|refresh|where|foreach)"
)
"""The commands that an edit may need first: they load a tool, or find the object to change."""

STOPS = re.compile(r"(?:stop|get)-dbaservice")

PRODUCT = re.compile_nocase(r"sqlserver|dbatools|sqlps|-dba")
"""Text that shows that a lookup concerns SQL Server."""

LOADS = re.compile_nocase(rf"\A\s*[^\n]*(?:Add-Type|Import-Module|::Load)[^\n]*(?:{PRODUCT.pattern})[^\n]*\Z")
"""A statement that loads a tool."""

COMMITS = re.compile_nocase(r"\.(?:Alter|Put)\s*\(")
"""A call that writes the properties that were assigned before it."""

_LOCAL = r"""(?:\$env:COMPUTERNAME|localhost|\(local\)|\.)"""
# The end of `New-Object ...Wmi.ManagedComputer` or of `[...Wmi.ManagedComputer]::new`.
_CONSTRUCTOR = r"""Wmi\.ManagedComputer(?:['"]?\)?|\]::new)"""
# `ManagedComputer]::new('.')`, `-SqlInstance localhost\CRM`. The groups are the text before the name, and its quote.
_LOCAL_TARGET = re.compile_nocase(
    rf"""({_CONSTRUCTOR}\s*(?:-ArgumentList\s+|\(\s*)?|-(?:SqlInstance|ComputerName)\s+)(['"]?){_LOCAL}(?=[\\'"\s)]|$)"""
)
# A constructor without an argument, which also means the local computer.
_NO_TARGET = re.compile_nocase(rf"({_CONSTRUCTOR})(?:\(\s*\)|(?=\s*(?:[;#]|$)))")


def redirect_local(line: str, name: str) -> str | None:
    """The line with a tool that addresses the local computer sent to `name` instead; None if it has no such tool."""

    def named(found: re.Match[str]) -> str:
        # In a method's parentheses, a name needs the quotes that `$env:COMPUTERNAME` did not have.
        bare = not found[2] and found[1].rstrip().endswith("(")
        return found[1] + found[2] + (f"'{name}'" if bare else name)

    made = _LOCAL_TARGET.sub(named, line)
    if made == line:
        made = _NO_TARGET.sub(lambda each: each[1] + (f"('{name}')" if "::" in each[1] else f" '{name}'"), line)
    return None if made == line else made
