scenario: The checkpoint replaces an edit on a passive node when the resource comes online there
cluster: $cluster
steps:
  - do: Set-ItemProperty $path FailsimTest 1
    on: $passive
    as: edit
  - wait: 1min
  - do: Move-ClusterGroup $role -Node $passive
expect:
  writes: {edit: {fate: lost, cause: wrong-node}}
  registry: {$passive: {$key: {FailsimTest: null}}}
