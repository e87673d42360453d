"""A loop gives the same result as its steps written out."""

import json
from random import Random

import pytest

import failsim
from tests.support.runs import run_once

NODES = ["A", "B", "C"]
STEPS = [
    '{"do": "Move-ClusterGroup <role> -Node <other-node>"}',
    '{"do": "Move-ClusterGroup <role> -Node <node>"}',
    '{"fault": "fail", "resource": "<resource>"}',
    '{"fault": "reboot", "node": "<first-owner>"}',
    '{"expect": {"roles": {"<role>": {"node": ["<node>", "<other-node>"]}}}, "within": "1min"}',
]


def generate_loop(random, lists):
    """Return loops over these lists, each within the one before it."""
    usable = [step for step in STEPS if "<node>" not in step or "other-node" not in lists[1:]]
    inner = [generate_loop(random, lists[1:])] if lists[1:] else []
    return {"for_each": lists[0], "steps": [json.loads(random.choice(usable)), *inner]}


def describe(role, owners):
    return {"role": role, "resource": f"{role}1", "first-owner": owners[role][0], "other-node": owners[role][1]}


def write_out(step, names, owners):
    if "for_each" not in step:
        text = json.dumps(step)
        for name, value in names.items():
            text = text.replace(f"<{name}>", value)
        return [json.loads(text)]
    items = {
        "role": [describe(role, owners) for role in owners],
        "other-node": [{"node": node} for node in owners[names["role"]][1:]],
        "resource": [{"resource": f"{names['role']}{number}"} for number in (1, 2)],
    }[step["for_each"]]
    return [each for item in items for inner in step["steps"] for each in write_out(inner, names | item, owners)]


def observe(scenario):
    result = run_once(scenario)
    return result.passed, result.failure_records, result.availability.to_json(), len(scenario.steps)


@pytest.mark.sampled(one_in=5)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
def test_a_loop_equals_its_expansion(tmp_path, seed):
    random = Random(seed)
    owners = {role: random.sample(NODES, random.randint(2, 3)) for role in ("Shop", "Mail")}
    groups = {
        role: {"preferred_owners": nodes, "resources": {f"{role}1": {"possible_owners": nodes}, f"{role}2": {}}}
        for role, nodes in owners.items()
    }
    shared = {"cluster": {"release": 2022, "nodes": NODES, "groups": groups}, "expect": {"quorum": "kept"}}
    loop = generate_loop(random, random.sample(["role", "other-node", "resource"], 3))
    (tmp_path / "loop.yaml").write_text(json.dumps(shared | {"for_each": "role", "steps": [loop]}), encoding="utf-8")

    for role, looped in zip(owners, failsim.variants(tmp_path / "loop.yaml"), strict=True):
        written = failsim.loads(json.dumps(shared | {"steps": write_out(loop, describe(role, owners), owners)}))
        assert observe(looped) == observe(written)
