scenario: A saved bad port makes the group fail over repeatedly until it reaches its failover threshold
about: >
  The port is mistyped while the service is running, and the cluster saves it. The service reads its port only at
  startup, so the mistake goes unnoticed. At the next planned move, the service starts with the bad port and crashes.
  After three restarts, the group fails over, and the checkpoint gives the other node the same port. After ten
  failovers, the group reaches its failover threshold and is left failed with event 1254 (KB 197047). A correction
  made in that state is reverted by the next restore (fact 128).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler:
          checkpoints: ['SOFTWARE\Contoso\Spooler']
          needs: {HKLM\SOFTWARE\Contoso\Spooler: {Port: {between: [1, 65535]}, Mode: [fast, safe]}}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9100, Mode: safe}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 91000 /f
    as: mistake
  - at: 60s            # in practice, this could be days later
    do: Move-ClusterGroup "Print Group" -Node NODE2 -Wait 0
  - at: 5min           # after repeated failovers, the group stays on the node where it last failed
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 9100 /f
    as: repair
  - do: cluster resource Spooler /online /wait
    fails: true
expect:
  writes: {mistake: kept, repair: {fate: lost, cause: offline-edit}}
  resources: {Spooler: {state: Failed, node: NODE2}}
  registry:
    NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 91000}}
    NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 91000}}
  events: [1069, 1254]
  anomalies: [stale-read]
accept_warnings: [invalid-value]   # the port is mistyped on purpose
