# Timelines of tests/reference/workdays.py on which failsim and the reference model disagreed.
# Each name says what failsim did wrong.

pausing a paused node fails:
  nodes: [N2, N4]
  release: 2012 R2
  quorum: {model: NodeMajority, dynamic: true}
  enforced: true
  roles: {A: {owner: N4, preferred: [], priority: 2000, classes: [], failback: false, window: [-1, -1], resources: []}}
  resources: {}
  steps:
    - [{kind: Suspend-ClusterNode, node: N2, drain: false, force: false, wait: false, target: null, at: 65580, 'on': N4}]
    - [{kind: Suspend-ClusterNode, node: N2, drain: false, force: false, wait: false, target: null, at: 91380, 'on': N2}]
  start: 50400
  ends: [91380, 91980]

a node is drained to itself:
  nodes: [N1, N2]
  release: 2012 R2
  quorum: {model: NodeMajority, dynamic: false}
  enforced: true
  roles: {A: {owner: N2, preferred: [], priority: 1000, classes: [], failback: true, window: [10, -1], resources: []}}
  resources: {}
  steps:
    - [{kind: Suspend-ClusterNode, node: N2, drain: true, force: true, wait: true, target: N2, at: 780, 'on': N1}]
  start: 0
  ends: [1380]

forced quorum keeps a pause that the forced node has missed:
  nodes: [N1, N2, N3]
  release: '2019'
  quorum: {model: NodeMajority, dynamic: false}
  enforced: false
  roles: {A: {owner: N3, preferred: [], priority: 2000, classes: [], failback: false, window: [6, 8], resources: []}}
  resources: {}
  steps:
    - [{kind: Stop-ClusterNode, node: N1, at: 85980, 'on': N3}]
    - [{kind: Suspend-ClusterNode, node: N2, drain: false, force: false, wait: false, target: null, at: 111780, 'on': N3}]
    - [{kind: crash, nodes: [N2, N3], at: 112380}]
    - [{kind: Start-ClusterNode, node: N1, option: ForceQuorum, at: 112980, 'on': N1}]
    - [{kind: boot, nodes: [N2], at: 113580}]
  start: 79200
  ends: [111780, 112380, 112980, 113580, 139380]

forced quorum keeps a persistent state that the forced node has missed:
  nodes: [N1, N2, N3]
  release: '2022'
  quorum: {model: NodeMajority, dynamic: true}
  enforced: false
  roles:
    B: {owner: N1, preferred: [], priority: 2000, classes: [], failback: false, window: [10, -1], resources: [B1]}
  resources: {B1: {role: B, depends: [], possible: [N1, N2, N3], online: true, seconds: 1}}
  steps:
    - [{kind: Stop-ClusterNode, node: N3, at: 83580, 'on': N2}]
    - [{kind: Stop-ClusterGroup, role: B, at: 87780, 'on': N2}]
    - [{kind: crash, nodes: [N2, N1], at: 89580}]
    - [{kind: Start-ClusterNode, node: N3, option: ForceQuorum, at: 115380, 'on': N3}]
  start: 79200
  ends: [87780, 88380, 115380, 115980]

a move without a target is accepted while a resource is pending:
  nodes: [N1, N2, N3]
  release: '2016'
  quorum: {model: NodeMajority, dynamic: true}
  enforced: false
  roles:
    A: {owner: N1, preferred: [], priority: 3000, classes: [], failback: false, window: [-1, -1], resources: [A2]}
  resources: {A2: {role: A, depends: [], possible: [N1, N2, N3], online: true, seconds: 3}}
  steps:
    - [{kind: Stop-ClusterResource, resource: A2, at: 64980, 'on': N3}, {kind: Move-ClusterGroup, role: A, node: null, at: 64980.3, 'on': N2}]
  start: 64800
  ends: [65580]

# Not shrunk.
a role stays offline after its node becomes a possible owner:
  nodes: [N1, N2, N3]
  release: '2022'
  quorum: {model: NodeMajority, dynamic: true}
  enforced: false
  roles:
    A: {owner: N3, preferred: [N3], priority: 0, classes: [X], failback: false, window: [10, 11], resources: [A1, A2]}
    B: {owner: N2, preferred: [N1], priority: 0, classes: [X], failback: true, window: [-1, -1], resources: [B1, B2]}
    C: {owner: N2, preferred: [N1, N3], priority: 3000, classes: [X], failback: true, window: [22, -1], resources: [C1]}
  resources:
    A1: {role: A, depends: [], possible: [N3], online: true, seconds: 1}
    A2: {role: A, depends: [A1], possible: [N1, N2, N3], online: false, seconds: 1}
    B1: {role: B, depends: [], possible: [N1, N2, N3], online: false, seconds: 1}
    B2: {role: B, depends: [B1], possible: [N1, N2, N3], online: false, seconds: 3}
    C1: {role: C, depends: [], possible: [N2], online: true, seconds: 1}
  steps:
    - [{kind: Suspend-ClusterNode, node: N3, drain: true, force: true, wait: true, target: null, at: 75780, 'on': N2}]
    - [{kind: Suspend-ClusterNode, node: N1, drain: true, force: true, wait: true, target: N1, at: 101580, 'on': N2}]
    - [{kind: crash, nodes: [N1], at: 102180}]
    - [{kind: boot, nodes: [N1], at: 106380}]
    - [{kind: Resume-ClusterNode, node: N1, failback: Policy, at: 106980, 'on': N3}]
    - [{kind: crash, nodes: [N3], at: 111180}]
    - [{kind: boot, nodes: [N3], at: 111780}]
    - [{kind: Set-ClusterOwnerNode, resource: A1, owners: [N1, N3, N2], at: 112380, 'on': N3}]
    - [{kind: Stop-ClusterGroup, role: A, at: 112980, 'on': N2}]
    - [{kind: Stop-ClusterResource, resource: C1, at: 113580, 'on': N1}]
    - [{kind: Resume-ClusterNode, node: N3, failback: NoFailback, at: 114180, 'on': N1}]
  start: 75600
  ends: [101580, 102180, 106380, 106980, 111180, 111780, 112380, 112980, 113580, 114180, 118380]

a role stays offline after its enforced rival stops:
  nodes: [N1, N2, N3]
  release: '2019'
  quorum: {model: NodeMajority, dynamic: false}
  enforced: true
  roles:
    A: {owner: N2, preferred: [], priority: 2000, classes: [X], failback: false, window: [5, -1], resources: [A1]}
    B: {owner: N1, preferred: [], priority: 2000, classes: [X], failback: true, window: [-1, -1], resources: [B1]}
    C: {owner: N3, preferred: [], priority: 3000, classes: [X], failback: true, window: [17, -1], resources: [C1]}
  resources:
    A1: {role: A, depends: [], possible: [N1, N2, N3], online: true, seconds: 3}
    B1: {role: B, depends: [], possible: [N1, N2, N3], online: true, seconds: 1}
    C1: {role: C, depends: [], possible: [N1, N2, N3], online: true, seconds: 14}
  steps:
    - [{kind: freeze, nodes: [N3], at: 180}]
    - [{kind: Stop-ClusterGroup, role: B, at: 780, 'on': N1}]
  start: 0
  ends: [780, 1380]

a role moves to a node that an enforced rival has taken meanwhile:
  nodes: [N2, N3, N4, N5]
  release: '2025'
  quorum: {model: NodeMajority, dynamic: false}
  enforced: true
  roles:
    A: {owner: N4, preferred: [], priority: 2000, classes: [X], failback: true, window: [3, 10], resources: [A1]}
    C: {owner: N5, preferred: [], priority: 2000, classes: [X], failback: false, window: [11, -1], resources: [C1]}
  resources:
    A1: {role: A, depends: [], possible: [N2, N3, N4, N5], online: true, seconds: 14}
    C1: {role: C, depends: [], possible: [N2, N3, N4, N5], online: false, seconds: 1}
  steps:
    - [{kind: Stop-ClusterNode, node: N5, at: 33180, 'on': N3}]
    - [{kind: Start-ClusterGroup, role: C, at: 37980, 'on': N2}]
    - [{kind: crash, nodes: [N3, N4, N2], at: 42180}]
    - [{kind: Start-ClusterNode, node: N5, option: ForceQuorum, at: 43380, 'on': N5}]
    - [{kind: boot, nodes: [N3], at: 43980}]
  start: 32400
  ends: [37380, 42180, 42780, 43980, 69780]

a second drain forgets the roles that the first one moved:
  nodes: [N1, N2, N3]
  release: '2019'
  quorum: {model: NodeMajority, dynamic: true}
  enforced: true
  roles:
    A: {owner: N2, preferred: [], priority: 2000, classes: [], failback: false, window: [15, -1], resources: []}
    D: {owner: N2, preferred: [], priority: 2000, classes: [], failback: false, window: [-1, -1], resources: [D1]}
  resources: {D1: {role: D, depends: [], possible: [N2], online: true, seconds: 14}}
  steps:
    - [{kind: Suspend-ClusterNode, node: N2, drain: true, force: false, wait: true, target: null, at: 8580, 'on': N3}]
    - [{kind: Suspend-ClusterNode, node: N2, drain: true, force: true, wait: true, target: null, at: 9180, 'on': N2}]
    - [{kind: Resume-ClusterNode, node: N2, failback: Immediate, at: 13380, 'on': N1}]
  start: 3600
  ends: [9180, 13380, 39180]

a role that cannot run takes the node to which its rival is moving:
  nodes: [N1, N2, N3, N4]
  release: '2025'
  quorum: {model: NodeMajority, dynamic: true}
  enforced: true
  roles:
    A: {owner: N3, preferred: [], priority: 1000, classes: [X], failback: true, window: [2, -1], resources: [A1]}
    B: {owner: N1, preferred: [N3], priority: 1000, classes: [X], failback: true, window: [-1, -1], resources: [B1, B3]}
  resources:
    A1: {role: A, depends: [], possible: [N1, N2, N3, N4], online: true, seconds: 3}
    B1: {role: B, depends: [], possible: [N1, N2, N3, N4], online: true, seconds: 14}
    B3: {role: B, depends: [], possible: [N1], online: true, seconds: 1}
  steps:
    - [{kind: Stop-ClusterNode, node: N1, at: 18180, 'on': N1}]
    - [{kind: Suspend-ClusterNode, node: N2, drain: false, force: false, wait: false, target: null, at: 18780, 'on': N3}]
    - [{kind: Suspend-ClusterNode, node: N3, drain: true, force: true, wait: true, target: null, at: 22980, 'on': N3}]
  start: 18000
  ends: [18780, 22980, 23580]

a role that cannot run turns its rival away from a node:
  nodes: [N1, N2, N3]
  release: '2025'
  quorum: {model: NodeMajority, dynamic: false}
  enforced: false
  roles:
    B: {owner: N1, preferred: [], priority: 2000, classes: [Y], failback: true, window: [13, -1], resources: [B1]}
    C: {owner: N1, preferred: [N1, N2], priority: 2000, classes: [Y], failback: true, window: [-1, -1], resources: []}
  resources: {B1: {role: B, depends: [], possible: [N1], online: true, seconds: 14}}
  steps:
    - [{kind: Stop-ClusterNode, node: N1, at: 57780, 'on': N2}]
  start: 57600
  ends: [58380]

a role with No Auto Start starts after its node has stopped and no node could take it:
  nodes: [N1, N2]
  release: 2012 R2
  quorum: {model: NodeMajority, dynamic: true}
  enforced: true
  roles:
    A: {owner: N1, preferred: [], priority: 0, classes: [], failback: true, window: [-1, -1], resources: [A1, A2]}
  resources:
    A1: {role: A, depends: [], possible: [N1, N2], online: true, seconds: 1}
    A2: {role: A, depends: [], possible: [N1], online: true, seconds: 1}
  steps:
    - [{kind: Stop-ClusterNode, node: N1, at: 46980, 'on': N1}]
  start: 46800
  ends: [47580]

# Here the reference was too strict.
a provider that starts after a move may keep that persistent state:
  nodes: [N1, N2]
  release: '2016'
  quorum: {model: NodeMajority, dynamic: true}
  enforced: false
  roles: {C: {owner: N1, preferred: [], priority: 2000, classes: [], failback: false, window: [-1, -1], resources: [C1, C2]}}
  resources:
    C1: {role: C, depends: [], possible: [N1, N2], online: true, seconds: 3}
    C2: {role: C, depends: [C1], possible: [N1, N2], online: true, seconds: 1}
  steps:
    - [{kind: Stop-ClusterResource, resource: C1, at: 180, 'on': N1}]
    - [{kind: Move-ClusterGroup, role: C, node: N2, at: 780, 'on': N1}]
    - [{kind: Stop-ClusterResource, resource: C2, at: 1380, 'on': N1}]
    - [{kind: Move-ClusterGroup, role: C, node: N1, at: 1980, 'on': N1}]
  start: 0
  ends: [780, 1380, 1980, 2580]
