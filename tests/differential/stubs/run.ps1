# Reads one job per line of standard input, runs each of its scripts in a new runspace on a new stub cluster, and answers
# with their traces on one line. See ../pwsh.py. $Extension names a script beside this one that adds stubs and
# replaces Invoke-Run.
param([string]$Extension)
$ErrorActionPreference = 'Stop'
Add-Type -Path "$PSScriptRoot/World.cs", "$PSScriptRoot/Registry.cs", "$PSScriptRoot/Stateful.cs"

# The real cmdlets that a script may use. None of them starts a process or opens a connection.
$allowed = -split '
    Add-Content Add-Member Clear-ItemProperty Compare-Object ConvertFrom-Csv ConvertFrom-Json ConvertTo-Json
    Copy-ItemProperty Export-ModuleMember ForEach-Object Format-List Format-Table Get-ChildItem Get-Command Get-Content
    Get-Date Get-Item Get-ItemProperty Get-ItemPropertyValue Get-Location Group-Object Import-Csv Import-Module
    Invoke-Expression Join-Path Measure-Command Measure-Object New-Item New-ItemProperty New-Object New-PSDrive Out-Default
    Out-File Out-Host Out-Null Out-String Pop-Location Push-Location Remove-Item Remove-ItemProperty Rename-ItemProperty
    Select-Object Set-Alias Set-Content Set-ItemProperty Set-Location Set-StrictMode Sort-Object Split-Path Test-Path
    Where-Object Write-Error Write-Host Write-Output Write-Progress Write-Verbose Write-Warning'

$state = [initialsessionstate]::CreateDefault2()
$kept = @($state.Commands | Where-Object CommandType -in Alias, ExternalScript)
$state.Commands.Clear()
$kept | ForEach-Object { $state.Commands.Add($_) }
foreach ($cmdlet in Get-Command $allowed -CommandType Cmdlet) {
    $state.Commands.Add([Management.Automation.Runspaces.SessionStateCmdletEntry]::new($cmdlet.Name, $cmdlet.ImplementingType, ''))
}
foreach ($stub in (Get-Command "$PSScriptRoot/commands.ps1").ScriptBlock.Ast.EndBlock.Statements) {
    $body = $stub.Body.Extent.Text -replace '^\{|\}$'
    $names = if ($stub.Name -like '*.exe') { $stub.Name, ($stub.Name -replace '\.exe$') } else { $stub.Name }
    $names | ForEach-Object { $state.Commands.Add([Management.Automation.Runspaces.SessionStateFunctionEntry]::new($_, $body)) }
}
$state.Providers.Add([Management.Automation.Runspaces.SessionStateProviderEntry]::new('Registry', [Stubs.RegistryProvider], ''))
$state.Variables.Add([Management.Automation.Runspaces.SessionStateVariableEntry]::new('PSModuleAutoLoadingPreference', 'None', ''))
[Stubs.World]::SessionState = $state

# A type accelerator takes precedence over the real type of that name.
$accelerators = [psobject].Assembly.GetType('System.Management.Automation.TypeAccelerators')
$accelerators::Add('Microsoft.Win32.Registry', [Stubs.Registry])
$accelerators::Add('Microsoft.Win32.RegistryKey', [Stubs.RegistryKey])

$null = New-Item modules/FailoverClusters/FailoverClusters.psm1 -Force
$env:PSModulePath = "$PWD/modules"
$env:PATH = ''

# After a script, $? is false only if it called exit with a code other than 0.
$call = 'Set-Location (Split-Path $args[0]); $options = $args[1]; & $args[0] @options
    [Stubs.World]::Observe("exit", "", $(if ($?) { 0 } else { $LASTEXITCODE }))'

function Invoke-Run($job, $run) {
    [Stubs.World]::Conditions = $run.conditions
    [Stubs.World]::Reset($job.nodes)
    foreach ($each in $job.groups) { [Stubs.World]::AddGroup($each[0], $each[1]) }
    foreach ($each in $job.resources) { [Stubs.World]::AddResource($each[0], $each[1], $each[2]) }
    foreach ($each in $job.keys) { $null = [Stubs.RegistryKey]::Root($each[0]).CreateSubKey($each[1]) }
    foreach ($each in $job.values) { [Stubs.RegistryKey]::Root($each[0]).CreateSubKey($each[1]).SetValue($each[2], $each[3], $each[4]) }
    [Stubs.World]::Trace.Clear()
    [Stubs.World]::Effects.Clear()
    if ([Stubs.World]::Has('node-paused')) { [Stubs.World]::Nodes[-1].State = 'Paused' }
    $options = if ([Stubs.World]::Has('what-if')) { @{ WhatIf = $true } } else { @{} }
    if ([Stubs.World]::Has('node-argument')) { $options.TargetNode = $job.nodes[-1] }
    $syntax = $null
    $null = [Management.Automation.Language.Parser]::ParseFile($run.path, [ref]$null, [ref]$syntax)
    if ($syntax) { [Stubs.World]::Problems.Add("syntax error: $($syntax[0].Message)") }
    try {
        $null = [Stubs.World]::Run($job.nodes[0], $call, @($run.path, $options), @{})
    } catch {
        [Stubs.World]::Observe('exit', '', "1: $($_.Exception.InnerException.Message)")
        [Stubs.World]::Problems.Add("ended by an error: $($_.Exception.InnerException.Message)")
    }
    @{ trace = [Stubs.World]::Trace.ToArray(); effects = [Stubs.World]::Effects.ToArray(); problems = [Stubs.World]::Problems.ToArray() }
}

if ($Extension) { . "$PSScriptRoot/$Extension" }

# Scripts get an empty console, so that they can neither read a job nor write into an answer.
$jobs, $answers = [Console]::In, [Console]::Out
[Console]::SetIn([IO.TextReader]::Null)
[Console]::SetOut([IO.TextWriter]::Null)
while ($line = $jobs.ReadLine()) {
    $job = ConvertFrom-Json $line
    $results = foreach ($run in $job.runs) { Invoke-Run $job $run }
    $answers.WriteLine((ConvertTo-Json @($results) -Depth 5 -Compress -EscapeHandling EscapeNonAscii))
}
