"""A resumed path must meet the same forks as the path that it branched from. Otherwise, the search skips timings."""

import pytest

import failsim
from failsim.explore.checker.path import SymbolicPath
from failsim.explore.checker.search import StopSearch
from tests.library import UNSAFE


class Branch(int):
    """The index of a branch, with all branches of the fork that it was chosen for."""


@pytest.mark.long
def test_each_recorded_decision_is_used_at_its_own_fork(monkeypatch):
    decide, matches = SymbolicPath.decide, []

    def decide_and_compare(path, ways, possible=()):
        branches = [Branch(index) for index in possible or range(len(ways))]
        for branch in branches:
            branch.fork = ways
        is_replayed = path.follows and len(branches) > 1
        taken = decide(path, ways, branches)
        if is_replayed:
            matches.append(taken.fork == ways)
        if len(matches) >= 1000:
            raise StopSearch("enough forks")
        return int(taken)

    monkeypatch.setattr(SymbolicPath, "decide", decide_and_compare)
    text = (UNSAFE / "maintenance-window.yaml").read_text(encoding="utf-8")
    failsim.check(failsim.loads(text.replace("at_most: 1", "at_most: 3}\n  - {fault: fail, resource: Spooler")))
    assert len(matches) >= 1000
    assert all(matches)
