scenario: The role returns after a power loss
cluster: cluster.yaml
steps:
  - {fault: crash, node: SQL1, for: 5min}
expect:
  roles: {SQL Role: {state: Online, node: SQL1}}
