scenario: A patch night that waits for resynchronization keeps the pool online
about: >
  The correction of patch-night-too-fast. HV1 goes down only after HV2 has caught up, so the virtual machine is down
  only for its move.
cluster:
  release: 2022
  nodes: [HV1, HV2]
  quorum: {model: CloudWitness, witness: contoso}
  timing: {replica_synchronization: 10min}
  storage: {Pool: {pool: true, holds: [VM]}}
  roles: {Web: {owner: HV1, resources: {VM: {type: Virtual Machine}}}}
steps:
  - {at: 10s, fault: reboot, node: HV2}
  - wait: 11min    # on a real cluster, until Get-StorageJob shows no running repair
  - do: Move-ClusterGroup Web -Node HV2
  - {on: HV1, do: Stop-Computer -Force}
  - wait: 2min
  - expect: {roles: {Web: {online: true}}}
  - {fault: boot, node: HV1}
limits: regression     # start and stop times are not measured, so the limit only detects a change
expect:
  quorum: kept
  roles: {Web: {online: true, max_downtime: 30s}}
  resources: {VM: Online}
  anomalies: []
