scenario: A checkpoint that is added back before the move keeps every setting
about: >
  The correction of outdated-copy.yaml. The checkpoint is added back on APP1, which has the current key. When the role
  moves, the restore replaces the old copy on APP2.
cluster:
  release: 2022
  nodes: [APP1, APP2]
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
    do: Add-ClusterCheckpoint -ResourceName 'Orders Service' -RegistryCheckpoint 'SOFTWARE\Contoso\Orders'
  - at: 40s
    do: Move-ClusterGroup -Name Orders -Node APP2
expect:
  writes: {port on APP1: kept, port on APP2: kept}
  resources: {Orders Service: {state: Online, node: APP2}}
  registry: {APP2: {HKLM\SOFTWARE\Contoso\Orders: {Port: 8443, Database: SQLNEW}}}
  anomalies: []
