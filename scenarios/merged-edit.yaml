scenario: The merge policy keeps an edit made on a passive node
about: >
  An administrator changes a value on the passive node, while the service updates a counter on the owner node. Windows
  Server would overwrite the administrator's change at the next failover (KB 199756; fact 130). The 'merge' policy
  exists only in failsim. It compares both sides with what the node last restored or saved, and combines their changes
  into a new checkpoint before the restore.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  policy: merge
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Jobs: 0, Proxy: old}}
steps:
  - at: 10s
    on: NODE2
    do:
      - reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
      - reg delete HKLM\SOFTWARE\Contoso\Spooler /v Proxy /f
    as: edit
  - at: 20s
    app: Spooler
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Jobs /t REG_DWORD /d 7 /f
    as: jobs
  - at: 60s
    do: cluster group "Print Group" /moveto:NODE2 /wait
  - at: 2min
    do: cluster group "Print Group" /moveto:NODE1 /wait
expect:
  writes: {edit: kept, jobs: kept}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry:
    NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080, Jobs: 7, Proxy: null}}
    NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080, Jobs: 7, Proxy: null}}
  events: [3]
  anomalies: []
