scenario: When the network between two nodes fails, the quorum disk prevents a split brain
about: >
  Both nodes are running, but they cannot communicate. If each took over, the service would run twice on the same
  disk. The quorum disk prevents this (facts 76-80, KB 176320). Its owner keeps renewing the reservation. The other
  node challenges the reservation, loses the arbitration, and stops its Cluster service. Its groups come online on the
  disk's owner, with the changes that were saved before the network failed.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  node_properties: {NODE1: {Id: 1}, NODE2: {Id: 2}}   # NODE1 owns the quorum disk
  roles:
    Print Group:
      preferred_owners: [NODE2]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: saved
  - at: 30s
    fault: partition
    between: [[NODE1], [NODE2]]
    for: 5min
  - at: 6min
    fault: start-service
    node: NODE2
until: 8min
expect:
  writes: {saved: kept}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  anomalies: []
