# Stubs whose calls can fail on request (Stubs.Calls). They replace those of commands.ps1 with the same names.
# As Microsoft's reference for the FailoverClusters module documents, Stop-, Start- and Move-Cluster* and
# Add-ClusterCheckpoint have no -WhatIf, so they ignore $WhatIfPreference. Files exist only in memory.

function Get-ClusterNode {
    # Also: Get-ClusterGroup Get-ClusterResource
    param([Parameter(Position = 0)][string[]]$Name, [Parameter(ValueFromPipeline)]$InputObject, $Cluster)
    process {
        if ([Stubs.Calls]::Fails($PSCmdlet)) { return }
        $kind = $MyInvocation.MyCommand.Name.Replace('Get-Cluster', '') + 's'
        Select-Stub $PSCmdlet ([Stubs.World]::$kind) $Name $InputObject
    }
}

function Get-Cluster {
    param([Parameter(Position = 0)]$Name)
    if (-not [Stubs.Calls]::Fails($PSCmdlet)) { [Stubs.Named]@{ Name = 'CLUSTER' } }
}

function Stop-ClusterResource {
    # Also: Stop-ClusterGroup Start-ClusterResource Start-ClusterGroup
    param([Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name, [Parameter(ValueFromPipeline)]$InputObject, [int]$Wait, $Cluster, [switch]$IgnoreLocked)
    process {
        $verb, $kind = $MyInvocation.MyCommand.Name -split '-Cluster'
        if (-not $Name -and -not $InputObject) { throw 'Specify a name or an input object.' }
        foreach ($each in Select-Stub $PSCmdlet ([Stubs.World]::"${kind}s") $Name $InputObject) {
            [Stubs.Resource[]]$resources = if ($kind -eq 'Group') { $each.Resources() } else { $each }
            if ($verb -eq 'Start') {
                [Stubs.Calls]::Start($PSCmdlet, $resources)
            } elseif (-not [Stubs.Calls]::Fails($PSCmdlet)) {
                foreach ($resource in $resources) { [Stubs.Calls]::Stop($resource) }
            }
            if ($each.State -eq $(if ($verb -eq 'Start') { 'Online' } else { 'Offline' })) { $each }
        }
    }
}

function Move-ClusterGroup {
    param([Parameter(Position = 0)][string]$Name, [Parameter(Position = 1)][string]$Node, [Parameter(ValueFromPipeline)]$InputObject, [int]$Wait, $Cluster)
    process {
        if ([Stubs.Calls]::Fails($PSCmdlet)) { return }
        foreach ($group in Select-Stub $PSCmdlet ([Stubs.World]::Groups) $Name $InputObject) {
            $target = if ($Node) { $Node } else { [Stubs.World]::Nodes.Where({ $_.Name -ne $group.OwnerNode.Name })[0].Name }
            $group.Move([Stubs.World]::NodeNamed($target))
            $group
        }
    }
}

function Get-ClusterParameter {
    param([Parameter(Position = 0)][string]$Name = '*', [Parameter(ValueFromPipeline)]$InputObject)
    process {
        if ([Stubs.Calls]::Fails($PSCmdlet)) { return }
        [Stubs.Machine]::Parameters."$InputObject".psobject.Properties.Where({ $_.Name -like $Name })
    }
}

function Get-ClusterCheckpoint {
    param([Parameter(Position = 0)][string]$ResourceName = '*', [string]$CheckpointName = '*', [switch]$RegistryCheckpoint, [Parameter(ValueFromPipeline)]$InputObject, $Cluster)
    process {
        if ([Stubs.Calls]::Fails($PSCmdlet)) { return }
        [Stubs.Checkpoints]::All.ToArray().Where({ $_.Resource.Name -like ($InputObject ?? $ResourceName) -and $_.Name -like $CheckpointName })
    }
}

function Add-ClusterCheckpoint {
    # Assumed: adding a checkpoint twice is an error, and so is removing one that does not exist.
    param([Parameter(Position = 0)][string]$ResourceName, [string]$RegistryCheckpoint, [Parameter(ValueFromPipeline)]$InputObject, $Cluster)
    process {
        if ([Stubs.Calls]::Fails($PSCmdlet)) { return }
        foreach ($resource in Select-Stub $PSCmdlet ([Stubs.World]::Resources) "$($InputObject ?? $ResourceName)") {
            if ([Stubs.Checkpoints]::All.Where({ $_.Resource -eq $resource -and $_.Name -eq $RegistryCheckpoint })) {
                return $PSCmdlet.WriteError([Stubs.Calls]::Error('The checkpoint already exists.'))
            }
            [Stubs.World]::Observe('add-checkpoint', $resource.Name, $RegistryCheckpoint)
            [Stubs.Checkpoints]::Add($resource, $RegistryCheckpoint)
        }
    }
}

function Remove-ClusterCheckpoint {
    [CmdletBinding(SupportsShouldProcess)]
    param([Parameter(Position = 0)][string]$ResourceName, [string]$CheckpointName = '*', [switch]$RegistryCheckpoint, [switch]$Force, [Parameter(ValueFromPipeline)]$InputObject, $Cluster)
    process {
        if (-not $PSCmdlet.ShouldProcess($CheckpointName) -or [Stubs.Calls]::Fails($PSCmdlet)) { return }
        if (-not $Force -and (Read-Host 'Remove the checkpoint?') -ne 'Y') { return }
        $found = [Stubs.Checkpoints]::All.ToArray().Where({ $_.Resource.Name -eq ($InputObject ?? $ResourceName) -and $_.Name -like $CheckpointName })
        if (-not $found) { $PSCmdlet.WriteError([Stubs.Calls]::Error('The checkpoint was not found.')) }
        foreach ($each in $found) {
            [Stubs.World]::Observe('remove-checkpoint', $each.Resource.Name, $each.Name)
            $null = [Stubs.Checkpoints]::All.Remove($each)
        }
    }
}

function New-PSSession {
    param([Parameter(Position = 0)][string[]]$ComputerName, $Credential)
    foreach ($node in $ComputerName) {
        if (-not [Stubs.Calls]::Fails($PSCmdlet)) { [pscustomobject]@{ PSTypeName = 'StubSession'; ComputerName = $node } }
    }
}

function Invoke-Command {
    # As in commands.ps1, but the parameters hide none of the caller's variables from $using:.
    [CmdletBinding(DefaultParameterSetName = 'Local')]
    param(
        [Parameter(ParameterSetName = 'Remote', Position = 0)][ValidateNotNullOrEmpty()][Alias('ComputerName')][string[]]$stubNodes,
        [Parameter(ParameterSetName = 'Session')][Alias('Session')]$stubSessions,
        [Parameter(ParameterSetName = 'Local', Position = 0)][Parameter(ParameterSetName = 'Session', Position = 0)]
        [Parameter(ParameterSetName = 'Remote', Position = 1)][Alias('ScriptBlock')][scriptblock]$stubBlock,
        [Alias('ArgumentList', 'Args')][object[]]$stubArguments = @(),
        [Alias('Credential')]$stubCredential
    )
    if ($PSCmdlet.ParameterSetName -eq 'Local') { return & $stubBlock @stubArguments }
    if ($stubSessions) { $stubNodes = $stubSessions.ComputerName }
    $stubUsing = @{}
    foreach ($stubMatch in [regex]::Matches($stubBlock, '(?i)[$@]\{?using:(\w+)')) {
        $stubUsing["using_$($stubMatch.Groups[1])"] = $PSCmdlet.GetVariableValue($stubMatch.Groups[1].Value)
    }
    foreach ($stubNode in $stubNodes) {
        if ([Stubs.Calls]::Fails($PSCmdlet)) { continue }
        $stubErrors = [Collections.Generic.List[Management.Automation.ErrorRecord]]::new()
        try {
            [Stubs.World]::Run($stubNode, ($stubBlock -replace '(?<=[$@]\{?)using:', 'using_'), $stubArguments, $stubUsing, $stubErrors)
        } catch {
            $stubEnd = $_.Exception.InnerException
            if ($stubEnd.WasThrownFromThrowStatement -and $stubNodes.Count -le 1) { throw $stubEnd.ErrorRecord }
            $stubErrors.Add($(if ($stubEnd.ErrorRecord) { $stubEnd.ErrorRecord } else { $_ }))
        }
        foreach ($stubError in $stubErrors) { $PSCmdlet.WriteError($stubError) }
    }
}

function Start-Sleep {
    param([Parameter(Position = 0)][Alias('s')][double]$Seconds, [int]$Milliseconds)
    $null = [Stubs.Calls]::Refuses($MyInvocation)
    [Stubs.Machine]::Now = [Stubs.Machine]::Now.AddSeconds($Seconds).AddMilliseconds($Milliseconds)
}

function Get-Date { Get-RealDate -Date ([Stubs.Machine]::Now) @args }

function Read-Host { if ([Stubs.Calls]::Refuses($MyInvocation)) { 'N' } elseif ("$args" -cmatch '\bYES\b') { 'YES' } else { 'Y' } }

function Test-NetConnection {
    # Also: Test-Connection
    $answers = -not [Stubs.Calls]::Refuses($MyInvocation)
    if ($args -match '^-?Quiet$') { $answers } else { [pscustomobject]@{ TcpTestSucceeded = $answers; PingSucceeded = $answers } }
}

function Invoke-WebRequest {
    # Also: Invoke-RestMethod
    if ([Stubs.Calls]::Refuses($MyInvocation)) { throw 'Injected failure of a web request.' }
    [pscustomobject]@{ StatusCode = 200; Content = 'OK'; Status = 'OK' }
}

function Get-WinEvent {
    # Also: Get-EventLog
    # A failure is an error in the log, from the source of the first checkpointed resource.
    $source = [Stubs.World]::Resources[0].Name
    if ([Stubs.Calls]::Refuses($MyInvocation)) { [pscustomobject]@{ ProviderName = $source; Source = $source; Id = 1; Message = 'Error' } }
}

function Get-Service {
    # Also: Get-CimInstance Get-WmiObject
    param([Parameter(Position = 0)][Alias('ClassName', 'Class', 'DisplayName')][string]$Name, [string]$ComputerName = $env:COMPUTERNAME, $Filter)
    if ([Stubs.Calls]::Fails($PSCmdlet)) { return }
    $service = [Stubs.Service]::new($ComputerName)
    $service.Name = $Name
    $service
}

function Stop-Service {
    # Also: Start-Service Restart-Service
    [CmdletBinding(SupportsShouldProcess)]
    param([Parameter(Position = 0, ValueFromPipeline)][string]$Name, [switch]$Force)
    if (-not $PSCmdlet.ShouldProcess($Name) -or [Stubs.Calls]::Fails($PSCmdlet)) { return }
    [Stubs.Machine]::Services["$env:COMPUTERNAME $Name"] = if ($MyInvocation.MyCommand.Name -like 'Stop-*') { 'Stopped' } else { 'Running' }
}

function Get-NetTCPConnection {
    # Also: Get-Process Test-WSMan Resolve-DnsName
    [CmdletBinding(PositionalBinding = $false)]
    param([Parameter(ValueFromRemainingArguments)]$Rest)
    if (-not [Stubs.Calls]::Fails($PSCmdlet)) { [pscustomobject]@{ Id = 100; OwningProcess = 100; State = 'Listen' } }
}

function Start-Transcript {
    # Also: Stop-Transcript Write-EventLog New-EventLog Send-MailMessage Export-Csv Copy-Item Move-Item Expand-Archive
    # Also: Compress-Archive Set-Service New-NetFirewallRule Set-NetFirewallRule
    # These have no effect that a comparison needs, but they can fail.
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param([Parameter(ValueFromPipeline)]$InputObject, [Parameter(ValueFromRemainingArguments)]$Rest)
    end {
        if ($MyInvocation.MyCommand.Noun -eq 'Item' -and [Stubs.Machine]::IsKey("$Rest")) { throw [Stubs.World]::Unsupported('copying a key') }
        if ($PSCmdlet.ShouldProcess("$Rest")) { $null = [Stubs.Calls]::Fails($PSCmdlet) }
    }
}

function Add-Content {
    # Also: Set-Content Out-File Tee-Object Export-Clixml
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Parameter(Position = 0)][Alias('FilePath', 'LiteralPath')][string]$Path,
        [Parameter(Position = 1, ValueFromPipeline)][Alias('InputObject')]$Value,
        [switch]$Append, [switch]$Force, $Encoding
    )
    begin { $lines = @() }
    process { $lines += $Value }
    end {
        $verb = $MyInvocation.MyCommand.Verb
        if ($PSCmdlet.ShouldProcess($Path) -and -not [Stubs.Calls]::Fails($PSCmdlet)) {
            [Stubs.World]::Observe('message', '', "$lines")
            $kept = @(if ($Append -or $verb -eq 'Add') { [Stubs.Machine]::Files[$Path] })
            [Stubs.Machine]::Files[$Path] = $kept + $lines
        }
        if ($verb -eq 'Tee') { $lines }
    }
}

function Get-Content {
    # Also: Import-Clixml
    param([Parameter(Position = 0)][Alias('LiteralPath')][string]$Path, [switch]$Raw, $Encoding, $Tail)
    if ([Stubs.Calls]::Fails($PSCmdlet)) { return }
    if (-not [Stubs.Machine]::Files.ContainsKey($Path)) { return Get-RealContent $Path -Raw:$Raw }
    if ($Raw) { [Stubs.Machine]::Files[$Path] -join "`n" } else { [Stubs.Machine]::Files[$Path] }
}

function Join-Path {
    param([Parameter(Position = 0)][string]$Path, [Parameter(Position = 1)][string]$ChildPath)
    $Path.TrimEnd('\') + '\' + $ChildPath.TrimStart('\')
}

function Test-Path {
    # Every file exists, unless the call is to fail.
    param([Parameter(Position = 0)][Alias('LiteralPath')][string]$Path, $PathType)
    if ([Stubs.Machine]::IsKey($Path)) { Test-RealPath $Path } else { -not [Stubs.Calls]::Refuses($MyInvocation) }
}

function New-Item {
    # Also: Remove-Item
    [CmdletBinding(SupportsShouldProcess)]
    param([Parameter(Position = 0)][Alias('LiteralPath')][string]$Path, $Name, [Alias('Type')]$ItemType, [switch]$Force, [switch]$Recurse)
    if (-not $PSCmdlet.ShouldProcess($Path) -or [Stubs.Calls]::Fails($PSCmdlet)) { return }
    if ([Stubs.Machine]::IsKey($Path)) { & "$($MyInvocation.MyCommand.Verb)-RealItem" @PSBoundParameters }
}

function robocopy.exe {
    # Also: xcopy.exe icacls.exe netsh.exe
    $global:LASTEXITCODE = if ([Stubs.Calls]::Refuses($MyInvocation)) { 8 } else { 0 }
}

function reg.exe {
    $verb, $path, $file = [string[]]$args
    $global:LASTEXITCODE = 1
    try {
        if ($verb -in 'export', 'query' -and [Stubs.Calls]::Refuses($MyInvocation)) { return }
        if ($verb -eq 'export') {
            [Stubs.Machine]::Files[@($file)[0]] = [Stubs.Registry]::LocalMachine.Save([Stubs.RegistryKey]::BelowRoot($path))
        } elseif ($verb -eq 'import' -and [Stubs.Machine]::Files[$path] -is [Stubs.Snapshot]) {
            [Stubs.Registry]::LocalMachine.Merge([Stubs.Machine]::Files[$path])
        } elseif ($verb -ne 'query' -or $file -contains '/v') {
            return Invoke-PlainReg @args
        }
        $global:LASTEXITCODE = 0
    } catch [Stubs.DeniedException] {
        [Stubs.World]::Observe('error', '', $_.Exception.Message)
        $global:LASTEXITCODE = 1
    }
}
