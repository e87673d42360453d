scenario: A bad value that was saved while the resource was online cannot be corrected offline
about: >
  A wrong database path is saved while the service is running. The service then fails, so it is never online long
  enough to correct the path, and the next restore reverts every offline correction. To fix this, remove the
  checkpoint, correct the value, and add the checkpoint again (KB 912397, KB 290651; fact 128).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    SQL Group:
      preferred_owners: [NODE1]
      resources:
        SQL Server: {checkpoints: ['SOFTWARE\Contoso\Sql\Parameters'], properties: {RestartAction: 0}}
registry:
  all: {HKLM\SOFTWARE\Contoso\Sql\Parameters: {SQLArg0: '-dD:\data\master.mdf'}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Sql\Parameters /v SQLArg0 /d "-dD:\dta\master.mdf" /f
    as: mistake
  - at: 20s
    fault: fail        # the service cannot find its database and fails
    resource: SQL Server
  - at: 40s            # the correct path is set while the resource is not online
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Sql\Parameters /v SQLArg0 /d "-dD:\data\master.mdf" /f
    as: repair
  - at: 50s
    do: cluster resource "SQL Server" /online /wait
expect:
  writes: {mistake: kept, repair: {fate: lost, cause: offline-edit}}
  resources: {SQL Server: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Sql\Parameters: {SQLArg0: '-dD:\dta\master.mdf'}}}
  events: [1069]
  anomalies: [stale-read]
