scenario: An edit made between removing a checkpoint and adding it again is kept
about: >
  Use this procedure when a service cannot run with its current settings: take the resource offline, remove the
  checkpoint, correct the value, add the checkpoint again, and bring the resource online (KB 912397). Adding the
  checkpoint saves the key's current contents.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    SQL Group:
      preferred_owners: [NODE1]
      resources:
        SQL Server: {checkpoints: ['Software\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLSERVER']}
registry:
  all:
    HKLM\Software\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLSERVER\SuperSocketNetLib\Tcp\IPAll: {TcpPort: '1433 '}   # a trailing space
steps:
  - at: 10s
    do: cluster res "SQL Server" /offline /wait
  - do: 'cluster res "SQL Server" /removecheck: "Software\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLSERVER"'
  - on: NODE1
    do: reg add "HKLM\Software\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLSERVER\SuperSocketNetLib\Tcp\IPAll" /v TcpPort /d 1433 /f
    as: repair
  - do: 'cluster res "SQL Server" /addcheck:"Software\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLSERVER"'
  - do: cluster res "SQL Server" /online /wait
expect:
  writes: {repair: kept}
  resources: {SQL Server: {state: Online, node: NODE1}}
  registry:
    NODE1:
      HKLM\Software\Microsoft\Microsoft SQL Server\MSSQL.1\MSSQLSERVER\SuperSocketNetLib\Tcp\IPAll: {TcpPort: '1433'}
  events: []
  anomalies: []
