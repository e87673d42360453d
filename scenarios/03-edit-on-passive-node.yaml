scenario: A change made on a passive node is lost when the role moves there
about: >
  An administrator prepares the passive node, and then moves the role to it. The cluster saves changes only from the
  owner node, so the move restores the old port over the new one.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      owner: NODE1
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}
steps:
  - at: 10s
    on: NODE2
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 8080
    as: edit
  - at: 60s
    do: Move-ClusterGroup -Name 'Print Group' -Node NODE2
expect:
  writes: {edit: {fate: lost, cause: wrong-node}}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  anomalies: [stale-read]
