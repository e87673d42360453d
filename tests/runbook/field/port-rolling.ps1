# Rolling change: new port for CRM, one node at a time so that nobody notices
$tcp = 'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL16.CRM\MSSQLServer\SuperSocketNetLib\Tcp\IPAll'
foreach ($node in (Get-ClusterNode | Sort-Object Name)) {
    Write-Host "=== $($node.Name)" -ForegroundColor Cyan
    Suspend-ClusterNode -Name $node.Name -Drain -Wait | Out-Null
    while (Get-ClusterGroup | Where-Object { $_.OwnerNode.Name -eq $node.Name -and $_.Name -like 'SQL*' }) {
        Start-Sleep 5
    }
    Invoke-Command -ComputerName $node.Name { Set-ItemProperty -Path $using:tcp -Name TcpPort -Value '14330' }
    Resume-ClusterNode -Name $node.Name -Failback Immediate | Out-Null
    Start-Sleep 30
}
