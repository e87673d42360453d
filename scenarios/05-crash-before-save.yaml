scenario: A change is lost if the owner node crashes before the cluster saves it
about: >
  Saving a checkpoint takes time; failsim assumes 200 ms. The owner node loses power 10 s after one change and 100 ms
  after another. The role fails over with the first change and without the second.
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  quorum: NodeAndDiskMajority
  roles:
    Print Group:
      owner: NODE1
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}
steps:
  - at: 10s
    on: NODE1
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name Port -Value 8080
    as: early
  - at: 20s
    on: NODE1
    do: Set-ItemProperty HKLM:\SOFTWARE\Contoso\Spooler -Name LogLevel -Value Verbose
    as: late
  - {at: +100ms, fault: crash, node: NODE1}
until: 2min
expect:
  writes: {early: kept, late: {fate: lost, cause: unsaved}}
  resources: {Spooler: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 8080, LogLevel: null}}}
  anomalies: [stale-read]
