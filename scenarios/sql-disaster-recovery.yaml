scenario: A disaster recovery plan that forgets to resume the other replicas cannot fail back
about: >
  The main site is lost. A DBA forces quorum and then a failover to the asynchronous replica, which can lose data
  (fact 229). That suspends the other copies (fact 228). When the site is back, the DBA makes the commit synchronous,
  but the planned failover to SQL01 is rejected. It succeeds to SQL02, whose copy was resumed.
cluster:
  release: 2022
  sites: {Main: [SQL01, SQL02], DR: [SQL03]}
  node_properties: {SQL01: {Id: 1}, SQL02: {Id: 2}, SQL03: {Id: 3}}
  sql_server:
    version: 2022
    availability_group: Sales
    automatic_failover: true
    replicas: {SQL03: {commit: asynchronous}}
steps:
  - {at: 1min, fault: crash, site: Main, for: 30min}
  - at: 10min
    on: SQL03
    shell: powershell
    script: |
      Start-ClusterNode -ForceQuorum
      Invoke-DbaAgFailover -SqlInstance SQL03 -AvailabilityGroup Sales -Force
      Set-DbaAgReplica -SqlInstance SQL03 -AvailabilityGroup Sales -Replica SQL03 -AvailabilityMode SynchronousCommit
  - {at: 45min, on: SQL02, shell: tsql, script: ALTER DATABASE Orders SET HADR RESUME}
  - {at: 50min, on: SQL01, shell: tsql, script: ALTER AVAILABILITY GROUP Sales FAILOVER, fails: true}
  - {at: 55min, on: SQL02, shell: tsql, script: ALTER AVAILABILITY GROUP Sales FAILOVER}
expect:
  resources: {Sales: {state: Online, node: SQL02}}
  writes: {line 3: kept}
  anomalies: []
accept_warnings: [possible-data-loss]   # the price of a forced failover
