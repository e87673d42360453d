"""All planted engine and cluster bugs, grouped by component, for measuring search strategies.

Each source module describes its bugs and the checks that must catch them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager

import pytest

from tests.quality import (
    test_planted_database,
    test_planted_membership,
    test_planted_policies,
    test_planted_votes,
    test_sabotage,
)

Break = Callable[[pytest.MonkeyPatch], None]


def _plants(mistakes: Mapping[str, tuple[Break, object]]) -> dict[str, Break]:
    return {name: plant for name, (plant, _) in mistakes.items()}


PLANTED: dict[str, dict[str, Break]] = {
    "engine": _plants(test_sabotage.RULES),
    "policies": _plants(test_planted_policies.MISTAKES),
    "membership": _plants(test_planted_membership.MISTAKES),
    "votes": _plants(test_planted_votes.MISTAKES),
    "database": _plants(test_planted_database.MISTAKES),
}


@contextmanager
def planted(part: str, mistake: str) -> Iterator[None]:
    """While it lasts, the model has this mistake."""
    with pytest.MonkeyPatch.context() as patch:
        PLANTED[part][mistake](patch)
        yield
