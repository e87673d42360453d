scenario: A change is lost when the owner node freezes during the save
about: >
  The node that owns the quorum disk freezes for 30 seconds while it is saving a change, as it might in a debugger or
  during a storage stall (fact 79, TechNet cc962262). It stops renewing its disk reservation, so the other node takes
  over the disk and the service. When the first node resumes, its write reaches the disk but is ignored, because the
  disk has a newer owner. The node then detects that it was removed and stops its Cluster service. The change is lost
  when the group moves back.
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
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 30s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: 30s100ms      # the save takes 200 ms
    fault: freeze
    node: NODE1
    for: 30s
  - at: 2min
    fault: start-service
    node: NODE1
  - do: cluster group "Print Group" /moveto:NODE1 /wait
until: 4min
expect:
  writes: {edit: {fate: lost, cause: unsaved}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry:
    NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
    NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
  events: [1038]
  anomalies: [stale-read]
