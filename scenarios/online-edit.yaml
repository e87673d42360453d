scenario: An edit made on the owner node while the resource is online is kept
about: >
  This is Microsoft's recommended procedure: change the registry only on the active node, and only while the service
  is running (KB 199756). The cluster detects the change and saves it, so later failovers keep it.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 20s   # restart the service, in case it reads its port only at startup
    do: cluster res "Spooler" /offline /wait
  - do: cluster res "Spooler" /online /wait
  - at: 60s
    do: cluster group "Print Group" /moveto:NODE2 /wait
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  events: []
  anomalies: []
