scenario: A checkpoint that is added back after a move reverts a setting that nobody changed
about: >
  The new port is set on both nodes and survives. But the role moves while its checkpoint is removed, so nothing updates
  the rest of the key on APP2. Adding the checkpoint then saves that old copy, and the service uses a retired database.
  outdated-copy-avoided.yaml has the correction.
cluster:
  release: 2022
  nodes: [APP1, APP2]
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Orders:
      owner: APP1
      resources:
        Orders Service: {checkpoints: ['SOFTWARE\Contoso\Orders']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Orders: {Port: 8080, Database: SQLNEW}
  APP2:   # has not owned the role since the database moved
    HKLM\SOFTWARE\Contoso\Orders: {Database: SQLRETIRED}
steps:
  - at: 10s
    do: Remove-ClusterCheckpoint -ResourceName 'Orders Service' -CheckpointName 'SOFTWARE\Contoso\Orders' -Force
  - {on: APP1, do: 'Set-ItemProperty HKLM:\SOFTWARE\Contoso\Orders Port 8443', as: port on APP1}
  - {on: APP2, do: 'Set-ItemProperty HKLM:\SOFTWARE\Contoso\Orders Port 8443', as: port on APP2}
  - at: 20s
    do: Move-ClusterGroup -Name Orders -Node APP2
  - at: 40s
    do: Add-ClusterCheckpoint -ResourceName 'Orders Service' -RegistryCheckpoint 'SOFTWARE\Contoso\Orders'
expect:
  writes: {port on APP1: kept, port on APP2: kept}
  resources: {Orders Service: {state: Online, node: APP2}}
  registry: {APP2: {HKLM\SOFTWARE\Contoso\Orders: {Port: 8443, Database: SQLRETIRED}}}
  anomalies: []
accept_warnings: [unchecked-loss]   # no step writes Database, so its loss has no label to expect
