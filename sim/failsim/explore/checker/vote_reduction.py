"""Who has no vote, where chance decides that: whether a scenario may come to it, and whether it can still matter.

It does not matter while all members hear each other, and nothing is left that parts them: together they hold every
vote, whoever has which. Only where some of them go on without the others are votes counted.

Never:    a guess: what is not listed here as harmless may take a node from the others.
Checked:  `tests/explore/test_votes.py` explores the same with every lot drawn.
"""

from __future__ import annotations

from failsim.cluster.profile import Profile
from failsim.cluster.state import Cluster
from failsim.cluster.votes import Model
from failsim.commands.requests import OnGroup, OnNode, OnResource, Reconfigure, RegistryRequest
from failsim.driver.core.world import World
from failsim.scenario.model import App, Do, Fault, FaultKind, Scenario, Script, Step

HARMLESS = frozenset({FaultKind.FAIL, FaultKind.HANG, FaultKind.OPEN_KEY, FaultKind.CLOSE_KEY})
"""Faults that take no node from the others."""

ORDERLY = OnGroup | OnNode | OnResource | RegistryRequest
"""Commands after which the members have agreed anew before any of them goes."""


def votes_may_count(world: World, cluster: Cluster) -> bool:
    """Whether nodes may go on without others before the members agree anew. `cluster`: as it is from now on."""
    apart = cluster.cuts or cluster.delayed or cluster.losses
    if apart or any(node.frozen for node in cluster.nodes.values()):
        return True
    if not all(cluster.is_active(node) for node in cluster.view.members):
        return True
    return any(_may_part(step) for index, step in enumerate(world.steps) if index not in world.done)


def may_be_drawn(scenario: Scenario) -> bool:
    """Whether chance may decide in a run who has no vote: where there is no witness to make them odd, or it may go."""
    plan = scenario.cluster
    if plan.profile is Profile.NT4 or not plan.quorum.dynamic or plan.quorum.model is Model.DISK_ONLY:
        return False
    acts = (*(step.act for step in scenario.steps), *(may.act for may in scenario.may))
    return not plan.quorum.has_witness or any(map(_may_take_witness, acts))


def _may_take_witness(act: App | Do | Fault | Script) -> bool:
    match act:
        case Fault(kind=kind):
            return kind.startswith(("quorum-", "share-"))
        case Do(commands=commands) | App(commands=commands):
            return any(isinstance(each.request, Reconfigure) for each in commands)
    return True


def _may_part(step: Step) -> bool:
    match step.act:
        case Fault(kind=kind):
            return kind not in HARMLESS
        case Do(commands=commands) | App(commands=commands):
            return not all(isinstance(each.request, ORDERLY) for each in commands)
    return True
