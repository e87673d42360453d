scenario: A node fails while the witness is offline
cluster: cluster.yaml
steps:
  - {fault: witness-offline}
  - {fault: crash, node: SQL1}
expect:
  quorum: kept
