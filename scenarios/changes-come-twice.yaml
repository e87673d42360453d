scenario: A change made while an earlier one is being saved is also saved
about: >
  Each call to RegNotifyChangeKeyValue reports only one change (winreg RegNotifyChangeKeyValue). The checkpoint engine
  requests the next notification before it reads the key, so a change during a save triggers another save. Otherwise,
  the second value would be lost when the node crashes.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Licence Group:
      preferred_owners: [NODE1]
      resources:
        Licences: {type: Generic Service, checkpoints: ['SOFTWARE\Contoso\Licences']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Licences: {Seats: 10, Users: 3}}
steps:
  - at: 10s
    app: Licences
    do: reg add HKLM\SOFTWARE\Contoso\Licences /v Seats /t REG_DWORD /d 20 /f
    as: seats
  - at: 10.1s   # the first change is being saved until 10.2 s
    app: Licences
    do: reg add HKLM\SOFTWARE\Contoso\Licences /v Users /t REG_DWORD /d 4 /f
    as: users
  - at: 12s
    fault: crash
    node: NODE1
until: 2min
expect:
  writes: {seats: kept, users: kept}
  resources: {Licences: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Contoso\Licences: {Seats: 20, Users: 4}}}
  anomalies: []
