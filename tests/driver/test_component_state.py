"""The state of a component follows from the faults in effect and the current configuration."""

from itertools import permutations

import pytest

import failsim
from failsim.api import as_scenario
from failsim.cluster.membership import HearNode
from failsim.cluster.profile import PERIODS, TIMERS
from failsim.driver.execution.scripting.initial_state import FORCED_QUORUM
from failsim.history import events
from failsim.simulated.run import start_run
from tests.driver.small_cluster import EDIT, KEY, build, errors, run, script, times
from tests.support.builder import do, fault
from tests.support.runs import run_once

SET_SHARE = r"Set-ClusterQuorum -FileShareWitness \\Other\w"
SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\Files\w"}
SITES = {"East": ["A"], "West": ["B", "C"]}
DISK = {"type": "Physical Disk"}
NETWORKS = {"Main": {"role": "mixed"}, "Backup": {"role": "internal"}}


def world_at(seconds, *steps, **settings):
    active = start_run(as_scenario(build(*steps, until=f"{seconds}s", **settings)))
    active.finish()
    return active.world


@pytest.mark.parametrize(
    ("other", "returns_at"),
    [
        (fault("unavailable", at="20s", for_="300s", storage="SAN", site="East"), 70),
        (fault("freeze", at="20s", for_="300s", site="East"), 320),
        (fault("crash", at="20s", for_="300s", site="West"), 70),
        (fault("thaw", at="20s", site="East"), 70),
        (fault("boot", "A", at="20s"), 70),
        (fault("stop-service", at="20s", for_="300s", site="East"), 70),
    ],
)
def test_storage_returns_with_its_site(other, returns_at):
    storage = {"SAN": {"holds": ["Web"], "sites": list(SITES), "replication": "synchronous"}}
    for seconds in (returns_at - 1, returns_at + 1):
        world = world_at(
            seconds, fault("crash", at="10s", for_="60s", site="East"), other, sites=SITES, web=DISK, storage=storage
        )
        assert ("East" in world.cluster.failed_sites) is (seconds < returns_at)


def test_a_waiting_repair_does_not_end_a_later_crash():
    steps = (
        fault("stop-service", "C", at="1s", for_="50s"),
        fault("crash", "C", at="2s", for_="1s"),
        fault("crash", "C", at="9s"),
    )
    assert not world_at(300, *steps).has_power("C")


def test_each_share_returns_when_its_own_fault_ends():
    steps = fault("share-offline", at="1s"), do(SET_SHARE, at="2s"), fault("share-offline", at="3s", for_="2s")
    assert world_at(4, *steps, quorum=SHARE).cluster.gone_shares == {"files", "other"}
    assert world_at(6, *steps, quorum=SHARE).cluster.gone_shares == {"files"}


def test_a_site_outage_ends_for_a_witness_that_was_replaced():
    steps = fault("crash", at="1s", for_="5s", site="Far"), do("Set-ClusterQuorum -NodeMajority", at="2s")
    assert not world_at(9, *steps, quorum=SHARE, sites=SITES | {"Far": ["witness"]}).cluster.share_gone


@pytest.mark.parametrize("array", ["Old", "New"])
def test_a_moved_witness_fails_only_with_its_new_array(array):
    steps = do("Set-ClusterQuorum -DiskWitness Web", at="1s"), fault("unavailable", at="2s", storage=array)
    storage = {"Old": {"holds": ["witness"]}, "New": {"holds": ["Web"]}}
    world = world_at(3, *steps, nodes=["A", "B"], web=DISK, storage=storage)
    assert world.cluster.reaches_witness("A") is (array == "Old")


@pytest.mark.parametrize("kind", ["Network Name", "Distributed Network Name"])
def test_a_share_stops_with_the_role_that_serves_it(kind):
    name = {"type": kind, "parameters": {"Name": "Files"}}
    assert not world_at(9, do("Stop-ClusterGroup H", at="1s"), web=name, quorum=SHARE).cluster.reaches_witness("A")


@pytest.mark.slow
@pytest.mark.parametrize("step", [SET_SHARE, script(SET_SHARE)])
@pytest.mark.parametrize("owner", ["A", "B", None])
def test_any_node_can_hold_a_witness_that_a_step_adds(step, owner):
    quorum = {"model": "NodeMajority"} | ({"witness_owner": owner} if owner else {})
    split, expect = fault("partition", at="60s", between=[["A"], ["B"]]), {"roles": {"H": {"max_failovers": 0}}}
    assert failsim.check(build(step, split, nodes=["A", "B"], quorum=quorum, expect=expect)).passed is (owner == "A")


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("crash_at", [20, 500])
def test_forced_quorum_needs_an_outage_that_is_earlier_in_time(crash_at):
    steps = (
        do(EDIT, at="5s"),
        do("Start-ClusterNode -ForceQuorum", at="120s", on="A"),
        fault("crash", ["B", "C"], at=f"{crash_at}s", for_="200s"),
    )
    for listed in permutations(steps):
        result = run(*listed, expect={"changes": "survive"})
        assert any(entry.why == FORCED_QUORUM[0] for entry in result.unresolved) is (crash_at > 120)


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("kind", ["quorum-slow", "network-delay"])
def test_a_search_accepts_a_range_of_delays(kind):
    step = fault(kind, at="5s", by={"between": ["0s", "2s"]})
    assert failsim.check(build(step, release=2003, expect={"quorum": "kept"}), at_most=5).passed is None


@pytest.mark.parametrize("timer", TIMERS)
def test_a_timer_of_zero_works_or_is_rejected(timer):
    steps = EDIT, fault("witness-offline", at="10s", for_="300s")
    for release in (2003, 2022):
        scenario = build(*steps, release=release, nodes=["A", "B"], timing={timer: "0s"})
        if timer in PERIODS:
            with pytest.raises(failsim.ScenarioError, match="cannot be 0"):
                run_once(scenario)
        else:
            assert times(run_once(scenario), events.Fault) == [10, 310]


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize(
    ("name", "settings"),
    [
        ("SameSubnetDelay", {}),
        ("CrossSubnetDelay", {"sites": SITES, "site_aware": False}),
        ("CrossSiteDelay", {"sites": SITES}),
    ],
)
@pytest.mark.parametrize(("delay", "noticed_at"), [(500, 20), (2000, 50)])
def test_a_step_changes_a_heartbeat_delay(name, settings, delay, noticed_at):
    result = run(do(f"(Get-Cluster).{name} = {delay}", at="2s"), fault("crash", "A", at="10.1s"), **settings)
    assert times(result, events.Regroup)[0] == noticed_at


def test_missed_heartbeats_still_count_after_the_delay_changes():
    result = run(fault("crash", "C", at="0.5s"), do("(Get-Cluster).SameSubnetDelay = 2000", at="10.5s"))
    assert times(result, events.Regroup)[0] == 30.5


@pytest.mark.parametrize(
    "setting",
    ["SameSubnetDelay = 2", "SameSubnetDelay = 2001", "CrossSubnetDelay = 4001", "CrossSubnetThreshold = 121"],
)
def test_a_delay_outside_its_documented_range_is_refused(setting):
    assert errors(run(f"(Get-Cluster).{setting}")) == ["INVALID_PARAMETER"]


@pytest.mark.parametrize("nodes", list(permutations("ABC")))
def test_no_heartbeat_is_scheduled_while_a_spare_network_stays_down(nodes):
    world = world_at(60, fault("unavailable", "B", at="5s", network="Backup"), nodes=list(nodes), networks=NETWORKS)
    assert [each.parked for each in world.clock.pending if isinstance(each.running.operation, HearNode)] == [True] * 3


@pytest.mark.parametrize(
    "restart",
    [
        [fault("crash", "A", at="10s"), fault("boot", "A", at="400s")],
        [do("Stop-Computer -Force", at="10s", on="A"), fault("boot", "A", at="400s")],
        [fault("reboot", "A", at="10s")],
    ],
)
def test_a_restart_ends_hangs_and_handles(restart):
    steps = fault("open-key", "A", at="1s", for_="2000s", key=KEY), fault("hang", at="1s", for_="2000s", resource="Web")
    world = world_at(900, *steps, *restart, do("Move-ClusterGroup H -Node A", at="800s"))
    assert not world.machines["A"].opened
    assert (world.cluster.owner("Web"), world.cluster.resources["Web"].hung) == ("A", False)


def test_a_service_stays_stopped_across_a_restart_until_its_fault_ends():
    result = run(fault("stop-service", "C", at="1s", for_="499s"), fault("reboot", "C", at="10s"))
    assert times(result, events.NodeState, node="C", state="Up") == [505]


def test_a_share_that_is_added_while_an_adapter_is_down_is_unreachable():
    world = world_at(9, fault("unavailable", "B", at="1s", network="Main"), do(SET_SHARE, at="2s"), networks=NETWORKS)
    assert not world.cluster.reaches_witness("B")
