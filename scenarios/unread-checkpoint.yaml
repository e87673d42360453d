scenario: An offline edit has an unknown result when the checkpoint's contents are unknown
about: >
  The cluster's data was collected while the spooler was offline, so the contents of its checkpoint are unknown. The
  first edit sets a value to what the registry already shows. The checkpoint might still contain different data, which
  would be restored when the resource comes online. The same kind of edit is kept when it is made while the resource
  is online.
cluster:
  release: 2012 R2
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      resources:
        Spooler: {state: Offline, checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080, Queue: 5}}
steps:
  - at: 10s
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: offline
  - at: 1min
    do: Start-ClusterResource Spooler
  - at: 2min
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Queue /t REG_DWORD /d 5 /f
    as: online
  - at: 3min
    do: Move-ClusterGroup "Print Group" -Node NODE2
until: 5min
expect:
  writes:
    offline: {fate: unknown, cause: offline-edit}
    online: kept
  resources: {Spooler: {state: Online, node: NODE2}}
  anomalies: []
