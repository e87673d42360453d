scenario: A failed save is retried and succeeds after the quorum disk recovers
about: >
  A failed save is logged and retried while the resource is online, and it never stops the resource. The retry is
  assumed, because no documentation describes it. If you wait for the disk to recover before you move the group,
  nothing is lost.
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
    for: 30s
  - at: 20s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Dhcp /v Lease /t REG_DWORD /d 3 /f
    as: lease
  - at: 60s
    do: cluster group "DHCP Group" /moveto:NODE2
until: 2min
expect:
  writes: {lease: kept}
  resources: {DHCP: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Dhcp: {Lease: 3}}}
  events: [1080]
  anomalies: []
