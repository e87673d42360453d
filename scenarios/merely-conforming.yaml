scenario: A checkpoint engine that meets only the protocol's minimum loses a change that MSCS keeps
about: >
  The cluster protocol has only one MUST here: restore the checkpoint before the resource comes online. Monitoring the
  key and saving changes is a SHOULD, and a MAY in the preceding sentence (MS-CMRP 3.1.4.3.1.21). In this scenario,
  the checkpoint engine does only what is required. The change is made correctly, on the owner node while the resource
  is online. A planned move to the other node and back still reverts it. `saves-on-change` makes the same change with
  the behavior of Microsoft Cluster Service (MSCS).
cluster:
  release: 2003
  engine: {saves_on_change: false, saves_on_offline: false}
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Spooler: {type: Generic Service, checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: port
  - at: 30s
    do: cluster group "Print Group" /moveto:NODE2
  - at: 60s
    do: cluster group "Print Group" /moveto:NODE1
until: 2min
expect:
  writes: {port: {fate: lost, cause: unsaved}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}, NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: []
  anomalies: [stale-read]
