scenario: An undetected change is kept if the cluster saves checkpoints when a resource fails
about: >
  Microsoft does not document whether checkpoints are saved when a resource fails. By default, failsim assumes that
  they are not. This scenario turns that save on. The change is made with reg restore, which raises no change
  notification (winreg RegNotifyChangeKeyValue), so only the save on failure preserves it.
cluster:
  release: 2003
  engine: {saves_on_failure: true}
  nodes: [NODE1, NODE2]
  roles:
    Mail Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Mail: {checkpoints: ['SOFTWARE\Contoso\Mail']}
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
  - at: 31s
    fault: fail
    resource: Mail
until: 2min
expect:
  writes: {template: kept}
  resources: {Mail: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Mail: {Store: 2}}}
  events: [1069]
  anomalies: []
