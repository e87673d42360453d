# Evictions, which change the votes, for tests/laws/test_majority.py.

one of the two remaining nodes freezes:
  scenario:
    cluster: {profile: wsfc, nodes: [N1, N2, N3]}
    steps:
      - {at: 40742ms, do: cluster node N3 /evict}
      - {at: 41165ms, fault: freeze, node: N2, for: 15s}
    until: 625704ms

the witness and one remaining node are a majority:
  scenario:
    cluster:
      profile: wsfc
      nodes: [N1, N2, N3]
      quorum: {model: NodeAndFileShareMajority, witness: \\FILES\Witness, dynamic: false}
    steps:
      - {at: 79953ms, do: cluster node N3 /evict}
      - {at: 240915ms, fault: crash, node: N2}
    until: 911030ms

the last running node is evicted:
  scenario:
    cluster: {profile: wsfc, nodes: [N1, N2, N3, N4], groups: {G1: {resources: {RG1: {}}}}}
    steps:
      - {at: 2108ms, fault: freeze, node: N3}
      - {at: 10980ms, fault: crash, node: N1}
      - {at: 157708ms, fault: crash, node: N2}
      - {at: 174106ms, do: cluster node N4 /evict}
    until: 678829ms

both nodes are evicted:
  scenario:
    cluster: {profile: wsfc, nodes: [N1, N2], groups: {G1: {preferred_owners: [N2], resources: {RG1: {}}}}}
    steps:
      - {at: 40416ms, do: cluster node N1 /evict}
      - {at: 40499ms, do: cluster node N2 /evict}
    until: 591971ms

# Not shrunk.
'a node is evicted while another is frozen, without dynamic quorum':
  scenario:
    cluster:
      profile: wsfc
      nodes: [N1, N2, N3]
      networks: {Public: {role: mixed}}
      timing:
        regroup_activate: 221ms
        regroup_closing: 96ms
        regroup_pruning: 263ms
        regroup_cleanup_1: 24ms
        regroup_cleanup_2: 269ms
      quorum: {model: NodeMajority, dynamic: false}
      groups: {G1: {preferred_owners: [N2], resources: {RG1: {checkpoints: [SOFTWARE\G1]}}}}
    registry: {all: {HKLM\SOFTWARE\G1: {Port: 80}}}
    steps:
      - {at: 77472ms, fault: quorum-offline, for: 8s}
      - {at: 82297ms, fault: freeze, node: N1, for: 2s}
      - {at: 82779ms, do: cluster node N2 /evict}
      - {at: 82987ms, fault: network-loss, share: 20%, for: 15s}
      - {at: 150006ms, fault: quorum-offline, for: 2s}
      - {at: 170032ms, fault: boot, node: N2}
      - {at: 170515ms, fault: crash, node: N1}
      - {at: 188638ms, fault: crash, node: N3}
      - {at: 254365ms, fault: partition, between: [[N2], [N1, N3]]}
      - {at: 254939ms, fault: partition, between: [[N2, N3], [N1]]}
      - {at: 326118ms, fault: freeze, node: N2, for: 2s}
      - {at: 327569ms, 'on': N3, do: reg add HKLM\SOFTWARE\G1 /v Port /t REG_DWORD /d 11 /f, as: w11}
      - {at: 388026ms, fault: partition, between: [[N2], [N1, N3]]}
      - {at: 449026ms, fault: heal}
      - {at: 449026ms, fault: quorum-online}
      - {at: 449026ms, do: cluster node N1 /resume, 'on': N1}
      - {at: 449026ms, fault: boot, node: N1}
      - {at: 449026ms, fault: start-service, node: N1}
      - {at: 649026ms, fault: start-service, node: N1}
      - {at: 649026ms, do: cluster node N1 /resume}
      - {at: 449026ms, do: cluster node N2 /resume, 'on': N2}
      - {at: 449026ms, fault: boot, node: N2}
      - {at: 449026ms, fault: start-service, node: N2}
      - {at: 649026ms, fault: start-service, node: N2}
      - {at: 649026ms, do: cluster node N2 /resume}
      - {at: 449026ms, do: cluster node N3 /resume, 'on': N3}
      - {at: 449026ms, fault: boot, node: N3}
      - {at: 449026ms, fault: start-service, node: N3}
      - {at: 649026ms, fault: start-service, node: N3}
      - {at: 649026ms, do: cluster node N3 /resume}
    until: 849026ms
