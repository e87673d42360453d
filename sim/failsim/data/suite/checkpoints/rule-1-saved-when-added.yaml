scenario: A key is saved when its checkpoint is added
cluster: $cluster
steps:
  - do: Stop-ClusterResource $resource
  - do: Remove-ClusterCheckpoint -ResourceName $resource -CheckpointName $checkpoint -Force
  - do: Set-ItemProperty $path FailsimTest 1
    on: {owner_of: $role}
    as: edit
  - do: Add-ClusterCheckpoint -ResourceName $resource -RegistryCheckpoint $checkpoint
  - do: Start-ClusterGroup $role
  - do: Move-ClusterGroup $role -Node $passive
expect:
  writes: {edit: kept}
  registry: {$passive: {$key: {FailsimTest: 1}}}
