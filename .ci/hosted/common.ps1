# Every step of .github/workflows/real-windows.yml starts by dot-sourcing this file.
# Keep these scripts in ASCII, and use only the syntax and the .NET members of Windows PowerShell 5.1.
$ErrorActionPreference = 'Stop'

# The steps install a Windows feature and create a cluster, and undo neither. GitHub discards a hosted runner after the job.
if ($env:GITHUB_ACTIONS -ne 'true' -or $env:RUNNER_ENVIRONMENT -ne 'github-hosted') {
    throw 'This script runs only on a GitHub-hosted runner. Nothing was changed. To test your own lab cluster, see sim/docs/how-to/lab.md.'
}

$repository = Split-Path -Path (Split-Path -Path $PSScriptRoot)
$results = Join-Path $env:RUNNER_TEMP 'results'   # The workflow uploads this folder.
$labResults = Join-Path $results 'failsim-lab.json'
$waitsForRestart = Join-Path $env:RUNNER_TEMP 'waits-for-restart'   # Exists from Windows' request for a restart until the cluster is up.
$null = [IO.Directory]::CreateDirectory($results)

# PowerShell continues after a program fails, so call this after each one.
function Assert-Success([string]$Program) {
    if ($LASTEXITCODE -ne 0) { throw "$Program ended with exit code $LASTEXITCODE." }
}

# Saves the script of 'failsim lab' or 'failsim collector', and runs it in its own process, as the manual says.
function Invoke-FailsimScript([string]$Command, [string[]]$Options) {
    $file = Join-Path $env:RUNNER_TEMP "$Command.ps1"
    failsim $Command --out $file
    Assert-Success "failsim $Command"
    powershell.exe -NoProfile -NonInteractive -File $file @Options
    Assert-Success "$Command.ps1"
}

# Adds Markdown to the job's summary and to the results. .NET writes UTF-8, whereas >> writes UTF-16 in 5.1.
function Add-Summary([string[]]$Lines) {
    $text = ($Lines -join "`n") + "`n`n"
    [IO.File]::AppendAllText($env:GITHUB_STEP_SUMMARY, $text)
    [IO.File]::AppendAllText((Join-Path $results 'summary.md'), $text)
    Write-Host $text
}
