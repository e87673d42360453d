"""The part of a role's past that a merged state needs for `max_outage` and `max_outages`: its last outage.

That outage can still grow if it is in progress, or if it has ended in this very instant. The edges of the graph have
the figures of all others.

Invariant: a summary consists of upper bounds, so the largest of each stands for all merged runs.
"""

from collections.abc import Sequence

from failsim.explore.checker.outage_bounds import bound_last, limit_distance, list_lasting, max_distance
from failsim.explore.checker.symbolic_time import Instant
from failsim.explore.checker.zone import Zone


def summarize_last(edges: Sequence[Instant], timers: Sequence[Instant], now: Instant, zone: Zone) -> tuple[int, ...]:
    """If the role is down, return the outage's length at each timer.

    Otherwise return its length, and for each timer whether it can be due at the outage's end, and whether later.
    """
    edges = list_lasting(edges, zone)
    if len(edges) % 2:
        return tuple(bound_last((*edges, timer), zone) for timer in timers)
    if not edges or max_distance(now, edges[-1], zone) < 0:
        return 0, *(False, True) * len(timers)

    summary = [bound_last(edges, zone)]
    for timer in timers:
        summary += max_distance(timer, edges[-1], zone) >= 0, max_distance(edges[-1], timer, zone) > 0
    return tuple(summary)


def restore_last(
    edges: Sequence[Instant], summary: Sequence[int], timers: Sequence[Instant], zone: Zone
) -> tuple[Instant, ...]:
    """Return the edges of an outage that has this summary. The last of the given `edges` is a free variable."""
    edge = edges[-1]
    if len(edges) % 2:
        for timer, length in zip(timers, summary, strict=True):
            limit_distance(edge, timer, length, zone)
        return (edge,)

    for timer, can_coincide, can_be_later in zip(timers, summary[1::2], summary[2::2], strict=True):
        limit_distance(timer, edge, 0 if can_coincide else -1, zone)
        if not can_be_later:
            limit_distance(edge, timer, 0, zone)
    return (edge[0], -summary[0]), edge
