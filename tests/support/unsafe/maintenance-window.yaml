scenario: A change survives unless it is made while a colleague restarts the service
about: >
  The edit can happen at any time within one minute. During that minute, a colleague stops and restarts the service.
  Without a seed, the edit comes before the restart. Other seeds choose other times, including times when the resource
  is offline.
cluster:
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
  timing: {checkpoint_save: {between: [100ms, 300ms]}}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: {between: [10s, 70s]}
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 30s
    do: Stop-ClusterResource Spooler
  - at: 50s
    do: Start-ClusterResource Spooler
until: 2min
may:
  - {fault: crash, node: NODE1, at_most: 1}
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE1}}
  anomalies: []
