scenario: A change made while the resource is online is saved and survives a failover
about: >
  When a checkpointed key changes while its resource is online, the cluster saves it to the quorum disk (KB 174070).
  The owner node crashes one second after the change, and the new owner restores the change from that checkpoint.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Web Group:
      preferred_owners: [NODE1]
      resources:
        Web: {type: Generic Service, checkpoints: ['SOFTWARE\Contoso\Web']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Web: {Root: 'C:\web'}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Web /v Root /t REG_SZ /d "E:\web" /f
    as: root
  - at: 11s
    fault: crash
    node: NODE1
until: 2min
expect:
  writes: {root: kept}
  resources: {Web: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Web: {Root: 'E:\web'}}}
  anomalies: []
