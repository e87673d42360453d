"""Each margin is exact: the cluster ignores a stall just below it in every timing, and can react to one just above it.

A role makes the stated number of failovers. After the next failure, it stays down for the stated time.
"""

import re
from random import Random

import pytest

import failsim
from failsim.cluster.components.health import HEALTH_CHECK, has_health_check
from failsim.cluster.profile import longest
from failsim.design.risks.margins import FAILOVERS, find_margins, link_limit, list_instance_limits, node_limit
from failsim.history import events
from failsim.scenario.schema import RELEASES
from failsim.scenario.suite.subjects import list_resources, list_roles
from tests.design.random_designs import random_design
from tests.support.builder import Draft, fault, nodes, wait


def draw(seed):
    """A random cluster without a disabled service, which would also fail the attempt after the wait."""
    design = random_design(Random(seed))
    return Draft(design | {"registry": {"all": design["registry"]["all"]}}).having(scenario="Random")


THREE = nodes("A", "B", "C", release=2016)
APP = THREE.resource("App", "Service")
SITES = APP.cluster(sites={"East": ["A", "B"], "West": ["C"]})
GROUP = THREE.cluster(sql_server={"version": 2019, "availability_group": "Pay"})
MACHINE = THREE.resource("VM", "Machine", type="Virtual Machine")
CLUSTERS = {
    **{release: APP.cluster(release=release) for release in RELEASES},
    **{f"random-{seed}": draw(seed) for seed in (*range(1, 7), 34)},
    "slow-heartbeats": APP.cluster(properties={"SameSubnetDelay": 1500, "SameSubnetThreshold": 7}),
    "sites": SITES,
    "subnets": SITES.cluster(release="2012 R2", properties={"CrossSubnetDelay": 1500}).role("App", owner="C"),
    "lease": GROUP.cluster(release=2022),
    "level-1": GROUP.resource("Pay", "Pay", parameters={"LeaseTimeout": 100_000, "FailureConditionLevel": 1}),
    "instance": THREE.cluster(sql_server={"version": 2019, "network_name": "SQL"}),
    "machine": MACHINE,
    "no-failovers": APP.role("App", properties={"FailoverThreshold": 0}),
}


def outlasts(draft, role, stall, length, *after):
    """Whether, in every timing, the role is down only during the stall."""
    stalled = draft.steps(stall | {"at": {"between": ["10s", "11500ms"]}, "for": f"{length}us"}, *after)
    limits = {"max_downtime": f"{length}us", "max_failovers": 0}
    return failsim.check(stalled.expect(roles={role: limits}).load(), details=False).meets_expectations


def assert_exact(draft, role, stall, limit):
    plan = draft.load().cluster
    all_up = {"at": f"{limit.time + 12_000_000}us", "expect": {"nodes": dict.fromkeys(plan.nodes, "Up")}}
    assert outlasts(draft, role, stall, limit.time - 1, all_up) is True
    if limit.setting == HEALTH_CHECK:  # its earliest time is not the default
        assert outlasts(draft, role, stall, limit.time + 1) is False
        return
    before_beat = 10 * longest(plan.timing["heartbeat"]) - 1
    earliest = draft.having(choices={f"heartbeat-early/{node}/1": 1 for node in plan.nodes})
    for offset in (-1, 2):
        run = earliest.steps(stall | {"at": f"{before_beat}us", "for": f"{limit.time + offset}us"}).run()
        assert any(isinstance(each, events.NodeState | events.TimeoutExpired) for each in run.history) == (offset > 0)


@pytest.mark.sampled(one_in=4)
@pytest.mark.slow
@pytest.mark.parametrize("draft", CLUSTERS.values(), ids=CLUSTERS)
def test_the_stall_margins_are_exact(draft):
    plan = draft.load().cluster
    role = list_roles(plan)[-1]
    assert_exact(draft, role, fault("freeze", plan.first_owner(role)), node_limit(plan, role))
    for name in plan.groups[role].resources:
        if has_health_check(plan, name):
            assert_exact(draft, role, fault("hang", resource=name), list_instance_limits(plan, role)[0])


@pytest.mark.slow
@pytest.mark.parametrize("name", ["2003", "slow-heartbeats", "sites", "subnets"])
def test_the_link_margin_is_exact(name):
    limit = link_limit(CLUSTERS[name].load().cluster, "C", "A")
    assert_exact(CLUSTERS[name], "App", fault("partition", between=[["A", "B"], ["C"]]), limit)


@pytest.mark.slow
def test_a_virtual_machine_stays_if_its_node_rejoins_within_the_period():
    stall = (9 + 240) * 1_000_000 - longest(MACHINE.load().cluster.timing["service_start"])
    assert [outlasts(MACHINE, "VM", fault("freeze", "A"), stall + offset) for offset in (-1, 1)] == [True, False]


@pytest.mark.slow
@pytest.mark.parametrize("draft", CLUSTERS.values(), ids=CLUSTERS)
def test_one_failover_more_than_allowed_is_refused(draft):
    scenario = draft.load()
    for risk in (each for each in find_margins(scenario) if each.rule == FAILOVERS):
        role, allowed = risk.roles[-1], int(re.search(r"(\d+) failover", risk.text)[1])
        resource = next(
            each for each in list_resources(scenario.cluster, role) if "RestartAction" not in each.properties
        )
        only = resource.name in scenario.cluster.availability_groups or None
        failure = fault("fail", resource=resource.name, resource_only=only), wait("5min")
        no_restarts = f'cluster res "{resource.name}" /prop RestartThreshold=0'
        seen = draft.steps(no_restarts, *failure * (allowed + 1), wait("2h")).run().availability.roles[role]

        assert seen.failovers == allowed
        if stated := re.search(r"(\d+) (min|h) \(", risk.text):
            minutes = int(stated[1]) * (60 if stated[2] == "h" else 1)
            assert minutes <= seen.outages[-1].length / 60e6 < minutes + 3  # with the poll and the start
        else:
            assert not seen.online


@pytest.mark.parametrize(
    ("draft", "basis"),
    [
        (CLUSTERS["2003"], "6 missed heartbeats"),
        (CLUSTERS["lease"], "half of LeaseTimeout 20000"),
        (SITES.cluster(properties={"SameSubnetThreshold": 20}), "SameSubnetThreshold 20"),
    ],
)
def test_a_stall_margin_names_its_basis(draft, basis):
    assert f"({basis})" in next(find_margins(draft.load())).text


STALL = "can outlast a node stall under 9 s (SameSubnetThreshold 10)."
LIMIT = "can make 2 failovers in 6 h. A role that needs more stays down 1 h (FailoverThreshold, RetryPeriodOnFailure)."
TEXTS = {
    "equal-roles": (APP.resource("Web", "Site"), [f"App, Web {STALL}", f"App, Web {LIMIT}"]),
    "one-node": (APP.cluster(nodes=["A"]), []),
    "one-owner": (APP.resource("App", "Service", possible_owners=["A"]), [f"App {STALL}"]),
    "restarts-only": (APP.resource("App", "Service", properties={"RestartAction": 1}), [f"App {STALL}"]),
    "sites": (
        SITES,
        [
            f"App {STALL}",
            f"App {LIMIT}",
            "Nodes can outlast a link interruption under 19 s (CrossSiteThreshold 20) between sites.",
        ],
    ),
    "machine": (
        MACHINE,
        [
            f"VM {STALL}",
            "VM can wait 240 s for a lost node to rejoin, which delays failover (ResiliencyDefaultPeriod).",
            f"VM {LIMIT}",
        ],
    ),
}


@pytest.mark.parametrize(("draft", "expected"), TEXTS.values(), ids=TEXTS)
def test_each_margin_names_its_setting(draft, expected):
    assert [risk.text for risk in find_margins(draft.load())] == expected
