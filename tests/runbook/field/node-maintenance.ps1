$me = $env:COMPUTERNAME
Write-Output "Draining $me"
Suspend-ClusterNode -Name $me -Drain -Wait

Push-Location HKLM:\SOFTWARE\Corvane\LabLink
Set-ItemProperty -Path .\HL7 -Name AckTimeout -Value 90
Pop-Location

Resume-ClusterNode -Name $me
Move-ClusterGroup -Name LabLink -Node $me
Get-ClusterGroup | Sort-Object Name | ft Name, OwnerNode, State
