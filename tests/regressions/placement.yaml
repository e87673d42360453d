# Timelines of tests/reference/stretched.py on which failsim and the reference model disagreed.

a cold start lacks the old owner:
  nodes: [N1, N2, N4]
  release: '2025'
  quorum: {model: NodeAndFileShareMajority}
  sites: {East: [N1, N2], West: [N4]}
  site_aware: true
  properties: {PreferredSite: West}
  groups: {G: {preferred: [], resources: [], properties: {}}}
  resources: {}
  registry: {N1: {software\app: {v: 0}}, N2: {software\app: {v: 0}}, N4: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 5743138, label: a0, kind: crash, nodes: [N1, N4]}
    - {at: 133582146, label: a8, kind: boot, nodes: [N1, N4, N2]}
    - {at: 139887149, label: a11, kind: crash, nodes: [N1]}
  until: 1141316151

No Auto Start keeps a role down after forced quorum:
  nodes: [N1, N6]
  release: '2022'
  quorum: {model: CloudWitness}
  sites: {East: [N1], West: [N6]}
  site_aware: true
  properties: {}
  groups: {J: {preferred: [], resources: [O], properties: {Priority: 0}}}
  resources: {O: {group: J, checkpoints: [], depends: [], detects_hang: true}}
  registry: {N1: {software\app: {v: 0}}, N6: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 266229146, label: a8, kind: partition, sides: [[N6], [N1]]}
    - {at: 318087148, label: a10, kind: force, nodes: [N6]}
  until: 468340150

a failover interrupts the start of a role with No Auto Start:
  nodes: [N1, N2, N3, N4]
  release: '2016'
  quorum: {model: NodeAndDiskMajority}
  sites: {East: [N1, N2, N3, witness], West: [N4]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [R], properties: {Priority: 0}}}
  resources: {R: {group: G, checkpoints: [], depends: [], detects_hang: true}}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 57877140, label: a2, kind: move, group: G, node: N2}
    - {at: 59804141, label: a3, kind: crash, nodes: [N2, N4]}
  until: 211192143

a role with No Auto Start is started by hand after a crash:
  nodes: [N3, N4]
  release: '2019'
  quorum: {model: NodeMajority}
  sites: {East: [N3], West: [N4]}
  site_aware: true
  properties: {}
  groups: {H: {preferred: [], resources: [Q], properties: {Priority: 0}}}
  resources: {Q: {group: H, checkpoints: [], depends: [], detects_hang: true}}
  registry: {N3: {software\app: {v: 0}}, N4: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 107227140, label: a2, kind: crash, nodes: [N3]}
    - {at: 136778143, label: a5, kind: online, resource: Q}
  until: 1361714150

a member misses a change of votes in a short split:
  nodes: [N1, N2, N3, N4]
  release: '2022'
  quorum: {model: NodeAndDiskMajority}
  sites: {East: [N1, N2, N3], West: [N4, witness]}
  site_aware: true
  properties: {}
  groups: {H: {preferred: [], resources: [Q], properties: {}}}
  resources: {Q: {group: H, checkpoints: [], depends: [], detects_hang: true}}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 84367138, label: a0, kind: move, group: H, node: N4}
    - {at: 90615139, label: a1, kind: partition, sides: [[N1, N2, N3], [N4, witness]], between: [East, West]}
    - {at: 95317140, label: a2, kind: heal}
    - {at: 137170142, label: a4, kind: crash, nodes: [N1]}
  until: 346193144

rivals queue in the order in which their owners stop on one side of a split:
  nodes: [N1, N3, N4, N5]
  release: '2016'
  quorum: {model: NodeMajority}
  sites: {East: [N1], West: [N3, N4, N5]}
  site_aware: true
  properties: {PreferredSite: East}
  groups:
    G: {preferred: [N4], resources: [R], properties: {AntiAffinityClassNames: [dc]}}
    I: {preferred: [N3], resources: [P], properties: {AntiAffinityClassNames: [sql, dc]}}
  resources:
    R: {group: G, checkpoints: [], depends: [], detects_hang: true}
    P: {group: I, checkpoints: [], depends: [], detects_hang: true}
  registry:
    N1: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
    N5: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 40154138, label: a0, kind: partition, sides: [[N5, N1], [N4, N3]]}
    - {at: 69823141, label: a3, kind: freeze, nodes: [N5]}
  until: 1069823142

rivals queue in the order in which their owners stop in two cut-off sites:
  nodes: [N1, N2, N3, N4]
  release: '2019'
  quorum: {model: NodeMajority}
  sites: {East: [N1], West: [N2, N3], North: [N4]}
  site_aware: true
  properties: {}
  groups:
    H: {preferred: [], resources: [Q], properties: {AntiAffinityClassNames: [sql, dc]}}
    J: {preferred: [N4], resources: [O], properties: {AntiAffinityClassNames: [sql, dc]}}
  resources:
    Q: {group: H, checkpoints: [], depends: [], detects_hang: true}
    O: {group: J, checkpoints: [], depends: [], detects_hang: true}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 60624138, label: a0, kind: partition, sides: [[N1], [N2, N3], [N4]], between: [East, West, North]}
    - {at: 170191144, label: a6, kind: crash, nodes: [N1, N2, N4]}
  until: 460222152

rivals of low priority queue in the order in which their owners stop:
  nodes: [N1, N2, N3, N4]
  release: 2012 R2
  quorum: {model: NodeMajority}
  sites: {East: [N1], West: [N2, N3], North: [N4]}
  site_aware: true
  properties: {}
  groups:
    G: {preferred: [], resources: [R], properties: {AntiAffinityClassNames: [sql], Priority: 1000}}
    J: {preferred: [N4], resources: [O], properties: {AntiAffinityClassNames: [sql], Priority: 1000}}
  resources:
    R: {group: G, checkpoints: [], depends: [], detects_hang: true}
    O: {group: J, checkpoints: [], depends: [], detects_hang: true}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 99862141, label: a3, kind: partition, sides: [[N1], [N2, N3], [N4]], between: [East, West, North]}
    - {at: 153310145, label: a7, kind: crash, nodes: [N2]}
  until: 371440149

# Not shrunk.
a role queues behind a rival of higher priority:
  nodes: [N1, N2, N3, N4]
  release: '2022'
  quorum: {model: NodeMajority}
  sites: {East: [N1], West: [N2, N3], North: [N4]}
  site_aware: true
  properties: {CrossSiteThreshold: 15}
  groups:
    G: {preferred: [N1], resources: [R], properties: {AntiAffinityClassNames: [sql, dc], PreferredSite: [North, West]}}
    H: {preferred: [N4, N1], resources: [Q], properties: {AntiAffinityClassNames: [sql], Priority: 1000}}
    I: {preferred: [N3, N2], resources: [P], properties: {PreferredSite: [West]}}
    J: {preferred: [], resources: [O], properties: {AntiAffinityClassNames: [dc], Priority: 1000}}
  resources:
    R: {group: G, checkpoints: [software\app], depends: [], detects_hang: true}
    Q: {group: H, checkpoints: [], depends: [], detects_hang: true}
    P: {group: I, checkpoints: [], depends: [], detects_hang: true}
    O: {group: J, checkpoints: [], depends: [], detects_hang: true}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 1363138, label: a0, kind: fail, resource: Q}
    - {at: 3282139, label: a1, kind: fail, resource: Q}
    - {at: 11670140, label: a2, kind: partition, sides: [[N1], [N2, N3], [N4]], between: [East, West, North]}
    - {at: 26788141, label: a3, kind: start-service, nodes: [N3, N2, N1, N4]}
    - {at: 87271142, label: a4, kind: boot, nodes: [N4, N1, N3, N2]}
    - {at: 87668143, label: a5, kind: app, resource: R, key: software\app, value: v, data: 4}
    - {at: 163219144, label: a6, kind: freeze, nodes: [N2]}
    - {at: 172282145, label: a7, kind: thaw, nodes: [N2]}
    - {at: 220146146, label: a8, kind: freeze, nodes: [N1]}
    - {at: 221176147, label: a9, kind: partition, sides: [[N3], [N2, N4, N1]]}
    - {at: 285991148, label: a10, kind: stop-service, nodes: [N3]}
    - {at: 322344149, label: a11, kind: force, nodes: [N3]}
    - {at: 324552150, label: a12, kind: heal}
    - {at: 345094151, label: a13, kind: boot, nodes: [N3, N2, N4, N1]}
  until: 1345094152

'a node that started with a failed founder tries next, during a split':
  nodes: [N1, N2, N3, N4]
  release: '2019'
  quorum: {model: CloudWitness}
  sites: {East: [N1], West: [N2, N3], North: [N4]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [], properties: {}}}
  resources: {}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 39706138, label: a0, kind: crash, nodes: [N3, N1, N4]}
    - {at: 66064140, label: a2, kind: force, nodes: [N2]}
    - {at: 156973143, label: a5, kind: boot, nodes: [N2, N3, N1, N4]}
    - {at: 167575144, label: a6, kind: partition, sides: [[N4, N1, N3], [N2]]}
    - {at: 170681145, label: a7, kind: start-service, nodes: [N4, N1, N3, N2]}
    - {at: 285335148, label: a10, kind: stop-service, nodes: [N4]}
    - {at: 338569149, label: a11, kind: stop-service, nodes: [N1, N2]}
    - {at: 362311150, label: a12, kind: start-service, nodes: [N1, N2]}
  until: 512311151

'a node that started with a failed founder tries next, after a site outage':
  nodes: [N1, N2, N3, N4]
  release: '2019'
  quorum: {model: NodeAndDiskMajority}
  sites: {East: [N1], West: [N2, N3, N4]}
  site_aware: true
  properties: {}
  groups:
    H: {preferred: [], resources: [Q], properties: {AntiAffinityClassNames: [sql]}}
    I: {preferred: [], resources: [P], properties: {AntiAffinityClassNames: [sql]}}
  resources:
    Q: {group: H, checkpoints: [], depends: [], detects_hang: true}
    P: {group: I, checkpoints: [], depends: [], detects_hang: true}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 49729138, label: a0, kind: crash, nodes: [N2, N3, N4], site: West}
    - {at: 114319139, label: a1, kind: boot, nodes: [N2, N3, N4], site: West}
    - {at: 185557140, label: a2, kind: witness-offline}
    - {at: 186624141, label: a3, kind: witness-online}
    - {at: 255890143, label: a5, kind: stop-service, nodes: [N4, N1]}
    - {at: 274980146, label: a8, kind: start-service, nodes: [N2, N4, N1, N3]}
  until: 424980147

a node is forced beside split members:
  nodes: [N1, N2, N3]
  release: '2019'
  quorum: {model: NodeMajority}
  sites: {East: [N1], West: [N2, N3]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [], properties: {}}}
  resources: {}
  registry: {N1: {software\app: {v: 0}}, N2: {software\app: {v: 0}}, N3: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 35658140, label: a2, kind: partition, sides: [[N1], [N2, N3]]}
    - {at: 87512142, label: a4, kind: force, nodes: [N1]}
    - {at: 88123144, label: a6, kind: partition, sides: [[N2], [N3, N1]]}
  until: 324042151

a frozen node is forced:
  nodes: [N2, N4]
  release: '2016'
  quorum: {model: NodeAndDiskMajority}
  sites: {East: [N2, witness], West: [N4]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [], properties: {}}}
  resources: {}
  registry: {N2: {software\app: {v: 0}}, N4: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 8881138, label: a0, kind: freeze, nodes: [N2]}
    - {at: 41898139, label: a1, kind: crash, nodes: [N4]}
    - {at: 43140140, label: a2, kind: stop-service, nodes: [N2]}
    - {at: 126968141, label: a3, kind: force, nodes: [N2]}
    - {at: 167971149, label: a11, kind: thaw, nodes: [N2]}
  until: 187971150

a founder is frozen:
  nodes: [N1, N3]
  release: '2022'
  quorum: {model: NodeMajority}
  sites: {East: [N1], West: [N3]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [R], properties: {}}}
  resources: {R: {group: G, checkpoints: [], depends: [], detects_hang: true}}
  registry: {N1: {software\app: {v: 0}}, N3: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 706138, label: a0, kind: crash, nodes: [N3], site: West}
    - {at: 140041142, label: a4, kind: start-service, nodes: [N1, N3]}
    - {at: 196426143, label: a5, kind: freeze, nodes: [N1]}
    - {at: 288291148, label: a10, kind: boot, nodes: [N3], site: West}
  until: 438291149

a start that cannot join is repeated:
  nodes: [N1, N2]
  release: '2022'
  quorum: {model: NodeAndDiskMajority}
  sites: {East: [N1], West: [N2]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [], properties: {}}}
  resources: {}
  registry: {N1: {software\app: {v: 0}}, N2: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 3540139, label: a1, kind: partition, sides: [[N2], [N1]]}
    - {at: 36136142, label: a4, kind: start-service, nodes: [N2, N1]}
    - {at: 119933143, label: a5, kind: crash, nodes: [N1]}
  until: 269933144

every node that could not join a forced node restarts later:
  nodes: [N1, N2, N3, N4, N6]
  release: '2022'
  quorum: {model: CloudWitness}
  sites: {East: [N1], West: [N2, N3, N4], North: [N6]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [], properties: {}}}
  resources: {}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
    N6: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 142348139, label: a1, kind: partition, sides: [[N1], [N6, N2, N3, N4]]}
    - {at: 163093140, label: a2, kind: force, nodes: [N1]}
    - {at: 173995141, label: a3, kind: heal}
    - {at: 192795143, label: a5, kind: start-service, nodes: [N4, N1, N2, N6, N3]}
    - {at: 194354144, label: a6, kind: stop-service, nodes: [N1]}
    - {at: 196375145, label: a7, kind: start-service, nodes: [N1]}
  until: 304749151

every node that could not join during a split restarts later:
  nodes: [N1, N2, N3, N4, N5, N6]
  release: '2016'
  quorum: {model: CloudWitness}
  sites: {East: [N1, N2, N3, N4], West: [N5], North: [N6]}
  site_aware: true
  properties: {}
  groups: {G: {preferred: [], resources: [R], properties: {}}}
  resources: {R: {group: G, checkpoints: [], depends: [], detects_hang: true}}
  registry:
    N1: {software\app: {v: 0}}
    N2: {software\app: {v: 0}}
    N3: {software\app: {v: 0}}
    N4: {software\app: {v: 0}}
    N5: {software\app: {v: 0}}
    N6: {software\app: {v: 0}}
  saves_at_offline: false
  acts:
    - {at: 1993138, label: a0, kind: partition, sides: [[N4, N5, N6], [N1, N2, N3]]}
    - {at: 25029140, label: a2, kind: start-service, nodes: [N4, N5, N1, N3, N2, N6]}
    - {at: 82954145, label: a7, kind: crash, nodes: [N1, N6]}
    - {at: 201934147, label: a9, kind: heal}
    - {at: 202300148, label: a10, kind: stop-service, nodes: [N3]}
    - {at: 211615149, label: a11, kind: freeze, nodes: [N2, N3]}
  until: 1223796151

a stop ends when its hung process dies:
  nodes: [N1, N4, N5]
  release: '2022'
  quorum: {model: CloudWitness}
  sites: {East: [N1], West: [N4], North: [N5]}
  site_aware: false
  properties: {}
  groups: {H: {preferred: [], resources: [Q], properties: {}}}
  resources: {Q: {group: H, checkpoints: [], depends: [], detects_hang: true}}
  registry: {N1: {software\app: {v: 0}}, N4: {software\app: {v: 0}}, N5: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 11478138, label: a0, kind: hang, resource: Q}
    - {at: 14869140, label: a2, kind: move, group: H, node: N4}
    - {at: 15179141, label: a3, kind: fail, resource: Q}
  until: 248436146

a failover waits while its owner is cut off:
  nodes: [N1, N2, N3, N4]
  release: '2022'
  quorum: {model: NodeMajority}
  sites: {East: [N1], West: [N2, N3], North: [N4]}
  site_aware: true
  properties: {PreferredSite: North, CrossSiteThreshold: 15}
  groups:
    G: {preferred: [N2], resources: [R], properties: {AntiAffinityClassNames: [sql], Priority: 1000}}
    H: {preferred: [N4], resources: [Q], properties: {AntiAffinityClassNames: [dc], Priority: 2000}}
  resources:
    R: {group: G, checkpoints: [software\app], depends: [], detects_hang: true}
    Q: {group: H, checkpoints: [], depends: [], detects_hang: true}
  registry: {N1: {software\app: {v: 0}}, N2: {software\app: {v: 0}}, N3: {software\app: {v: 0}}, N4: {software\app: {v: 0}}}
  saves_at_offline: false
  acts:
    - {at: 38802138, label: a0, kind: partition, sides: [[N1], [N2, N3], [N4]], between: [East, West, North]}
    - {at: 48665139, label: a1, kind: start-service, nodes: [N2, N3, N4, N1]}
    - {at: 72136140, label: a2, kind: fail, resource: Q}
    - {at: 97777141, label: a3, kind: fail, resource: Q}
    - {at: 98065142, label: a4, kind: fail, resource: Q}
    - {at: 99118143, label: a5, kind: partition, sides: [[N3, N4, N1], [N2]]}
    - {at: 116808144, label: a6, kind: heal}
  until: 266808145
