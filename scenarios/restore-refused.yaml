scenario: When a restore fails, the service runs without a change that was saved
about: >
  The change to the queue service's key is saved correctly. When the group moves, another process has the key open on
  the new owner node. The restore fails with event 1024, and the service runs with that node's old quota (KB 310327).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Queue Group:
      preferred_owners: [NODE1]
      resources:
        MSMQ: {checkpoints: ['SOFTWARE\Microsoft\MSMQ']}
registry:
  all:
    HKLM\SOFTWARE\Microsoft\MSMQ\Parameters: {MachineQuota: 1000}
steps:
  - at: 5s
    fault: open-key
    node: NODE2
    key: HKLM\SOFTWARE\Microsoft\MSMQ
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Microsoft\MSMQ\Parameters /v MachineQuota /t REG_DWORD /d 8000 /f
    as: quota
  - at: 20s
    do: cluster group "Queue Group" /moveto:NODE2
expect:
  writes: {quota: {fate: stranded, cause: restore-failed}}
  resources: {MSMQ: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Microsoft\MSMQ\Parameters: {MachineQuota: 1000}}}
  events: [1024]
  anomalies: [stale-read]
