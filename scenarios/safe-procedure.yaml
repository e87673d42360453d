scenario: A change made while the resource is online is kept, no matter when the group moves
about: >
  This is the safe procedure: change the value on the owner node while the resource is online, and then move the group
  at any time. If the change has not been saved yet, it is saved when the resource goes offline. `failsim run` shows
  one timing. `failsim check` proves the result for every move time and disk latency in the given ranges.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
  timing:
    checkpoint_save: {between: [100ms, 2s]}
    checkpoint_restore: {between: [50ms, 1s]}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: port
  - at: {between: [10001ms, 30s]}
    do: Move-ClusterGroup "Print Group" -Node NODE2
until: 2min
expect:
  writes: {port: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  anomalies: []
