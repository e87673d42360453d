scenario: Stopping the Cluster service gracefully saves all checkpoints and moves the groups
about: >
  "net stop clussvc" first moves the groups. Each resource goes offline and its checkpoints are saved, so even a
  change that has not been saved yet reaches the other node.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Mail Group:
      preferred_owners: [NODE1]
      resources:
        Mail: {checkpoints: ['SOFTWARE\Contoso\Mail']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Mail: {Store: 1}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Mail /v Store /t REG_DWORD /d 2 /f
    as: store
  - at: 10.1s     # before the save finishes
    on: NODE1
    do: net stop clussvc
until: 1min
expect:
  writes: {store: kept}
  resources: {Mail: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Mail: {Store: 2}}}
  events: []
  anomalies: []
