scenario: After the file share witness fails unnoticed, one node failure stops the cluster
about: >
  With two nodes and a file share witness, the cluster needs two of three votes and survives the loss of any one. The
  share fails first (event 1069), and the failure goes unnoticed because nothing stops. In a cluster with a witness,
  dynamic quorum never reduces the votes below three. When one node then loses power, the other has one vote of three,
  so its Cluster service and the resource stop (event 1177; askcore 2016-03-21). The change made between the two
  failures was saved on both nodes, and is intact when the second node returns.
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
    fault: share-offline
  - at: 30s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 1min
    fault: crash
    node: NODE2
  - at: 2min
    do: Start-ClusterNode NODE1 -Wait 0     # with one vote of three, NODE1 waits for NODE2
  - at: 3min
    fault: boot
    node: NODE2
until: 6min
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  events: [1069, 1177]
  anomalies: []
