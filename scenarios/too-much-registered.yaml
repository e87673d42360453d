scenario: Checkpointing a service's root key copies one node's start type to the other
about: >
  The service's root key is checkpointed, so Start=4 (Disabled) is saved while the service is running. An offline
  correction is reverted each time the resource comes online. Checkpoint only the Parameters and Diagnostics subkeys
  (KB 290651, KB 237541; fact 135).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Exchange Group:
      preferred_owners: [NODE1]
      resources:
        MTA: {checkpoints: ['SYSTEM\CurrentControlSet\Services\MSExchangeMTA']}
registry:
  NODE1: {HKLM\SYSTEM\CurrentControlSet\Services\MSExchangeMTA: {Start: 3}}
  NODE2: {HKLM\SYSTEM\CurrentControlSet\Services\MSExchangeMTA: {Start: 3}}
steps:
  - at: 10s     # the service is disabled on the owner node, and the change is saved
    on: NODE1
    do: Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Services\MSExchangeMTA Start 4
    as: disabled
  - at: 60s
    do: Move-ClusterGroup "Exchange Group" NODE2
  - at: +10s    # the service is now also disabled on NODE2; the correction is made offline
    do: Stop-ClusterResource MTA
  - on: NODE2
    do: Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Services\MSExchangeMTA Start 3
    as: repaired
  - do: Start-ClusterResource MTA
expect:
  writes: {disabled: kept, repaired: {fate: lost, cause: offline-edit}}
  resources: {MTA: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SYSTEM\CurrentControlSet\Services\MSExchangeMTA: {Start: 4}}}
  anomalies: [stale-read]
