scenario: Changes are lost when a clustered service is started outside the cluster
about: >
  The service is started from the Services console and writes to the registry. The cluster still considers the
  resource offline, so it does not monitor the key. When the resource comes online, the checkpoint overwrites the
  changes (KB 188674, KB 238063; fact 140).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    SQL Group:
      preferred_owners: [NODE1]
      resources:
        SQL Server: {checkpoints: ['SOFTWARE\Contoso\Sql'], properties: {ServiceName: MSSQLServer}}
registry:
  all: {HKLM\SOFTWARE\Contoso\Sql: {Memory: 512}}
steps:
  - at: 10s
    do: cluster res "SQL Server" /offline /wait
  - on: NODE1
    do: net start MSSQLServer
  - at: +30s
    app: SQL Server          # the service writes a setting that its administrator changed
    do: reg add HKLM\SOFTWARE\Contoso\Sql /v Memory /t REG_DWORD /d 2048 /f
    as: memory
  - at: +30s
    on: NODE1
    do: net stop MSSQLServer
  - do: cluster res "SQL Server" /online /wait
expect:
  writes: {memory: {fate: lost, cause: offline-edit}}
  resources: {SQL Server: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Sql: {Memory: 512}}}
  anomalies: [stale-read]
