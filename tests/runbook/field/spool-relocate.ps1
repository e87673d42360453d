#Requires -RunAsAdministrator
$cp = @{
    ResourceName       = 'LabLink Engine'
    RegistryCheckpoint = 'SOFTWARE\Corvane\LabLink'
}
Stop-ClusterResource $cp.ResourceName
Remove-ClusterCheckpoint $cp.ResourceName -CheckpointName $cp.RegistryCheckpoint -RegistryCheckpoint -Force
Set-ItemProperty -Path ('HKLM:\' + $cp.RegistryCheckpoint) -Name SpoolDir -Value 'M:\Spool'
Add-ClusterCheckpoint @cp
Start-ClusterResource $cp.ResourceName
Get-ClusterCheckpoint -ResourceName $cp.ResourceName
