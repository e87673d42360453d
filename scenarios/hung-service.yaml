scenario: A hung service passes the LooksAlive check and fails the IsAlive check
about: >
  The process still exists, so it passes the LooksAlive check every 5 s. It does not respond, so it never makes its
  own registry change. This resource's IsAlive check, every 60 s, detects the hang; a plain Generic Service would stay
  hung. The Resource Monitor terminates the process,
  and the cluster restarts it on the same node. An administrator's change during the hang is kept, because the Cluster
  service monitors the key, not the hung process.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler'], detects_hang: true, restart_ends_hang: true}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9100}}
steps:
  - at: 62s            # just after the IsAlive check at 60 s
    fault: hang
    resource: Spooler
  - at: 80s
    app: Spooler
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Jobs /t REG_DWORD /d 7 /f
    as: own
  - at: 90s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 9101 /f
    as: port
  - at: 110s           # the status is still Online
    do: cluster resource Spooler /status
  - at: 130s           # the process was terminated at 120 s and restarted
    app: Spooler
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Jobs /t REG_DWORD /d 8 /f
    as: again
expect:
  writes: {own: rejected, port: kept, again: kept}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9101, Jobs: 8}}}
  events: [1069]
  anomalies: []
