"""A suggestion lists what it makes better, worse and slower."""

from msgspec.structs import replace

import failsim
from failsim.design.results import Answer, Survives
from failsim.design.suggestions import Effects, suggest

CLUSTER = {
    "release": 2022,
    "nodes": ["A", "B"],
    "quorum": {"model": "NodeMajority"},
    "groups": {"App": {"resources": {"Web": {}}}},
}


def with_answers(survival, answers):
    """Return the review with other answers for the named failures."""
    cells = (
        replace(cell, roles={"App": answers.get(str(cell.combination), cell.roles["App"])}) for cell in survival.cells
    )
    return replace(survival, cells=tuple(cells))


def test_suggestion_lists_the_existing_failures_that_it_makes_worse():
    (found,) = failsim.survive({"cluster": CLUSTER})
    no, fast, slow = Answer(Survives.NO), Answer(Survives.YES, 1), Answer(Survives.YES, 2)
    before = with_answers(found, {"node A": no, "node B": fast, "resource Web": fast})
    after = with_answers(found, {"node A": fast, "node B": no, "resource Web": slow})
    (suggestion,) = suggest(before, lambda _: after)
    assert suggestion.single == Effects(better=["node A"], worse=["node B"], slower=["resource Web"])
    assert "worse for node B" in suggestion.describe()
    assert not suggestion.is_gain
