scenario: A service that cannot start on the passive node turns a failover into a long outage
about: >
  An update has broken the service on NODE2, and nobody notices because the role runs on NODE1. When NODE1 crashes, the
  role moves to NODE2 and fails at every start. The service is repaired a few minutes later, but the role stays down
  until the cluster's next attempt (RetryPeriodOnFailure). A planned move after the update would have shown the problem.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  quorum: {model: CloudWitness, witness: contoso}
  roles:
    Billing:
      owner: NODE1
      resources:
        Ledger: {type: Generic Service}
steps:
  - {at: 10s, fault: unavailable, resource: Ledger, node: NODE2, for: 5min}
  - {at: 1min, fault: crash, node: NODE1}
until: 15min
expect:
  roles: {Billing: {max_failovers: 1, online: true}}
  quorum: kept
  resources: {Ledger: {state: Online, node: NODE2}}
  events: [1069, 1205]              # a resource failed; the role could not be brought online
  anomalies: []
