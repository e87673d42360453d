scenario: An edit left behind by a failover is reverted when the group moves back
about: >
  The edit is made while the resource is offline, and the group moves before it comes online again. The new value
  remains on the old node. It looks correct in regedit there, but the service does not use it. When the group moves
  back, the checkpoint overwrites it (KB 174070; MSDN checkpointing).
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
  - at: 10s
    do: cluster res Spooler /off /wait
  - do: reg add \\NODE1\HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - do: cluster group "Print Group" /moveto:NODE2 /wait
  - do: cluster res Spooler /on /wait
  - at: 5min     # the service has been running on NODE2 with the old port
    do: cluster group "Print Group" /moveto:NODE1 /wait
until: 6min
expect:
  writes: {edit: {fate: lost, cause: offline-edit}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  anomalies: [stale-read]
