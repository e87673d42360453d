# Corvane bulletin 88: LegacyAck must be gone from every server
$sessions = New-PSSession -ComputerName (Get-ClusterNode | Where-Object State -eq 'Up').Name
Stop-ClusterGroup LabLink
do { Start-Sleep 2 } until ((Get-ClusterGroup LabLink).State -eq 'Offline')

Invoke-Command -Session $sessions {
    Remove-ItemProperty 'HKLM:\SOFTWARE\Corvane\LabLink' -Name LegacyAck -ErrorAction SilentlyContinue
}
Start-ClusterGroup LabLink
$sessions | Remove-PSSession
