scenario: A service that hangs while stopping delays a group move for three minutes
about: >
  The group is moved for maintenance, but the service does not stop. The resource stays OfflinePending until the
  pending timeout (180 s) expires. The Resource Monitor then terminates it, the resource fails, and the move
  continues. Because the resource did not go offline normally, no final save is made (assumed). An edit made during
  the wait is still kept, because the cluster monitors the key until the process ends.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9100}}
steps:
  - at: 20s
    do: cluster group "Print Group" /moveto:NODE2
  - at: 20500ms        # the service began to stop at 20 s and would have stopped at 21 s
    fault: hang
    resource: Spooler
  - at: 60s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 9101 /f
    as: edit
  - at: 199s           # one second before the timeout, the move is still pending
    do: cluster group "Print Group" /status
until: 5min
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9101}}}
  events: [1069]
  anomalies: []
