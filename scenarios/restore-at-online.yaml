scenario: A node that never had the key gets it when the resource comes online there
about: >
  When a resource comes online, the cluster updates the local key from the checkpoint (KB 174070). It restores the key
  and its subkeys before the resource starts (MSDN checkpointing), even on a node where the key did not exist.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Queue Group:
      preferred_owners: [NODE1]
      resources:
        Queue: {type: Generic Application, checkpoints: ['SOFTWARE\Fabrikam\Queue']}
registry:
  NODE1:
    HKLM\SOFTWARE\Fabrikam\Queue: {Depth: 100, Path: 'D:\queue'}
    HKLM\SOFTWARE\Fabrikam\Queue\Limits: {Message: 65536}
steps:
  - at: 10s
    do: cluster group "Queue Group" /moveto:NODE2
until: 1min
expect:
  resources: {Queue: {state: Online, node: NODE2}}
  registry:
    NODE2:
      HKLM\SOFTWARE\Fabrikam\Queue: {Depth: 100, Path: 'D:\queue'}
      HKLM\SOFTWARE\Fabrikam\Queue\Limits: {Message: 65536}
  events: []
  anomalies: []
