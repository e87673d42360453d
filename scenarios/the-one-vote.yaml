scenario: A two-node cluster without a witness loses quorum, and an edit made during the outage is reverted
about: >
  With two nodes and no witness, dynamic quorum leaves one vote, which belongs to NODE2 (dbi-services, minimal
  configurations II). NODE2 loses power. NODE1 is healthy but has no vote, so it stops the service (event 1177).
  During the outage, an administrator changes the port on NODE1. When NODE2 returns, the cluster forms again and
  restores the checkpoint over the change. To avoid this, make changes while the resource is online, and configure a
  witness.
cluster:
  release: 2012 R2
  nodes: [NODE1, NODE2]
  quorum: {model: NodeMajority, lower_priority: NODE1}   # without this, either node can lose its vote
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    do: Get-ClusterNode | Format-Table Name, NodeWeight, DynamicWeight
  - at: 30s
    fault: crash
    node: NODE2
  - at: 1min
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: repair
  - at: 2min
    fault: boot
    node: NODE2
  - fault: start-service
    node: NODE1
  - do: Move-ClusterGroup "Print Group" -Node NODE1
until: 6min
expect:
  writes: {repair: {fate: lost, cause: offline-edit}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: [1177]
  anomalies: [stale-read]
