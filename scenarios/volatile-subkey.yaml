scenario: Values under a volatile key are never saved in a checkpoint
about: >
  Volatile keys exist only in memory, and RegSaveKey skips them (winreg RegSaveKey; fact 141). The cluster detects the
  service's change and saves a checkpoint, but the checkpoint does not include the volatile key. failsim assumes that
  a restore also removes the local volatile key; this is not documented.
cluster:
  release: 2003
  nodes: [NODE1, NODE2]
  roles:
    Cache Group:
      preferred_owners: [NODE1]
      resources:
        Cache: {checkpoints: ['SOFTWARE\Contoso\Cache']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Cache: {Size: 64}
    HKLM\SOFTWARE\Contoso\Cache\Session: {volatile: true}
steps:
  - at: 10s
    app: Cache
    do: reg add HKLM\SOFTWARE\Contoso\Cache\Session /v Token /d abc /f
    as: token
  - at: 30s
    do: cluster group "Cache Group" /moveto:NODE2
  - at: 60s
    do: cluster group "Cache Group" /moveto:NODE1
until: 2min
expect:
  writes: {token: {fate: lost, cause: unsaved}}
  resources: {Cache: {state: Online, node: NODE1}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Cache\Session: null}}
  anomalies: [stale-read]
