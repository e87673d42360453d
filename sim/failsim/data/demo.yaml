scenario: A change made while the service is offline is lost
about: >
  An administrator stops a clustered service, changes its port, and starts it again. The cluster saves a checkpointed
  key only while the resource is online. When the resource starts, the cluster restores the old port without a warning.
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
    do: Stop-ClusterResource -Name Spooler
  - at: +5s
    on: NODE1
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 8080
    as: edit
  - at: +5s
    do: Start-ClusterResource -Name Spooler
expect:
  writes: {edit: {fate: lost, cause: offline-edit}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  anomalies: [stale-read]
