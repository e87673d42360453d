scenario: An offline change is kept if the checkpoint is removed first and added again
about: >
  Sometimes the service must be offline for a change. Remove the checkpoint, make the change on the owner node, and
  add the checkpoint again. Adding it saves the key with the new port, which then follows the role to the other node.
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
    do: Stop-ClusterResource -Name Spooler
  - do: Remove-ClusterCheckpoint -ResourceName Spooler -CheckpointName 'SOFTWARE\Contoso\Spooler' -Force
  - on: NODE1
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 8080
    as: edit
  - do: Add-ClusterCheckpoint -ResourceName Spooler -RegistryCheckpoint 'SOFTWARE\Contoso\Spooler'
  - do: Start-ClusterResource -Name Spooler
  - at: 60s
    do: Move-ClusterGroup -Name 'Print Group' -Node NODE2
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  anomalies: []
