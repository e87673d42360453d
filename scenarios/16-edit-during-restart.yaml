scenario: One run keeps a change, but a check finds the times at which a restart loses it
about: >
  Someone changes the port at any time in the first 100 s, while a colleague restarts the role. `failsim run` tries only
  the earliest time, and passes. `failsim check` tries all of them, and draws when the change is lost: from the end of
  the stop until the checkpoint is restored. A change during the rest of the start is kept.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      owner: NODE1
      resources:
        Spooler:
          checkpoints: ['SOFTWARE\Contoso\Spooler']
          timing: {resource_offline: {between: [2s, 8s]}, resource_online: 15s}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}
steps:
  - at: {between: [1s, 100s]}
    on: NODE1
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 8080
    as: edit
  - {at: 20s, do: Stop-ClusterGroup "Print Group"}
  - {at: 50s, do: Start-ClusterGroup "Print Group"}
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, owner: NODE1}}
