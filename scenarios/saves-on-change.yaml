scenario: MSCS saves a key when it changes and when the resource goes offline, so the change is kept
about: >
  This scenario makes the same change and the same moves as `merely-conforming`. Microsoft Cluster Service (MSCS)
  saves changes while the resource is online, which the protocol only recommends. It also saves when the resource goes
  offline, which the protocol does not mention (KB 174070). Both engine settings shown here are the defaults.
cluster:
  release: 2003
  engine: {saves_on_change: true, saves_on_offline: true}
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
  writes: {port: kept}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}, NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  events: []
  anomalies: []
