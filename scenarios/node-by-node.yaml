scenario: With dynamic quorum, a change survives as four of five nodes fail one at a time
about: >
  The cluster has five nodes and no witness. In Windows Server 2012 and later, dynamic quorum removes the vote of each
  node that leaves. If an even number of nodes remains, one of them also gives up its vote. The cluster can run down
  to a single node ("last man standing") if the nodes fail one at a time and the survivor has the last vote. The
  change was saved while all nodes were up, so it reaches the last node. With `release: 2008 R2`, two of five votes
  are not a majority, and the service stops at the third failure.
cluster:
  release: 2012 R2
  nodes: [NODE1, NODE2, NODE3, NODE4, NODE5]
  quorum: {model: NodeMajority, lower_priority: NODE4}   # of the last two nodes, NODE4 gives up its vote
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2, NODE3, NODE4, NODE5]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 1min
    fault: crash
    node: NODE1
  - at: 2min
    fault: crash
    node: NODE2
  - at: 3min
    fault: crash
    node: NODE3
  - at: 3min30s
    do: Get-ClusterNode | Format-Table Name, State, DynamicWeight   # only NODE5 still has a vote
  - at: 4min
    fault: crash
    node: NODE4
until: 6min
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE5}}
  registry: {NODE5: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  anomalies: []
