# Scenarios that each have a test of their own: search for the name. A `seed` picks the run's timings.

a removed node checks the witness:
  scenario:
    cluster:
      release: '2019'
      nodes: [A, B, C, D]
      networks: {LAN: {role: mixed}}
      quorum: {model: NodeAndFileShareMajority, witness: \\FILES\Witness, witness_owner: B}
      sites: {East: [A, C], West: [B]}
      groups: {App: {resources: {App: {}}}}
    steps:
      - {at: 10s, for: 600s, fault: unavailable, network: LAN, node: B}
      - {at: 30000s, fault: freeze, site: East}
    until: 30300s
  seed: 544194373

a pool has a frozen and an outdated member:
  scenario:
    cluster:
      release: '2019'
      nodes: [A, B, C, D]
      networks: {LAN: {role: mixed}, Heartbeat: {role: internal}}
      timing: {replica_synchronization: 60s}
      storage: {Store: {holds: [App], pool: true, networks: [LAN]}}
      groups: {App: {resources: {App: {}}}}
    steps:
      - {at: 540s, fault: crash, node: D, for: 400s}
      - {at: 990s, fault: freeze, node: B, for: 400s}
      - {at: 992s, fault: unavailable, network: LAN, node: A, for: 5000s}
    until: 15692s

a thawed owner saves after a disk fault:
  scenario:
    cluster:
      release: '2003'
      nodes: [N1, N2]
      groups: {Orders: {resources: {Data: {}, Address: {}, Orders: {checkpoints: [SOFTWARE\Contoso\Orders]}}}}
    recorded: true
    steps:
      - {at: 2min3s100ms, do: reg add HKLM\SOFTWARE\Contoso\Orders /v Port /t REG_DWORD /d 13 /f, 'on': N1}
      - {at: 2min3s250ms, fault: freeze, for: 3min, node: N1}
      - {at: 2min12s300ms, fault: quorum-write-error, for: 8s}
    until: 22min12s750ms

a key is missing before the first restore:
  scenario:
    cluster: {nodes: [N1, N2], groups: {G: {resources: {R: {}}}}}
    registry: {N1: {HKLM\software\app: {}}, N2: {HKLM\software\app: {}}}
    steps:
      - {at: 10792137us, 'on': N2, do: reg delete HKLM\software\app /f}
      - {at: 105387137us, do: 'cluster resource R /addcheckpoints:software\app'}
      - {at: 142094137us, fault: stop-service, node: N1}
    until: 469671137us

an image is damaged after it was read:
  scenario:
    cluster: {nodes: [N1, N2], groups: {G: {resources: {R: {checkpoints: [software\app]}}}}}
    registry: {N1: {HKLM\software\app: {v: 2, w: 0}}, N2: {HKLM\software\app: {v: 2, w: 1}}}
    steps:
      - {at: 188287137us, 'on': N2, do: reg delete HKLM\software\app /v w /f}
      - {at: 190893137us, 'on': N2, do: reg add HKLM\software\app /v v /t REG_DWORD /d 0 /f}
      - {at: 334242137us, do: 'cluster group G /moveto:N2'}
      - {at: 336006137us, fault: quorum-damage, file: R\00000001.CPT}
    until: 642706137us

a pool lacks current drives:
  scenario:
    cluster:
      release: '2019'
      nodes: [N1, N2, N3, N4]
      quorum: {model: NodeMajority}
      groups: {Orders: {owner: N4, resources: {OrdersDisk: {}}}}
      storage: {Array: {holds: [OrdersDisk], pool: true}}
    steps:
      - {at: 10000ms, fault: crash, node: N2}
      - {at: 13200ms, fault: freeze, node: N1, for: 30s}
      - {at: 23450ms, fault: unavailable, storage: Array, node: N4}
    until: 24h

a virtual machine has no client network:
  scenario:
    cluster:
      release: 2012 R2
      nodes: [N1, N5]
      groups: {Orders: {owner: N1, resources: {OrdersApp: {type: Virtual Machine}}}}
      networks: {Public: {role: mixed}}
    steps:
      - {at: 10000ms, fault: quorum-offline, for: 2min}
      - {at: 11050ms, fault: unavailable, network: Public}
    until: 24h

a paused node reaches the restart limit:
  scenario:
    cluster:
      release: NT 4.0
      nodes: [N1, N2]
      groups:
        Orders:
          owner: N1
          resources: {OrdersApp: {depends_on: [OrdersAddress]}, OrdersDisk: {}, OrdersAddress: {type: IP Address}}
      networks: {Public: {role: client}, Second: {role: internal}}
    steps:
      - {at: 10000ms, fault: unavailable, network: Public}
      - {at: 14000ms, fault: crash, node: N2, for: 15s}
      - {at: 16300ms, fault: freeze, node: N1, for: 1s}
      - {at: 18350ms, do: cluster node N1 /pause, 'on': N1}
      - {at: 12619350ms, do: cluster node N1 /resume, 'on': N1}
    until: 24h

a pool member has lost its drives:
  scenario:
    cluster:
      release: '2019'
      nodes: [N1, N3, N4, N5]
      groups: {Web: {owner: N5, resources: {WebDisk: {}}}}
      storage: {Array: {holds: [WebDisk], pool: true}}
    steps:
      - {at: 10200ms, fault: unavailable, storage: Array, node: N3}
      - {at: 100400ms, do: Stop-ClusterNode N1, 'on': N3}
      - {at: 130400ms, do: Stop-ClusterNode N4, 'on': N1}
    until: 24h

a checkpoint is removed while its image is read:
  scenario:
    cluster: {nodes: [N1], groups: {G: {resources: {R: {checkpoints: [software\app]}}}}}
    registry: {N1: {HKLM\software\app: {}, HKLM\software\bee: {}}}
    steps:
      - {at: 54259137us, do: 'cluster resource R /addcheckpoints:software\bee'}
      - {at: 133367137us, do: cluster resource R /offline}
      - {at: 135583137us, do: cluster resource R /online}
      - {at: 135748137us, do: 'cluster resource R /removecheckpoints:software\bee'}
    until: 528316137us

a save begins while the first image is taken:
  scenario:
    cluster: {nodes: [N1, N2], groups: {G: {resources: {R: {}}}}}
    registry: {N1: {HKLM\software\app: {}}}
    steps:
      - {at: 37519137us, do: 'cluster resource R /addcheckpoints:software\app'}
      - {at: 37582137us, 'on': N1, do: reg add HKLM\software\app /v v /t REG_DWORD /d 3 /f}
      - {at: 111920137us, fault: crash, node: N1}
    until: 642626137us

the fix moves a step and has no command:
  scenario:
    cluster:
      nodes: [N1]
      groups: {G: {resources: {R: {checkpoints: [software\app]}}}, H: {resources: {Q: {checkpoints: [software\app]}}}}
    registry: {N1: {HKLM\software\app: {}}}
    steps:
      - {at: 213137us, do: cluster resource R /offline}
      - {at: 30988137us, do: cluster resource Q /offline}
      - {at: 60866137us, 'on': N1, do: reg add HKLM\software\app /v v /t REG_DWORD /d 1 /f}
    until: 388493137us

one node creates a deleted key again:
  scenario:
    cluster:
      nodes: [N1, N2]
      groups: {G: {resources: {R: {checkpoints: [software\app]}}}, H: {resources: {Q: {checkpoints: [software\app]}}}}
    registry: {N1: {HKLM\software\app: {v: 2, w: 1}, HKLM\software\app\sub: {v: 2, w: 2}}, N2: {HKLM\software\app: {}}}
    steps:
      - {at: 95422137us, 'on': N2, do: reg delete HKLM\software\app /f}
      - {at: 104233137us, do: 'cluster resource Q /removecheckpoints:software\app'}
      - {at: 113018137us, do: 'cluster group G /moveto:N2'}
      - {at: 115159137us, 'on': N2, do: reg add HKLM\software\app /v v /t REG_DWORD /d 0 /f}
    until: 416485137us

a fault follows a handover of the witness:
  scenario:
    cluster:
      release: '2019'
      nodes: [N1, N2]
      groups:
        Orders: {owner: N1, resources: {OrdersDisk: {}, OrdersAddress: {}, OrdersName: {}}}
        Files: {owner: N2, resources: {FilesDisk: {}}}
        Cluster Group: {owner: N1, resources: {}}
    steps:
      - {do: Suspend-ClusterNode N1 -Drain, 'on': {owner_of: Files}, at: 418197ms}
      - {fault: stop-service, node: {owner_of: Orders}, at: 7210013ms}
    until: 3h

# Not shrunk.
a crash comes between a flush and an edit:
  scenario:
    cluster:
      profile: wsfc
      nodes: [A, B]
      groups:
        G0:
          preferred_owners: [B]
          resources: {R00: {checkpoints: [SOFTWARE\R01]}, R01: {checkpoints: [SOFTWARE\R01], depends_on: [R00]}}
    registry: {all: {HKLM\SOFTWARE\R01: {V: 0}}}
    steps:
      - {at: 5s, 'on': A, do: reg add HKLM\SOFTWARE\R01 /v V /t REG_DWORD /d 1 /f, as: w0}
      - {at: 10s, 'on': A, do: reg add HKLM\SOFTWARE\R01 /v V /t REG_DWORD /d 2 /f, as: w1}
      - {at: +5s, 'on': A, do: reg add HKLM\SOFTWARE\R01 /v V /t REG_DWORD /d 3 /f, as: w2}
      - {at: +60s, do: cluster resource R01 /online}
      - {at: +5s, app: R00, do: reg add HKLM\SOFTWARE\R01 /v V /t REG_DWORD /d 5 /f, as: w4}
    may: [{fault: crash, node: A, at_most: 1}]

# Not shrunk.
a search is incomplete and the witness has no site:
  scenario:
    cluster:
      release: 2012 R2
      nodes: [N1, N2, N3, N4]
      groups:
        Role0:
          owner: N1
          properties: {}
          resources: {Service0: {possible_owners: [N1, N3]}, Agent0: {depends_on: [Service0]}}
      quorum: {model: NodeAndDiskMajority}
      sites: {East: [N1], West: [N2, N3, N4]}
    registry: {all: {HKLM\SOFTWARE\App0: {Port: 80}}}
  failures:
    - 'node N3, then witness'
    - 'node N1, then link East-West'
    - witness
    - 'node N2, then witness'
    - 'link East-West, then witness'
