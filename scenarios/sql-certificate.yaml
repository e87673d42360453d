scenario: Two nodes of a SQL Server instance cannot keep different certificates
about: >
  Each node gets the thumbprint of its own certificate. The value is in a checkpointed key, so the owner node's
  thumbprint replaces the other at the next failover. Install one certificate on all nodes instead (fact 130).
cluster:
  release: 2012 R2
  nodes: [SQL01, SQL02]
  sql_server: {version: 2019, instance: PROD, network_name: SQLPROD}
steps:
  - at: 10s
    on: SQL01
    do: reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\SuperSocketNetLib" /v Certificate /d 0a1b2c3d4e5f60718293a4b5c6d7e8f901234567 /f
    as: owner
  - at: 20s
    on: SQL02
    do: reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\SuperSocketNetLib" /v Certificate /d f9e8d7c6b5a40312fedcba98765432100f1e2d3c /f
    as: passive
  - at: 60s
    do: Move-ClusterGroup 'SQL Server (PROD)' -Node SQL02
expect:
  writes: {owner: kept, passive: {fate: lost, cause: wrong-node}}
  resources: {SQL Server (PROD): {state: Online, node: SQL02}}
  registry:
    SQL02:
      HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\SuperSocketNetLib:
        Certificate: 0a1b2c3d4e5f60718293a4b5c6d7e8f901234567
  anomalies: [stale-read]
