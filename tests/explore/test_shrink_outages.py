"""Shrinking keeps a failed expectation of availability, the cause of the outage, and the release."""

import json
import random
from itertools import count

import pytest

import failsim
from tests import sizes
from tests.support.runs import run_once

EXPECTATIONS = (
    {"quorum": "kept"},
    {"roles": {"Orders": {"online": True}}},
    {"roles": {"Orders": {"max_downtime": "1s"}}},
    {"roles": {"Orders": {"max_failovers": 0}}},
)


def make_step(draw, nodes):
    node = draw.choice(nodes)
    acts = (
        {"fault": "crash", "node": node},
        {"fault": "crash", "node": draw.sample(nodes, 2)},
        {"fault": "stop-service", "node": node},
        {"fault": "partition", "between": [[node], [each for each in nodes if each != node]]},
        {"fault": "fail", "resource": "Intake"},
        {"do": "Stop-ClusterGroup Orders"},
        {"do": f"Move-ClusterGroup Orders -Node {node}"},
    )
    return {"at": f"{draw.randint(1, 90)}s", **draw.choice(acts)}


def make_failing_run(seed):
    draw = random.Random(seed)
    for attempt in count():
        nodes = list("ABCD"[: draw.randint(2, 4)])
        intake = draw.choice(({}, {}, {"possible_owners": ["A"]}))
        release = draw.choice(("2012 R2", 2016, 2022))
        cluster = {"release": release, "nodes": nodes, "groups": {"Orders": {"resources": {"Intake": intake}}}}
        steps = [make_step(draw, nodes) for _ in range(draw.randint(1, 3))]
        document = {"cluster": cluster, "steps": steps, "until": "4min", "expect": draw.choice(EXPECTATIONS)}
        run = run_once(failsim.loads(json.dumps(document)), seed=attempt)
        if run.failures and run.failures[0].startswith(("roles: ", "quorum: ")):
            return run
    raise AssertionError


def causes(run, failure):
    if failure.startswith("quorum: "):
        return {each.cause for each in run.availability.quorum_losses}
    outages = run.outages["Orders"]
    return {each.cause for each in (outages if run.availability.roles["Orders"].online else outages[-1:])}


@pytest.mark.parametrize("seed", range(sizes.SHRUNK_OUTAGES))
def test_a_random_failure_keeps_its_expectation_cause_and_release(seed):
    run = make_failing_run(seed)
    failure = run.failures[0]
    small = run_once(failsim.loads(failsim.shrink(run.replay).text))
    assert failure in small.failures
    assert causes(small, failure) == causes(run, failure)
    assert small.begin.release == run.begin.release


@pytest.mark.slow
def test_a_node_that_lacks_votes_is_not_removed():
    cluster = {"release": 2022, "nodes": ["A", "B", "C"], "groups": {"Orders": {"resources": {"Intake": {}}}}}
    steps = [{"at": "30s", "fault": "crash", "node": ["A", "B"]}]
    run = run_once(failsim.loads(json.dumps({"cluster": cluster, "steps": steps, "expect": EXPECTATIONS[1]})))
    small = failsim.shrink(run.replay).verdict
    assert len(small.begin.nodes) > 1
    assert "votes" in small.outages["Orders"][-1].reason
