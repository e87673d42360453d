# Extends run.ps1 for ../outcomes.py: adds the stubs of stateful_commands.ps1, and reports the state after each run.
using namespace System.Management.Automation.Runspaces

# A stub reaches the real cmdlet that it replaces as VERB-RealNOUN.
$wrapped = 'Get-Content', 'Get-Date', 'New-Item', 'Remove-Item', 'Test-Path'
$more = -split 'Get-Member Get-Variable New-TimeSpan New-Variable Remove-Variable Select-String Set-Variable Write-Debug Write-Information'
foreach ($cmdlet in Get-Command ($wrapped + $more) -CommandType Cmdlet) {
    $name = if ($cmdlet.Name -in $wrapped) { $cmdlet.Name.Replace('-', '-Real') } else { $cmdlet.Name }
    $state.Commands.Add([SessionStateCmdletEntry]::new($name, $cmdlet.ImplementingType, ''))
}
$state.Commands.Add([SessionStateAliasEntry]::new('sleep', 'Start-Sleep'))
$state.Commands.Add([SessionStateFunctionEntry]::new('Invoke-PlainReg', $state.Commands['reg.exe'][0].Definition))

# The comment "Also: NAMES" gives a stub further names.
foreach ($stub in (Get-Command "$PSScriptRoot/stateful_commands.ps1").ScriptBlock.Ast.EndBlock.Statements) {
    $body = $stub.Body.Extent.Text -replace '^\{|\}$'
    $names = @($stub.Name) + @([regex]::Matches($body, '# Also: (.*)').ForEach({ -split $_.Groups[1].Value }))
    foreach ($name in $names + ($names -like '*.exe' -replace '\.exe$')) {
        $state.Commands.Remove($name, $null)
        $state.Commands.Add([SessionStateFunctionEntry]::new($name, $body))
    }
}
$state.Providers.Remove('Registry', $null)
$state.Providers.Add([SessionStateProviderEntry]::new('Registry', [Stubs.FailingProvider], ''))
$env:SystemDrive, $env:SystemRoot, $env:ProgramData, $env:TEMP, $env:USERNAME = 'C:', 'C:\Windows', 'C:\ProgramData', 'C:\Temp', 'Admin'

function Invoke-Run($job, $run) {
    [Stubs.World]::Conditions = @(if ($run.as_intended) { 'keys-stay' })
    [Stubs.World]::Reset($job.nodes)
    foreach ($each in $job.groups) { [Stubs.World]::AddGroup($each[0], $each[1]) }
    foreach ($each in $job.resources) {
        [Stubs.World]::AddResource($each[0], $each[1], $each[2])
        [Stubs.World]::Resources[-1].Providers = $job.providers.($each[0])
    }
    foreach ($each in $job.keys) { $null = [Stubs.RegistryKey]::Root($each[0]).CreateSubKey($each[1]) }
    foreach ($each in $job.values) { [Stubs.RegistryKey]::Root($each[0]).CreateSubKey($each[1]).SetValue($each[2], $each[3], $each[4]) }
    foreach ($each in $job.checkpoints) { $null = [Stubs.Checkpoints]::Add([Stubs.World]::Resources.Where({ $_.Name -eq $each[0] })[0], $each[1]) }
    [Stubs.World]::Effects.Clear()
    [Stubs.Checkpoints]::AsIntended = $run.as_intended
    [Stubs.Calls]::Reset()
    [Stubs.Machine]::Parameters = $job.parameters
    foreach ($each in $run.failures) { [Stubs.Calls]::Faults.Add([Stubs.Fault]::new($each[0], $each[1], $each[2], $each[3])) }

    $syntax = $null
    $tree = [Management.Automation.Language.Parser]::ParseFile($run.path, [ref]$null, [ref]$syntax)
    if ($syntax) { [Stubs.World]::Problems.Add("syntax error: $($syntax[0].Message)") }
    $hasWhatIf = "$($tree.ParamBlock.Attributes) $($tree.ParamBlock.Parameters.Name)" -match 'SupportsShouldProcess|\$WhatIf\b'
    $call = "Set-Location (Split-Path `$args[0])
        `$WhatIfPreference = `$$($run.what_if -and -not $hasWhatIf)
        & `$args[0] $($job.arguments) $(if ($run.what_if -and $hasWhatIf) { '-WhatIf' }) | & { process { [Stubs.World]::Observe('message', '', `$_) } }
        [Stubs.World]::Observe('exit', '', `$(if (`$?) { 0 } else { `$LASTEXITCODE }))"
    try {
        $null = [Stubs.World]::Run($job.node, $call, @($run.path), @{})
    } catch {
        [Stubs.World]::Observe('error', '', $_.Exception.InnerException.Message)
        [Stubs.World]::Observe('exit', '', 1)
    }
    @{
        effects = [Stubs.World]::Effects.ToArray()
        problems = [Stubs.World]::Problems.ToArray()
        checkpoints = [Stubs.Checkpoints]::Describe()
        states = @(foreach ($each in [Stubs.World]::Resources) { "$each is $($each.State)" })
        owners = @(foreach ($each in [Stubs.World]::Groups) { "$each is on $($each.OwnerNode)" })
    }
}
