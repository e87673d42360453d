scenario: A crash during two related writes leaves only the first in the checkpoint
about: >
  The application changes the host and then, one second later, the port. The cluster cannot know that the two belong
  together, so it saves after each change. The node crashes between the two saves, and the other node starts with the
  new host and the old port.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Link Group:
      preferred_owners: [NODE1]
      resources:
        Link: {checkpoints: ['SOFTWARE\Contoso\Link']}
  timing: {registry_write: 1s}
registry:
  all: {HKLM\SOFTWARE\Contoso\Link: {Host: alpha, Port: 1}}
steps:
  - at: 10s
    app: Link
    do:
      - reg add HKLM\SOFTWARE\Contoso\Link /v Host /d beta /f
      - reg add HKLM\SOFTWARE\Contoso\Link /v Port /t REG_DWORD /d 2 /f
    as: change
  - at: 11.1s     # the second write was at 11 s; its save would have finished at 11.2 s
    fault: crash
    node: NODE1
until: 1min
expect:
  writes: {change: {fate: [kept, lost], cause: unsaved}}
  resources: {Link: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Link: {Host: beta, Port: 1}}}
  anomalies: [stale-read, torn-save]
