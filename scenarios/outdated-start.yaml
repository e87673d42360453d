scenario: Both nodes lose power, and the cluster restarts without its latest property change
about: >
  While all nodes are up, cluster database changes are not written to the quorum log. They reach every node's copy
  immediately, but reach the quorum disk only at the next database checkpoint, up to four hours later (facts 85, 86).
  Then both nodes lose power. Both local copies have the change, but the node that forms the cluster uses the database
  on the quorum disk, even if it is older (fact 84). The cluster starts in an outdated state (fact 88, KB 217147). The
  earlier value returns, because a database checkpoint was taken when a node went down after it was set.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    do: cluster resource "Spooler" /priv MaxJobs=500
    as: yesterday
  - at: 1min
    on: NODE2
    do: net stop clussvc
  - at: 2min
    on: NODE2
    do: net start clussvc
  - at: 1h
    do: cluster resource "Spooler" /priv MaxJobs=900
    as: this morning
  - at: 2h
    fault: crash
    node: NODE1
  - at: 2h
    fault: crash
    node: NODE2
  - at: 2h10min
    fault: boot
    node: NODE1
  - at: 2h15min
    fault: boot
    node: NODE2
until: 3h
expect:
  writes:
    this morning: {fate: lost, cause: unsaved}
    yesterday: kept
  resources: {Spooler: {state: Online, node: NODE1}}
  anomalies: []
