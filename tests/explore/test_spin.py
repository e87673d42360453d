"""Models of the core protocol in other tools' languages agree with the check on which fates can be reached."""

from __future__ import annotations

import os

import pytest

import failsim
from tests.benchmarks.model_checkers import CRASH, WIDE, core, edit, minicheck, spin

pytestmark = pytest.mark.slow  # needs another program, or a package outside the extra `quick`


PROCEDURES = {
    "save_and_crash": [edit(0), CRASH],
    "offline_and_edit": [
        edit(0),
        "{at: 20s, do: cluster resource R /offline /wait}",
        "{at: 40s, do: cluster resource R /online /wait}",
    ],
}
"""By the Promela model that is the same procedure."""


@pytest.mark.long
@pytest.mark.parametrize("model", PROCEDURES)
def test_spin_reaches_the_fates_that_the_check_finds(model: str) -> None:
    found = spin(model, optimize=False)
    if found is None:
        assert "FAILSIM_CI" not in os.environ, "spin and gcc are needed; apt-get install spin gcc"
        pytest.skip("spin or gcc is not installed")
    checked = failsim.check(core(PROCEDURES[model], WIDE))
    assert checked.complete
    assert {(fate,) for fate in checked.writes["edit0"].fates} == found.fates


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("edits", [1, 3])
def test_minicheck_reaches_the_fates_that_spin_finds(edits: int) -> None:
    """Of several edits together. Without times: the check of a scenario reaches those that its latencies allow."""
    found, other = spin("save_and_crash", edits=edits, optimize=False), minicheck(edits)
    if found is None or other is None:
        pytest.skip("spin, gcc or minicheck is not installed")
    assert found.fates == other.fates
    assert len(found.fates) > 3**edits
