scenario: A damaged checkpoint file is detected at failover, and an older one is restored
about: >
  Files on the quorum disk can become damaged (TechNet cc736599; ClusRecHelp). The restore logs event 1024 and falls
  back to the last good checkpoint. The latest change remains only on the node where it was made.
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
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 30s
    fault: quorum-damage
    file: Spooler\00000001.CPT
  - at: 40s
    fault: crash
    node: NODE1
until: 2min
expect:
  writes: {edit: {fate: stranded, cause: checkpoint-damaged}}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: [1024]
  anomalies: [stale-read]
