# Scenarios for the laws of tests/laws/membership.py. A `seed` picks the run's timings.

a joining node starts a role that nobody was left to take:
  scenario:
    cluster: {profile: nt4, nodes: [N1, N2, N5, N7], groups: {G3: {preferred_owners: [N5], resources: {RG3: {}}}}}
    steps:
      - {at: 67526ms, fault: freeze, node: N7, for: 60s}
      - {at: 81182ms, fault: crash, node: N1}
      - {at: 132142ms, fault: freeze, node: N2, for: 15s}
      - {at: 148246ms, fault: freeze, node: N2, for: 60s}
      - {at: 209553ms, fault: heal}
      - {at: 209553ms, fault: start-service, node: N5}
      - {at: 209553ms, fault: start-service, node: N7}
    until: 609553ms

a refused eviction evicts nobody:
  scenario:
    cluster: {profile: nt4, nodes: [N1, N2], networks: {Public: {role: mixed}}, groups: {G1: {resources: {RG1: {}}}}}
    steps:
      - {at: 1316ms, fault: partition, between: [[N1], [N2]]}
      - {at: 72556ms, fault: quorum-write-error}
      - {at: 74122ms, do: cluster node N2 /evict}
      - {at: 221622ms, fault: heal}
      - {at: 221622ms, fault: start-service, node: N2}
    until: 621622ms

a node that nobody has missed yet hosts no role without a cluster:
  scenario:
    cluster: {profile: nt4, nodes: [N1, N3], groups: {G1: {preferred_owners: [N3], resources: {RG1: {}}}}}
    steps:
      - {at: 787ms, fault: freeze, node: N1, for: 40s}
      - {at: 13506ms, fault: quorum-offline, for: 8s}
      - {at: 20496ms, fault: start-service, node: N3}
      - {at: 81496ms, fault: heal}
    until: 481496ms

the quorum disk's owner crashes during a regroup's cleanup:
  scenario:
    cluster:
      profile: nt4
      nodes: [N1, N2, N3]
      timing: {regroup_activate: 27ms, regroup_closing: 204ms, regroup_cleanup_1: 98ms, regroup_cleanup_2: 156ms}
      groups: {G1: {resources: {RG1: {}}}}
    steps:
      - {at: 3118ms, fault: partition, between: [[N3], [N1, N2]]}
      - {at: 10072ms, fault: crash, node: N1}
      - {at: 332162ms, fault: heal}
    until: 732162ms

a replaced owner thaws:
  scenario:
    cluster: {profile: nt4, nodes: [N1, N4, N6, N8], groups: {G1: {preferred_owners: [N6], resources: {RG1: {}}}}}
    steps:
      - {at: 7786ms, fault: partition, between: [[N1], [N8, N6, N4]]}
      - {at: 8451ms, fault: freeze, node: N1, for: 60s}
      - {at: 60219ms, fault: partition, between: [[N1, N6], [N8, N4]]}
      - {at: 67253ms, fault: partition, between: [[N8], [N4, N6, N1]]}
      - {at: 344526ms, fault: heal}
    until: 744526ms
  seed: 1362

an eviction misses the quorum log:
  scenario:
    cluster:
      profile: nt4
      nodes: [N1, N3, N4, N5, N6]
      networks: {Public: {role: mixed}}
      timing: {regroup_activate: 110ms, regroup_closing: 48ms}
      groups: {G1: {resources: {RG1: {}}}}
    steps:
      - {at: 1160ms, fault: partition, between: [[N5], [N3, N4, N6, N1]]}
      - {at: 46868ms, fault: partition, between: [[N4], [N3, N1, N6, N5]]}
      - {at: 48079ms, fault: stop-service, node: N1}
      - {at: 61205ms, do: cluster node N5 /evict}
      - {at: 73480ms, fault: quorum-offline, for: 2s}
      - {at: 338085ms, fault: heal}
      - {at: 538085ms, fault: start-service, node: N5}
      - {at: 338085ms, fault: start-service, node: N6}
    until: 738085ms
  seed: 2553
