"""A `Simulation` follows the rule, although its result can be taken at any moment."""

import pytest

import failsim
from tests.routes.rule_cases import SHOP, START, STOP, edit, shop

KEPT = {"quorum": "kept"}
LIMIT = {"roles": {"Shop": {"max_downtime": "35s"}}}


def simulate(*actions, cluster=SHOP, **options):
    """Each action is a node to crash, a time to wait, or a command."""
    sim = failsim.Simulation(cluster.load(), **options)
    for action in actions:
        if action in sim.nodes:
            sim.fault("crash", node=action)
        elif action[0].isdigit():
            sim.advance(action)
        else:
            sim.do(action)
    return sim


@pytest.mark.parametrize(
    ("actions", "expect", "passed"),
    [
        ((STOP, edit()["do"], START), KEPT, False),
        ((edit()["do"],), KEPT, True),  # it awaits its save
        (("A", "3s"), None, True),
        (("A", "B", "5min"), None, False),
        (("A", "5min"), LIMIT, True),
    ],
)
def test_a_loss_or_an_outage_fails_once_it_is_certain(actions, expect, passed):
    assert simulate(*actions).result(expect).passed is passed


def test_a_role_is_not_left_down_while_its_node_boots():
    sim = simulate("A", "B", "5min")
    sim.fault("boot", node="A")
    assert sim.result().passed is True


def test_a_limit_must_hold_with_slow_starts():
    sim = simulate("A", "5min", cluster=shop(timing=None))
    exported = sim.to_yaml(LIMIT)
    assert (sim.result(LIMIT).passed, failsim.run(failsim.loads(exported)).passed) == (None, None)
    assert failsim.run(failsim.loads(exported.replace("limits: objective\n", ""))).passed is True  # an older export


def test_an_unknown_choice_is_inconclusive():
    assert simulate("10s", choices={"no-such-choice/1": 1}).result().passed is None


def test_an_unclear_step_is_an_error():
    sim = simulate(cluster=shop(quorum="NodeMajority"))
    with pytest.raises(failsim.SimulationError, match="on which node"):
        sim.do("Restart-Computer -Force")
    with pytest.raises(failsim.SimulationError, match="cannot occur"):
        sim.fault("witness-offline")
