scenario: A configuration tool stops the service before it writes, so its changes are reverted
about: >
  Exchange Performance Optimizer stopped the services, wrote its new values, and started them again. Every change was
  therefore made offline, and the checkpoint overwrote it at the restart (KB 278464, KB 297395; fact 129). This
  scenario takes the resource offline, imports the tool's settings from a .reg file, and brings it online.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Exchange Group:
      preferred_owners: [NODE1]
      resources:
        Store: {checkpoints: ['SOFTWARE\Fabrikam\Store'], properties: {ServiceName: FabStore}}
registry:
  all:
    HKLM\SOFTWARE\Fabrikam\Store: {Threads: 8, Buffers: 1024}
  NODE2: {file: optimized.reg}      # the tool has already been run on this node
steps:
  - at: 5s
    on: NODE2
    do: reg export HKLM\SOFTWARE\Fabrikam\Tuned \\NODE1\c$\Temp\tuned.reg /y
  - at: 10s
    do: cluster resource Store /offline /wait
  - on: NODE1
    do:
      - reg import C:\Temp\tuned.reg
      - reg copy HKLM\SOFTWARE\Fabrikam\Tuned HKLM\SOFTWARE\Fabrikam\Store /f
      - reg delete HKLM\SOFTWARE\Fabrikam\Tuned /f
    as: tuning
  - do: cluster resource Store /online /wait
expect:
  writes: {tuning: {fate: [lost, unprotected, superseded], cause: offline-edit}}
  resources: {Store: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Fabrikam\Store: {Threads: 8, Buffers: 1024}}}
  anomalies: [stale-read, diverged]
