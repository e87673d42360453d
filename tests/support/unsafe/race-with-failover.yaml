scenario: An edit survives a power loss only if its save finishes first
about: >
  An administrator changes the port at some time within 30 seconds, and the node loses power in about the same period.
  The other node gets the change only if the save finishes before the power loss. Without a seed, the edit is kept.
  `failsim check` finds the other outcomes. `failsim check --map edit --map step/2` plots them: the edit is kept above
  the line, and lost if power fails within 300 ms after it.
cluster:
  nodes: [NODE1, NODE2]
  roles:
    Print Group:
      preferred_owners: [NODE1]
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
  timing: {checkpoint_save: 300ms}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: {between: [10s, 40s]}
    on: NODE1
    do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - at: {between: [11s, 41s]}
    fault: crash
    node: NODE1
until: 2min
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Online, node: NODE2}}
  anomalies: []
