scenario: The cluster keeps running when one of two networks fails
about: >
  Nodes send heartbeats over every network (KB 892422). When the private network fails, each node logs event 1123
  after two missed heartbeats. A node is considered down only when its heartbeats are missed on all internal networks
  (fact 74). The service does not move, and a change made during the outage is saved normally. The "lost
  communication" event is no reason to repeat the change.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  networks:
    Private Network: {role: internal}
    Public Network: {role: mixed}
  roles:
    Print Group:
      preferred_owners: [NODE2]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    fault: partition
    between: [[NODE1], [NODE2]]
    network: Private Network
    for: 2min
  - at: 60s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
until: 4min
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080}}}
  events: [1123, 1122]
  anomalies: []
