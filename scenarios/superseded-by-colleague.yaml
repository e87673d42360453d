scenario: A colleague's later change replaces an earlier one
about: >
  Two administrators set the same value while the resource is online. Both changes are made correctly, and the later
  one takes effect on every node. The first is reported as superseded, not lost, because the failover did not revert
  it.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  roles:
    Web Group:
      preferred_owners: [NODE1]
      resources:
        Web: {checkpoints: ['SOFTWARE\Contoso\Web']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Web: {Timeout: 30}}
steps:
  - at: 10s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Web /v Timeout /t REG_DWORD /d 60 /f
    as: mine
  - at: 20s
    do: reg add \\NODE1\HKLM\SOFTWARE\Contoso\Web /v TIMEOUT /t REG_DWORD /d 0x5a /f
    as: hers
  - at: 60s
    do: cluster group "Web Group" /moveto
until: 2min
expect:
  writes: {mine: superseded, hers: kept}
  resources: {Web: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Web: {Timeout: 90}}}
  events: []
  anomalies: []
