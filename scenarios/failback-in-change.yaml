scenario: A failback during a change leaves the second half of the change on a passive node
about: >
  NODE1 has crashed and restarted. The group is set to fail back to it between 22:00 and 23:00 (MSDN
  groups-failbackwindowstart). At 22:00, an administrator is halfway through a change on NODE2. The edit made before
  the failback is saved and moves with the group. The edit made after it remains only on NODE2.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  timing: {node_boot: 1min, resource_online: 1s, resource_offline: 1s}
  starts_at: '21:50'
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      properties: {AutoFailbackType: 1, FailbackWindowStart: 22, FailbackWindowEnd: 23}
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9100, Queue: raw}}
steps:
  - at: 10s
    fault: crash
    node: NODE1
  - at: 60s            # NODE1 is up at 125 s; the group stays on NODE2 until the failback window opens
    fault: boot
    node: NODE1
  - at: 595s           # 21:59:55
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 9101 /f
    as: first half
  - at: 610s           # 22:00:10
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Queue /d lpr /f
    as: second half
expect:
  writes: {first half: kept, second half: {fate: stranded, cause: wrong-node}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9101, Queue: raw}}}
  events: [1135]
  anomalies: []
