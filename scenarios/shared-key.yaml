scenario: When two resources checkpoint the same key, one reverts the other's change
about: >
  Two resources that checkpoint the same key overwrite each other when one fails over to the other's node. Use a
  different key for each instance (MSDN checkpointing; fact 136). Here, the first resource's change is saved in its
  own checkpoint. The second resource's older checkpoint is then restored over it while the first is still running.
cluster:
  release: 2022
  timing: {heartbeats_missed: 10}
  nodes: [NODE1, NODE2]
  quorum: NodeAndDiskMajority
  roles:
    First Group:
      preferred_owners: [NODE1]
      resources:
        First: {checkpoints: ['SOFTWARE\Contoso\Shop']}
    Second Group:
      preferred_owners: [NODE2]
      resources:
        Second: {checkpoints: ['SOFTWARE\Contoso\Shop']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Shop: {Currency: DEM}}
steps:
  - at: 10s
    app: First
    do: reg add HKLM\SOFTWARE\Contoso\Shop /v Currency /d EUR /f
    as: currency
  - at: 60s
    fault: crash
    node: NODE2
until: 3min
expect:
  writes: {currency: {fate: lost, cause: shared-key}}
  resources: {First: {state: Online, node: NODE1}, Second: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Shop: {Currency: DEM}}}
  anomalies: [stale-read]
