scenario: A value deleted while the resource is offline comes back
about: >
  A deletion made while the resource is offline is not saved, like any other offline change. The next restore replaces
  the whole key, so the deleted value reappears (KB 174070; MSDN checkpointing; fact 7).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Feed Group:
      preferred_owners: [NODE1]
      resources:
        Feed: {checkpoints: ['SOFTWARE\Fabrikam\Feed']}
registry:
  all: {HKLM\SOFTWARE\Fabrikam\Feed: {Url: 'http://old.example', Debug: 1}}
steps:
  - at: 10s
    do: Stop-ClusterResource -Name Feed
  - at: +10s
    on: NODE1
    do: Remove-ItemProperty -Path HKLM:\SOFTWARE\Fabrikam\Feed -Name Debug
    as: cleanup
  - at: +10s
    do: Start-ClusterResource -Name Feed
expect:
  writes: {cleanup: {fate: lost, cause: offline-edit}}
  resources: {Feed: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Fabrikam\Feed: {Debug: 1}}}
  anomalies: [stale-read, resurrected]
