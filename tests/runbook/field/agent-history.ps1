# DBA standard 4.2: retention
$base  = 'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL14.WMS'
$agent = Get-ClusterResource | ? { $_.Name -like 'SQL Server Agent*' }
function Log($m) { Write-Host "$(Get-Date -Format s)  $m" }

Log 'stopping agent only, users are not affected'
$agent | Stop-ClusterResource
Set-ItemProperty "$base\MSSQLServer" NumErrorLogs 30
Set-ItemProperty "$base\SQLServerAgent" JobHistoryMaxRows 50000
Set-ItemProperty "$base\SQLServerAgent" JobHistoryMaxRowsPerJob 500
$agent | Start-ClusterResource
Log 'finished'
