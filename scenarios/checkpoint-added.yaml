scenario: A key is saved to the quorum disk as soon as it is added as a checkpoint
about: >
  Adding a checkpoint saves the key immediately (KB 174070, first sentence). The key does not have to change, and the
  resource does not have to go offline. The owner node crashes one second later, and nothing is lost.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Fax Group:
      preferred_owners: [NODE1]
      resources:
        Fax: {type: Generic Service}
registry:
  NODE1:
    HKLM\SOFTWARE\Contoso\Fax: {Lines: 4}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Fax /v Lines /t REG_DWORD /d 8 /f
    as: lines
  - at: 20s   # adding the checkpoint saves the key's current contents
    do: cluster resource "Fax" /addcheckpoints:"SOFTWARE\Contoso\Fax"
  - at: 21s
    fault: crash
    node: NODE1
until: 2min
expect:
  writes: {lines: kept}
  resources: {Fax: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Fax: {Lines: 8}}}
  events: [1135]
  anomalies: []
