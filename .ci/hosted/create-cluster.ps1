# Makes this runner a one-node cluster. Without an administrative access point, it needs no domain, DNS name or IP address.
. "$PSScriptRoot/common.ps1"

$feature = Install-WindowsFeature -Name Failover-Clustering -IncludeManagementTools
if (-not $feature.Success) { throw "The Failover Clustering feature was not installed: $($feature.ExitCode)" }

# A restart would end the job. The cluster may work without one, so it is worth trying.
# compare.ps1 reports the cause of a failure, because this step can write nothing once its time limit has stopped it.
if ("$($feature.RestartNeeded)" -ne 'No') {
    Write-Warning 'Windows asks for a restart, which would end the job. Continuing without one.'
    [IO.File]::WriteAllText($waitsForRestart, '')
}

Import-Module FailoverClusters
$null = New-Cluster -Name failsim-ci -Node $env:COMPUTERNAME -AdministrativeAccessPoint None -NoStorage -Force
foreach ($second in 1..120) {
    $node = Get-ClusterNode
    if ("$($node.State)" -eq 'Up') {
        [IO.File]::Delete($waitsForRestart)   # A later failure has another cause.
        return
    }
    Start-Sleep -Seconds 1
}
throw "The cluster was created, but its node is $($node.State) after two minutes."
