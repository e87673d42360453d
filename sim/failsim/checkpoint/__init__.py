"""The registry checkpoint engine and its store, independent of I/O, clocks and the simulator.

Each node has its own registry. To let a resource keep its settings in a failover, the cluster saves chosen keys to
shared storage, and restores them on the node that brings the resource online.

Read `engine` first, with `effects` beside it. `obligations` and `policy` vary its behavior. `store` keeps the saved
keys on the quorum disk, through the file effects in `files` and in the format of `image`. They share these terms:

Checkpoint: a registry key that the cluster saves and restores for a resource. It is *listed* while it is in the
            resource's list of checkpoints in the cluster database.
Image:      one saved copy of that key, with its values and subkeys (its *tree*).
Local key:  the key in one node's own registry.
Watch:      a request to be notified when the local key changes. It fires once, and must then be *re-armed*.
Operation:  a generator that does one job, such as a restore. It performs no I/O itself.
Effect:     a request that an operation yields, such as "read this key". The *driver* (`failsim.driver`) performs it,
            and sends the result back.
Fact N:     an entry in reports/evidence/facts.md, which gives its source.
"""
