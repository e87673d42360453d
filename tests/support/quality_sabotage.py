"""Builders and data that `tests/quality/test_sabotage.py` shares with other tests."""

from __future__ import annotations

import failsim
from tests.library import scenario


def red(name: str) -> bool:
    """Whether the scenario fails: by its expectations, or by an invariant of the world."""
    try:
        return not failsim.run(scenario(name)).passed
    except AssertionError:
        return True
