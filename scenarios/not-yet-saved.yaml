scenario: A change that has not been saved yet is reported as pending
about: >
  The change is made correctly, but the quorum disk is slow, and the save is still in progress when the scenario ends.
  The change is not lost, but it would not yet survive a crash.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 5s
    fault: quorum-slow
    by: 30s
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
until: 20s
expect:
  writes: {edit: pending}
  resources: {Spooler: {state: Online, node: NODE1}}
  anomalies: []
