"""The `roles` reduction: a part has every run of its roles, and only problems of the whole cluster are reported."""

import json

import pytest
from msgspec.structs import replace

import failsim
from failsim.explore.check import check
from failsim.explore.checker.assumptions import find_other_roles
from failsim.explore.checker.roles import search
from failsim.explore.checker.roles.other_roles import NotSeparable
from failsim.explore.checker.roles.split import split_job
from failsim.explore.checker.roles.stand_in import find_stand_ins
from failsim.explore.checker.search import DEFAULT_REDUCTIONS, Reduction
from failsim.explore.checker.slicing import GroupsNeeded
from failsim.explore.checker.strategy import CheckJob

SECOND = 1_000_000
DRAIN = {"do": "Suspend-ClusterNode N1 -Drain -Wait"}
CRASH, BOOT = ({"fault": kind, "node": "N3"} for kind in ("crash", "boot"))


def role(name, owner, properties=None, **resource):
    resources = {f"{name}App": {"checkpoints": [rf"SOFTWARE\{name}"], **resource}}
    return {name: {"owner": owner, "properties": properties or {}, "resources": resources}}


SLOW = role("Slow", "N1", timing={"resource_online": "100s", "resource_offline": "20s"})
BOUND = role("Web", "N3", possible_owners=["N3"], checkpoints=[])  # it is down for as long as its node


def make_job(steps, groups=SLOW | BOUND, limit="1h", **more):
    quorum = {"model": "CloudWitness", "witness": "store", "witness_owner": "N2"}
    cluster = {"release": 2022, "nodes": ["N1", "N2", "N3", "N4"], "quorum": quorum, "groups": groups}
    expect = {"roles": {"Web": {"max_downtime": limit}}}
    return CheckJob(failsim.loads(json.dumps({"cluster": cluster, "steps": steps, "expect": expect, **more})))


def list_jobs(whole):
    return [part.make_job(whole) for part in split_job(whole)]


def downtime(job, choices):
    return job.run(choices).verdict().availability.roles["Web"].downtime


@pytest.fixture
def at_once(monkeypatch):
    monkeypatch.setattr(search, "JOINT_BRANCHES", 0)


DELAYS = {
    # The wait starts again when N1 is paused, and when N3 is removed.
    "drain": ([CRASH, DRAIN, BOOT], SLOW | BOUND, {f"other-roles/2/{count}": 100_100_000 for count in (1, 2, 3)}),
    "stop": (
        [CRASH, {"wait": "1min"}, {"do": "Stop-ClusterNode N1"}, BOOT],
        SLOW | BOUND,
        {"other-roles/N1/1": 20 * SECOND},
    ),
    "join": (
        [CRASH | {"for": "20s"}, {"wait": "80s"}, {"fault": "crash", "node": "N1"}],
        SLOW | BOUND,
        {"other-roles/join/1": 1},
    ),
    "queue": ([CRASH], role("Other", "N3") | role("Web", "N3"), {"checkpoint_restore/WebApp/00000001/1": 200_000}),
}


@pytest.mark.parametrize(("steps", "groups", "choices"), DELAYS.values(), ids=DELAYS)
def test_part_can_repeat_the_delay_that_another_role_causes(steps, groups, choices):
    whole = make_job(steps, groups)
    _, part = list_jobs(whole)
    assert downtime(part, {}) < downtime(part, choices) == downtime(whole, {})


def test_fault_can_occur_while_only_another_role_keeps_the_run_going():
    whole = make_job([{"do": "Suspend-ClusterNode N1 -Drain"}], may=[CRASH | {"for": "1min"}])
    late = {"may/1/1": 1, "may/1/at/1": 110 * SECOND}
    assert downtime(list_jobs(whole)[1], late) == downtime(whole, late) > 0


def test_part_verifies_how_long_its_role_is_busy():
    part, _ = list_jobs(make_job([DRAIN]))
    part.run({})
    hasty = replace(find_other_roles(part.assumptions), busy_time=120 * SECOND)
    with pytest.raises(NotSeparable):
        replace(part, assumptions=frozenset({hasty})).run({})


RIVAL = {"AntiAffinityClassNames": "pair"}


@pytest.mark.parametrize(
    ("steps", "parts"),
    [
        ([DRAIN], ["A B", "Slow", "Web"]),
        ([{"do": "Move-ClusterGroup A"}], ["A B Slow", "A B Web"]),
        ([{"fault": "fail", "resource": "SlowApp"}], ["A B Slow", "Slow Web"]),
        ([{"fault": "crash", "node": {"owner_of": "Slow"}}], ["A B Slow", "Slow Web"]),
        ([{"expect": {"roles": {"all": {"online": True}}}}], []),
        ([{"fault": "freeze", "node": "N1"}], ["A B", "Slow", "Web"]),
        ([{"fault": "partition", "node": "N2"}, DRAIN], ["A B", "Slow", "Web"]),
        ([{"do": "Restart-Computer -ComputerName N1 -Wait -Force", "on": "N2"}], ["A B", "Slow", "Web"]),
        ([{"do": r"reg add HKLM\SOFTWARE\Slow /v Port /d 1 /f"}], []),
    ],
)
def test_parts(steps, parts):
    whole = make_job(steps, role("A", "N1", RIVAL) | role("B", "N2", RIVAL) | SLOW | BOUND)
    assert [" ".join(job.scenario.cluster.groups) for job in split_job(whole)] == parts


ALIKE = (
    role("Web", "N1")
    | role("B", "N2", timing={"resource_online": "9s"})
    | role("C", "N3", timing={"resource_online": "30s"})
)


@pytest.mark.parametrize(
    ("name", "is_ordinary"),
    [("StartupParameters", True), ("HealthCheckTimeout", True), ("LeaseTimeout", False), ("VendorDelay", False)],
)
def test_a_property_that_the_stand_in_does_not_know_makes_a_role_special(name, is_ordinary):
    whole = make_job([CRASH], ALIKE | role("Other", "N4", parameters={name: 30_000}), expect={"quorum": "kept"})
    (stand_in,) = find_stand_ins(whole.scenario, split_job(whole))
    assert ("Other" in stand_in.roles) is is_ordinary


def test_a_stand_in_has_the_runs_of_the_ordinary_roles():
    groups = ALIKE | role("Bound", "N4", possible_owners=["N4"]) | role("Manual", "N4", {"Priority": 0})
    whole = make_job([CRASH], groups, expect={"quorum": "kept"})
    (stand_in,) = find_stand_ins(whole.scenario, split_job(whole))
    assert stand_in.roles == ("Web", "B", "C")
    as_c = {"first-owner/1": 2, "resource_online/WebApp/1": 30_100_000}
    assert downtime(stand_in.make_job(whole), as_c) == whole.run({}).verdict().availability.roles["C"].downtime


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.usefixtures("at_once")
def test_a_stand_in_gives_each_role_its_own_moves_and_times():
    groups = role("Web", "N1", timing={"resource_online": "9s"}) | role("B", "N1", timing={"resource_online": "30s"})
    groups["B"]["preferred_owners"] = ["N1", "N4"]  # so the second drain never moves it
    steps = [DRAIN, {"do": "Suspend-ClusterNode N2 -Drain -Wait"}]
    job = make_job(steps, groups, may=[CRASH], expect={"roles": {"all": {"max_downtime": "1h"}}})
    by_roles, joint = (check(job.scenario, reductions=DEFAULT_REDUCTIONS - off) for off in (set(), {Reduction.ROLES}))
    assert by_roles.hints.has_loose_bounds
    for name, bound in joint.availability.downtime_bounds.items():
        assert bound <= by_roles.availability.downtime_bounds[name] <= bound + SECOND


@pytest.mark.usefixtures("at_once")
def test_parts_end_the_joint_search():
    found = search.SearchByRoles(make_job([CRASH], role("Other", "N1") | role("Web", "N3")))
    found.explore(lambda: None)
    assert found.result().downtime_bounds == {"Web": 21_200_000}  # as if the other role were ahead in the queue


@pytest.mark.slow
@pytest.mark.usefixtures("at_once")
def test_only_the_slowest_of_alike_roles_fails():
    job = make_job([{"wait": "1s"}], ALIKE, may=[CRASH], expect={"roles": {"all": {"max_downtime": "30s"}}})
    checked = check(job.scenario)
    assert (checked.passed, checked.complete, list(checked.availability.downtime_bounds)) == (False, True, ["Web", "B"])
    assert failsim.replay(checked.counterexample, job.scenario).availability.roles["C"].downtime > 30 * SECOND


@pytest.mark.slow
@pytest.mark.usefixtures("at_once")
@pytest.mark.parametrize(("limit", "passed"), [("100s", False), ("200s", True), ("1h", True)])
def test_verdict_is_that_of_the_joint_search(limit, passed):
    """The real downtime is 187 s at most. The part exceeds 200 s, but no run confirms that."""
    scenario = make_job([CRASH, DRAIN, BOOT], limit=limit).scenario
    by_roles, joint = (check(scenario, reductions=DEFAULT_REDUCTIONS - off) for off in (set(), {Reduction.ROLES}))
    assert (by_roles.passed, joint.passed, by_roles.complete) == (passed, passed, True)
    for name, bound in joint.availability.downtime_bounds.items():
        assert bound <= by_roles.availability.downtime_bounds[name]


def run_script(*lines):
    return [{"on": "N2", "script": "\n".join(lines)}]


def test_script_that_deals_only_with_nodes_is_searched_by_role():
    whole = make_job([CRASH, *run_script("Suspend-ClusterNode N1 -Drain -Wait"), BOOT])
    _, part = list_jobs(whole)
    _, _, delays = DELAYS["drain"]
    assert downtime(part, {}) < downtime(part, delays) == downtime(whole, {})


NAMED = {"Named": {"owner": "N1", "resources": {"FILES": {"type": "Network Name"}}}}


@pytest.mark.parametrize(
    "line",
    [
        "Get-ClusterGroup",
        "try { Move-ClusterGroup Named -ErrorAction Stop } catch {}",
        "Suspend-ClusterNode N1 -Drain",
        "try { Restart-Computer -ComputerName FILES -Force -ErrorAction Stop } catch {}",
    ],
)
def test_script_that_can_tell_the_parts_apart_is_searched_as_a_whole(line):
    for part in list_jobs(make_job(run_script(line), NAMED | BOUND)):
        try:
            part.run({})
        except NotSeparable, GroupsNeeded:
            return
    pytest.fail(f"no part has noticed: {line}")


def test_part_waits_for_a_failback_that_can_begin_while_other_roles_are_busy():
    """A window that opens soon after the last step makes the role busy without a change of membership."""
    window = {"AutoFailbackType": 1, "FailbackWindowStart": 22, "FailbackWindowEnd": 23}
    returning = {"Back": {"preferred_owners": ["N4"], "properties": window, "resources": {"BackApp": {}}}}

    def run_part(starts_at):
        whole = make_job([{"fault": "crash", "node": "N4", "for": "1min"}, {"wait": "5min"}], returning | SLOW | BOUND)
        plan = replace(whole.scenario.cluster, starts_at=starts_at * 60 * SECOND)
        return list_jobs(replace(whole, scenario=replace(whole.scenario, cluster=plan)))[0].run({})

    run_part(9 * 60)
    with pytest.raises(NotSeparable):
        run_part(22 * 60 - 8)
