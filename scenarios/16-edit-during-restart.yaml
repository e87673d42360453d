scenario: A change during a restart is kept or lost, depending on when it is made
about: >
  Someone changes the port at any time in the first 100 s, while a colleague restarts the role. The change is lost from
  the end of the stop until the checkpoint is restored, and kept at any other time. failsim tries every timing, so this
  file must expect both fates. Write `edit: kept` instead, and it fails. `failsim check` draws the fate in each phase.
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
  writes: {edit: {fate: [kept, lost], cause: [offline-edit, pending-edit]}}
  resources: {Spooler: {state: Online, owner: NODE1}}
