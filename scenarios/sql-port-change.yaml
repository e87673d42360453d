scenario: A SQL Server port that is changed while the role is offline is lost
about: >
  A DBA takes the role offline, sets the port with SMO and brings the role online, which restores the old port.
  The same change is kept when it is made on the owner node while the instance is running (KB 912397).
cluster:
  release: 2012 R2
  nodes: [SQL01, SQL02]
  sql_server: {version: 2019, instance: PROD, network_name: SQLPROD}
steps:
  - at: 10s
    on: SQL01
    shell: powershell
    script: |
      Stop-ClusterGroup 'SQL Server (PROD)'
      $computer = New-Object Microsoft.SqlServer.Management.Smo.Wmi.ManagedComputer
      $tcp = $computer.ServerInstances['PROD'].ServerProtocols['Tcp']
      $tcp.IPAddresses['IPAll'].IPAddressProperties['TcpPort'].Value = '14330'
      $tcp.Alter()
      Start-ClusterGroup 'SQL Server (PROD)'
expect:
  writes: {line 5: {fate: lost, cause: offline-edit}}
  resources: {SQL Server (PROD): {state: Online, node: SQL01}}
  anomalies: [stale-read]
