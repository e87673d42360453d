"""A link with a longer heartbeat delay can miss a node one such delay before its threshold (facts 75, 215)."""

import pytest

import failsim
from failsim.api import load_designs
from failsim.design.recovery import find_longest_recovery
from failsim.design.risks.margins import link_limit
from failsim.design.search import review
from tests.support.builder import fault, nodes

SITES = nodes("A", "B", release=2022, sites={"East": ["A"], "West": ["B"]}).resource("App", "Service")
SITES = SITES.cluster(quorum={"model": "CloudWitness", "witness": "account", "witness_owner": "B"})


def stall(cluster, milliseconds):
    freeze = fault("freeze", "A", at={"between": ["10s", "11s"]}, for_=f"{milliseconds}ms")
    return cluster.steps(freeze).expect(roles={"App": {"max_failovers": 0}}).load()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("properties", "margin"),
    [
        ({"CrossSiteDelay": 1000, "CrossSiteThreshold": 5}, 4000),
        ({"CrossSiteDelay": 2000, "CrossSiteThreshold": 5}, 8000),
        ({"CrossSubnetDelay": 4000, "CrossSubnetThreshold": 3}, 8000),
        ({"SameSubnetDelay": 500, "CrossSiteThreshold": 5}, 4000),
    ],
)
def test_a_stall_is_noticed_from_one_delay_before_the_threshold(properties, margin):
    cluster = SITES.cluster(properties=properties, site_aware="CrossSubnetDelay" not in properties)
    assert link_limit(cluster.load().cluster, "A", "B").time == margin * 1000
    assert [failsim.check(stall(cluster, margin + more), details=False).passed for more in (-1, 1)] == [True, False]


@pytest.mark.slow
def test_a_sweep_tries_the_early_heartbeat_and_its_token_repeats_it():
    scenario = stall(SITES.cluster(properties={"CrossSiteDelay": 2000, "CrossSiteThreshold": 5}), 8999)
    (share,) = failsim.sweep(scenario, seeds=8, jobs=1).failing.values()
    assert 0 < share.count < 8
    assert failsim.replay(share.replay, scenario).passed is False


def test_the_slowest_recovery_waits_for_the_last_heartbeat():
    cluster = SITES.cluster(properties={"CrossSiteDelay": 4000, "CrossSiteThreshold": 5}).load()
    (design,) = load_designs(cluster)
    recovery = find_longest_recovery(review(design, only=lambda tried: str(tried) == "node A"))
    assert recovery.phases["detection"] > 19
