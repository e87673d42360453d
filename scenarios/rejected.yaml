scenario: A command that fails reports an error and changes nothing
about: >
  Three commands fail: the value to delete does not exist, the writing application is not running, and the target node
  is down. These writes count as rejected, not lost, because each command reported an error.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: 10s
    on: NODE1
    do: reg delete HKLM\SOFTWARE\Contoso\Spooler /v Prot /f
    as: typo
  - at: 20s
    do: cluster resource Spooler /offline /wait
  - app: Spooler
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Jobs /t REG_DWORD /d 1 /f
    as: jobs
  - at: 30s
    fault: crash
    node: NODE2
  - do: reg add \\NODE2\HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 81 /f
    as: down
expect:
  writes: {typo: rejected, jobs: rejected, down: rejected}
  resources: {Spooler: {state: Offline, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Jobs: null}}}
  events: [1135]
  anomalies: []
