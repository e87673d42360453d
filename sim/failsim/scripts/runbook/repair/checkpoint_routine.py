"""The one function, or batch subroutine, that `--fix` inserts to make a change without its checkpoint.

It removes the checkpoint before the change and adds it back afterward, which saves the owner node's key. If one of its
commands fails, it reports that, sets a flag and continues. So the change, the rollback and the start of the role run as
in the original script, which then exits with code 1. It tries to add the checkpoint even after a failed removal,
because an earlier error may have left the checkpoint removed.

A call of the unchanged routine is one operation: none of its commands is made to fail, and its wait does not run out.
`tests/runbook/test_routine_proof.py` covers that once for all scripts, and `tests/differential/test_rollback_fixes.py`
in real PowerShell. An edited routine is checked like any other code.

A template has optional parts, written `<feature:text>`. A script gets the shortest of `VARIANTS` that its calls need:

cmdlets, program  the FailoverClusters module, or cluster.exe
lookup            the resource that holds the checkpoint is not known
switch            the change has a dry-run switch of its own
pause             the cluster may still be restarting a resource. Without a checkpoint, nothing is restored after a
                  failover, so the new owner node's outdated copy would become the checkpoint.
wait              the same in a batch file, which only waits. `wait_cmdlets` or `wait_program` adds the query.
copy              a role that has failed to start may have moved away from the node that a rollback edits
subkey            such a rollback creates or deletes a key
owner             it edits the local computer. On a passive node it restores outdated data, which must not be copied.
                  In a batch file, `owner_cmdlets` or `owner_program` adds the query.
absent            a value that is copied from a passive node does not exist before or after the edit

Sources:  KB 912397 (remove the checkpoint, edit, add it again), about_Scopes,
          KB 316772 (an open key prevents a restore).
"""

from collections.abc import Collection
from functools import lru_cache

from failsim.stored.routines import FORMER_TEMPLATES
from failsim.syntax import lazy_re as re

FUNCTION_NAME = "Invoke-WithoutCheckpoint"
FAILED_FLAG = "$script:checkpointFailed"

FUNCTION = r"""$script:checkpointFailed = $false
# Added by failsim: the cluster reverts an offline edit of a checkpointed key, so this function removes the checkpoint
# during a change (KB 912397). If one of its own commands fails, the script continues, and then exits with code 1.<owner:
$script:ownedElsewhere = try {  # A passive node's values are out of date, so they are never copied.
    Get-ClusterResource -ErrorAction Stop | ForEach-Object { if ($_.OwnerNode.Name -ne $env:COMPUTERNAME) { $_.Name } }
} catch { Write-Warning $_ }>
function Invoke-WithoutCheckpoint {
    param($Holder, $HeldKey, $ChangeBlock<switch:, $AsDryRun><pause:, [switch]$StopFailed><copy:, $CopyValues, $CopyFrom = $env:COMPUTERNAME>)
    $isLiveRun = -not $WhatIfPreference<switch: -and -not $AsDryRun><pause:
    $failedResources = @()>
    try {<lookup:
        if (-not $Holder) {  # Find the checkpoint that covers the key.
            $covering = Get-ClusterCheckpoint -ErrorAction Stop | Where-Object { "$HeldKey\" -like "*:\$($_.Name)\*" }
            if ($covering) { $Holder, $HeldKey = "$($covering.Resource)", $covering.Name } else { $isLiveRun = $false }
        }><pause:
        if ($isLiveRun -and $StopFailed) {  # A role that has failed to start must not move while it has no checkpoint.
            $calmPolls = 3
            for ($pollsLeft = 600; $pollsLeft; $pollsLeft--) {  # Wait for up to 20 minutes until it has settled.
                $isRolePending = (Get-ClusterResource $Holder).OwnerGroup.State -eq 'Pending'
                if ($isRolePending) { $calmPolls = 0 }
                if ($calmPolls++ -eq 3) { break }
                Start-Sleep 2
            }
            if ($isRolePending) { throw 'the role is still pending' }
            $roleResources = (Get-ClusterResource $Holder).OwnerGroup | Get-ClusterResource
            $failedResources = @($roleResources | Where-Object { $_.State -notin 'Online', 'Offline' })
            if ($failedResources) { $null = $failedResources | Stop-ClusterResource -Wait 600 -ErrorAction Continue }
        }><cmdlets:
        if ($isLiveRun) { $null = Remove-ClusterCheckpoint $Holder -CheckpointName $HeldKey -Force -ErrorAction Stop }><program:
        if ($isLiveRun) { cluster resource $Holder "/removecheckpoints:$HeldKey" | Out-Host }
        if ($isLiveRun -and $LASTEXITCODE) { throw 'cluster.exe failed' }>
    } catch { $script:checkpointFailed = $true; Write-Error "Checkpoint not removed: $_" -ErrorAction Continue }
    try { . $ChangeBlock }
    finally {<copy:
        try {  # Only if the role has moved: copy the edited values to its new owner node, through Remote Registry.
            $copyTo = if ($isLiveRun -and $CopyValues) { (Get-ClusterResource $Holder).OwnerNode.Name }
            if ($copyTo -and $copyTo -ne $CopyFrom><owner: -and $Holder -notin $script:ownedElsewhere><copy:) {
                $fromHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $CopyFrom)
                $toHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $copyTo)
                foreach ($valuePath in $CopyValues) {
                    $leafName = $valuePath.Split('\')[-1]
                    $subkeyPath = "$HeldKey\$valuePath".Remove("$HeldKey\$valuePath".LastIndexOf('\'))><subkey:
                    $fromKey = $fromHive.OpenSubKey($subkeyPath)  # A path that ends with a backslash is a key.
                    if ($fromKey) { $fromKey.Close(); $toHive.CreateSubKey($subkeyPath).Close() }
                    elseif (-not $leafName) { $toHive.DeleteSubKeyTree($subkeyPath, $false) }
                    if (-not ($fromKey -and $leafName)) { continue }><copy:
                    $fromKey, $toKey = $fromHive.OpenSubKey($subkeyPath), $toHive.OpenSubKey($subkeyPath, $true)
                    $leafData = $fromKey.GetValue($leafName, $null, 'DoNotExpandEnvironmentNames')
                    if ($null -eq $leafData) { $toKey.DeleteValue($leafName, $false) }
                    else { $toKey.SetValue($leafName, $leafData, $fromKey.GetValueKind($leafName)) }
                    $fromKey.Close(); $toKey.Close()
                }
            }
        } catch { $script:checkpointFailed = $true; Write-Error "Edit not copied: $_" -ErrorAction Continue }>
        try {<cmdlets:
            if ($isLiveRun) { $null = Add-ClusterCheckpoint $Holder -RegistryCheckpoint $HeldKey -ErrorAction Stop }><program:
            if ($isLiveRun) {
                $editExitCode = $LASTEXITCODE
                cluster resource $Holder "/addcheckpoints:$HeldKey" | Out-Host
                $addExitCode, $global:LASTEXITCODE = $LASTEXITCODE, $editExitCode
                if ($addExitCode) { throw 'cluster.exe failed' }
            }>
        } catch { $script:checkpointFailed = $true; Write-Error "Checkpoint not added: $_" -ErrorAction Continue }<pause:
        try {
            if ($failedResources) { $null = $failedResources | Start-ClusterResource -Wait 600 -ErrorAction Continue }
        } catch { Write-Error $_ -ErrorAction Continue }>
    }
}
"""  # noqa: E501 - the tags are not printed
"""The change can see the function's variables, so their names are ones that a script is unlikely to have."""

COPY_FUNCTION = r"""$script:checkpointFailed = $false
# Added by failsim: the cluster saves only the owner node's key, so this function copies a passive node's edit there.
# If one of its own commands fails, the script continues, and then exits with code 1.
function Invoke-WithOwnerCopy {
    param($OwnedBy, $OwnedKey, $EditBlock<switch:, $AsDryRun>, $EditedValues, $EditedOn = $env:COMPUTERNAME)
    function Copy-EditedValue($fromHost, $toHost) {
        if ($fromHost -eq $toHost) { return }
        $fromHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $fromHost)
        $toHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $toHost)
        foreach ($valuePath in $EditedValues) {
            $leafName = $valuePath.Split('\')[-1]
            $subkeyPath = "$OwnedKey\$valuePath".Remove("$OwnedKey\$valuePath".LastIndexOf('\'))
            $fromKey = $fromHive.OpenSubKey($subkeyPath)<absent:
            if (-not $fromKey -or $null -eq $fromKey.GetValue($leafName)) {
                $toKey = $toHive.OpenSubKey($subkeyPath, $true)
                if ($toKey) { $toKey.DeleteValue($leafName, $false); $toKey.Close() }
                if ($fromKey) { $fromKey.Close() }
                continue
            }>
            $leafData = $fromKey.GetValue($leafName, $null, 'DoNotExpandEnvironmentNames')
            $leafKind = $fromKey.GetValueKind($leafName)
            $toKey = $toHive.CreateSubKey($subkeyPath)
            $toKey.SetValue($leafName, $leafData, $leafKind)
            $fromKey.Close(); $toKey.Close()
        }
    }
    $EditedOn, $hasOwnerData = "$(@($EditedOn)[0])", $false
    try {  # Start from the owner's data, so that a failed or skipped edit cannot bring back outdated data.
        if (-not $WhatIfPreference<switch: -and -not $AsDryRun>) {
            Copy-EditedValue (Get-ClusterResource $OwnedBy -ErrorAction Stop).OwnerNode.Name $EditedOn
            $hasOwnerData = $true
        }
    } catch { $script:checkpointFailed = $true; Write-Error "Edit will not be copied: $_" -ErrorAction Continue }
    try { . $EditBlock }
    finally {
        try {
            if ($hasOwnerData) {
                Copy-EditedValue $EditedOn (Get-ClusterResource $OwnedBy -ErrorAction Stop).OwnerNode.Name
            }
        } catch { $script:checkpointFailed = $true; Write-Error "Edit not copied: $_" -ErrorAction Continue }
    }
}
"""
"""For an edit on a passive node. Unless the role is offline, its checkpoint stays in place."""

BATCH_COPY = """if not errorlevel 1 (
    rem Added by failsim: repeat the edit on the owner node. ERRORLEVEL stays 1 if that node is not found.
    cmd /c exit 1
    for /f %%Z in ('powershell -NoProfile "(Get-ClusterResource '{}').OwnerNode.Name"') do (
        {} >nul{}
    )
)"""
"""Follows an edit on a passive node. Its fields are the resource, the edit, and the edit's own `||` handler."""

SUBROUTINE = r"""set "CHECKPOINT_FAILED="
rem Added by failsim: the cluster reverts an offline edit of a checkpointed key, so this subroutine removes the
rem checkpoint or adds it back (KB 912397). If that fails, the script continues, and then exits with code 1.
goto checkpoint_end
:checkpoint
if %1==add (set "EDIT_ERRORLEVEL=%ERRORLEVEL%") else (set "EDIT_ERRORLEVEL=0")
set "HELD_BY=%~2"<lookup:
set "HELD_QUERY=[string](Get-ClusterCheckpoint -CheckpointName '%~3').Resource"
if %1%2==remove"" for /f "delims=" %%H in ('powershell -NoProfile -Command "%HELD_QUERY%"') do set "HELD_FOUND=%%H"
if %2=="" set "HELD_BY=%HELD_FOUND%"><wait:
if "%4"=="wait" call :checkpoint_wait || (echo ERROR: The role is pending. 1>&2 & set "CHECKPOINT_FAILED=1" & exit /b 0)><cmdlets:
if %1==remove powershell -NoProfile -Command "Remove-ClusterCheckpoint '%HELD_BY%' -CheckpointName '%~3' -Force"
if %1==add powershell -NoProfile -Command "Add-ClusterCheckpoint '%HELD_BY%' -RegistryCheckpoint '%~3'"><program:
if %1==remove cluster resource "%HELD_BY%" /removecheckpoints:%3
if %1==add cluster resource "%HELD_BY%" /addcheckpoints:%3>
if not %ERRORLEVEL%==0 (echo ERROR: Cannot %1 the checkpoint. 1>&2 & set "CHECKPOINT_FAILED=1")
exit /b %EDIT_ERRORLEVEL%<wait:
:checkpoint_wait
rem A failing role must not move while it has no checkpoint, so wait for up to 20 minutes until it has settled.><wait_cmdlets:
powershell -NoProfile -Command "$calm = 0; for ($pollsLeft = 600; $pollsLeft; $pollsLeft--) { Start-Sleep 2;" ^
    "if ((Get-ClusterResource '%HELD_BY%').OwnerGroup.State -eq 'Pending') { $calm = 0 };" ^
    "if (++$calm -eq 3) { exit 0 } }; exit 1"
exit /b %ERRORLEVEL%><wait_program:
set /a CHECKPOINT_CALM=0, CHECKPOINT_POLLS=0
:checkpoint_poll
ping -n 3 127.0.0.1 >nul
set /a CHECKPOINT_CALM+=1, CHECKPOINT_POLLS+=1
cluster resource "%HELD_BY%" /status | findstr /i "Pending" >nul && set "CHECKPOINT_CALM=0"
if %CHECKPOINT_CALM%==3 exit /b 0
if %CHECKPOINT_POLLS% lss 600 goto checkpoint_poll
exit /b 1><owner:
:checkpoint_owner
rem A passive node's values are out of date, so they are never copied.
set "CHECKPOINT_NODES=%~2"><owner_cmdlets:
powershell -NoProfile -Command "(Get-ClusterResource '%~1').OwnerNode.Name" | findstr /i /x "%COMPUTERNAME%" >nul><owner_program:
cluster resource %1 /status | findstr /i /c:" %COMPUTERNAME% " >nul><owner:
if errorlevel 1 (echo WARNING: This node does not own %1, so no edit is copied. 1>&2 & set "CHECKPOINT_NODES=")
exit /b 0>
:checkpoint_end
"""  # noqa: E501 - the tags are not printed
"""Its arguments are `remove` or `add`, the resource, the key and maybe `wait`. `add` returns the edit's ERRORLEVEL."""

VARIANTS: tuple[set[str], ...] = (
    set(),
    {"absent"},
    {"lookup", "switch", "absent"},
    {"copy"},
    {"copy", "pause"},
    {"lookup", "switch", "absent", "copy", "pause", "subkey"},
)
"""The features of a function's variants, the shortest first. Each exists for both tools, with and without `owner`."""

_OPTIONAL = re.compile(r"<(\w+):(.*?)>(?!nul|&)", re.DOTALL)
_INSERTED = re.compile(
    # Only the function's own lines start at the margin, so an edited last line cannot extend it over the user's code.
    r"^.*\n(?:# Added by failsim: .*\n(?:(?:[# \t]|\$script:owned|\} catch|function Invoke-With).*\n|\n)*?\}"
    r"|rem Added by failsim: (?s:.*?)\n:checkpoint_end"
    # `BATCH_COPY`. Its handler is one command that makes no edit.
    r"|[ \t]+rem Added by failsim: .*\n[ \t]+cmd /c exit 1\n[ \t]+for /f %%Z in [^&|\n]*\n"
    r'(?:"[^"\n]*"|[^&|"\n])* >nul(?: *\|\|(?!.*\breg\b)(?:>&|[^&|(\n])*)?\n[ \t]+\))\n',
    re.MULTILINE,
)
_ROLLBACK_COPY = re.compile(
    r"\s*if not errorlevel 1 for %%Z in [^&|]*\("
    r'|[^&|]*\\\\%%Z\\[^&|]* >nul(?: \|\| set "CHECKPOINT_FAILED=1")?'
)
"""A line of the loop by which a batch file repeats a rollback on the other nodes."""

_OWN_NAME = re.compile_nocase(
    r"\$(?:\w+:)?(?:checkpointFailed|Holder|HeldKey|ChangeBlock|AsDryRun|StopFailed|Copy(?:Values|From|To)|isLiveRun"
    r"|(?:failed|role)Resources|calmPolls|pollsLeft|isRolePending|covering|ownedElsewhere|(?:value|subkey)Path|leaf(?:Name|Data)|(?:from|to)(?:Key|Hive)|(?:edit|add)ExitCode)\b"
    r"|\$(?:\w+:)?(?:Owned(?:By|Key)|Edit(?:Block|edValues|edOn)|hasOwnerData|leafKind)\b|Invoke-WithOwnerCopy|Copy-EditedValue"
    r"|Invoke-WithoutCheckpoint|:checkpoint(?:_end|_owner|_wait|_poll)?\b"
    r"|EDIT_ERRORLEVEL|CHECKPOINT_(?:FAILED|NODES|CALM|POLLS)|(?-i:%%Z)|\bHELD_(?:BY|QUERY|FOUND)\b"
)
"""The variables, functions and labels of the templates."""


def find_inserted_lines(text: str) -> set[int]:
    """The lines of the routine, and those of a batch file that copy an edit, from 0."""
    if "Added by failsim" not in text:
        return set()
    copies = {at for at, line in enumerate(text.split("\n")) if _ROLLBACK_COPY.fullmatch(line)}
    return copies.union(
        *(range(*(text.count("\n", 0, at) for at in found.span())) for found in _INSERTED.finditer(text))
    )


@lru_cache(maxsize=64)
def find_unchanged_lines(text: str) -> frozenset[int]:
    """The inserted lines, from 1; none if a routine was edited."""
    for routine in _INSERTED.findall(text):
        if "repeat the edit on the owner" not in routine and _read_features(routine) is None:
            return frozenset()
    return frozenset(line + 1 for line in find_inserted_lines(text))


def _read_features(routine: str) -> set[str] | None:
    """Return None unless it follows a template. Its first line may begin with other code, such as `begin {`."""
    for template in (FUNCTION, COPY_FUNCTION, SUBROUTINE, *FORMER_TEMPLATES):
        parts = _OPTIONAL.findall(template)
        features = {name for name, _ in parts} - {name for name, part in parts if part not in routine}
        if routine.endswith(_fill(template, features)):
            return features
    return None


def _fill(template: str, features: Collection[str]) -> str:
    return _OPTIONAL.sub(lambda part: part[2] if part[1] in features else "", template)


def has_name_clash(text: str) -> bool:
    """Whether a script that lacks the unchanged routine uses one of its names."""
    return bool(_OWN_NAME.search(text) and not find_unchanged_lines(text))


def insert_routine(text: str, at: int, template: str, features: Collection[str]) -> str:
    """The text with the routine at an offset, or with further features in the one that it has."""
    old = "".join(each for each in _INSERTED.findall(text) if each.split("\n")[1] in template)
    old = old[max(0, old.find(template.partition("\n")[0])) :]  # its line may begin with `begin {`
    needed = {*features, *(_read_features(old) or ())}
    if template is not SUBROUTINE:
        needed |= next(each for each in VARIANTS if needed & VARIANTS[-1] <= each)
    routine = _fill(template, needed)
    return text.replace(old, routine) if old else f"{text[:at]}{routine}\n{text[at:]}"
