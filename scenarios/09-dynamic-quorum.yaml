scenario: With dynamic quorum, two of five nodes keep running if the others fail one at a time
about: >
  After each crash, the cluster removes the vote of the failed node, so the remaining nodes are still a majority.
  This works only if the cluster has time to adjust the votes. Give the three crashes the same time, or set
  `dynamic: false`, and the cluster loses quorum with two of five votes.
cluster:
  release: 2022
  nodes: [NODE1, NODE2, NODE3, NODE4, NODE5]
  quorum: {model: NodeMajority, dynamic: true}
  roles:
    Billing:
      preferred_owners: [NODE1, NODE4]
      resources:
        Ledger: {type: Generic Service}
steps:
  - {at: 1min, fault: crash, node: NODE3}
  - {at: 2min, fault: crash, node: NODE2}
  - {at: 3min, fault: crash, node: NODE1}
until: 5min
limits: regression     # start and stop times are not measured, so the limit only detects a change
expect:
  roles: {Billing: {max_downtime: 30s, max_failovers: 1, online: true}}
  quorum: kept
  resources: {Ledger: {state: Online, node: NODE4}}
  anomalies: []
