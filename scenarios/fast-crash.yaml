scenario: A crash between a change and its save loses the change on both nodes
about: >
  The change is made on the owner node while the resource is online, but power fails before the checkpoint reaches the
  quorum disk. The other node restores the older checkpoint. When the group moves back, the first node's copy is
  overwritten too (fact 133; inferred from MSDN checkpointing). No other procedure would have prevented this.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Order Group:
      preferred_owners: [NODE1]
      resources:
        Orders: {checkpoints: ['SOFTWARE\Contoso\Orders']}
  timing: {node_boot: 1min, registry_flush: 50ms}   # the change reaches the local disk in time, but not the quorum disk
registry:
  all: {HKLM\SOFTWARE\Contoso\Orders: {Next: 1000}}
steps:
  - at: 10s
    app: Orders
    do: reg add HKLM\SOFTWARE\Contoso\Orders /v Next /t REG_DWORD /d 1001 /f
    as: order
  - at: 10.1s
    fault: crash
    node: NODE1
  - at: 60s
    fault: boot
    node: NODE1
  - at: 5min
    do: cluster group "Order Group" /moveto:NODE1
until: 6min
expect:
  writes: {order: {fate: lost, cause: unsaved}}
  resources: {Orders: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Orders: {Next: 1000}}}
  anomalies: [stale-read]
