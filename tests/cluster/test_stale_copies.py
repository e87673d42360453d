"""Replicas, storage copies and pool members that fall behind."""

import pytest

import failsim
from tests.support.runs import run_once

BASE = {"release": 2022, "nodes": ["A", "B"], "quorum": {"model": "CloudWitness", "witness": "contoso"}}
SQL = {"version": 2019, "availability_group": "Sales", "automatic_failover": True}
DISK = BASE | {"groups": {"Sales": {"owner": "A", "resources": {"Data": {"type": "Physical Disk"}}}}}
MIRROR = {"holds": ["Data"], "sites": ["East", "West"], "replication": "synchronous"}

# Each cluster, what disconnects the copy on B, and what fails with A.
KINDS = {
    "replica": (
        BASE | {"sql_server": SQL, "networks": {"Public": {"role": "mixed"}, "Private": {"role": "internal"}}},
        {"network": "Public", "node": "B"},
        {"node": "A"},
    ),
    "mirror": (
        DISK | {"sites": {"East": ["A"], "West": ["B"]}, "storage": {"SAN": MIRROR}},
        {"storage": "SAN", "site": "West"},
        {"site": "East"},
    ),
    "pool": (
        DISK | {"storage": {"SAN": {"holds": ["Data"], "pool": True}}},
        {"storage": "SAN", "node": "B"},
        {"node": "A"},
    ),
}
each_kind = pytest.mark.parametrize("kind", KINDS)


def scenario(kind, gaps, crash, catch_up=None, then=()):
    cluster, copy, source = KINDS[kind]
    steps = [{"at": f"{start}s", "fault": "unavailable", "for": f"{end - start}s", **copy} for start, end in gaps]
    return {
        "cluster": cluster | ({"timing": {"replica_synchronization": catch_up}} if catch_up else {}),
        "steps": [*steps, {"at": crash, "fault": "crash", **source}, *then],
        "until": "10min",
        "expect": {"roles": {"Sales": {"online": True}}},
    }


def codes(result):
    return [warning.code for warning in result.all_warnings]


@each_kind
@pytest.mark.parametrize(
    ("gaps", "crash", "catch_up", "takes_over", "warnings"),
    [
        pytest.param([(1, 9)], "20s", "2min", True, [], id="within the timeout"),
        pytest.param([(1, 60)], "59s", None, False, [], id="never reconnected"),
        pytest.param([(1, 60)], "170s", "2min", False, [], id="catching up"),
        pytest.param([(1, 60)], "181s", "2min", True, [], id="caught up"),
        pytest.param([(1, 60), (70, 170)], "181s", "2min", False, [], id="interrupted"),
        pytest.param([(1, 60)], "300s", None, True, ["resynchronizing"], id="recent"),
        pytest.param([(1, 60)], "361s", None, True, [], id="after five minutes"),
        pytest.param([(1, 60)], "61s", "0s", True, [], id="stated to be instant"),
    ],
)
def test_a_copy_takes_over_only_if_it_is_current(kind, gaps, crash, catch_up, takes_over, warnings):
    result = run_once(scenario(kind, gaps, crash, catch_up))
    assert (result.passed, codes(result)) == (takes_over, warnings)


def test_the_reason_names_the_copy():
    result = run_once(scenario("mirror", [(1, 60)], "59s"))
    assert "West missed writes" in result.availability.roles["Sales"].outages[0].reason


@pytest.mark.parametrize("catch_up", [None, "2min"])
@pytest.mark.parametrize(("at", "warnings"), [("70s", ["resynchronizing"]), ("7min", [])])
def test_a_move_to_a_copy_that_is_behind_gets_a_warning(catch_up, at, warnings):
    described = scenario("mirror", [(1, 60)], at, catch_up)
    described["steps"][-1] = {"at": at, "on": "A", "do": "Move-ClusterGroup Sales -Node B"}
    assert codes(run_once(described)) == warnings


def test_a_forced_storage_copy_can_lose_data():
    start = {"at": "5min", "on": "B", "do": "Start-ClusterGroup Sales"}
    result = run_once(scenario("mirror", [(1, 60)], "59s", then=[start]))
    assert (result.passed, codes(result)) == (True, ["possible-data-loss"])


@pytest.mark.quick(one_in=3)
@each_kind
def test_a_source_that_loses_quorum_commits_nothing_alone(kind):
    described = scenario(kind, [], "1s", "1h")
    described["cluster"]["timing"]["heartbeats_missed"] = 20
    described["steps"] = [{"at": "1s", "fault": "partition", "node": "A"}]
    assert failsim.check(described, jobs=1).passed


@pytest.mark.slow
@each_kind
def test_searches_warn_if_any_timing_needs_a_recent_copy(kind):
    described = scenario(kind, [(1, 60)], "450s")
    described["steps"][0]["at"] = {"between": ["1s", "160s"]}
    assert not codes(run_once(described))
    assert codes(failsim.check(described, jobs=1)) == ["resynchronizing"]
    assert codes(failsim.sweep(described, seeds=20, jobs=1)) == ["resynchronizing"]


def test_the_reason_names_a_primary_in_manual_mode():
    described = scenario("replica", [], "1s")
    described["cluster"]["sql_server"] = SQL | {"replicas": {"A": {"failover": "manual"}}}
    (outage,) = run_once(described).availability.roles["Sales"].outages
    assert "the primary replica, A, is in manual failover mode" in outage.reason


def run_steps(kind, *steps, **changed):
    described = scenario(kind, [], "1s", "10min") | {"steps": list(steps)}
    described["cluster"]["timing"]["heartbeats_missed"] = 40
    described["cluster"] |= changed
    return run_once(described).availability.roles["Sales"]


def test_a_source_that_crashes_after_its_timeout_has_committed_alone():
    split = {"at": "10s", "fault": "partition", "node": "B", "for": "36s"}
    assert not run_steps("replica", split, {"at": "45s", "fault": "crash", "node": "A"}).online


@pytest.mark.parametrize("source", [{"site": "East"}, {"node": "A"}])
def test_a_site_without_a_running_node_falls_behind(source):
    down = {"at": "10s", "fault": "crash", "node": "B", "for": "100s"}
    assert not run_steps("mirror", down, {"at": "5min", "fault": "crash", **source}).online


def test_a_pool_stops_while_its_only_current_member_is_frozen():
    gap = {"at": "1s", "fault": "unavailable", "storage": "SAN", "node": "B", "for": "1min"}
    move = {"at": "2min", "do": "Move-ClusterGroup Sales -Node B"}
    role = run_steps("pool", gap, move, {"at": "3min", "fault": "freeze", "node": "A", "for": "15s"})
    assert "B missed writes" in role.outages[-1].reason


def test_two_sites_that_wait_for_each_other_keep_a_current_copy():
    groups = DISK["groups"] | {"Logs": {"owner": "B", "resources": {"Log": {"type": "Physical Disk"}}}}
    storage = {"SAN": MIRROR | {"holds": ["Data", "Log"]}}
    split = {"at": "10s", "fault": "partition", "node": "B", "for": "15s"}
    assert not run_steps("mirror", split, groups=groups, storage=storage).outages
