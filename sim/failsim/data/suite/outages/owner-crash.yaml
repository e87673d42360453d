scenario: The role comes back on another node after its owner crashes
cluster: $cluster
steps:
  - wait: 1min
  - fault: crash
    node: {owner_of: $role}$manual_failover
  - wait: 30min
expect:
  quorum: kept
  roles:
    $role: {online: true, max_downtime: $max_downtime}
