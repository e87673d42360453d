scenario: Failover within 30 seconds
cluster: cluster.yaml
steps:
  - {fault: crash, node: SQL1}
expect:
  roles: {SQL Role: {max_downtime: 30s}}
