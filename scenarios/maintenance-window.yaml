scenario: A change survives unless it is made while a colleague restarts the service
about: >
  The edit can happen at any time within one minute. During that minute, a colleague stops and restarts the service.
  The edit is lost if it comes while the service is not online. `failsim sweep` counts how often each fate occurs.
  Write `edit: kept` instead, and `failsim run` shows a timing that fails.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
  timing: {resource_online: 1s, resource_offline: 1s, checkpoint_save: {between: [100ms, 300ms]}}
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
expect:
  writes: {edit: {fate: [kept, lost], cause: [offline-edit, pending-edit]}}
  resources: {Spooler: {state: Online, node: NODE1}}
