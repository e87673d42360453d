scenario: A service that keeps failing is restarted, failed over, and then left in the Failed state
about: >
  The service crashes once a minute. By default, the cluster restarts it once on the same node (RestartThreshold), and
  fails the role over once for each other node (FailoverThreshold). After the fourth crash, both limits are reached.
  The role stays down although both nodes are healthy, until the cluster tries again 10 minutes later.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  roles:
    Billing:
      owner: NODE1
      resources:
        Ledger: {type: Generic Service}
steps:
  - {at: 30s, fault: fail, resource: Ledger, repeat: 4, every: 1min}
until: 10min
expect:
  roles: {Billing: {max_failovers: 1, online: false}}
  quorum: kept
  resources: {Ledger: {state: Failed, node: NODE2}}
  events: [1069, 1254]              # a resource failed; the role exceeded its failover threshold
  anomalies: []
