scenario: An edit made while the resource is coming online is overwritten
about: >
  While the resource is OnlinePending, the cluster is still restoring its checkpoint. An edit made at that time is
  overwritten a moment later, even on the owner node. Wait until the resource is online (/wait), and then edit.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
  timing: {checkpoint_restore: 1s}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    do: Stop-ClusterResource Spooler
  - do: Start-ClusterResource Spooler -Wait 0
  - at: +500ms
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
expect:
  writes: {edit: {fate: lost, cause: pending-edit}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  anomalies: [stale-read]
