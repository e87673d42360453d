scenario: The cluster stops when the quorum disk fails, and an unsaved change is reverted at restart
about: >
  The owner of the quorum disk renews its reservation every 3 seconds. If it cannot, it loses the disk and its Cluster
  service shuts down (TechNet cc962262; KB 169414). Without the quorum disk, no checkpoint can be saved.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    WINS Group:
      preferred_owners: [NODE1]
      resources:
        WINS: {checkpoints: ['SOFTWARE\Contoso\Wins']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Wins: {Renew: 6}}
steps:
  - at: 10s
    fault: quorum-offline
  - at: 11s
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Wins /v Renew /t REG_DWORD /d 4 /f
    as: renew
  - at: 60s
    fault: quorum-online
  - at: 70s
    on: NODE1
    do: net start clussvc
  - at: 2min
    on: NODE2
    do: net start clussvc
until: 4min
expect:
  writes: {renew: {fate: lost, cause: unsaved}}
  resources: {WINS: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Wins: {Renew: 6}}}
  anomalies: [stale-read]
