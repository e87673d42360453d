scenario: A value outside every checkpointed key is missing after a failover
about: >
  The application also writes to a key that is not checkpointed. This works for as long as it runs on the same node,
  but after a failover the key does not exist on the new owner. This happened with Exchange's Backupinformation key
  (KB 245211; fact 134).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Exchange Group:
      preferred_owners: [NODE1]
      resources:
        Information Store: {checkpoints: ['SYSTEM\CurrentControlSet\Services\MSExchangeIS\Parameters']}
registry:
  all:
    HKLM\SYSTEM\CurrentControlSet\Services\MSExchangeIS\Parameters: {Working: 1}
    HKLM\SOFTWARE\Microsoft\Exchange: {}
steps:
  - at: 10s
    app: Information Store
    do: reg add HKLM\SOFTWARE\Microsoft\Exchange\Backupinformation /v LastFull /d 1999-05-01 /f
    as: backup
  - at: 60s
    do: Move-ClusterGroup -Name "Exchange Group" -Node NODE2
until: 2min
expect:
  writes: {backup: unprotected}
  resources: {Information Store: {state: Online, node: NODE2}}
  registry:
    NODE1: {HKLM\SOFTWARE\Microsoft\Exchange\Backupinformation: {LastFull: '1999-05-01'}}
    NODE2: {HKLM\SOFTWARE\Microsoft\Exchange\Backupinformation: null}
  anomalies: [diverged]
