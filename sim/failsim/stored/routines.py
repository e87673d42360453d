"""The templates of `checkpoint_routine` in 0.10.0. The scripts that it has corrected must still pass."""

# ruff: noqa: E501 - the tags are not printed

FORMER_TEMPLATES = (
    r"""$script:checkpointFailed = $false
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
        if ($isLiveRun -and $StopFailed) {  # A failing role must not move while it has no checkpoint.
            try {
                $calmPolls = if ((Get-ClusterResource $Holder).OwnerGroup.State -eq 'Pending') { 0 } else { 3 }
                while ($calmPolls++ -lt 3) {  # A pending resource cannot be stopped, so wait until it has settled.
                    Start-Sleep 2
                    if ((Get-ClusterResource $Holder).OwnerGroup.State -eq 'Pending') { $calmPolls = 0 }
                }
                $roleResources = (Get-ClusterResource $Holder).OwnerGroup | Get-ClusterResource
                $failedResources = @($roleResources | Where-Object { $_.State -notin 'Online', 'Offline' })
                if ($failedResources) { $null = $failedResources | Stop-ClusterResource -ErrorAction Continue }
            } catch { Write-Error $_ -ErrorAction Continue }
        }><cmdlets:
        if ($isLiveRun) { $null = Remove-ClusterCheckpoint $Holder -CheckpointName $HeldKey -Force -ErrorAction Stop }><program:
        if ($isLiveRun) { cluster resource $Holder "/removecheckpoints:$HeldKey" | Out-Host }
        if ($isLiveRun -and $LASTEXITCODE) { throw 'cluster.exe failed' }>
    } catch { $script:checkpointFailed = $true; Write-Error "Checkpoint not removed: $_" -ErrorAction Continue }
    try { . $ChangeBlock }
    finally {<copy:
        try {  # The role may have moved, so its owner node needs these values too.
            if ($isLiveRun -and $CopyValues><owner: -and $Holder -notin $script:ownedElsewhere><copy:) {
                $copyTo = (Get-ClusterResource $Holder).OwnerNode.Name
                $fromHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $CopyFrom)
                $toHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $copyTo)
                foreach ($valuePath in $CopyValues) {
                    $subkeyPath, $leafName = "$HeldKey\$valuePath" -split '\\(?!.*\\)'><subkey:
                    $fromKey = $fromHive.OpenSubKey($subkeyPath)  # A path that ends with a backslash is a key.
                    if ($fromKey) { $fromKey.Close(); $toHive.CreateSubKey($subkeyPath).Close() }
                    elseif (-not $leafName) { $toHive.DeleteSubKeyTree($subkeyPath, $false) }
                    if (-not ($fromKey -and $leafName)) { continue }><copy:
                    $fromKey, $toKey = $fromHive.OpenSubKey($subkeyPath), $toHive.OpenSubKey($subkeyPath, $true)
                    $leafData = $fromKey.GetValue($leafName, $null, 'DoNotExpandEnvironmentNames')><deletion:
                    if ($null -eq $leafData) { $toKey.DeleteValue($leafName, $false) }><copy:
                    if ($null -ne $leafData) { $toKey.SetValue($leafName, $leafData, $fromKey.GetValueKind($leafName)) }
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
        try { if ($failedResources) { $null = $failedResources | Start-ClusterResource -ErrorAction Continue } }
        catch { Write-Error $_ -ErrorAction Continue }>
    }
}
""",
    r"""$script:checkpointFailed = $false
# Added by failsim: the cluster saves only the owner node's key, so this function copies a passive node's edit there.
# If one of its own commands fails, the script continues, and then exits with code 1.
function Invoke-WithOwnerCopy {
    param($OwnedBy, $OwnedKey, $EditBlock<switch:, $AsDryRun>, $EditedValues, $EditedOn = $env:COMPUTERNAME)
    function Copy-EditedValue($fromHost, $toHost) {
        if ($fromHost -eq $toHost) { return }
        $fromHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $fromHost)
        $toHive = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $toHost)
        foreach ($valuePath in $EditedValues) {
            $subkeyPath, $leafName = "$OwnedKey\$valuePath" -split '\\(?!.*\\)'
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
""",
    r"""set "CHECKPOINT_FAILED="
rem Added by failsim: the cluster reverts an offline edit of a checkpointed key, so this subroutine removes the
rem checkpoint or adds it back (KB 912397). If that fails, the script continues, and then exits with code 1.
goto checkpoint_end
:checkpoint
if %1==add (set "EDIT_ERRORLEVEL=%ERRORLEVEL%") else (set "EDIT_ERRORLEVEL=0")
set "HELD_BY=%~2"<lookup:
set "HELD_QUERY=[string](Get-ClusterCheckpoint -CheckpointName '%~3').Resource"
if %1%2==remove"" for /f "delims=" %%H in ('powershell -NoProfile -Command "%HELD_QUERY%"') do set "HELD_FOUND=%%H"
if %2=="" set "HELD_BY=%HELD_FOUND%"><wait:
if "%4"=="wait" call :checkpoint_wait><cmdlets:
if %1==remove powershell -NoProfile -Command "Remove-ClusterCheckpoint '%HELD_BY%' -CheckpointName '%~3' -Force"
if %1==add powershell -NoProfile -Command "Add-ClusterCheckpoint '%HELD_BY%' -RegistryCheckpoint '%~3'"><program:
if %1==remove cluster resource "%HELD_BY%" /removecheckpoints:%3
if %1==add cluster resource "%HELD_BY%" /addcheckpoints:%3>
if not %ERRORLEVEL%==0 (echo ERROR: Cannot %1 the checkpoint. 1>&2 & set "CHECKPOINT_FAILED=1")
exit /b %EDIT_ERRORLEVEL%<wait:
:checkpoint_wait
rem A failing role must not move while it has no checkpoint, so wait until the cluster has stopped retrying.><wait_cmdlets:
powershell -NoProfile -Command "for ($calm = 0; $calm -lt 3; $calm++) { Start-Sleep 2;" ^
    "if ((Get-ClusterResource '%HELD_BY%').OwnerGroup.State -eq 'Pending') { $calm = 0 } }"
exit /b 0><wait_program:
set "CHECKPOINT_CALM=0"
:checkpoint_poll
ping -n 3 127.0.0.1 >nul
set /a CHECKPOINT_CALM+=1
cluster resource "%HELD_BY%" /status | findstr /i "Pending" >nul && set "CHECKPOINT_CALM=0"
if %CHECKPOINT_CALM% lss 3 goto checkpoint_poll
exit /b 0><owner:
:checkpoint_owner
rem A passive node's values are out of date, so they are never copied.
set "CHECKPOINT_NODES=%~2"><owner_cmdlets:
powershell -NoProfile -Command "(Get-ClusterResource '%~1').OwnerNode.Name" | findstr /i /x "%COMPUTERNAME%" >nul><owner_program:
cluster resource %1 /status | findstr /i /c:" %COMPUTERNAME% " >nul><owner:
if errorlevel 1 (echo WARNING: This node does not own %1, so no edit is copied. 1>&2 & set "CHECKPOINT_NODES=")
exit /b 0>
:checkpoint_end
""",
)
