scenario: A checkpoint of the native key does not cover a 32-bit program's settings
about: >
  For a 32-bit program, Windows redirects SOFTWARE\Contoso\Dial to SOFTWARE\Wow6432Node\Contoso\Dial. Only the native
  path is checkpointed, so the program's settings are not replicated ([MS-CMRP] 3.1.1.1.1.1; fact 139).
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Dial Group:
      preferred_owners: [NODE1]
      resources:
        Dialer: {type: Generic Application, checkpoints: ['SOFTWARE\Contoso\Dial']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Dial: {Prefix: '0'}
    HKLM\SOFTWARE\Wow6432Node\Contoso\Dial: {Prefix: '0'}
steps:
  - at: 10s
    app: Dialer
    view: 32
    do: reg add HKLM\SOFTWARE\Contoso\Dial /v Prefix /d 9 /f
    as: prefix
  - at: 60s
    do: cluster group "Dial Group" /moveto:NODE2
until: 2min
expect:
  writes: {prefix: unprotected}
  resources: {Dialer: {state: Online, node: NODE2}}
  registry: {NODE2: {HKLM\SOFTWARE\Wow6432Node\Contoso\Dial: {Prefix: '0'}}}
  anomalies: [diverged]
