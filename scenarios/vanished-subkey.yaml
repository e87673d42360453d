scenario: A subkey added while the resource is offline is deleted
about: >
  A restore replaces the whole key, so it deletes anything that is not in the checkpoint. Exchange's "Restore in
  Progress" key was added while the store was offline, and disappeared when the store came online (KB 188674;
  RegRestoreKey behaves the same way).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Exchange Group:
      preferred_owners: [NODE1]
      resources:
        Information Store: {checkpoints: ['SYSTEM\CurrentControlSet\Services\MSExchangeIS']}
registry:
  all: {HKLM\SYSTEM\CurrentControlSet\Services\MSExchangeIS: {Start: 3}}
steps:
  - at: 10s
    do: cluster resource "Information Store" /offline /wait
  - on: NODE1
    do: reg add "HKLM\SYSTEM\CurrentControlSet\Services\MSExchangeIS\Restore in Progress" /f
    as: marker
  - at: 30s
    do: cluster resource "Information Store" /online /wait
expect:
  writes: {marker: {fate: lost, cause: offline-edit}}
  resources: {Information Store: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SYSTEM\CurrentControlSet\Services\MSExchangeIS\Restore in Progress: null}}
  anomalies: [stale-read]
