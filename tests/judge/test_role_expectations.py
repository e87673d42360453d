"""A role's expected state and owner apply to the resources that it has when they are checked."""

import json
from itertools import product

import pytest

import failsim
from tests.support.runs import run_once

FIRST = {"App": ["Svc", "Old"], "Web": ["Site"]}
CHANGES = {
    "add": (["Add-ClusterResource New -Group App -ResourceType 'Generic Application'"], ["Svc", "Old", "New"]),
    "move in": (["Move-ClusterResource Site -Group App"], ["Svc", "Old", "Site"]),
    "move out": (["Move-ClusterResource Old -Group Web"], ["Svc"]),
    "remove": (["Stop-ClusterResource Old", "Remove-ClusterResource Old -Force"], ["Svc"]),
}
"""The commands, and the resources that App has after them."""


def passes(commands, expect, *, in_step=False):
    groups = {role: {"owner": "A", "resources": {name: {} for name in names}} for role, names in FIRST.items()}
    document = {"cluster": {"release": 2022, "nodes": ["A", "B"], "groups": groups}}
    document["steps"] = [{"do": command} for command in commands]
    if in_step:
        document["steps"].append({"expect": expect})
    else:
        document["expect"] = expect
    return run_once(failsim.loads(json.dumps(document))).passed


@pytest.mark.slow
@pytest.mark.parametrize("in_step", [False, True])
@pytest.mark.parametrize("change", CHANGES)
def test_a_role_is_as_expected_exactly_if_its_current_resources_are(change, in_step):
    commands, members = CHANGES[change]
    endings = [], ["Stop-ClusterResource Svc", "Stop-ClusterResource Old"][: len(members)], ["Move-ClusterGroup App B"]
    verdicts = set()
    for ending, wanted in product(endings, ({"state": "Online"}, {"state": "Offline"}, {"node": "B"})):
        by_resource = passes(commands + ending, {"resources": dict.fromkeys(members, wanted)}, in_step=in_step)
        assert passes(commands + ending, {"roles": {"App": wanted}}, in_step=in_step) is by_resource
        verdicts.add(by_resource)
    assert verdicts == {True, False}


@pytest.mark.slow
def test_a_role_that_has_lost_all_resources_is_not_online():
    assert passes(CHANGES["move in"][0], {"roles": {"Web": {"state": "Online"}}}) is False


@pytest.mark.slow
def test_a_removed_resource_still_fails_its_own_expectation():
    expect = {"roles": {"App": {"state": "Online"}}, "resources": {"Old": "Online"}}
    assert passes(CHANGES["remove"][0], expect) is False
