scenario: An edit on the losing side of a network partition is lost
about: >
  After the network is partitioned, the service keeps running for a few seconds on the node that does not own the
  quorum disk. An administrator there sees the resource online and makes a change, as recommended. However, the save
  cannot reach the quorum disk, and the node's Cluster service stops seconds later. The other node starts the service
  with the old checkpoint. When the group moves back, the change is reverted (facts 76-80).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  node_properties: {NODE1: {Id: 1}, NODE2: {Id: 2}}
  roles:
    Print Group:
      preferred_owners: [NODE2]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 30s
    fault: partition
    between: [[NODE1], [NODE2]]
    for: 2min
  - at: 35s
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
  anomalies: [stale-read]
