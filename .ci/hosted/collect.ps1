# Creates a resource with a checkpoint, runs the collector, checks that 'failsim import' finds the checkpoint, and removes the resource.
. "$PSScriptRoot/common.ps1"
Import-Module FailoverClusters

$name = 'failsim-collect'   # The name of the role and of its resource.
$key = "SOFTWARE\$name"
$collected = Join-Path $results 'collected'
$imported = Join-Path $results 'imported.yaml'

try {
    (New-Item -Path "HKLM:\$key").Close()   # An open handle can make a restore fail.
    Set-ItemProperty -LiteralPath "HKLM:\$key" -Name Setting -Value 'collected'
    $null = Add-ClusterGroup -Name $name
    $resource = Add-ClusterResource -Name $name -Group $name -ResourceType 'Generic Application'
    $system = "$env:SystemRoot\System32"
    Set-ClusterParameter -InputObject $resource -Multiple @{ CommandLine = "$system\ping.exe -t 127.0.0.1"; CurrentDirectory = $system; UseNetworkName = 0 }
    $null = Add-ClusterCheckpoint -ResourceName $name -RegistryCheckpoint $key
    $null = Start-ClusterGroup -Name $name -Wait 60

    Invoke-FailsimScript 'collector' '-Out', $collected, '-Show', 'Setting'
    failsim import $collected --out $imported --show Setting
    Assert-Success 'failsim import'
    python "$PSScriptRoot/check_import.py" $imported $name $key
    Assert-Success 'check_import.py'
    Add-Summary "The collector ran, and ``failsim import`` found the checkpoint ``$key`` and its data."
}
finally {
    # The role goes first: while it exists, the cluster can restore its key.
    if (Get-ClusterGroup | Where-Object { $_.Name -eq $name }) {
        try { $null = Stop-ClusterGroup -Name $name -Wait 60 } catch { Write-Warning "$name did not stop: $_" }
        Remove-ClusterGroup -Name $name -RemoveResources -Force
    }
    if (Test-Path -LiteralPath "HKLM:\$key") { Remove-Item -LiteralPath "HKLM:\$key" -Recurse }
}
