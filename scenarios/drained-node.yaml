scenario: An edit on a node that was drained for patching is lost when the role moves back
about: >
  On Windows Server 2016, an administrator drains a node for patching and reconfigures the service there. The role is
  now running on another node, so the cluster does not monitor the key on the drained node. When the role moves back,
  the cluster restores the checkpoint over the edit (MSDN checkpointing; Suspend-ClusterNode; fact 130).
cluster:
  profile: wsfc
  release: 2016
  nodes: [NODE1, NODE2, NODE3]
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Print Disk: {type: Physical Disk}
        Print Spooler:
          depends_on: [Print Disk]
          properties: {ServiceName: Spooler}
          checkpoints: ['SYSTEM\CurrentControlSet\Control\Print\Printers']
registry:
  all:
    HKLM\SYSTEM\CurrentControlSet\Control\Print\Printers: {DefaultSpoolDirectory: 'S:\spool'}
steps:
  - at: 10s
    do: Suspend-ClusterNode NODE1 -Drain -Wait
  - at: +5s
    do: Invoke-Command NODE1 { Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Control\Print\Printers DefaultSpoolDirectory S:\queue }
    as: directory
  - at: +5s
    do: Resume-ClusterNode NODE1
  - do: Move-ClusterGroup "Print Group" -Node NODE1
expect:
  writes: {directory: {fate: lost, cause: wrong-node}}
  resources: {Print Spooler: {state: Online, node: NODE1}}
  registry:
    NODE1: {HKLM\SYSTEM\CurrentControlSet\Control\Print\Printers: {DefaultSpoolDirectory: 'S:\spool'}}
  anomalies: [stale-read]
