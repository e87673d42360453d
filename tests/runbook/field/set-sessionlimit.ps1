# CHG20411 - more sessions for the new outpatient wing
Import-Module FailoverClusters
$ErrorActionPreference = 'Stop'
$owner = (Get-ClusterGroup -Name LabLink).OwnerNode.Name
if ($owner -ne $env:COMPUTERNAME) { throw "Run this on $owner" }

$key = 'HKLM:\SOFTWARE\Corvane\LabLink'
Write-Host ("Old limit: {0}" -f (Get-ItemPropertyValue $key -Name MaxSessions))
Set-ItemProperty -Path $key -Name MaxSessions -Value 64 -Type DWord
Start-Sleep -Seconds 10
Get-ClusterResource 'LabLink Engine' | Stop-ClusterResource | Start-ClusterResource
