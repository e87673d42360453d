scenario: A node that can receive but not send is removed from the cluster, and its last change is lost
about: >
  NODE2 can still receive network traffic but cannot send it. Nothing looks wrong on NODE2, and an administrator makes
  a change there while the resource is online, as recommended. However, the save cannot reach the quorum disk. After
  six missed heartbeats, the other nodes regroup, and only nodes that can communicate in both directions remain
  members (fact 76). NODE2 learns that it was removed and stops its Cluster service. The resource comes online on
  NODE1 with the old checkpoint.
cluster:
  release: 2003
  nodes: [NODE1, NODE2, NODE3]
  node_properties: {NODE1: {Id: 1}, NODE2: {Id: 2}, NODE3: {Id: 3}}   # NODE1 owns the quorum disk
  networks:
    Cluster Network: {role: mixed}
  roles:
    Print Group:
      preferred_owners: [NODE2, NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    fault: partition
    between: [[NODE1, NODE3], [NODE2]]
    one_way: true         # NODE1 and NODE3 receive nothing from NODE2
    for: 2min
  - at: 12s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 3min
    fault: start-service
    node: NODE2
  - do: cluster group "Print Group" /moveto:NODE2 /wait
until: 5min
expect:
  writes: {edit: {fate: lost, cause: unsaved}}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: [1123, 1135]
  anomalies: [stale-read]
