scenario: Change the port while SQL Server is offline
cluster: cluster.yaml
steps:
  - do: Stop-ClusterResource "SQL Server"
  - {do: 'Set-ItemProperty HKLM:\SOFTWARE\Acme\Db Port 1500', as: port}
  - do: Start-ClusterGroup "SQL Role"
expect:
  writes: {port: kept}
