scenario: The role stays online when a passive node crashes
cluster: $cluster
steps:
  - wait: 1min
  - fault: crash
    node: $passive
  - wait: 30min
expect:
  quorum: kept
  roles:
    $role: {online: true, max_downtime: 0s}
