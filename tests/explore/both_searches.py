"""Verify that the search by states and the search by histories give the same results.

With bystander groups, the default search is compared with the one that neither slices the cluster nor collapses runs
of writes. Scenarios that the slower search does not finish are skipped.
"""

from __future__ import annotations

import json
from collections import Counter
from unittest.mock import patch

import failsim
from failsim.explore.check import check
from failsim.explore.check_result import Check
from failsim.explore.checker import slicing_plan, strategy
from failsim.explore.checker.search import DEFAULT_REDUCTIONS, HISTORIES, Reduction
from failsim.explore.runs.rerun import replay_recipe
from failsim.explore.runs.token import decode_token
from failsim.scenario.model import Scenario
from tests.benchmarks.growth import answers
from tests.explore.attack import budget, made, scenario_seed

MOST = 400
"""The maximum number of schedules."""

JOINED_AFTER = 1
"""So many ways are taken before it is found out what there is: as few as can be, so that this is compared too."""


class TooLongError(ValueError):
    """The slower search did not finish."""


def differing(of: Scenario, at_most: int = MOST) -> str | None:
    """The difference between the searches, or None. Raises TooLongError if the old search does not end."""
    old = check(of, at_most=at_most, reductions=HISTORIES)
    if not old.complete:
        raise TooLongError(old.left[0])
    with patch.object(strategy, "MANY", JOINED_AFTER):
        new = check(of, at_most=at_most, reductions=DEFAULT_REDUCTIONS)
    if answers(old) == answers(new) and new.complete:
        return None
    return f"{answers(old)} by histories, and by states {answers(new)} {new.left}"


def _results(found: Check) -> dict[str, object]:
    """The fates, causes, anomalies and verdict of a check, without the lengths of its schedules."""
    named = {name: sorted(each) for name, each in answers(found).items() if name != "failing"}
    return {**named, "passed": found.passed, "unresolved": set(found.unresolved), "unfinished": found.unfinished}


def differing_unreduced(seed: int) -> str | None:
    """The effect of slicing and collapsing on the result. Raises TooLongError if the plain search is too long."""
    scenario = failsim.loads(json.dumps(made(seed)))
    old = check(scenario, reductions=DEFAULT_REDUCTIONS - {Reduction.SLICED, Reduction.WRITES}, progress=budget(seed))
    if old.unfinished:
        raise TooLongError(old.unfinished[0])
    with patch.object(slicing_plan, "FEWEST", 1):
        new = check(scenario)
    for writes in new.writes.values():
        for shown in writes.fates.values():
            if (departure := replay_recipe(decode_token(shown.replay), scenario).departure) is not None:
                return f"a token does not replay: {departure}"
    return None if _results(old) == _results(new) else f"{_results(old)} unreduced, and reduced {_results(new)}"


def check_seed(seed: int, *, bystanders: bool = False) -> Counter[str]:
    """Assert that both searches agree on a scenario."""
    seed = scenario_seed(seed, bystanders=bystanders)
    try:
        found = differing_unreduced(seed) if bystanders else differing(failsim.loads(json.dumps(made(seed))))
    except TooLongError, failsim.ScenarioError:
        return Counter(["skipped"])
    assert found is None, f"seed {seed}: {found}"
    return Counter(["compared"])
