scenario: No node leaves the cluster during a short network interruption
cluster: ../cluster.yaml
table: roles.csv
for_each: cluster
only_if: [wsfc, two-owners, recorded]
steps:
  - wait: 1s
  - {fault: partition, node: <first-owner>, for: 4s}
  - wait: 10s
  - expect: {nodes: {all: Up}}
  - {fault: partition, node: <other-node>, for: 4s}
  - wait: 5min
  - expect: {nodes: {all: Up}}
expect:
  quorum: kept
  roles:
    <each-role>: {online: true, max_downtime: 0s}
  events: []    # no node is removed (event 1135) and no resource or witness fails (event 1069), even briefly
