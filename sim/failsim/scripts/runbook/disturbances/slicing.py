"""Find the groups whose failure or move cannot change a result, with one search for all of them.

In a volatile slice (`slicing`), every removed group is in an unknown state from the start, and one of them may delay
each transfer and start a flush at any time. That covers whatever a single failure or move of such a group does.
Each outcome of that search must then occur in an undisturbed run of the full cluster.

Invariant: disturbing a returned group gives no fate, cause, anomaly, failure or unresolved command that the undisturbed
           scenario lacks. In case of doubt, no group is returned.
"""

from collections.abc import Iterable
from itertools import count

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.explore.checker.assumptions import initial_assumptions
from failsim.explore.checker.refinement import RefinementLoop
from failsim.explore.checker.search import AT_MOST
from failsim.explore.checker.slicing import GroupsNeeded, describe_listings
from failsim.explore.checker.slicing_plan import Slice, plan_slice, plan_unknown_groups
from failsim.explore.checker.slicing_replay import confirm_outcomes
from failsim.explore.checker.strategy import CheckJob, PartialSearch, RunCache, explore
from failsim.explore.checker.tally import Tally
from failsim.explore.runs.alternatives import list_variants
from failsim.explore.runs.deadline import OutOfTimeError, require_time
from failsim.explore.runs.rerun import run_scenario
from failsim.scenario.model import Scenario

BRANCHES = 20_000
"""The search is given up after this many branches."""


def find_idle_groups(scenario: Scenario, policy: Policy | None, groups: Iterable[str]) -> frozenset[str]:
    """Return those of the groups that need not be disturbed, on any cluster that the scenario allows."""
    undisturbed = replace(scenario, may=())
    idle = frozenset(groups)
    if plan_slice(undisturbed, policy, idle, volatile=True) is None:
        return frozenset()
    result = run_scenario(undisturbed, policy=policy)
    try:
        for variant in list_variants(undisturbed, [result.verdict()]):
            idle &= _find_idle(variant.apply(undisturbed), policy, idle)
    except OutOfTimeError, MemoryError:
        return frozenset()
    return idle


def explain_listings(scenario: Scenario, policy: Policy | None) -> tuple[str, ...]:
    """Return advice for the first line that lists several groups in a way that requires disturbing each of them."""
    refinement = RefinementLoop(
        CheckJob(replace(scenario, may=()), policy), frozenset(scenario.cluster.groups), volatile=True
    )

    def attempt(work: CheckJob, sliced: Slice | None) -> tuple[str, ...]:
        advice = describe_listings(refinement.needed)
        if sliced is not None and not advice:
            work.run({})
        return advice

    return refinement.search(attempt)


def find_used_groups(scenario: Scenario, policy: Policy | None, candidates: Iterable[str]) -> frozenset[str]:
    """Return those of the groups whose state the default run reads or changes."""
    candidates = unused = frozenset(candidates)
    while unused:
        try:
            CheckJob(scenario, policy, assumptions=frozenset({plan_unknown_groups(scenario, unused)})).run({})
            break
        except GroupsNeeded as needed:
            unused -= needed.groups
    return candidates - unused


def _find_idle(scenario: Scenario, policy: Policy | None, groups: frozenset[str]) -> frozenset[str]:
    branches = count()

    def limit(done: int, left: int) -> None:
        require_time()
        if next(branches) > BRANCHES:
            raise OutOfTimeError

    def attempt(work: CheckJob, sliced: Slice | None) -> frozenset[str] | None:
        if sliced is None:
            return frozenset()
        volatile = explore(work, PartialSearch(Tally(), [()]), AT_MOST, limit)
        if volatile.open_branches or volatile.reasons:
            return None
        confirmed, complete = confirm_outcomes(work, sliced, RunCache(full), volatile.tally.found)
        return sliced.removed if complete and confirmed.accounts.includes(volatile.tally.accounts) else None

    full = CheckJob(scenario, policy, assumptions=initial_assumptions(scenario))
    return RefinementLoop(full, groups, volatile=True).search(attempt)
