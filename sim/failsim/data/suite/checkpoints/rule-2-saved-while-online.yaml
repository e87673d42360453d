scenario: An edit on the owner node is saved while the resource is online, and follows the role
cluster: $cluster
steps:
  - do: Set-ItemProperty $path FailsimTest 1
    on: {owner_of: $role}
  - wait: 1min
  - do: Move-ClusterGroup $role -Node $passive
expect:
  changes: survive
  resources: {$resource: {state: Online, node: $passive}}
  registry: {$passive: {$key: {FailsimTest: 1}}}
