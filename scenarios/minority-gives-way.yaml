scenario: An edit is lost when the owner node is cut off from the majority
about: >
  The cluster has three nodes and no shared disk, so quorum is a majority of votes (Windows Server 2008 and later). A
  network partition isolates the node that owns both the service and the core group. An administrator on that node
  sees the resource online and makes a change, as recommended. However, saving the checkpoint requires a majority.
  After five missed heartbeats, the node has one vote of three and stops its Cluster service (event 1177). The other
  two nodes start the service with the old checkpoint. Before Windows Server 2008, the same node would own the quorum
  disk, keep running, and save the change. To see that, use `failsim run --profile nt4`.
cluster:
  release: 2012 R2
  nodes: [NODE1, NODE2, NODE3]
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 30s
    fault: partition
    between: [[NODE1], [NODE2, NODE3]]
    for: 2min
  - at: 32s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 3min
    fault: start-service
    node: NODE1
  - do: Move-ClusterGroup "Print Group" -Node NODE1
until: 5min
expect:
  writes: {edit: {fate: lost, cause: unsaved}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: [1177]
  anomalies: [stale-read]
