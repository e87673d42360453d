"""Bounds how long other roles can delay a part by occupying the queue for checkpoint images.

A *part* is a cluster with only some of the roles (`design.parts`). Its search leaves out the other roles, but their
checkpoints share the queue with its own. A *transfer* is one read or write of a checkpoint image in that queue.

Invariant: the queue is served in order, and a resource has one transfer in it at a time. So each transfer of the part
           waits at most once for each other resource, however often that restarts (point 9 of `explore.parts`).
           States with different numbers of transfers are not merged, so a complete search finds the largest number.
Assumed:   the wait is too short for a resource's failure count to expire, which would allow more restarts.
"""

from failsim.cluster.components.volumes import find_named_volumes
from failsim.cluster.plan import ClusterPlan
from failsim.design.failures import Combination, Kind
from failsim.design.parts import Part
from failsim.explore.parts.influence import count_checkpoints
from failsim.history import events

TRANSFERS = (events.Restored, events.RestoreFailed, events.SaveStarted, events.Quarantined)
"""The events that `sharing.monitor` counts, one for each transfer."""


def bound_wait(whole: ClusterPlan, part: Part, combination: Combination, transfers: int) -> int:
    """Return the most microseconds that the part can wait in a run with this many transfers.

    `whole` is the cluster with all roles, and `combination` has the failures of the run.
    """
    # The restart of a resource disturbs no other role, unless it is a volume that other roles use.
    is_alone = combination.kinds == (Kind.RESOURCE,) and combination.first.names[0] not in find_named_volumes(whole)
    if is_alone or not part.queue_time:
        return 0
    failures = len(combination.failures)
    # The number of checkpoints of each resource outside the part. `queue_time` is the time to transfer all of them.
    others = [len(keys) for name, keys in whole.checkpoints.items() if keys and name not in part.plan.resources]
    # A transfer that a failure interrupts is not counted, so allow for a whole takeover after each failure.
    transfers = max(transfers, failures * count_checkpoints(part.plan))
    # Either every other checkpoint goes first after each failure, or each transfer waits once for each other resource.
    return max(failures * part.queue_time, transfers * len(others) * part.queue_time // sum(others))
