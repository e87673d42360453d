scenario: A change that the cluster did not detect is saved when the resource goes offline
about: >
  When a resource is taken offline, all its checkpoints are saved (KB 174070). reg restore raises no change
  notification (winreg RegNotifyChangeKeyValue), so its change reaches the quorum disk only then. That is still in
  time for the move to the other node.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Mail Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Mail: {type: Generic Service, checkpoints: ['SOFTWARE\Contoso\Mail']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Mail: {Store: 1}
    HKLM\SOFTWARE\Contoso\Template: {Store: 2}
steps:
  - at: 10s
    on: NODE1
    do: reg save HKLM\SOFTWARE\Contoso\Template template.hiv
  - at: 20s
    on: NODE1
    do: reg restore HKLM\SOFTWARE\Contoso\Mail template.hiv
    as: template
  - at: 40s   # still not saved after 20 seconds, because the change was not detected
    do: Move-ClusterGroup -Name "Mail Group" -Node NODE2
until: 2min
expect:
  writes: {template: kept}
  resources: {Mail: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Mail: {Store: 2}}}
  events: []
  anomalies: []
