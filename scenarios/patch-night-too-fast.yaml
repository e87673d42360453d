scenario: A patch night that does not wait for resynchronization takes the pool offline
about: >
  HV2 is Up after its restart, but its drives lack the latest writes. When HV1 goes down for its update, no current
  copy is left, and the virtual machine is down until HV1 returns. For the correction, see patch-night-waits.
cluster:
  release: 2022
  nodes: [HV1, HV2]
  quorum: {model: CloudWitness, witness: contoso}
  timing: {replica_synchronization: 10min}
  storage: {Pool: {pool: true, holds: [VM]}}
  roles: {Web: {owner: HV1, resources: {VM: {type: Virtual Machine}}}}
steps:
  - {at: 10s, fault: reboot, node: HV2}
  - do: Move-ClusterGroup Web -Node HV2
  - {on: HV1, do: Stop-Computer -Force}
  - wait: 2min
  - expect: {roles: {Web: {online: false}}}
  - {fault: boot, node: HV1}
expect:
  quorum: kept
  roles: {Web: {online: true}}
  resources: {VM: Online}
  anomalies: []
