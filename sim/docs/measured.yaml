# Failures that people recorded on real clusters. tests/driver/test_measured.py runs each one, and
# `python sim/docs/generated.py` writes reports/evidence/measurements.md from this file. measured.py describes the keys.
#
# Give a scenario only what its source states. Never set a timer to make a result agree: record a `difference`.
# The key "on" needs its quotes here, because PyYAML would read it as a boolean.

sources:
  A:
    credit: "Ze Chen, [FailoverDetector](https://github.com/zeroch/FailoverDetector), folder `Data` at commit a0e06187"
    description: >-
      Logs of one day of tests on three Server 2016 nodes with a SQL Server 2017 availability group. The logs do not
      name the faults, so all of them are model-labelled. The times are from SQL Server and cluster logs, and end
      when a replica is primary. The witness and the third replica's modes are unknown. failsim counts a primary that
      is cut off as up until it loses quorum, so the downtime that it reports is 10 s less than the time shown here.
    role: AG
    cluster:
      release: 2016
      nodes: [V1, V2, V3]
      sql_server: {version: 2017, availability_group: AG, automatic_failover: true}

  B:
    credit: >-
      Alejandro Bonilla,
      [blog.5glinux.com](https://blog.5glinux.com/posts/wsfc-sql-fci-shared-san-luns-suse-virtualization/)
    description: >-
      A SQL Server 2022 failover cluster instance on two virtual Server 2022 nodes, with a disk witness and an iSCSI
      array. A forced stop signals a shutdown, but does not wait for it; the scenario has an ordinary shutdown
      (model-labelled).
    role: SQL
    cluster:
      release: 2022
      nodes: [N1, N2]
      quorum: {model: NodeAndDiskMajority, witness_owner: N1}
      sql_server: {version: 2022, network_name: SQLFCI, role: SQL, disks: [SQLData, SQLLog]}

  C:
    credit: >-
      doccaz, [harvester-sql-fci-tutorial](https://github.com/doccaz/harvester-sql-fci-tutorial), `README.pt-BR.md`
      and `runbook`
    description: >-
      A SQL Server 2016 failover cluster instance on two virtual Server 2022 nodes, with a file share witness. A client
      measured each outage in several builds of the lab. The times include its connection timeout of 2 s.
    role: SQL
    cluster:
      release: 2022
      nodes: [N1, N2]
      quorum: {model: NodeAndFileShareMajority, witness: '\\DC1\Witness'}
      sql_server: {version: 2016, network_name: SQLFCI, role: SQL, disks: [SQLData, SQLLog]}

  D:
    credit: >-
      knandu, [control-plane-experiment](https://github.com/knandu/control-plane-experiment), `docs/day-05.3.md` and
      `docs/day-05.4.md`
    description: >-
      A role without resources on three virtual nodes. The scenario gives it one resource, and assumes Server 2022,
      because the version is not stated.
    role: Probe
    cluster:
      release: 2022
      nodes: [A, B, C]
      groups: {Probe: {preferred_owners: [B, C], resources: {App: {}}}}

  E:
    credit: "A forum question, [archived at rssing.com](https://availability252.rssing.com/chan-12375199/article1710.html)"
    description: A SQL Server 2012 failover cluster instance on three Server 2012 R2 nodes.
    role: SQL
    cluster:
      release: 2012 R2
      nodes: [N1, N2, N3]
      sql_server: {version: 2012, network_name: SQLFCI, role: SQL, disks: [SQLData]}

  F:
    credit: >-
      "Real Life DBA: Dealing with a SQL Server Cluster Failover", as retold at
      [murdok.org](https://www.murdok.org/news/real-life-dba-dealing-with-a-sql-server-cluster-failover)
    description: >-
      SQL Server 7.0 on two Windows 2000 nodes, which the scenario describes as a generic service. The time is only
      an impression ("a minute or two"), and we could not confirm it in the original article.
    role: SQL
    cluster:
      release: 2000
      nodes: [N1, N2]
      roles: {SQL: {service: MSSQLSERVER, address: 10.1.0.30, disks: [Data]}}

  G:
    credit: >-
      Kevin Holman, [Hyper-V, Live Migration, and the upgrade to 10 gigabit
      Ethernet](https://blogs.technet.microsoft.com/kevinholman/2013/07/01/hyper-v-live-migration-and-the-upgrade-to-10-gigabit-ethernet/)
    description: >-
      18 virtual machines with 80 GB of memory in all, on two Server 2012 nodes. The time ends when the last machine
      has moved, and is not downtime.
    cluster:
      release: 2012
      nodes: [HV1, HV2]
      roles:
        VM1: {type: Virtual Machine, owner: HV1}
        VM2: {type: Virtual Machine, owner: HV1}
        VM3: {type: Virtual Machine, owner: HV1}
        VM4: {type: Virtual Machine, owner: HV1}
        VM5: {type: Virtual Machine, owner: HV1}
        VM6: {type: Virtual Machine, owner: HV1}
        VM7: {type: Virtual Machine, owner: HV1}
        VM8: {type: Virtual Machine, owner: HV1}
        VM9: {type: Virtual Machine, owner: HV1}
        VM10: {type: Virtual Machine, owner: HV1}
        VM11: {type: Virtual Machine, owner: HV1}
        VM12: {type: Virtual Machine, owner: HV1}
        VM13: {type: Virtual Machine, owner: HV1}
        VM14: {type: Virtual Machine, owner: HV1}
        VM15: {type: Virtual Machine, owner: HV1}
        VM16: {type: Virtual Machine, owner: HV1}
        VM17: {type: Virtual Machine, owner: HV1}
        VM18: {type: Virtual Machine, owner: HV1}

failures:
  engine-stopped:
    source: A
    at: "11:51"
    fault: SQL Server is stopped on the primary
    outcome: failover
    seconds: [3.3]
    steps:
      - {at: 1min, "on": V1, do: net stop MSSQLSERVER /y}
    expect: {roles: {AG: {online: true, node: [V2, V3]}}}

  primary-restarted:
    source: A
    at: "11:56 and 14:32"
    fault: The primary's computer restarts
    outcome: move
    seconds: [3.7, 4.2]
    steps:
      - {at: 1min, "on": V1, do: Restart-Computer -Force}
    expect: {roles: {AG: {online: true, node: [V2, V3]}}}

  engine-killed:
    source: A
    at: "13:16"
    fault: The primary's SQL Server ends without a shutdown message
    outcome: failover
    seconds: [7.6]  # from when the secondary noticed; the log does not show when the process ended
    steps:
      - {at: 1min, fault: fail, resource: AG}
    expect: {roles: {AG: {online: true, node: [V2, V3], max_failovers: 1}}}

  short-stall:
    source: A
    at: "13:46"
    fault: The primary's SQL Server stalls for about 28 s
    outcome: restart on the same node
    seconds: [28.8]  # from 10 s before the secondary's session timed out
    steps:
      - {at: 1min, fault: hang, resource: AG, for: 28s}
    expect: {roles: {AG: {online: true, node: V1, max_failovers: 0}}}

  # The replicas lose their connection several times from 13:55 on, but the primary writes to its log until 14:00:32,
  # and then not until 14:04:32. The resource fails at 14:01:11, so the stall begins at least 10 s before that. The
  # role fails over without a restart, as it should for a second failure within RestartPeriod. The scenario therefore
  # includes the stall of 13:46.
  long-stall:
    source: A
    at: "14:01"
    fault: It stalls again 14 minutes later, for up to 4 minutes
    outcome: failover
    seconds: [72, 101]
    steps:
      - {at: 1min, fault: hang, resource: AG, for: 28s}
      - {at: 14min, expect: {roles: {AG: {online: true, node: V1}}}}
      - {at: 15min, fault: hang, resource: AG, for: 4min}
    expect: {roles: {AG: {online: true, node: [V2, V3], max_failovers: 1}}}
    difference:
      seconds: 14
      reason: After the resource had failed, the real failover took another 60 s. The logs do not show why.

  secondary-cut-off:
    source: A
    at: "14:20 and 14:24"
    fault: A secondary is cut off
    outcome: it leaves and rejoins; no failover
    seconds: [0]
    steps:
      - {at: 1min, fault: partition, between: [[V2], [V1, V3]], for: 100s}
      - {at: 2min, expect: {nodes: {V2: Down}}}
    expect: {roles: {AG: {online: true, node: V1, max_failovers: 0}}, nodes: {V2: Up}}

  planned-failover:
    source: A
    at: "14:52"
    fault: A planned failover
    outcome: move
    seconds: [1.9]
    steps:
      - {at: 1min, do: Move-ClusterGroup AG -Node V2}
    expect: {roles: {AG: {online: true, node: V2}}}

  primary-cut-off:
    source: A
    at: "14:53"
    fault: The primary is cut off
    outcome: failover
    seconds: [11.5]  # from 10 s before the other nodes gave up on its heartbeats
    steps:
      - {at: 1min, fault: partition, between: [[V1], [V2, V3]]}
    expect: {roles: {AG: {online: true, node: [V2, V3], max_failovers: 1}}}

  # The first two losses are those of 14:20 and 14:24. The events of the other nodes in between are left out.
  third-loss:
    source: A
    at: "15:19"
    fault: A node is cut off for the third time in an hour, now as the primary
    outcome: failover; quarantine for 2 hours
    seconds: [12.1]  # measured like that of 14:53
    steps:
      - {at: 1min, fault: partition, between: [[V2], [V1, V3]], for: 100s}
      - {at: 5min, fault: partition, between: [[V2], [V1, V3]], for: 4min30s}
      - {at: 35min, do: Move-ClusterGroup AG -Node V2}
      - {at: 59min, expect: {roles: {AG: {online: true, node: V2}}}}
      - {at: 59min55s, fault: partition, between: [[V2], [V1, V3]], for: 8min}
    expect: {roles: {AG: {online: true, node: [V1, V3], max_failovers: 1}}}
    quarantines: {V2: 7200}

  power-cut:
    source: B
    fault: The owner loses power (time until the data disk is online)
    outcome: failover
    seconds: [27.4]
    until_online: SQLData
    steps:
      - {at: 1min, fault: crash, node: N1}
    expect: {roles: {SQL: {online: true, node: N2}}}

  instance-moved:
    source: B
    fault: A planned move
    outcome: move
    seconds: [21]
    steps:
      - {at: 1min, do: Move-ClusterGroup SQL}
    expect: {roles: {SQL: {online: true, node: N2}}}

  forced-stop:
    source: B
    fault: The hypervisor forces the owner to stop
    outcome: move
    seconds: [36]
    steps:
      - {at: 1min, "on": N1, do: Stop-Computer -Force}
    expect: {roles: {SQL: {online: true, node: N2}}}

  client-power-cut:
    source: C
    fault: The owner loses power
    outcome: failover
    seconds: [40, 52]
    steps:
      - {at: 1min, fault: crash, node: N1}
    expect: {roles: {SQL: {online: true, node: N2}}}

  client-instance-moved:
    source: C
    fault: A planned move
    outcome: move
    seconds: [16, 51]
    steps:
      - {at: 1min, do: Move-ClusterGroup SQL}
    expect: {roles: {SQL: {online: true, node: N2}}}

  client-forced-stop:
    source: C
    fault: The hypervisor forces the owner to stop
    outcome: move
    seconds: [33, 42]
    steps:
      - {at: 1min, "on": N1, do: Stop-Computer -Force}
    expect: {roles: {SQL: {online: true, node: N2}}}

  cluster-service-killed:
    source: D
    fault: The owner's Cluster service is killed
    outcome: failover
    seconds: [2]
    steps:
      - {at: 1min, fault: stop-service, node: B}
    expect: {roles: {Probe: {online: true, node: C}}}

  small-instance-moved:
    source: E
    fault: A planned move
    outcome: move
    seconds: [12, 15]
    steps:
      - {at: 1min, do: Move-ClusterGroup SQL -Node N2}
    expect: {roles: {SQL: {online: true, node: N2}}}

  restarts-fail:
    source: F
    fault: SQL Server fails, and so do three restarts
    outcome: failover
    seconds: [60, 120]
    steps:
      - {at: 1min, fault: unavailable, resource: MSSQLSERVER, node: N1}
    expect: {roles: {SQL: {online: true, node: N2}}}

  fast-drain:
    source: G
    fault: A drain at 10 Gbit/s
    outcome: live migration
    seconds: [65]
    steps:
      - {at: 1min, do: Suspend-ClusterNode HV1 -Drain}
    expect: {roles: {VM1: {node: HV2, max_downtime: 0s}, VM18: {node: HV2, max_downtime: 0s}}}

  slow-drain:
    source: G
    fault: A drain at 1 Gbit/s
    outcome: live migration
    seconds: [795]
    steps:
      - {at: 1min, do: Suspend-ClusterNode HV1 -Drain}
    expect: {roles: {VM1: {node: HV2, max_downtime: 0s}, VM18: {node: HV2, max_downtime: 0s}}}
