"""Decides which effect goes first when several are due at the same instant.

An operation's *footprint* is the set of names of what it may read or change when it resumes. Two operations are *tied*
if their footprints overlap, either directly or through what they trigger in the same instant: a finished step starts
the next one, and a change of the cluster can wake any operation. Only the order of tied operations is a choice.

Invariant: stored choices keep their meaning. So operations that are tied only through what they trigger come last among
           the options, and if nothing else is tied, the choice has a separate name.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from failsim.cluster.effects import Operation
from failsim.cluster.plan import ClusterPlan, per_plan
from failsim.driver.core.pending_effects import PendingEffect, StepStart, due_order

if TYPE_CHECKING:
    from failsim.driver.core.world import World


@per_plan
def list_footprints(plan: ClusterPlan) -> dict[str | None, frozenset[str]]:
    """Return the default footprint of an operation on each node, and under None that of one without a node."""
    shared = frozenset({"cluster", *(f"resource {name}" for name in plan.resources)})
    return {None: shared, **{node: shared | {f"registry {node}"} for node in plan.nodes}}


def pick_next(world: World) -> PendingEffect:
    """Pick the next due effect: the one that was scheduled first, unless a choice overrides that."""
    ready = sorted(world.clock.ready, key=due_order)
    if world.settings.is_recorded:
        ready = [pending for pending in ready if not isinstance(pending.effect, StepStart)] or ready[:1]
    tied, subject = find_ties(world, [pending.running.operation for pending in ready])
    options = ready if world.choices.is_interruptible(world) else [ready[index] for index in tied]
    return options[world.choices.first(subject, options, world) if len(options) > 1 else 0]


def find_ties(world: World, due: Sequence[Operation]) -> tuple[list[int], str]:
    """Return the indexes of the operations that may run next (always including 0), and the name of the choice."""
    name = f"order/{type(due[0]).__name__}/{due[0].subject}"
    if not any(hasattr(kind, "touches") for kind in set(map(type, due))):
        return list(range(len(due))), name  # each touches the whole cluster, as when many roles start together

    footprints = [each.touches(world) if hasattr(each, "touches") else world.everything_at(each.host) for each in due]
    direct = find_tied_with_first(footprints)
    if len(direct) == len(due):
        return direct, name

    extended = [
        _extend_footprint(world, operation, touched) for operation, touched in zip(due, footprints, strict=True)
    ]
    indirect = [index for index in find_tied_with_first(extended) if index not in direct]
    return direct + indirect, name if len(direct) > 1 else f"{name}/sets off"


def _extend_footprint(world: World, operation: Operation, touched: frozenset[str]) -> frozenset[str]:
    """Return everything that may be touched in this instant once the operation resumes."""
    if hasattr(operation, "indirect_footprint"):
        touched |= operation.indirect_footprint(world)
    return world.everything() if "cluster" in touched else touched


def find_tied_with_first(touched: Sequence[frozenset[str]]) -> list[int]:
    """Return the indexes of the footprints that overlap the first one, directly or transitively."""
    tied = {0}
    seen = set(touched[0])
    while more := [index for index in range(len(touched)) if index not in tied and not seen.isdisjoint(touched[index])]:
        tied.update(more)
        if len(tied) < len(touched):
            seen.update(*{touched[index] for index in more})
    return sorted(tied)
