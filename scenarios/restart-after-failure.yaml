scenario: Restarting a failed service restores its checkpoint and reverts an edit made during the restart
about: >
  The process crashes. The LooksAlive check detects this within five seconds, and the cluster restarts the resource
  (RestartAction, MSDN). As always, it restores the checkpoint before the resource comes online. A change made before
  the failure is detected is saved, because the key is still monitored. A change made after that is not saved.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Spool Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
  timing: {checkpoint_restore: 6s}     # a slow restore leaves time for an edit
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Log: 0}}
steps:
  - at: 11s
    fault: fail
    resource: Spooler
  - at: 12s      # kept unless the cluster has already detected the crash, which takes it up to 5 s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Log /t REG_DWORD /d 1 /f
    as: log
  - at: 16.5s    # the resource is restarting, and the restore is in progress
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: port
until: 1min
expect:
  writes: {log: {fate: [kept, lost], cause: pending-edit}, port: {fate: lost, cause: pending-edit}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}}
  events: [1069]
  anomalies: [stale-read]
