scenario: If checkpoints are saved only when a resource goes offline, a change made before a crash never reaches the other node
about: >
  In this scenario, the checkpoint engine saves when the resource goes offline but does not monitor the key, which the
  protocol allows (MS-CMRP 3.1.4.3.1.21: MAY, SHOULD). A planned move saves the first change. The second change is
  half an hour old when its node loses power, and it remains only on that node. Microsoft Cluster Service (MSCS) would
  have saved it within a second.
cluster:
  release: 2003
  engine: {saves_on_change: false}
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Jobs: 1}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: port
  - at: 1min
    do: cluster group "Print Group" /moveto:NODE2
  - at: 2min
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Jobs /t REG_DWORD /d 7 /f
    as: jobs
  - at: 32min
    fault: crash
    node: NODE2
until: 35min
expect:
  writes: {port: kept, jobs: {fate: stranded, cause: unsaved}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080, Jobs: 1}}}
  anomalies: [stale-read]
