"""Tie-breaking: find the operations due at the same instant whose order matters and is therefore a choice.

Operations are independent if they share nothing, either directly or through what they trigger in the same instant. A
finished step starts the next one, which may write; a change of the cluster can wake any operation on any node.

Holds:    stored choices keep their meaning. Operations tied only through what they trigger come last among the options.
          If nothing else is tied, the choice has a separate name.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from failsim.cluster.effects import Operation

if TYPE_CHECKING:
    from failsim.driver.core.world import World


def find_ties(world: World, due: Sequence[Operation]) -> tuple[list[int], str]:
    """Return the indexes of the operations that may run next (always including 0), and the name of the choice."""
    touched = [world.touches(each) for each in due]
    found = find_tied_with_first(touched)
    subject = f"order/{type(due[0]).__name__}/{due[0].subject}"
    if len(found) == len(due):
        return found, subject
    led_to = [_leads_to(world, each, own) for each, own in zip(due, touched, strict=True)]
    more = [each for each in find_tied_with_first(led_to) if each not in found]
    return [*found, *more], subject if len(found) > 1 else f"{subject}/sets off"


def _leads_to(world: World, operation: Operation, touched: frozenset[str]) -> frozenset[str]:
    """Return everything that may be touched in this instant once the operation resumes."""
    found: frozenset[str] = touched | operation.sets_off(world) if hasattr(operation, "sets_off") else touched
    return world.everything() if "cluster" in found else found


def find_tied_with_first(touched: Sequence[frozenset[str]]) -> list[int]:
    """Return the indexes of the footprints that overlap the first one, directly or transitively."""
    tied, seen = {0}, set(touched[0])
    while more := [each for each in range(len(touched)) if each not in tied and not seen.isdisjoint(touched[each])]:
        tied.update(more)
        if len(tied) < len(touched):
            seen.update(*{touched[each] for each in more})
    return sorted(tied)
