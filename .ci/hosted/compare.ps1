# Writes the comparison of the lab's results with the model to the job's summary.
# A difference is a result, so it is a warning. The step fails only if there is no complete result.
. "$PSScriptRoot/common.ps1"

if ([IO.File]::Exists($waitsForRestart)) {
    Add-Summary '## No result: Windows needs a restart before it can run a cluster'
    Add-Summary ('Windows asked for a restart after it installed the Failover Clustering feature, but a restart would end the job. ' +
        'Without one, the cluster could not be created. The log of the step "Create the cluster" has the error.')
    Add-Summary 'This run says nothing about the model. To continue, see "Create a cluster on a lab machine" in sim/docs/how-to/lab.md.'
    throw 'The cluster could not be created without a restart.'
}
if (-not [IO.File]::Exists($labResults)) {
    Add-Summary '## No result: the lab did not write its results', '', 'This run says nothing about the model. See the first step that failed.'
    throw "$labResults does not exist."
}

$ErrorActionPreference = 'Continue'   # Otherwise, in 5.1, any text on standard error would be an exception.
$lines = @(failsim lab $labResults 2>&1 | ForEach-Object { "$_" })
$code = $LASTEXITCODE
$ErrorActionPreference = 'Stop'

# Python also exits with 1 when it crashes, so the printed verdict must agree with the exit code.
$agrees = $code -eq 0 -and $lines -cmatch '^PASS:'
$differs = $code -eq 1 -and $lines -cmatch '^FAIL:'
$heading = if ($agrees) { 'No observation contradicts the model' }
    elseif ($differs) { 'The real cluster behaves differently from the model' }
    elseif ($code -eq 3) { 'Inconclusive: not every experiment gave a result' }
    else { 'No result: the results could not be compared' }
Add-Summary (@("## $heading", '', '```text') + $lines + '```')

if ($differs) { Write-Host "::warning::$heading. See the job's summary." }
elseif (-not $agrees) { throw "$heading." }
exit 0   # Otherwise, the runner uses failsim's exit code.
