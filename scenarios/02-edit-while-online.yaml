scenario: A change made on the owner node while the service is online is kept
about: >
  This is the safe order: change the port on the owner node first, wait for the cluster to save it, and then restart
  the service. The new port survives the restart, and follows the role to the other node.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  timing: {resource_online: 1s, resource_offline: 1s}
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
    on: NODE1
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 8080
    as: edit
  - at: +5s
    do: Stop-ClusterResource -Name Spooler
  - do: Start-ClusterResource -Name Spooler
  - at: 60s
    do: Move-ClusterGroup -Name 'Print Group' -Node NODE2
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  anomalies: []
