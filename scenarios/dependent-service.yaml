scenario: Taking a resource offline also stops its dependent resource and saves that resource's change
about: >
  Taking a resource offline first takes its dependent resources offline and saves their checkpoints
  (Stop-ClusterResource; KB 171791). Bringing a dependent resource online also starts its dependencies. The change to
  Frontend is kept. The change to Database is made while it is offline, and is lost.
cluster:
  release: 2003
  nodes: [NODE1, NODE2, NODE3]
  roles:
    Shop Group:
      preferred_owners: [NODE2, NODE3]
      resources:
        Database: {checkpoints: ['SOFTWARE\Contoso\Shop\Database']}
        Frontend: {depends_on: [Database], checkpoints: ['SOFTWARE\Contoso\Shop\Frontend']}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Shop\Database: {Pool: 5}
    HKLM\SOFTWARE\Contoso\Shop\Frontend: {Theme: grey}
steps:
  - at: 10s
    app: Frontend
    do: reg add HKLM\SOFTWARE\Contoso\Shop\Frontend /v Theme /d blue /f
    as: theme
  - do: cluster resource Database /offline /wait     # Frontend goes offline first
  - on: NODE2
    do: reg add HKLM\SOFTWARE\Contoso\Shop\Database /v Pool /t REG_DWORD /d 50 /f
    as: pool
  - do: cluster resource Frontend /online /wait      # Database comes online first
  - at: 10min
    fault: crash
    node: NODE2
until: 12min
expect:
  writes: {theme: kept, pool: {fate: lost, cause: offline-edit}}
  resources: {Database: {state: Online, node: NODE3}, Frontend: {state: Online, node: NODE3}}
  registry:
    NODE3:
      HKLM\SOFTWARE\Contoso\Shop\Database: {Pool: 5}
      HKLM\SOFTWARE\Contoso\Shop\Frontend: {Theme: blue}
  anomalies: [stale-read]
