scenario: The quarantine policy saves reverted edits to an undo file that you can import
about: >
  While the resource is offline, one value is changed and another is deleted. Windows Server would silently revert
  both when the resource comes online (KB 174070). The 'quarantine' policy exists only in failsim. Before the restore,
  it writes the edits to an undo file on the quorum disk and logs an event. Importing that file while the resource is
  online reapplies only those edits, and the cluster saves them.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  policy: quarantine
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Proxy: old, Queue: 4}}
steps:
  - at: 10s
    do: cluster resource "Spooler" /offline /wait
  - do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: port
  - do: reg delete HKLM\SOFTWARE\Contoso\Spooler /v Proxy /f
    as: proxy
  - do: cluster resource "Spooler" /online /wait
  - at: 60s      # another setting is changed before the undo file is imported
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Queue /t REG_DWORD /d 8 /f
    as: queue
  - at: 90s
    on: NODE1
    do: reg import Q:\MSCS\Spooler\00000001-undo-1.reg
    as: undo
  - at: 2min
    do: cluster group "Print Group" /moveto:NODE2 /wait
expect:
  writes:
    port: {fate: lost, cause: offline-edit}
    proxy: {fate: lost, cause: offline-edit}
    queue: kept
    undo: kept
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080, Proxy: null, Queue: 8}}}
  events: [1]
  anomalies: [stale-read, resurrected]
