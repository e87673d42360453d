scenario: When two nodes change the same value, the merge policy keeps the checkpoint's value
about: >
  Two administrators change the same value, one on the owner node and one on the passive node. The second also changes
  a value in a key that the first deleted. For such conflicts, the 'merge' policy uses the checkpoint's data and never
  recreates anything that was deleted from it. It writes the conflicting edits to an undo file for an administrator to
  review.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  policy: merge
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Level: 1}
    HKLM\SOFTWARE\Contoso\Spooler\Tray: {Paper: A4}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: proper
  - at: +1s
    on: NODE1
    do: reg delete HKLM\SOFTWARE\Contoso\Spooler\Tray /f
    as: tray
  - at: 20s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 9090 /f
    as: other-port
  - at: +1s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler\Tray /v Paper /d Letter /f
    as: paper
  - at: +1s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Level /t REG_DWORD /d 3 /f
    as: level
  - at: 60s
    do: cluster group "Print Group" /moveto:NODE2 /wait
expect:
  writes:
    proper: kept
    tray: kept
    other-port: {fate: lost, cause: wrong-node}
    paper: {fate: lost, cause: wrong-node}
    level: kept
  resources: {Spooler: {state: Online, node: NODE2}}
  registry:
    NODE2:
      HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080, Level: 3}
      HKLM\SOFTWARE\Contoso\Spooler\Tray: null
  events: [1, 3]
  anomalies: [stale-read]
