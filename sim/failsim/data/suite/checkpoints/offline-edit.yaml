scenario: An edit is lost if it is made while the resource is offline
cluster: $cluster
steps:
  - do: Stop-ClusterGroup $role
  - do: Set-ItemProperty $path FailsimTest 1
    on: {owner_of: $role}
    as: edit
  - do: Start-ClusterGroup $role
expect:
  writes: {edit: {fate: lost, cause: offline-edit}}
