scenario: An edit is lost when power fails before the registry is flushed to disk
about: >
  Windows writes registry changes to the local disk after a delay of several seconds. If power fails before then, an
  edit that is in no checkpoint is lost, even though no restore overwrote it.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 13s     # the registry would have been flushed at 15 s
    fault: crash
    node: NODE2
until: 1min
expect:
  writes: {edit: {fate: lost, cause: unflushed}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: [1135]
  anomalies: []
