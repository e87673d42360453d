Stop-ClusterResource "SQL Server"
Set-ItemProperty HKLM:\SOFTWARE\Acme\Db Port 1500
Start-ClusterGroup "SQL Role"
