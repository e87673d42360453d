scenario: A trace flag that is added on the passive node is lost at the next failover
about: >
  To avoid downtime, a DBA adds a startup trace flag on SQL02 and then moves the instance there. dbatools cannot
  connect to a node's name, so it writes that node's registry, which the cluster then overwrites (fact 130).
cluster:
  release: 2012 R2
  nodes: [SQL01, SQL02]
  sql_server: {version: 2019, instance: PROD, network_name: SQLPROD}
steps:
  - at: 10s
    on: SQL01
    shell: powershell
    script: Set-DbaStartupParameter -SqlInstance SQL02\PROD -TraceFlag 3226 -Confirm:$false
  - at: 60s
    do: Move-ClusterGroup 'SQL Server (PROD)' -Node SQL02
expect:
  writes: {line 1: {fate: lost, cause: wrong-node}}
  resources: {SQL Server (PROD): {state: Online, node: SQL02}}
  anomalies: [stale-read]
