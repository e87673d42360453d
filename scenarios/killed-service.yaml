scenario: Killing the Cluster service right after a change does not save the change
about: >
  Compare with graceful-stop. Killing clussvc.exe causes a failover (KB 257901), and no checkpoints are saved
  (inferred). The change remains only on the old node, which is otherwise running normally.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Mail Group:
      preferred_owners: [NODE1]
      resources:
        Mail: {checkpoints: ['SOFTWARE\Contoso\Mail']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Mail: {Store: 1}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Mail /v Store /t REG_DWORD /d 2 /f
    as: store
  - at: 10.1s
    fault: stop-service
    node: NODE1
until: 1min
expect:
  writes: {store: {fate: stranded, cause: unsaved}}
  resources: {Mail: {state: Online, node: NODE2}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Mail: {Store: 2}}, NODE2: {HKLM\SOFTWARE\Contoso\Mail: {Store: 1}}}
  anomalies: [stale-read]
