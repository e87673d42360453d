scenario: A rollback fails because the cluster restores the bad value
about: >
  A mistyped port is saved in the checkpoint, and the service fails on both nodes after a restart. The administrator
  sets the old port again, but the service is not online, so the next start restores the bad port. The second rollback
  works, because it removes the checkpoint first and adds it again afterward.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Print Group:
      owner: NODE1
      resources:
        Spooler:
          checkpoints: ['SOFTWARE\Contoso\Spooler']
          needs:                    # the service fails to start with any other value
            HKLM\SOFTWARE\Contoso\Spooler: {Port: {between: [1, 65535]}}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}
steps:
  - at: 10s
    on: NODE1
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 80800
    as: mistake
  - at: +5s
    do: Stop-ClusterResource -Name Spooler
  - {do: Start-ClusterResource -Name Spooler, fails: true}
  - at: 2min
    on: {owner_of: Print Group}
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 80
    as: first rollback
  - {do: Start-ClusterResource -Name Spooler, fails: true}
  - at: 5min
    do: Remove-ClusterCheckpoint -ResourceName Spooler -CheckpointName 'SOFTWARE\Contoso\Spooler' -Force
  - on: {owner_of: Print Group}
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 80
    as: second rollback
  - do: Add-ClusterCheckpoint -ResourceName Spooler -RegistryCheckpoint 'SOFTWARE\Contoso\Spooler'
  - do: Start-ClusterResource -Name Spooler
until: 6min
expect:
  writes: {mistake: superseded, first rollback: {fate: lost, cause: offline-edit}, second rollback: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  anomalies: [stale-read]
accept_warnings: [invalid-value]   # the port is mistyped on purpose
