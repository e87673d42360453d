scenario: A file share witness prevents an outdated node from forming the cluster
about: >
  The cluster has two nodes and a file share witness. NODE2 is down while a change is saved on NODE1. Then NODE1 loses
  power and NODE2 starts. With the witness, NODE2 has two of three votes. However, the time stamp on the share is
  newer than NODE2's cluster database, and the share has no copy of the database. The Cluster service refuses to start
  (event 1561), so the old configuration cannot overwrite the new one. When NODE1 returns, the change is intact. With
  a disk witness, NODE2 would have read the change from the disk and formed the cluster.
cluster:
  release: 2012 R2
  nodes: [NODE1, NODE2]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    fault: crash
    node: NODE2
  - at: 1min
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 2min
    fault: crash
    node: NODE1
  - at: 3min
    fault: boot
    node: NODE2
  - at: 6min
    fault: boot
    node: NODE1
  - at: 8min
    fault: start-service
    node: NODE2
until: 10min
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  events: [1561]
  anomalies: []
