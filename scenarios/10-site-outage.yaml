scenario: A cluster survives the loss of a site if its witness is somewhere else
about: >
  Each site has two nodes, and the witness is in a third location. When East loses power, West and the witness have
  three of five votes, and the role fails over. Add `witness` to the list for East, and West loses quorum instead.
cluster:
  release: 2022
  sites: {East: [E1, E2], West: [W1, W2]}
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  roles:
    Billing:
      preferred_owners: [E1, E2, W1, W2]
      resources:
        Ledger: {type: Generic Service}
steps:
  - {at: 20s, fault: crash, site: East}
until: 3min
limits: regression     # start and stop times are not measured, so the limit only detects a change
expect:
  roles: {Billing: {max_downtime: 30s, max_failovers: 1, online: true}}
  quorum: kept
  resources: {Ledger: {state: Online, node: W1}}
  anomalies: []
