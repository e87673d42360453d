scenario: The cluster does not detect a reg restore, so a crash before the next save loses it
about: >
  The change is made on the owner node while the resource is online. However, reg restore calls RegRestoreKey, which
  raises no change notification (winreg RegNotifyChangeKeyValue; fact 132). Nothing is saved until the resource goes
  offline, so even a crash an hour later loses the change.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Mail Group:
      preferred_owners: [NODE1]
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
  - on: NODE1
    do: reg restore HKLM\SOFTWARE\Contoso\Mail template.hiv
    as: template
  - at: 1h
    fault: crash
    node: NODE1
until: 62min
expect:
  writes: {template: {fate: stranded, cause: unsaved}}
  resources: {Mail: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Mail: {Store: 1}}}
  anomalies: [stale-read]
