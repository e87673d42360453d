"""A core group that is listed only for its properties is not reported as down."""

import pytest

import failsim


@pytest.mark.parametrize(
    "explore", [failsim.check, lambda scenario: failsim.sweep(scenario, seeds=2)], ids=["check", "sweep"]
)
@pytest.mark.parametrize(
    ("core", "reported"),
    [({"properties": {"FailoverThreshold": 2}}, {"Web"}), ({"service": "C"}, {"Cluster Group", "Web"})],
    ids=["empty", "with a resource"],
)
def test_the_core_group_is_reported_only_with_resources(explore, core, reported):
    roles = {"Cluster Group": core, "Web": {"service": "W"}}
    scenario = {
        "cluster": {"release": 2016, "nodes": ["A", "B", "C"], "roles": roles},
        "steps": [{"fault": "crash", "node": "B"}],
        "expect": {"roles": {"Web": {"online": True}}},
    }
    result = explore(scenario)
    assert result.passed is True
    assert set(result.to_json()["availability"]["roles"]) == reported
