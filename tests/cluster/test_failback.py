"""A role fails back only to a node that it prefers to its owner."""

import pytest

from tests.support.runs import run_once


@pytest.mark.parametrize(("owner", "returning", "expected"), [("A", "B", "A"), ("B", "A", "A"), ("B", "C", "B")])
def test_failback_follows_the_order_of_preferred_owners(owner, returning, expected):
    role = {"owner": owner, "preferred_owners": list("ABC"), "properties": {"AutoFailbackType": 1}}
    cluster = {"nodes": list("ABC"), "groups": {"Web": role | {"resources": {"Web": {}}}}}
    steps = [{"at": "10s", "fault": "crash", "node": returning, "for": "2min"}]
    assert run_once({"cluster": cluster, "steps": steps, "until": "20min"}).resources["Web"]["node"] == expected
