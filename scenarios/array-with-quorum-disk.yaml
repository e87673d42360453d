scenario: A registry edit is lost because the array with the quorum disk is unavailable
about: >
  One array holds the data disk and the quorum disk, where Server 2003 stores its checkpoints (fact 26). The edit comes
  one second after the array fails. It succeeds, because the registry is on the node's own disk, but it cannot be saved.
  After the repair, the cluster restores the old checkpoint over it.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  storage:
    SAN: {holds: [Data, witness]}
  roles:
    Orders:
      owner: NODE1
      resources:
        Data: {type: Physical Disk}
        OrderService: {depends_on: [Data], checkpoints: ['SOFTWARE\Contoso\Orders']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Orders: {Port: 80}}
steps:
  - at: 10500ms
    fault: unavailable
    storage: SAN
    for: 5min
  - at: 11500ms
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Orders /v Port /t REG_DWORD /d 8080 /f
    as: port
  - at: 6min
    on: NODE1
    do: net start clussvc
  - at: 7min
    on: NODE2
    do: net start clussvc
until: 10min
expect:
  writes: {port: {fate: lost, cause: unsaved}}
  resources: {OrderService: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Orders: {Port: 80}}}
  anomalies: [stale-read]
