scenario: Removing and re-adding the checkpoint repairs a service that fails on a saved bad value
about: >
  The spooler rereads its port after every change. A mistyped port crashes it immediately, but the cluster still saves
  the value. The resource is never online long enough to correct the value, and a restore would revert a correction
  made while it is failed. KB 912397 gives the fix: remove the checkpoint, correct the value on the owner node, add
  the checkpoint again, and bring the resource online.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Print Group:
      preferred_owners: [NODE1]
      properties: {FailoverThreshold: 2}
      resources:
        Spooler:
          checkpoints: ['SOFTWARE\Contoso\Spooler']
          needs: {HKLM\SOFTWARE\Contoso\Spooler: {Port: {between: [1, 65535]}}}
          reads: always
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9100}}
steps:
  - at: 11s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 91000 /f
    as: mistake
  - at: 2min           # after restarts and two failovers, the resource is left failed on NODE1
    do: cluster resource Spooler /removecheckpoints:SOFTWARE\Contoso\Spooler
  - at: +5s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 9101 /f
    as: repair
  - do: cluster resource Spooler /addcheckpoints:SOFTWARE\Contoso\Spooler
  - do: cluster resource Spooler /online /wait
  - at: +30s           # the service now also runs on the other node
    do: Move-ClusterGroup "Print Group" -Node NODE2
expect:
  writes: {mistake: superseded, repair: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 9101}}}
  events: [1069, 1254]
  anomalies: []
accept_warnings: [invalid-value]   # the port is mistyped on purpose
