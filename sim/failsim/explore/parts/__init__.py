"""The argument for leaving roles out of a search. Other modules refer to its points by number.

A role's *part* is the role and those that can change where or whether it runs. Placement does not depend on load, so
they can do that only in these ways, which `influence` follows:

1. Quorum. A role holds or serves the witness, or its global updates take time.
2. Anti-affinity. A rival's node is avoided. Priority decides which of them is placed first.
3. Volumes. A role has the disk that another one names as its storage.
4. Keys. A role restores a key that overlaps one that another restores, or needs in order to start.
5. Copies. A role's writes to a pool or to synchronously replicated storage leave a copy behind for all roles on it.

A role outside the part can still be noticed, but only in these ways:

6. Drains. A drain or a graceful stop waits for it, and can fail because of it. With `queues_migrations`, a live
   migration also waits for it.
7. Joins. A node cannot join while a failed member that owns it is still in the view.
8. The end. A run ends only when it is idle, and a `may:` fault or a failback can occur until then.
9. The queue for checkpoint images. That is served in order, and a resource has one transfer in it at a time. So a
   transfer waits at most once for each other resource.
10. The lazy writer. Its restore starts a flush of the whole registry, so another write may be flushed sooner.
11. Side effects. Its saves change the database revision, which decides who may form a cluster. Its takeover from a
    frozen or split-off node affects that node, and can be a split brain.
12. Observation. A step, script, operator or expectation reads or changes its state, owner, keys or events.
13. Varied timings (`varied_times`). While it starts or stops, a script's commands can be late.

Invariant: if a search has a whole part, and excludes or bounds each of 6 to 13, it has every run of the whole cluster,
           without the other roles. That follows by induction over the run.
Never:     a proof that something occurs, if a delay was bounded. No real role may cause that delay.

The searches differ only in how they deal with 6 to 13:

`own`:              the scenario's text excludes them, apart from 9.
`checker.roles`:    each part is searched, and verifies the bounds that the others assume.
`checker.slicing`:  a script's text does not tell which roles it needs, so they are added when a run needs them.
`design.parts`:     a review has only faults. It adds 5 and 9 to the downtime.

`alike` tells which parts can share a search.
"""
