"""What a search takes for granted until a run shows otherwise; it is then begun anew, without that hope.

What a script will do cannot be read from its text. But up to the first step that belies a hope, nothing that the hope
leaves out has a part in any run: so a search that ends without such a step has shown that there is none.
"""

from __future__ import annotations

from enum import StrEnum

from failsim.driver.core.world import World
from failsim.explore.checker.failure_reduction import DEADLY, one_is_dead
from failsim.explore.runs.rerun import monitor_of
from failsim.scenario.model import Fault, Scenario


class Hope(StrEnum):
    """`alive`: no process dies or hangs while its resource is online, so that none has to be polled.

    `listed`: no key gets a checkpoint that it never had, so that it does not count how other resources were when it was
    written. That is what keeps groups out of each other's states.
    """

    ALIVE = "alive"
    LISTED = "listed"


class Belied(Exception):  # noqa: N818 - nothing is wrong
    """A run does what was hoped that none would."""

    def __init__(self, hope: Hope) -> None:
        super().__init__(hope)
        self.hope = hope


def hopes_for(scenario: Scenario) -> frozenset[Hope]:
    """Those that are worth a try."""
    acts = (*(step.act for step in scenario.steps), *(may.act for may in scenario.may))
    dies = any(isinstance(act, Fault) and act.kind in DEADLY for act in acts)
    return frozenset({Hope.LISTED} if dies else Hope)


def hold(hopes: frozenset[Hope], world: World) -> None:
    """Raise Belied unless they are still true of this world."""
    if monitor_of(world).lists_more and Hope.LISTED in hopes:
        raise Belied(Hope.LISTED)
    if not world.polled and one_is_dead(world):
        raise Belied(Hope.ALIVE)
