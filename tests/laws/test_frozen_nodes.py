"""For the other nodes, a node that freezes for good ends like one that crashes for good.

They cannot tell the two apart, so the same nodes and roles are up once every other fault has ended.
"""

import json
from collections import Counter
from random import Random

import pytest

from failsim.history.service_state import ObservedState
from tests import sizes
from tests.laws.random_scenarios import QUORUMS, Layout, crash, kill_service, lose_witness, partition
from tests.support.runs import run_once

DURATIONS = ("2min", "5min", "20min")
"""These are long, so that no race with a heartbeat decides the result."""


def draw_scenario(random):
    """The first step freezes a node, and the others begin at the same time."""
    nodes = [f"N{number + 1}" for number in range(random.randint(2, 5))]
    cluster = {"release": random.choice(("2008 R2", "2012 R2", "2022")), "nodes": nodes}
    cluster["quorum"] = dict(random.choice(QUORUMS[:-1]))
    layout = Layout(random, cluster)
    cluster["groups"] = {"Web": {"owner": layout.node(), "resources": {"App": {}}}}

    steps, count = [{"fault": "freeze", "node": layout.node()}], random.randint(2, 4)
    while len(steps) < count:
        step = random.choice((crash, kill_service, partition, lose_witness))(layout)
        if step and step.get("node") != steps[0]["node"]:
            steps.append(step | {"for": random.choice(DURATIONS)})
    return {"cluster": cluster, "steps": [{"at": "10013ms", **step} for step in steps], "until": "4h"}


def observe(scenario):
    run = run_once(scenario)
    others = ObservedState(run.history[0], run.history).nodes.items()
    up = [node for node, state in others if state == "Up" and node != scenario["steps"][0]["node"]]
    return up, run.availability.roles["Web"].online


def check_seed(seed):
    frozen = draw_scenario(Random(seed))
    first, *others = frozen["steps"]
    crashed = frozen | {"steps": [first | {"fault": "crash"}, *others]}
    assert observe(frozen) == observe(crashed), json.dumps(frozen)
    return Counter(compared=1)


@pytest.mark.sampled(one_in=6)
@pytest.mark.parametrize("seed", range(sizes.FROZEN_NODES))
def test_a_freeze_ends_like_a_crash(seed):
    check_seed(seed)
