scenario: A change is lost when the quorum disk is not writable
about: >
  The cluster cannot save a checkpoint to a full or failing quorum disk (KB 251284; fact 138). The save fails, as do
  the retries and the save when the resource goes offline. The other node restores the last checkpoint that was saved.
  If the disk had recovered in time, the next retry would have saved the change.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    DHCP Group:
      preferred_owners: [NODE1]
      resources:
        DHCP: {checkpoints: ['SOFTWARE\Contoso\Dhcp']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Dhcp: {Lease: 8}}
steps:
  - at: 10s
    fault: quorum-write-error
    for: 2min
  - at: 20s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Dhcp /v Lease /t REG_DWORD /d 3 /f
    as: lease
  - at: 60s
    do: cluster group "DHCP Group" /moveto:NODE2
  - at: 3min
    do: cluster group "DHCP Group" /moveto:NODE1
until: 4min
expect:
  writes: {lease: {fate: lost, cause: save-failed}}
  resources: {DHCP: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Dhcp: {Lease: 8}}}
  events: [1080]
  anomalies: [stale-read]
