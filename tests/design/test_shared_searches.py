"""A review that takes answers from an earlier one has the same cells as one that searches everything."""

import pytest

from failsim.design.failures import Order
from failsim.design.search import review
from failsim.design.searches import PartSearch
from failsim.scenario.loading.sharing import sharing
from tests.design.small_designs import design

STAYS = {"properties": {"RestartAction": 1}}
SLOW = {"timing": {"resource_online": "40s"}}


def review_singles(web=(), mail=(), **cluster):
    groups = {
        "Shop": {"resources": {"Web": dict(web), "Cache": {"timing": {"resource_online": "3s"}}}},
        "Post": {"resources": {"Mail": dict(mail)}},
    }
    return review(design(groups=groups, **cluster), only=lambda each: each.order is Order.SINGLE).cells


@pytest.mark.parametrize(
    ("change", "repeated"),
    [
        pytest.param({}, set(), id="nothing"),
        pytest.param({"mail": SLOW}, {"Post"}, id="another-role"),
        pytest.param({"web": STAYS}, {"Shop"}, id="restart-action"),
        pytest.param({"quorum": "NodeMajority"}, {"Shop", "Post"}, id="quorum"),
    ],
)
def test_only_the_searches_that_a_change_can_affect_are_repeated(change, repeated, monkeypatch):
    alone, searched = review_singles(**change), []
    with sharing():
        review_singles()
        run = PartSearch.run
        monkeypatch.setattr(PartSearch, "run", lambda self, *rest: searched.append(self) or run(self, *rest))
        assert review_singles(**change) == alone
    assert {role for search in searched for role in search.work.scenario.cluster.groups} == repeated


def test_a_restart_action_matters_only_where_its_resource_fails(monkeypatch):
    searched = []
    with sharing():
        review_singles()
        run = PartSearch.run
        monkeypatch.setattr(PartSearch, "run", lambda self, *rest: searched.append(self) or run(self, *rest))
        review_singles(web=STAYS)
    failing = {getattr(step.act, "resource", "") for search in searched for step in search.work.scenario.steps}
    assert ("Web" in failing, "Cache" in failing) == (True, False)
