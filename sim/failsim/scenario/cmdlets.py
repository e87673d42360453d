"""The cmdlets that are known, with their parameters and aliases: one table for plain lines and for scripts.

Sources: fact 35 (checkpoints), 116 (registry provider), 123-124 (clusters); the pages of each; about_Aliases of Windows
         PowerShell 5.1.
"""

from __future__ import annotations

import msgspec


class Cmdlet(msgspec.Struct, frozen=True):
    """A cmdlet: parameters that take a value, switches, and which parameters positions mean, in order.

    `piped`: the parameter that takes what comes through the pipe.
    """

    name: str
    values: tuple[str, ...] = ()
    switches: tuple[str, ...] = ()
    positions: tuple[str, ...] = ()
    piped: str = ""


def cmdlet(name: str, values: str = "", switches: str = "", positions: str = "", piped: str = "") -> Cmdlet:
    """A cmdlet from names between blanks."""
    return Cmdlet(name, tuple(values.split()), tuple(switches.split()), tuple(positions.split()), piped)


_TABLE: tuple[tuple[str, ...], ...] = (
    ("Start-ClusterResource", "Name Cluster Wait", "", "Name"),
    ("Stop-ClusterResource", "Name Cluster Wait", "IgnoreLocked", "Name"),
    ("Get-ClusterResource", "Name Cluster", "", "Name"),
    ("Test-ClusterResourceFailure", "Name Cluster", "", "Name"),
    ("Move-ClusterResource", "Name Cluster Group", "", "Name Group"),
    ("Add-ClusterResource", "Name Cluster ResourceType Type Group", "SeparateMonitor", "Name Group ResourceType"),
    ("Remove-ClusterResource", "Name Cluster Confirm", "Force", "Name"),
    ("Start-ClusterGroup", "Name Cluster Wait", "", "Name"),
    ("Stop-ClusterGroup", "Name Cluster Wait", "IgnoreLocked", "Name"),
    ("Move-ClusterGroup", "Name Cluster Node Wait", "IgnoreLocked", "Name Node"),
    ("Get-ClusterGroup", "Name Cluster", "", "Name"),
    ("Add-ClusterGroup", "Name Cluster", "", "Name"),
    ("Remove-ClusterGroup", "Name Cluster Confirm", "Force", "Name"),
    ("Add-ClusterCheckpoint", "ResourceName RegistryCheckpoint Cluster", "", "ResourceName"),
    (
        "Get-ClusterCheckpoint",
        "ResourceName CheckpointName Cluster",
        "RegistryCheckpoint CryptoCheckpoint",
        "ResourceName",
    ),
    (
        "Remove-ClusterCheckpoint",
        "ResourceName CheckpointName Cluster Confirm",
        "RegistryCheckpoint Force",
        "ResourceName",
    ),
    ("Get-ClusterOwnerNode", "Resource Group Cluster"),
    ("Set-ClusterOwnerNode", "Resource Group Owners Cluster", "", "Owners"),
    ("Add-ClusterResourceDependency", "Resource Provider Cluster", "", "Resource Provider"),
    ("Remove-ClusterResourceDependency", "Resource Provider Cluster", "", "Resource Provider"),
    ("Get-ClusterResourceDependency", "Resource Cluster", "", "Resource"),
    ("Set-ClusterResourceDependency", "Resource Dependency Cluster", "", "Resource Dependency"),
    ("Suspend-ClusterNode", "Name Cluster TargetNode", "Drain ForceDrain Wait", "Name TargetNode"),
    ("Resume-ClusterNode", "Name Cluster Failback", "", "Name"),
    ("Start-ClusterNode", "Name Cluster Wait", "ClearQuarantine CQ", "Name"),
    ("Stop-ClusterNode", "Name Cluster Wait", "", "Name"),
    ("Get-ClusterNode", "Name Cluster", "", "Name"),
    ("Get-ClusterQuorum", "Cluster", "", "Cluster"),
    (
        "Set-ClusterQuorum",
        "DiskOnly NodeAndDiskMajority NodeAndFileShareMajority DiskWitness FileShareWitness Cluster",
        "NodeMajority NoWitness",
    ),
    ("Remove-ClusterNode", "Name Cluster Wait Confirm", "Force", "Name"),
    ("Set-ClusterParameter", "InputObject Name Value Cluster +Multiple", "Create Delete", "Name Value"),
    ("Get-ClusterParameter", "InputObject Name Cluster", "", "Name"),
    ("Start-Service", "Name", "PassThru", "Name"),
    ("Stop-Service", "Name", "Force PassThru NoWait", "Name"),
    ("Restart-Service", "Name", "Force PassThru", "Name"),
    ("Get-EventLog", "LogName ComputerName Newest", "", "LogName"),
    ("Sort-Object", "Property", "", "Property"),
    (
        "Set-ItemProperty",
        "Path LiteralPath Name Value Type +InputObject",
        "Force +PassThru",
        "Path Name Value",
    ),
    ("New-ItemProperty", "Path LiteralPath Name Value PropertyType Type", "Force", "Path Name"),
    ("Remove-ItemProperty", "Path LiteralPath Name Confirm", "Force", "Path Name"),
    ("Get-ItemProperty", "Path LiteralPath Name", "", "Path Name"),
    ("Get-ItemPropertyValue", "Path LiteralPath Name", "", "Path Name"),
    ("Clear-ItemProperty", "Path LiteralPath Name Confirm", "Force +PassThru", "Path Name"),
    ("Rename-ItemProperty", "Path LiteralPath Name NewName", "Force +PassThru", "Path Name NewName"),
    ("Copy-ItemProperty", "Path LiteralPath Name Destination", "Force +PassThru", "Path Destination Name"),
    ("Move-ItemProperty", "Path LiteralPath Name Destination", "Force +PassThru", "Path Destination Name"),
    ("Clear-Item", "Path LiteralPath Confirm", "Force", "Path"),
    ("New-Item", "Path LiteralPath Name Value ItemType", "Force", "Path"),
    ("Remove-Item", "Path LiteralPath Confirm", "Recurse Force", "Path"),
    (
        "Copy-Item",
        "Path LiteralPath Destination +ToSession +FromSession",
        "Recurse Force +PassThru +Container",
        "Path Destination",
    ),
    ("Move-Item", "Path LiteralPath Destination", "Force +PassThru", "Path Destination"),
    ("Rename-Item", "Path LiteralPath NewName", "Force +PassThru", "Path NewName"),
    ("Get-Item", "Path LiteralPath +Stream", "+Force", "Path"),
    ("Get-ChildItem", "Path LiteralPath +Depth +Attributes", "Recurse +Force +Name +Directory +File", "Path +Filter"),
)
"""Name, parameters with a value, switches, positions; those behind a `+` only a shell follows."""

_ITEMS = "Filter Include Exclude Credential"
"""What every cmdlet for items takes besides."""

SURE = "Confirm"
"""Whoever types a command answers its questions with yes."""


def _plain(words: str) -> str:
    return " ".join(word for word in words.split() if not word.startswith("+"))


def _whole(words: str) -> str:
    return " ".join(dict.fromkeys(word.lstrip("+") for word in words.split() if word != SURE))


def _followed(name: str, values: str, switches: str = "", positions: str = "") -> Cmdlet:
    """A cmdlet as a shell takes it."""
    values += f" {_ITEMS if 'Item' in name else 'InputObject'}"
    piped = "InputObject" if name == "Set-ItemProperty" else ""
    return cmdlet(name, _whole(values), _whole(switches), _whole(positions), piped)


PLAIN = {name: cmdlet(name, *map(_plain, rest)) for name, *rest in _TABLE}
"""What a line of its own asks for."""

FOLLOWED = {name: _followed(name, *rest) for name, *rest in _TABLE}
"""The same with all that a shell follows."""

ALIASES = {
    "%": "ForEach-Object", "foreach": "ForEach-Object", "?": "Where-Object", "where": "Where-Object",
    "select": "Select-Object", "sort": "Sort-Object", "measure": "Measure-Object", "group": "Group-Object",
    "compare": "Compare-Object", "diff": "Compare-Object", "echo": "Write-Output", "write": "Write-Output",
    "sleep": "Start-Sleep", "icm": "Invoke-Command", "nsn": "New-PSSession", "rsn": "Remove-PSSession",
    "ft": "Format-Table", "fl": "Format-List", "fw": "Format-Wide", "oh": "Out-Host", "tee": "Tee-Object",
    "iex": "Invoke-Expression", "etsn": "Enter-PSSession", "exsn": "Exit-PSSession",
    "ipmo": "Import-Module", "cls": "Clear-Host", "clear": "Clear-Host", "gc": "Get-Content", "cat": "Get-Content",
    "type": "Get-Content", "sc": "Set-Content", "ac": "Add-Content", "gm": "Get-Member", "gwmi": "Get-WmiObject",
    "gps": "Get-Process", "ps": "Get-Process", "gcm": "Get-Command", "gv": "Get-Variable", "sv": "Set-Variable",
    "set": "Set-Variable", "nv": "New-Variable", "rv": "Remove-Variable", "epcsv": "Export-Csv", "ipcsv": "Import-Csv",
    "sls": "Select-String", "gsv": "Get-Service", "saps": "Start-Process", "start": "Start-Process",
    "sasv": "Start-Service", "spsv": "Stop-Service",
    "sp": "Set-ItemProperty", "gp": "Get-ItemProperty", "gpv": "Get-ItemPropertyValue", "rp": "Remove-ItemProperty",
    "clp": "Clear-ItemProperty", "rnp": "Rename-ItemProperty", "cpp": "Copy-ItemProperty", "mp": "Move-ItemProperty",
    "ni": "New-Item", "md": "New-Item", "mkdir": "New-Item", "gi": "Get-Item", "si": "Set-Item", "cli": "Clear-Item",
    "gci": "Get-ChildItem", "dir": "Get-ChildItem", "ls": "Get-ChildItem", "ri": "Remove-Item", "rm": "Remove-Item",
    "del": "Remove-Item", "erase": "Remove-Item", "rd": "Remove-Item", "rmdir": "Remove-Item", "cpi": "Copy-Item",
    "cp": "Copy-Item", "copy": "Copy-Item", "mi": "Move-Item", "mv": "Move-Item", "move": "Move-Item",
    "rni": "Rename-Item", "ren": "Rename-Item", "cd": "Set-Location", "sl": "Set-Location", "chdir": "Set-Location",
    "pushd": "Push-Location", "popd": "Pop-Location", "pwd": "Get-Location", "gl": "Get-Location",
    "rvpa": "Resolve-Path",
}  # fmt: skip
"""The aliases of Windows PowerShell 5.1 for what is known here. `sc` is Set-Content there, not the program."""

PLAIN_ALIASES = {alias: name for alias, name in ALIASES.items() if name in PLAIN}
