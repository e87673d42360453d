scenario: An edit on a passive node is lost at the next failover
about: >
  An administrator edits the registry on NODE2 while the group is running on NODE1. The cluster does not save the
  change. At the next failover, it restores the checkpoint over it (KB 199756; MSDN checkpointing; fact 130).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    SQL Group:
      preferred_owners: [NODE1]
      resources:
        SQL Server: {checkpoints: ['SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLServer']}
registry:
  all:
    HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLServer\SuperSocketNetLib\Tcp\IPAll: {TcpPort: '1433'}
steps:
  - at: 30s
    on: NODE2
    do: reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLServer\SuperSocketNetLib\Tcp\IPAll" /v TcpPort /d 14330 /f
    as: port
  - at: 60s
    do: cluster group "SQL Group" /moveto:NODE2
until: 2min
expect:
  writes: {port: {fate: lost, cause: wrong-node}}
  resources: {SQL Server: {state: Online, node: NODE2}}
  registry:
    NODE2:
      HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLServer\SuperSocketNetLib\Tcp\IPAll: {TcpPort: '1433'}
  anomalies: [stale-read]
