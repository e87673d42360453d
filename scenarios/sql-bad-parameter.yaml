scenario: A bad startup parameter comes back after every repair
about: >
  A mistyped path of the master database is saved while SQL Server is running, so the instance does not start again.
  A repair while the role is offline is reverted. The repair lasts only if the checkpoint is removed first and added
  again afterward (KB 912397).
cluster:
  release: 2012 R2
  nodes: [SQL01, SQL02]
  timing: {resource_online: 1s, resource_offline: 1s}
  sql_server: {version: 2019, instance: PROD, network_name: SQLPROD, checkpoints_on: sql-server, checkpoints: [MSSQLServer]}
  roles:
    SQL Server (PROD):
      resources:
        SQL Server (PROD):
          properties: {RestartAction: 0}
          needs:
            HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\Parameters: {SQLArg0: '-dS:\Data\master.mdf'}
registry:
  all:
    HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\Parameters: {SQLArg0: '-dS:\Data\master.mdf'}
steps:
  - at: 10s
    do: reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\Parameters" /v SQLArg0 /d "-dS:\Dta\master.mdf" /f
    as: mistake
  - at: 20s
    do: Stop-ClusterGroup 'SQL Server (PROD)'
  - at: 40s
    do: reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\Parameters" /v SQLArg0 /d "-dS:\Data\master.mdf" /f
    as: first repair
  - at: 50s            # restores the mistake, and the instance fails
    do: Start-ClusterGroup 'SQL Server (PROD)'
    fails: true
  - at: 2min
    do: cluster res "SQL Server (PROD)" /removecheckpoints:"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer"
  - do: reg add "HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer\Parameters" /v SQLArg0 /d "-dS:\Data\master.mdf" /f
    as: second repair
  - do: cluster res "SQL Server (PROD)" /addcheckpoints:"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer"
  - do: Start-ClusterGroup 'SQL Server (PROD)'
expect:
  writes: {mistake: superseded, first repair: {fate: lost, cause: offline-edit}, second repair: kept}
  resources: {SQL Server (PROD): {state: Online, node: SQL01}}
  anomalies: [stale-read]
