# Runs each line of a job in a runspace that has only recording functions, and writes the calls of each line.
param([string]$JobFile, [string]$ResultFile, [string]$Program)
$ErrorActionPreference = 'Stop'
$calls = [Collections.Generic.List[object]]::new()
$state = [initialsessionstate]::Create()
$state.LanguageMode = 'FullLanguage'
$state.Variables.Add([Management.Automation.Runspaces.SessionStateVariableEntry]::new('calls', $calls, ''))
$state.Variables.Add([Management.Automation.Runspaces.SessionStateVariableEntry]::new('PSModuleAutoLoadingPreference', 'None', ''))
$record = '$calls.Add(@($MyInvocation.MyCommand.Name; foreach ($a in $args) { if ($a -is [scriptblock]) { "{}" } elseif ($a -is [array]) { , @(foreach ($b in $a) { "$b" }) } else { "$a" } }))'
$names = -split 'canary echo reg cluster Invoke-Command Test-Path New-Item Set-ItemProperty Remove-Item Remove-ItemProperty
    Start-ClusterResource Move-ClusterGroup Add-ClusterCheckpoint Get-ClusterResource Set-ClusterParameter Get-ClusterGroup'
foreach ($name in $names) {
    $body = if ($name -eq 'Invoke-Command') { "$record; & `$args[-1]" } else { $record }
    $state.Commands.Add([Management.Automation.Runspaces.SessionStateFunctionEntry]::new($name, $body))
}
$shell = [powershell]::Create($state)
$env:PATH = ''
$job = [Text.Json.JsonSerializer]::Deserialize([IO.File]::ReadAllText($JobFile), [string[]])

$results = foreach ($line in $job) {
    $calls.Clear()
    $shell.Commands.Clear()
    $shell.Streams.ClearStreams()
    try {
        if ($line.StartsWith('native ')) {
            # A real process, which gets its arguments as from Windows PowerShell 5.1, and prints them in hex.
            $PSNativeCommandArgumentPassing = 'Legacy'
            Set-Alias reg $Program
            $printed = (& ([scriptblock]::Create($line.Substring(7)))) -join '' -replace '\s'
            $calls.Add(@('reg') + [Text.Encoding]::UTF8.GetString([Convert]::FromHexString($printed)).TrimEnd("`0").Split("`0"))
        } else {
            foreach ($output in $shell.AddScript($line).Invoke()) { $calls.Add(@('output', "$output")) }
            foreach ($problem in $shell.Streams.Error) { $calls.Add(@('error', "$problem")) }
        }
    } catch {
        $calls.Add(@('thrown', $_.Exception.GetBaseException().Message))
    }
    ConvertTo-Json $calls -Depth 5 -Compress -EscapeHandling EscapeNonAscii
}
Set-Content $ResultFile $results
