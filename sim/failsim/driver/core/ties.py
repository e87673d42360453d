"""What comes due at one instant: which of it has an order, so that it is a choice what goes on first.

Operations that share nothing have none, neither by what they touch themselves nor by what they set off before time goes
on. A step that ends starts the next one, which may write; whoever changes the cluster may wake anybody, on any node.

Holds:   a choice that was stored means what it meant. What is tied only by what it sets off comes last among its
         options; where nothing else is tied, the choice has a name of its own.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from failsim.cluster.effects import Operation

if TYPE_CHECKING:
    from failsim.driver.core.world import World


def tied(world: World, due: Sequence[Operation]) -> tuple[list[int], str]:
    """The numbers of those that may go on next, the first of them always, and what the choice is called."""
    touched = [world.touches(each) for each in due]
    found = tied_with_first(touched)
    subject = f"order/{type(due[0]).__name__}/{due[0].subject}"
    if len(found) == len(due):
        return found, subject
    led_to = [_leads_to(world, each, own) for each, own in zip(due, touched, strict=True)]
    more = [each for each in tied_with_first(led_to) if each not in found]
    return [*found, *more], subject if len(found) > 1 else f"{subject}/sets off"


def _leads_to(world: World, operation: Operation, touched: frozenset[str]) -> frozenset[str]:
    """What may be touched at this instant once the operation goes on."""
    found: frozenset[str] = touched | operation.sets_off(world) if hasattr(operation, "sets_off") else touched
    return world.everything() if "cluster" in found else found


def tied_with_first(touched: Sequence[frozenset[str]]) -> list[int]:
    """Those that share something with the first, or with one that does: only among them is the order a choice."""
    tied, seen = [0], set(touched[0])
    grown = True
    while grown:
        more = [each for each in range(len(touched)) if each not in tied and not seen.isdisjoint(touched[each])]
        grown = bool(more)
        tied += more
        for each in more:
            seen |= touched[each]
    return sorted(tied)
