"""`check` decides `max_outage` and `max_outages` alike with and without reductions, and no run exceeds its bounds."""

import random

import pytest
from msgspec.structs import replace

from failsim.explore.check import check
from failsim.explore.checker.roles import search as by_roles
from failsim.explore.checker.search import ALL, DEFAULT_REDUCTIONS, Reduction
from failsim.history.expect import Expect, ExpectedRole
from failsim.judge.failures.failure_wording import Wanted
from tests import sizes
from tests.support.builder import fault, nodes, wait
from tests.support.patch_nights import CRASH, night, search
from tests.support.runs import check_expectations, run_once

SECOND = 1_000_000
LOOSE = {"max_outage": 9_000 * SECOND, "max_outages": 99}
MOVE = {"do": "Move-ClusterGroup Role"}
ROLE = nodes("A", "B", release=2022).role("Role", owner="A").resource("Role", "App")


def limit(scenario, **limits):
    return replace(scenario, expect=Expect(roles=dict.fromkeys(scenario.cluster.groups, ExpectedRole(**limits))))


@pytest.mark.parametrize(
    ("steps", "limits", "failure"),
    [
        ([MOVE, wait("1s"), MOVE], {"max_outage": "2s", "max_outages": 2}, None),
        ([MOVE, wait("1s"), MOVE], {"max_outages": 1}, "at most 1 outage, found 2"),
        ([MOVE, MOVE], {"max_outage": "4s", "max_outages": 1}, None),
        ([MOVE, MOVE], {"max_outage": "3s"}, "no outage longer than 3 s, found 4 s"),
        (["Stop-ClusterGroup Role"], {"max_outage": "9s"}, "no outage longer than 9 s, found it still down at the end"),
        ([fault("crash", "B"), fault("crash", "A")], {"max_outages": 0}, "at most 0 outages, found 1"),
    ],
    ids=["apart", "too many", "adjacent", "adjacent and too long", "stays down", "unended"],
)
def test_a_run_and_a_check_agree(steps, limits, failure):
    scenario = ROLE.steps(*steps).expect(roles={"Role": limits})
    for result in scenario.run(), check_expectations(scenario):
        assert result.passed is (failure is None)
        assert list(result.failures) == ([f"roles: Role: expected {failure}"] if failure else [])


def test_each_outage_must_meet_its_limit_with_slow_durations():
    def is_warned(scenario):
        return "unmeasured-duration" in [warning.code for warning in run_once(scenario).all_warnings]

    scenario = ROLE.steps(*[MOVE, wait("1min")] * 3).load()
    assert is_warned(limit(scenario, max_outage=5 * SECOND))
    assert is_warned(replace(scenario, limits=replace(scenario.limits, outage_objectives={"Role": 5 * SECOND})))
    assert is_warned(limit(scenario, max_downtime=100 * SECOND))
    assert not is_warned(limit(scenario, max_outage=100 * SECOND))


def make_scenario(seed):
    draw = random.Random(seed)
    pauses = [[], [wait("1s")], [wait("40s")], [{"wait": {"between": ["0s", "2s"]}}]]
    acts = [[MOVE], [MOVE], [{"do": "Stop-ClusterGroup Role"}, {"do": "Start-ClusterGroup Role"}]]
    faults = [{"fault": "fail", "resource": "App"}, CRASH, {"fault": "freeze", "node": "A", "for": "3s"}]
    return night(may=faults[seed % 3], steps=[*draw.choice(acts), *draw.choice(pauses), MOVE])


@pytest.mark.sampled(one_in=2)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(sizes.OUTAGE_LIMITS))
def test_reductions_keep_the_longest_outage_and_the_count(seed):
    scenario = make_scenario(seed)
    plain = frozenset() if seed % 3 == 0 else ALL - {Reduction.RECOVERED, Reduction.JOINED}  # others would take minutes
    figures = search(limit(scenario, **LOOSE), plain).figures
    longest, count = figures[Wanted.OUTAGE, "Role"], figures[Wanted.OUTAGES, "Role"]
    for each in range(10):
        role = run_once(scenario, seed=each).availability.roles["Role"]
        assert role.outage_count <= count
        assert role.longest_outage <= longest or not role.serves_clients

    for less in 0, 1:
        tight = limit(scenario, max_outage=longest - less, max_outages=count - less)
        full = search(tight, plain)
        for reductions in ALL, ALL - {Reduction.RECOVERED}:
            reduced = search(tight, reductions)
            assert (reduced.examples.keys(), reduced.reasons) == (full.examples.keys(), {})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seconds", "count", "passed"), [pytest.param(99, 9, True, marks=pytest.mark.long), (40, 9, False), (99, 1, False)]
)
def test_roles_that_are_searched_apart_keep_their_outages(monkeypatch, seconds, count, passed):
    monkeypatch.setattr(by_roles, "JOINT_BRANCHES", 0)
    draft = nodes("A", "B", "C", release=2022).having(may=[fault("crash", "B")])
    for name, start in ("Quick", "2s"), ("Slow", "30s"):
        draft = draft.role(name, owner="A").resource(name, f"{name}App", timing={"resource_online": start})
    scenario = draft.steps("Suspend-ClusterNode A -Drain -Wait", wait("1s")).load()
    scenario = limit(scenario, max_outage=seconds * SECOND, max_outages=count)
    apart, joint = (check(scenario, reductions=DEFAULT_REDUCTIONS - off) for off in (set(), {Reduction.ROLES}))
    assert (apart.passed, joint.passed, apart.hints.has_loose_bounds) == (passed, passed, True)
    assert {line.key for line in apart.failing} == {line.key for line in joint.failing}
    for name, bound in joint.availability.outage_bounds.items():
        assert bound <= apart.availability.outage_bounds[name]
        assert joint.availability.outage_count_bounds[name] <= apart.availability.outage_count_bounds[name]
