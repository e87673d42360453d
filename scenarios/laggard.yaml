scenario: Re-adding a checkpoint on a node with outdated values reverts a change
about: >
  The offline group is moved to a node that has not received the change. The checkpoint is then removed and added
  again (or recreated with ClusterRecovery.exe). The new checkpoint is saved from that node's outdated registry, and
  it later overwrites the change on the node where it was made (KB 174070 rule 1, ClusRecHelp; fact 137).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Index Group:
      preferred_owners: [NODE1]
      resources:
        Index: {checkpoints: ['SOFTWARE\Fabrikam\Index']}
registry:
  all: {HKLM\SOFTWARE\Fabrikam\Index: {Catalog: 1}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Fabrikam\Index /v Catalog /t REG_DWORD /d 2 /f
    as: catalog
  - at: 20s
    do: Stop-ClusterResource Index
  - do: Move-ClusterGroup "Index Group" NODE2      # it stays offline, so nothing is restored on NODE2
  - do: Remove-ClusterCheckpoint -ResourceName Index -CheckpointName 'SOFTWARE\Fabrikam\Index'
  - do: Add-ClusterCheckpoint -ResourceName Index -RegistryCheckpoint 'SOFTWARE\Fabrikam\Index'
  - do: Start-ClusterResource Index
  - at: 2min
    do: Move-ClusterGroup "Index Group" NODE1
expect:
  writes: {catalog: {fate: lost, cause: checkpoint-rolled-back}}
  resources: {Index: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Fabrikam\Index: {Catalog: 1}}}
  anomalies: [stale-read]
