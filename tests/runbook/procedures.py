"""Realistic change procedures, with expected results that were recorded before failsim was run on them.

`lines` gives the worst fate among each line's writes, or `not run` if it makes none. `status` is the exit code of
`failsim runbook`. Scripts run on the first node unless `on` names another. All texts and answers are model-written.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

MAIL = r"""scenario: A mail relay, whose role runs on the first of two nodes
cluster:
  profile: wsfc
  nodes: [POST1, POST2]
  groups:
    Relay Role:
      preferred_owners: [POST1, POST2]
      resources:
        Mail Relay: {checkpoints: ['SOFTWARE\Corvin\Relay'], properties: {ServiceName: CorvinRelay}}
registry:
  all:
    HKLM\SOFTWARE\Corvin\Relay: {Port: 25, Banner: hello, Retries: 3, Spool: 'E:\Spool'}
    HKLM\SOFTWARE\Corvin\Relay\Routes: {Default: mx1}
    HKLM\SOFTWARE\Corvin\Common: {Proxy: none}
"""

SCAN = r"""scenario: A scan engine, whose role runs on the second of three nodes
cluster:
  profile: wsfc
  nodes: [SCAN1, SCAN2, SCAN3]
  groups:
    Scan Role:
      preferred_owners: [SCAN2, SCAN3]
      resources:
        Scan Engine: {checkpoints: ['SOFTWARE\Lumen\Scan']}
registry:
  all:
    HKLM\SOFTWARE\Lumen\Scan: {Depth: 4, Mode: fast}
"""


class Procedure(NamedTuple):
    """A text, the cluster on which it is run, and what is right."""

    file: str
    cluster: str
    lines: dict[int, str]
    status: int
    why: str
    text: str
    on: str | None = None


def _text(block: str) -> str:
    return block.removeprefix("\n")


BATCH = [
    Procedure("skip-two.cmd", MAIL, {5: "kept"}, 0, "reg query prints an empty line and the key before the value", r"""
@echo off
setlocal EnableDelayedExpansion
set KEY=HKLM\SOFTWARE\Corvin\Relay
for /f "skip=2 tokens=2,*" %%a in ('reg query %KEY% /v Retries') do set /a NEW=%%b+2
reg add %KEY% /v Retries /t REG_DWORD /d !NEW! /f
"""),
    Procedure("usage.cmd", MAIL, {}, 3, "without its argument it only says how it is used", r"""
@echo off
if "%1"=="" goto usage
reg add HKLM\SOFTWARE\Corvin\Relay /v Port /t REG_DWORD /d %1 /f
goto :eof
:usage
echo usage: port.cmd PORT
exit /b 2
"""),
    Procedure("default.cmd", MAIL, {4: "kept"}, 0, "without an argument it takes a value of its own", r"""
@echo off
set PORT=%~1
if "%PORT%"=="" set PORT=587
reg add HKLM\SOFTWARE\Corvin\Relay /v Port /t REG_DWORD /d %PORT% /f
"""),
    Procedure("undo.cmd", MAIL, {3: "kept", 6: "not run"}, 0, "it is run without 'undo'", r"""
@echo off
if /i "%~1"=="undo" goto undo
reg add HKLM\SOFTWARE\Corvin\Relay /v Port /t REG_DWORD /d 587 /f
goto :eof
:undo
reg add HKLM\SOFTWARE\Corvin\Relay /v Port /t REG_DWORD /d 25 /f
"""),
    Procedure("port-online.cmd", MAIL, {6: "kept"}, 0, "set while the relay is online", r"""
@echo off
setlocal
set "KEY=HKLM\SOFTWARE\Corvin\Relay"
for /f "tokens=3" %%p in ('reg query "%KEY%" /v Port ^| find "REG_DWORD"') do set OLD=%%p
echo Port was %OLD%
reg add "%KEY%" /v Port /t REG_DWORD /d 587 /f >nul
if errorlevel 1 exit /b 1
"""),
    Procedure("banner-offline.cmd", MAIL, {4: "lost"}, 1, "set while the role is offline", r"""
@echo off
cluster group "Relay Role" /offline /wait:60
if not %ERRORLEVEL%==0 goto failed
reg add HKLM\SOFTWARE\Corvin\Relay /v Banner /t REG_SZ /d "mail.corvin.example" /f
cluster group "Relay Role" /online /wait
goto :eof
:failed
echo The role does not stop
exit /b 1
"""),
    Procedure("proxy-loop.bat", MAIL, {3: "kept"}, 0, "no checkpoint has it, and every node gets it", r"""
@echo off
for %%n in (POST1 POST2) do (
    reg add \\%%n\HKLM\SOFTWARE\Corvin\Common /v Proxy /d proxy4 /f
)
"""),
    Procedure("subroutine.cmd", MAIL, {7: "kept"}, 0, "both values are set online, by one line", r"""
@echo off
call :value Port 2525
call :value Retries 9
exit /b 0

:value
reg add HKLM\SOFTWARE\Corvin\Relay /v %1 /t REG_DWORD /d %2 /f >nul || exit /b 1
goto :eof
"""),
    Procedure("wrong-node.cmd", SCAN, {3: "stranded"}, 1, "the role runs on SCAN2 and goes on to SCAN3", r"""
@echo off
rem Typed at the first machine
reg add HKLM\SOFTWARE\Lumen\Scan /v Depth /t REG_DWORD /d 8 /f
"""),
    Procedure("ask-for-the-owner.cmd", SCAN, {3: "kept"}, 0, "it finds out who hosts the role, and writes there", r"""
@echo off
for %%n in (SCAN1 SCAN2 SCAN3) do cluster group "Scan Role" /status | find "%%n" >nul && call :owner %%n
reg add \\%OWNER%\HKLM\SOFTWARE\Lumen\Scan /v Depth /t REG_DWORD /d 8 /f
exit /b
:owner
set OWNER=%1
"""),
    Procedure("only-if-online.cmd", MAIL, {7: "kept"}, 0, "the relay is online, so the else part runs", r"""
@echo off
cluster res "Mail Relay" /status | find /i "Online" >nul
if errorlevel 1 (
    echo Relay is not online, nothing is changed
    exit /b 2
) else (
    reg add HKLM\SOFTWARE\Corvin\Relay /v Retries /t REG_DWORD /d 6 /f
)
"""),
    Procedure("written-reg-file.cmd", MAIL, {8: "lost"}, 1, "its own file is imported while the relay is offline", r"""
@echo off
set F=%TEMP%\relay.reg
>"%F%" echo Windows Registry Editor Version 5.00
>>"%F%" echo.
>>"%F%" echo [HKEY_LOCAL_MACHINE\SOFTWARE\Corvin\Relay]
>>"%F%" echo "Port"=dword:0000024b
cluster res "Mail Relay" /offline
regedit /s "%F%"
cluster res "Mail Relay" /online
del "%F%"
"""),
    Procedure("move-first.cmd", MAIL, {2: "lost"}, 1, "the role has left, and comes back with its own value", r"""
cluster group "Relay Role" /moveto:POST2
reg add HKLM\SOFTWARE\Corvin\Relay /v Port /t REG_DWORD /d 26 /f
"""),
    Procedure("wait-in-a-loop.cmd", MAIL, {9: "lost"}, 1, "it waits until the relay is offline", r"""
@echo off
setlocal enabledelayedexpansion
cluster res "Mail Relay" /offline /wait:0
set /a N=0
:wait
set /a N+=1
if !N! GTR 60 exit /b 1
cluster res "Mail Relay" /status | find "Pending" >nul && (timeout /t 1 /nobreak >nul & goto wait)
reg add HKLM\SOFTWARE\Corvin\Relay /v Spool /d F:\Spool /f
cluster res "Mail Relay" /online
"""),
    Procedure("psexec.bat", MAIL, {1: "kept"}, 0, "both nodes get it", r"""
psexec \\POST1,POST2 reg add HKLM\SOFTWARE\Corvin\Common /v Proxy /d proxy4 /f
"""),
    Procedure("new-checkpoint.cmd", MAIL, {3: "kept"}, 0, "the checkpoint that is added afterwards holds it", r"""
@echo off
set RES=Mail Relay
reg add HKLM\SOFTWARE\Corvin\Common /v Proxy /d proxy4 /f
if errorlevel 1 goto :eof
cluster res "%RES%" /addcheckpoints:"SOFTWARE\Corvin\Common"
"""),
]  # fmt: skip

PASTED = [
    Procedure("standby-first.txt", MAIL, {2: "lost"}, 1, "the passive node gets it, and restarts before the move", r"""
On POST2:
1. reg add HKLM\SOFTWARE\Corvin\Relay /v Port /t REG_DWORD /d 587 /f
2. shutdown /r /t 0
3. Move-ClusterGroup "Relay Role" POST2
"""),
    Procedure("letter.txt", MAIL, {}, 3, "a letter without a command: what it asks for is not known", r"""
Hi,

could you please change the port of the mail relay? It has to be 587 instead of 25.
The setting is Port under HKLM\SOFTWARE\Corvin\Relay. Please do it on the standby first.
"""),
    Procedure("list.txt", MAIL, {6: "lost"}, 1, "the second step is done while the relay is offline", r"""
// CHG-1182  Relay listens on port 587

On POST1:

1. cluster res "Mail Relay" /offline
2. reg add HKLM\SOFTWARE\Corvin\Relay /v Port /t REG_DWORD /d 587 /f
3. cluster res "Mail Relay" /online

// Rollback: the same with 25
"""),
    Procedure("both-nodes.txt", MAIL, {1: "kept", 2: "kept"}, 0, "no checkpoint has it, and both nodes get it", r"""
On POST1: reg add HKLM\SOFTWARE\Corvin\Common /v Proxy /d proxy4 /f
On POST2: reg add HKLM\SOFTWARE\Corvin\Common /v Proxy /d proxy4 /f
"""),
    Procedure("blocks.md", MAIL, {8: "lost"}, 1, "the second block runs while the relay is offline", r"""
```cmd
cluster res "Mail Relay" /offline /wait
```

Wait 2 minutes.

```cmd
reg add HKLM\SOFTWARE\Corvin\Relay /v Retries /t REG_DWORD /d 5 /f
cluster res "Mail Relay" /online /wait
```
"""),
    Procedure("installer.txt", MAIL, {2: "kept"}, 3, "nobody knows what the installer does to the registry", r"""
1. setup.exe /quiet
2. reg add HKLM\SOFTWARE\Corvin\Relay /v Banner /d new /f
"""),
    Procedure("wiki.md", SCAN, {5: "kept"}, 0, "typed on the node that hosts the role, which then moves", r"""
On SCAN2:

```powershell
$key = 'HKLM:\SOFTWARE\Lumen\Scan'
Set-ItemProperty $key -Name Depth -Value 8
```

- `Move-ClusterGroup 'Scan Role' -Node SCAN3`
"""),
]  # fmt: skip

POWERSHELL = [
    Procedure("third-line.ps1", MAIL, {3: "kept"}, 0, "reg query prints an empty line and the key first", r"""
$line = (reg query HKLM\SOFTWARE\Corvin\Relay /v Retries)[2]
$old = [int]($line.Trim() -split '\s+')[2]
reg add HKLM\SOFTWARE\Corvin\Relay /v Retries /t REG_DWORD /d ($old + 2) /f
"""),
    Procedure("should-process.ps1", MAIL, {11: "lost"}, 1, "rows come through the pipe, the role is offline", r"""
function Set-RelayValue {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Parameter(Mandatory, ValueFromPipelineByPropertyName)][string]$Name,
        [Parameter(Mandatory, ValueFromPipelineByPropertyName)]$Value
    )
    process {
        if (-not $PSCmdlet.ShouldProcess($Name, 'Set')) {
            return
        }
        Set-ItemProperty -Path 'HKLM:\SOFTWARE\Corvin\Relay' -Name $Name -Value $Value
    }
}
$port = [pscustomobject]@{ Name = 'Port'; Value = 587 }
$port | Set-RelayValue -WhatIf
Get-ClusterResource 'Mail Relay' | Stop-ClusterResource | Out-Null
$port, [pscustomobject]@{ Name = 'Retries'; Value = 5 } | Set-RelayValue
Get-ClusterResource 'Mail Relay' | Start-ClusterResource | Out-Null
"""),
    Procedure("table-of-values.ps1", MAIL, {9: "lost"}, 1, "each row is written while the role is offline", r"""
$rows = @'
Name,Value,Type
Retries,5,DWord
Banner,welcome,String
'@ | ConvertFrom-Csv

Stop-ClusterGroup 'Relay Role' | Out-Null
foreach ($row in $rows) {
    New-ItemProperty HKLM:\SOFTWARE\Corvin\Relay -Name $row.Name -Value $row.Value -PropertyType $row.Type -Force
}
Start-ClusterGroup 'Relay Role' | Out-Null
"""),
    Procedure("configured.ps1", MAIL, {2: "kept"}, 0, "what a text in JSON says is set online", r"""
$new = '{"values": [{"name": "Port", "value": 587}, {"name": "Banner", "value": "hi"}]}' | ConvertFrom-Json
$new.values | ForEach-Object { Set-ItemProperty HKLM:\SOFTWARE\Corvin\Relay -Name $_.name -Value $_.value }
"""),
    Procedure("several-parameters.ps1", MAIL, {1: "kept"}, 0, "the cluster's own database holds them", r"""
Get-ClusterResource 'Mail Relay' | Set-ClusterParameter -Multiple @{ Address = '10.0.0.1'; ProbePort = 59999 }
"""),
    Procedure("hashtable.ps1", MAIL, {4: "kept"}, 0, "set online, in a loop", r"""
$key = 'HKLM:\SOFTWARE\Corvin\Relay'
$new = @{ Port = 587; Retries = 5 }
foreach ($name in $new.Keys) {
    Set-ItemProperty -Path $key -Name $name -Value $new[$name]
}
"""),
    Procedure("finally.ps1", MAIL, {3: "lost"}, 1, "set between the stop and the start", r"""
try {
    Stop-ClusterGroup 'Relay Role' | Out-Null
    Set-ItemProperty HKLM:\SOFTWARE\Corvin\Relay -Name Port -Value 587
}
finally {
    Start-ClusterGroup 'Relay Role' | Out-Null
}
"""),
    Procedure("at-the-owner.ps1", SCAN, {3: "kept"}, 0, "set on the node that hosts the role", r"""
$owner = (Get-ClusterGroup 'Scan Role').OwnerNode.Name
Invoke-Command -ComputerName $owner -ScriptBlock {
    Set-ItemProperty -Path HKLM:\SOFTWARE\Lumen\Scan -Name Depth -Value 8
}
"""),
    Procedure("parameter.ps1", MAIL, {5: "kept"}, 0, "the relay is online, so nothing is thrown", r"""
param([ValidateSet('fast', 'deep')][string]$Mode = 'deep')
Import-Module FailoverClusters
$res = Get-ClusterResource 'Mail Relay'
if ($res.State -ne 'Online') { throw 'not online' }
Set-ItemProperty -Path HKLM:\SOFTWARE\Corvin\Relay -Name Banner -Value $Mode
"""),
    Procedure("checkpoint-anew.ps1", MAIL, {4: "kept"}, 0, "the new checkpoint holds the value", r"""
$name = 'Mail Relay'
Stop-ClusterResource $name
Get-ClusterCheckpoint -ResourceName $name | Remove-ClusterCheckpoint
Set-ItemProperty HKLM:\SOFTWARE\Corvin\Relay -Name Port -Value 587
Add-ClusterCheckpoint -ResourceName $name -RegistryCheckpoint 'SOFTWARE\Corvin\Relay'
Start-ClusterResource $name
"""),
    Procedure("reg-exe.ps1", MAIL, {1: "kept"}, 0, "set online, then moved", r"""
& reg.exe add 'HKLM\SOFTWARE\Corvin\Relay' /v Port /t REG_DWORD /d 587 /f | Out-Null
if ($LASTEXITCODE -ne 0) { exit 1 }
Get-ClusterGroup 'Relay Role' | Move-ClusterGroup -Node POST2
"""),
    Procedure("nothing-to-do.ps1", MAIL, {6: "not run"}, 3, "the port is 25, so the script returns", r"""
$key = 'HKLM:\SOFTWARE\Corvin\Relay'
if ((Get-ItemProperty $key).Port -eq 25) {
    Write-Output 'Nothing to do'
    return
}
Set-ItemProperty $key Port 587
"""),
    Procedure("splatted.ps1", MAIL, {2: "kept"}, 0, "a key below the checkpointed one, set online", r"""
$route = @{ Path = 'HKLM:\SOFTWARE\Corvin\Relay\Routes'; Name = 'Default'; Value = 'mx2' }
Set-ItemProperty @route
"""),
    Procedure("each-node.ps1", MAIL, {1: "kept"}, 0, "no checkpoint has it, and both nodes get it", r"""
'POST1', 'POST2' | ForEach-Object { reg add "\\$_\HKLM\SOFTWARE\Corvin\Common" /v Proxy /d proxy4 /f }
"""),
    Procedure("piped-home.ps1", SCAN, {1: "stranded"}, 1, "what takes the output of another node runs here", r"""
Invoke-Command SCAN2 { 8 } | ForEach-Object { reg add HKLM\SOFTWARE\Lumen\Scan /v Depth /t REG_DWORD /d $_ /f }
"""),
    Procedure("location-here.ps1", SCAN, {}, 3, "the other node has not gone to that key", r"""
Set-Location HKLM:\SOFTWARE\Lumen
Invoke-Command SCAN2 { Set-ItemProperty .\Scan Depth 8 }
"""),
    Procedure("location-there.ps1", SCAN, {3: "kept"}, 0, "a session stays where it has gone", r"""
$there = New-PSSession SCAN2
Invoke-Command -Session $there { Set-Location HKLM:\SOFTWARE\Lumen }
Invoke-Command -Session $there { Set-ItemProperty .\Scan Depth 8 }
"""),
    Procedure("job-location.ps1", MAIL, {}, 3, "a job has not gone to the key where its caller is", r"""
Set-Location HKLM:\SOFTWARE\Corvin
Start-Job { Set-ItemProperty .\Relay Port 587 } | Wait-Job
"""),
    Procedure("job-environment.ps1", MAIL, {3: "kept"}, 0, "a job gets a copy of the environment", r"""
$env:KEY = 'HKLM:\SOFTWARE\Corvin\Relay'
Start-Job { $env:KEY = 'HKLM:\SOFTWARE\Corvin\Common' } | Wait-Job
Start-Job { Set-ItemProperty $env:KEY Port 587 } | Wait-Job
"""),
    Procedure("drained.ps1", MAIL, {2: "lost"}, 1, "the role has left, and comes back with its own value", r"""
Suspend-ClusterNode -Name POST1 -Drain -Wait | Out-Null
Set-ItemProperty HKLM:\SOFTWARE\Corvin\Relay -Name Port -Value 587
Resume-ClusterNode -Name POST1 | Out-Null
"""),
]  # fmt: skip

PROCEDURES = [each._replace(text=_text(each.text)) for each in (*BATCH, *PASTED, *POWERSHELL)]


def _of_the_field() -> Iterator[Procedure]:
    """Scripts and console sessions as their authors saved them, in `field/`."""
    folder = Path(__file__).with_name("field")
    for file, right in json.loads((folder / "right.json").read_text("utf-8")).items():
        lines = {int(line): fate for line, fate in right["lines"].items()}
        cluster = (folder / f"{right['cluster']}.cluster").read_text("utf-8")
        text = (folder / file).read_text("utf-8")
        yield Procedure(file, cluster, lines, right["status"], right["why"], text, right.get("on"))


PROCEDURES += _of_the_field()
