"""Detect a planted bug with a bundled scenario."""

from __future__ import annotations

from tests.library import scenario
from tests.support.runs import run_once


def scenario_fails(name: str) -> bool:
    """Return whether the scenario fails an expectation or violates an invariant."""
    try:
        return not run_once(scenario(name)).passed
    except AssertionError:
        return True
