scenario: The quorum log preserves a property change for a node that was down
about: >
  NODE2 is down for maintenance when an administrator changes a resource property on NODE1. While a node is down, the
  cluster writes every database change to the quorum log (fact 86, KB 217147). Then NODE1 loses power, and only NODE2
  starts. Its copy of the database is outdated, but it forms the cluster from the database checkpoint and the log on
  the quorum disk (fact 84), so the change is kept.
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
    on: NODE2
    do: net stop clussvc
  - at: 1min
    do: cluster resource "Spooler" /priv MaxJobs=500
    as: change
  - at: 2min
    fault: crash
    node: NODE1
  - at: 3min
    on: NODE2
    do: net start clussvc
until: 6min
expect:
  writes: {change: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  anomalies: []
