Set-StrictMode -Version Latest
function Invoke-InOutage {
    param([string]$Role, [scriptblock]$Action)
    Stop-ClusterGroup -Name $Role | Out-Null
    try { & $Action } finally { Start-ClusterGroup -Name $Role | Out-Null }
}
$svc = (Get-ClusterResource 'Pick Dispatcher' | Get-ClusterParameter ServiceName).Value
$reg = "HKLM:\SYSTEM\CurrentControlSet\Services\$svc\Parameters"
$size = [math]::Min(2 * (Get-ItemProperty $reg).WaveSize, 500)
Invoke-InOutage -Role Picking -Action {
    Set-ItemProperty $reg -Name WaveSize -Value $size
}
