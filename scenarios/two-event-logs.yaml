scenario: Clock skew between two event logs leads an administrator to edit a passive node
about: >
  The service fails on NODE2, moves to NODE1, fails there too, and returns to NODE2. The on-call administrator sorts
  both event logs by time to find where it is running. NODE2's clock is five minutes fast, so its failure appears
  last, and the service seems to be on NODE1. The administrator corrects the value on NODE1, a passive node, so the
  edit is not saved. To find the owner node, query the cluster instead of the logs.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  clocks:
    NODE2: {ahead: 5min}
  roles:
    Print Group:
      preferred_owners: [NODE2, NODE1]
      properties: {FailoverThreshold: 2}  # by default, a role on two nodes fails over only once
      resources:
        Spooler:
          checkpoints: ['SOFTWARE\Contoso\Spooler']
          properties: {RestartThreshold: 0}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Timeout: 5}
steps:
  - at: 1min
    fault: fail
    resource: Spooler
  - at: 4min
    fault: fail
    resource: Spooler
  - at: 10min
    on: NODE1
    do: Get-EventLog -LogName System -ComputerName NODE1, NODE2 | Sort-Object TimeGenerated
  - at: 11min
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Timeout /t REG_DWORD /d 30 /f
    as: edit
  - at: 12min
    do: cluster group "Print Group" /moveto:NODE1
expect:
  events: [1069, 1069]
  anomalies: [stale-read]
  writes: {edit: {fate: lost, cause: wrong-node}}
  resources: {Spooler: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Timeout: 5}}}
