scenario: A key left open in regedit blocks the restore, and old values overwrite the checkpoint
about: >
  Another process has the key open while the resource comes online, so the restore fails with event 1024. The resource
  runs with the node's older values, and the next save writes them over the good checkpoint (KB 316772; the last step
  is inferred from KB 174070; fact 131).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Gate Group:
      preferred_owners: [NODE1]
      resources:
        Gateway: {checkpoints: ['SOFTWARE\Contoso\Gateway']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Gateway: {Mode: 1}}
steps:
  - at: 5s
    fault: open-key
    node: NODE2
    key: HKLM\SOFTWARE\Contoso\Gateway
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Gateway /v Mode /t REG_DWORD /d 2 /f
    as: mode
  - at: 30s
    do: Move-ClusterGroup "Gate Group" -Node NODE2      # event 1024 here
  - at: 60s
    do: Move-ClusterGroup "Gate Group" -Node NODE1      # saved from NODE2, restored on NODE1
expect:
  writes: {mode: {fate: lost, cause: checkpoint-rolled-back}}
  resources: {Gateway: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Gateway: {Mode: 1}}}
  events: [1024]
  anomalies: [stale-read]
