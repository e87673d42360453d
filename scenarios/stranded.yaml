scenario: An edit made offline is left behind on the old node by a failover
about: >
  The edit is made while the resource is offline, and then the group fails over. The new value is in no checkpoint and
  exists only on the old node. It has not been overwritten yet, but the service does not use it. See
  stranded-then-lost for what happens next.
cluster:
  release: 2022
  timing: {heartbeats_missed: 10, resource_offline: 1s}
  nodes: [NODE1, NODE2]
  quorum: NodeAndDiskMajority
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    do: Stop-ClusterResource Spooler
  - on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 30s
    fault: crash
    node: NODE1
  - at: 60s
    do: Start-ClusterResource Spooler
until: 2min
expect:
  writes: {edit: {fate: stranded, cause: offline-edit}}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}, NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  anomalies: [stale-read]
