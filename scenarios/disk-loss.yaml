scenario: An edit on a passive node is lost when that node's disk is replaced
about: >
  An edit on the passive node stays in its local registry for days, but is never saved to the quorum disk. When the
  node's disk is replaced and the node is rebuilt, the only copy of the edit is lost.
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
    do: reg add \\NODE2\HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 3d
    fault: disk-loss
    node: NODE2
  - at: +1h
    fault: boot
    node: NODE2
expect:
  writes: {edit: {fate: lost, cause: wrong-node}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: [1135]
  anomalies: []
