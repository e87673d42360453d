scenario: Settings stored in the cluster database survive a failover without a checkpoint
about: >
  Changes made under HKLM\Cluster through the cluster API reach every active node immediately (KB 174070). They need
  no checkpoint, and you can make them from any node.
cluster:
  release: 2003
  nodes: [NODE1, NODE2, NODE3]
  node_properties: {NODE1: {Id: 1}, NODE2: {Id: 2}, NODE3: {Id: 3}}   # NODE1 owns the quorum disk
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Share Group:
      preferred_owners: [NODE1]
      resources:
        Share: {type: Generic Application, properties: {CommandLine: 'share.exe', CurrentDirectory: 'C:\'}}
steps:
  - at: 10s
    do: cluster res Share /offline /wait
  - do: cluster res Share /priv MaxUsers=50        # works while the resource is offline
    as: users
  - on: NODE3
    do: Set-ClusterParameter -InputObject Share -Name Comment -Value 'branch office'   # on any node
    as: comment
  - at: 30s
    fault: crash
    node: NODE1
  - at: 60s
    do: cluster res Share /online /wait
until: 2min
expect:
  writes: {users: kept, comment: kept}
  resources: {Share: {state: Online, node: NODE2}}
  anomalies: []
