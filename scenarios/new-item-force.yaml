scenario: After New-Item -Force recreates a checkpointed key, changes to it are no longer saved
about: >
  A script uses New-Item -Force to make sure that a key exists, which deletes and recreates the key. The cluster
  silently stops monitoring it, and the next owner node gets the old value. A published experiment measured this on a
  three-node cluster (fact 150).
cluster:
  release: 2012 R2
  nodes: [NODE1, NODE2]
  roles:
    Probe Group:
      preferred_owners: [NODE1]
      resources:
        Probe: {type: Generic Application, checkpoints: ['SOFTWARE\Contoso\Probe']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Probe: {Intent: v5}
steps:
  - at: 10s
    on: NODE1
    do: New-Item -Path HKLM:\SOFTWARE\Contoso\Probe -Force
  - at: 20s
    on: NODE1
    do: Set-ItemProperty -Path HKLM:\SOFTWARE\Contoso\Probe -Name Intent -Value v6
    as: intent
  - at: 60s
    do: Move-ClusterGroup "Probe Group" -Node NODE2
expect:
  writes: {intent: {fate: stranded, cause: watch-ended}}
  resources: {Probe: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Probe: {Intent: v5}}}
  anomalies: [stale-read]
