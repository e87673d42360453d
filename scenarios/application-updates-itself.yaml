scenario: An application that writes to its own checkpointed key keeps its changes across moves
about: >
  Checkpoints were designed for this case. The application writes to the registry while it runs, on whichever node
  owns it. Wherever it starts next, it reads the last value that it wrote (KB 174070).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  timing: {resource_online: 1s, resource_offline: 1s}
  roles:
    Jobs Group:
      preferred_owners: [NODE1]
      resources:
        Jobs: {type: Generic Application, checkpoints: ['SOFTWARE\Fabrikam\Jobs'], properties: {CommandLine: 'jobs.exe', CurrentDirectory: 'C:\jobs'}}
registry:
  all: {HKLM\SOFTWARE\Fabrikam\Jobs: {Last: 1}}
steps:
  - at: 10s
    app: Jobs
    do: reg add HKLM\SOFTWARE\Fabrikam\Jobs /v Last /t REG_DWORD /d 2 /f
    as: second
  - at: 20s
    do: cluster group "Jobs Group" /move:NODE2
  - at: 40s
    app: Jobs
    do: Set-ItemProperty -Path HKLM:\SOFTWARE\Fabrikam\Jobs -Name Last -Value 3 -Type DWord
    as: third
  - at: 50s
    do: Move-ClusterGroup "Jobs Group" NODE1
until: 90s
expect:
  writes: {second: superseded, third: kept}
  resources: {Jobs: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Fabrikam\Jobs: {Last: 3}}, NODE2: {HKLM\SOFTWARE\Fabrikam\Jobs: {Last: 3}}}
  events: []
  anomalies: []
