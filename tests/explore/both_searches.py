"""Verify that the search by states and the search by histories give the same results.

    python -m tests.explore.both_searches 2000 [SEED]    # number of random scenarios, first seed

Scenarios with too many histories to enumerate are skipped.
"""

from __future__ import annotations

import json
import sys
from unittest.mock import patch

import failsim
from failsim.explore.check import check
from failsim.explore.checker import strategy
from failsim.explore.checker.search import DEFAULT_REDUCTIONS, HISTORIES
from failsim.scenario.model import Scenario
from tests.benchmarks.growth import answers
from tests.explore.attack import made

MOST = 400
"""So many schedules are enough."""

JOINED_AFTER = 1
"""So many ways are taken before it is found out what there is: as few as can be, so that this is compared too."""


def differing(of: Scenario, at_most: int = MOST) -> str | None:
    """What they say differently; None where they agree. Raises ValueError where the old search does not end."""
    old = check(of, at_most=at_most, reductions=HISTORIES)
    if not old.complete:
        raise ValueError(old.left[0])
    with patch.object(strategy, "MANY", JOINED_AFTER):
        new = check(of, at_most=at_most, reductions=DEFAULT_REDUCTIONS)
    if answers(old) == answers(new) and new.complete:
        return None
    return f"{answers(old)} by histories, and by states {answers(new)} {new.left}"


def main(many: int, first: int = 0) -> None:
    """Compare, and tell what differs."""
    compared = 0
    for seed in range(first, first + many):
        try:
            found = differing(failsim.loads(json.dumps(made(seed))))
        except ValueError:
            continue
        compared += 1
        if found is not None:
            print(f"{seed}: {found}", flush=True)
        if not compared % 100:
            print(f"{compared:,} compared, up to seed {seed}", flush=True)
    print(f"{compared:,} of {many:,} compared")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
