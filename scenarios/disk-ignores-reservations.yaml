scenario: A quorum disk that ignores reservations causes a split brain
about: >
  Normally the owner's disk reservation prevents a second node from taking the quorum disk (facts 77, 78). This disk
  grants every reservation request. When the network is partitioned, NODE2 takes the disk and starts the service,
  which is still running on NODE1. failsim's checkpoint store records that NODE2 is the newer owner, so it rejects the
  next save from NODE1. NODE1 then logs event 1038 and stops its Cluster service. The change made on NODE2 is kept,
  and the change made on NODE1 is lost.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  node_properties: {NODE1: {Id: 1}, NODE2: {Id: 2}}   # NODE1 owns the quorum disk
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Queues: 4}}
steps:
  - at: 5s
    fault: ignore-reservations
  - at: 10s
    fault: partition
    between: [[NODE1], [NODE2]]
    for: 3min
  - at: 60s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Queues /t REG_DWORD /d 8 /f
    as: new owner
  - at: 90s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: old owner
  - at: 4min
    fault: start-service
    node: NODE1
  - do: cluster group "Print Group" /moveto:NODE1 /wait
until: 6min
expect:
  writes:
    new owner: kept
    old owner: {fate: lost, cause: save-failed}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Queues: 8}}}
  events: [1038]
  anomalies: [stale-read]
