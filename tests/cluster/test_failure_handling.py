"""How failures are noticed, logged and recovered from (facts 203 and 207 to 212)."""

from __future__ import annotations

from itertools import permutations

import msgspec
import pytest

import failsim
from failsim.explore.runs.scenario_codec import pack_scenario, unpack_scenario
from failsim.history import events
from tests.support.runs import run_once

SECOND = 1_000_000
FAIL, HANG, KILL = "fault: fail, resource: App", "fault: hang, resource: App", "fault: stop-service, node: N1"


def load(*steps, resources="App: {}", cluster="release: 2022"):
    listed = ", ".join(f"{{{step}}}" for step in steps)
    groups = f"{{Role: {{resources: {{{resources}}}}}}}"
    return failsim.loads(
        f"scenario: x\ncluster: {{nodes: [N1, N2, N3], {cluster}, groups: {groups}}}\nsteps: [{listed}]\nuntil: 20min\n"
    )


def run(*steps, **settings):
    return run_once(load(*steps, **settings))


def times(result, state, resource="App"):
    changes = (each for each in result.history if isinstance(each, events.ResourceState))
    return [each.at / SECOND for each in changes if (each.resource, each.state) == (resource, state)]


def logged(result):
    return [each.event_id for each in result.history if isinstance(each, events.EventLog)]


def owners(result):
    return [each.owner for each in result.history if isinstance(each, events.GroupOwner)]


@pytest.mark.parametrize(
    ("resource", "failed"),
    [
        ("type: Generic Service", []),
        ("type: Generic Application", []),
        ("type: Generic Service, detects_hang: true", [60]),
        ("type: File Server", [60]),
        ("type: File Server, detects_hang: false", []),
    ],
)
def test_hang_is_detected_only_by_a_health_check_that_can(resource, failed):
    result = run(f"at: 21s, {HANG}", resources=f"App: {{{resource}}}")
    assert times(result, "Failed") == failed
    assert result.availability.roles["Role"].online is bool(failed)


@pytest.mark.parametrize(
    ("kind", "timing", "failed"),
    [("Application", "", 21.01), ("Application", "application_exit: 1min", 25), ("Service", "", 25)],
)
def test_exit_of_an_application_is_noticed_without_a_poll(kind, timing, failed):
    settings = {"resources": f"App: {{type: Generic {kind}}}", "cluster": f"release: 2022, timing: {{{timing}}}"}
    assert times(run(f"at: 21s, {FAIL}", **settings), "Failed") == [failed]


@pytest.mark.parametrize(
    ("cluster", "online"),
    [("release: 2016", 25.5), ("release: 2016, timing: {service_exit: 1min}", 31), ("release: 2012 R2", 26)],
)
def test_killed_service_is_noticed_without_heartbeats(cluster, online):
    assert times(run(f"at: 20.5s, {KILL}", cluster=cluster), "Online") == [online]


def test_killed_service_behind_a_partition_is_noticed_by_heartbeats():
    result = run("at: 20.2s, fault: partition, between: [[N1], [N2, N3]]", f"at: 20.5s, {KILL}")
    assert times(result, "Online") == [41]


@pytest.mark.parametrize(("release", "moves"), [("2019", ["N2"]), ("2022", [])])
def test_restart_period_is_ten_minutes_from_server_2022(release, moves):
    assert owners(run(f"at: 1min, {FAIL}", f"at: 13min, {FAIL}", cluster=f"release: {release}")) == moves


def test_events_of_current_releases():
    assert logged(run(f"at: 20s, {FAIL}", f"at: 50s, {FAIL}")) == [1069, 1069, 1205]
    assert logged(run("at: 20s, fault: crash, node: N1")) == [1135, 1135]
    cut = "at: 10s, fault: partition, between: [[N1], [N2]], network: Back, for: 1min"
    networks = "networks: {Front: {role: mixed}, Back: {role: internal}}"
    assert logged(run(cut, cluster=f"release: 2022, {networks}")) == []
    assert set(logged(run(cut, cluster=f"release: 2003, {networks}"))) == {1122, 1123}


def test_votes_can_be_changed_after_forced_quorum():
    result = run(
        "at: 10s, fault: crash, node: [N1, N2]",
        "at: 1min, on: N3, do: Start-ClusterNode -FixQuorum",
        *(f"on: N3, do: (Get-ClusterNode {node}).NodeWeight = {int(node == 'N3')}" for node in ("N3", "N1", "N2")),
        "at: 3min, fault: stop-service, node: N3, for: 10s",  # it now forms a cluster without force
        cluster="release: 2022, quorum: {without_vote: [N3]}",
    )
    assert result.availability.roles["Role"].online


def test_node_boots_after_a_shutdown():
    result = run("at: 10s, on: N2, do: Stop-Computer -Force", "at: 100s, fault: boot, node: N2")
    last = [each for each in result.history if isinstance(each, events.NodeState)][-1]
    assert (last.node, last.state, last.at) == ("N2", "Up", 165 * SECOND)


@pytest.mark.parametrize(
    "steps",
    [
        ["at: 10s, fault: crash, node: N1, for: 1min"],
        ["at: 10s, fault: crash, node: [N1, N2, N3]", "fault: boot, node: [N2, N3]", "fault: boot, node: N1"],
        [
            "at: 5s, do: Suspend-ClusterNode N1",
            "fault: crash, node: N1, for: 1min",
            "at: 5min, do: Resume-ClusterNode N1",
        ],
    ],
)
def test_role_returns_to_its_only_possible_owner(steps):
    result = run(*steps, resources="App: {possible_owners: [N1]}")
    assert owners(result) == ["N2", "N1"]
    assert result.availability.roles["Role"].online


@pytest.mark.parametrize("policy", ["RestartAction: 0", "RestartAction: 1, RestartThreshold: 0"])
def test_dependent_does_not_restart_a_dependency_that_failed_to_start(policy):
    base = f"Base: {{properties: {{{policy}, RetryPeriodOnFailure: 3600000}}}}"
    resources = f"{base}, Mid: {{depends_on: [Base]}}, App: {{depends_on: [Mid]}}"
    steps = "at: 10s, fault: crash, node: N1", "at: 20.5s, fault: fail, resource: Base"
    result = run(*steps, resources=resources, cluster="release: 2022, timing: {heartbeats_missed: 10}")
    assert (len(times(result, "OnlinePending", "Base")), times(result, "Online")) == (1, [])


def test_restart_of_one_dependency_leaves_another_failed():
    resources = "Base: {properties: {RestartAction: 0}}, Other: {}, App: {depends_on: [Base, Other]}"
    result = run(*(f"at: 11s, fault: fail, resource: {name}" for name in ("Base", "Other")), resources=resources)
    assert times(result, "Online", "Other")
    assert times(result, "OnlinePending", "Base") == []


@pytest.mark.parametrize("release", ["2008 R2", "2022"])
def test_resource_restarts_without_an_alternative_that_is_left_failed(release):
    resources = "Base: {properties: {RestartAction: 0}}, Other: {}, App: {depends_on: [[Base, Other]]}"
    steps = "at: 11s, fault: fail, resource: Base", f"at: 31s, {FAIL}"
    result = run(*steps, resources=resources, cluster=f"release: {release}")
    assert times(result, "Online")
    assert times(result, "OnlinePending", "Base") == []


@pytest.mark.parametrize(
    ("policy", "steps", "restarted"),
    [
        ("RestartDelay: 60000", ["at: 11s, fault: fail, resource: Other"], 76),
        # The failure of Base has expired when Other restarts, but its retry is not due yet.
        (
            "RestartAction: 1, RestartThreshold: 0, RestartPeriod: 60000, RetryPeriodOnFailure: 600000",
            ["at: 5min, fault: fail, resource: Other"],
            616.5,
        ),
    ],
)
def test_restart_of_one_dependency_does_not_hasten_another(policy, steps, restarted):
    resources = f"Base: {{properties: {{{policy}}}}}, Other: {{}}, App: {{depends_on: [Base, Other]}}"
    result = run("at: 11s, fault: fail, resource: Base", *steps, resources=resources)
    assert times(result, "OnlinePending", "Base") == [restarted]
    assert times(result, "Online") == [restarted + 2]


def test_dependency_that_a_dependent_has_started_is_restarted():
    steps = "at: 5s, do: Stop-ClusterResource Base", "at: 20s, do: Move-ClusterGroup Role N2"
    result = run(*steps, "at: 1min, fault: fail, resource: Base", resources="Base: {}, App: {depends_on: [Base]}")
    assert times(result, "Online") == [22, 64.5]


EITHER = "App: {depends_on: [[North, South]]}"


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("policy", ["", "RestartAction: 0", "RestartThreshold: 0"])
@pytest.mark.parametrize("seconds", [1, 10])
def test_failed_start_of_an_alternative_does_not_stop_the_dependent(policy, seconds):
    resources = f"North: {{properties: {{{policy}}}}}, South: {{timing: {{resource_online: {seconds}s}}}}, {EITHER}"
    steps = "at: 1s, fault: unavailable, resource: North, node: N2", "at: 20s, do: Move-ClusterGroup Role N2"
    result = run(*steps, resources=resources)
    assert (times(result, "Online"), times(result, "Offline"), owners(result)) == ([23 + seconds], [21], ["N2"])


def test_role_fails_over_if_every_alternative_fails_to_start():
    steps = [f"at: 1s, fault: unavailable, resource: {name}, node: N2" for name in ("North", "South")]
    result = run(*steps, "at: 20s, do: Move-ClusterGroup Role N2", resources=f"North: {{}}, South: {{}}, {EITHER}")
    assert (owners(result), result.availability.roles["Role"].online) == (["N2", "N3"], True)


def test_start_during_the_stop_of_a_dependency_waits_for_it():
    resources = "Base: {}, App: {depends_on: [Base]}, Slow: {depends_on: [Base], timing: {resource_offline: 20s}}"
    steps = "at: 10s, do: Stop-ClusterResource Base -Wait 0", "at: 15s, do: Start-ClusterResource App"
    result = run(*steps, resources=resources)
    assert (times(result, "Offline", "Base"), times(result, "Online")) == ([31], [33])


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("seconds", range(15, 26))
def test_move_ends_whenever_it_interrupts_a_recovery(seconds):
    resources = (
        "Disk: {}, North: {}, South: {}, App: {depends_on: [Name, Disk]}, Agent: {depends_on: [App]}, "
        "Name: {depends_on: [[North, South]], timing: {resource_online: 5s}}"
    )
    steps = [f"at: 11s, fault: fail, resource: {name}" for name in ("North", "South")]
    result = run(*steps, f"at: {seconds}s, do: Move-ClusterGroup Role N2", resources=resources)
    assert (owners(result), result.availability.roles["Role"].online) == (["N2"], True)


def test_dependent_of_a_resource_that_failed_to_stop_restarts_in_any_order():
    for resources in list_orders("Base: {}", "App: {depends_on: [Base]}", "Agent: {depends_on: [App]}"):
        result = run(f"at: 1s, {HANG}", "at: 11s, fault: fail, resource: Base", resources=resources)
        assert times(result, "Online", "Agent") == [199.5], resources


def test_every_resource_returns_in_every_timing_after_both_alternatives_fail():
    resources = "North: {}, South: {}, Name: {depends_on: [[North, South]]}, App: {depends_on: [Name]}, "
    steps = [f"at: 11s, fault: fail, resource: {name}" for name in ("North", "South")]
    scenario = load(*steps, resources=resources + "Agent: {depends_on: [App]}")
    for seed in range(12):
        assert {each["state"] for each in run_once(scenario, seed=seed).resources.values()} == {"Online"}, seed


@pytest.mark.parametrize("started", ["Base", "App"])
def test_dependents_return_if_a_command_comes_before_the_restart(started):
    resources = "Base: {properties: {RestartDelay: 60000}}, App: {depends_on: [Base]}, Agent: {depends_on: [App]}"
    steps = "at: 11s, fault: fail, resource: Base", f"at: 30s, do: Start-ClusterResource {started}"
    assert times(run(*steps, resources=resources), "Online", "Agent") == [{"Base": 79, "App": 78}[started]]


def test_retry_of_a_spare_alternative_does_not_undo_a_stop():
    resources = "North: {}, South: {}, App: {depends_on: [[North, South]]}, Agent: {depends_on: [App]}"
    steps = "at: 10s, fault: unavailable, resource: North, for: 1min", "at: 3min, do: Stop-ClusterResource App"
    result = run(*steps, resources=resources)
    assert (times(result, "Online", "North"), times(result, "Online")) == ([618], [])


def test_restart_of_a_spare_alternative_does_not_restart_a_failed_dependent():
    resources = "North: {}, South: {}, App: {depends_on: [[North, South]], properties: {RestartAction: 0}}"
    result = run(f"at: 1s, {FAIL}", "at: 61s, fault: fail, resource: North", resources=resources)
    assert (times(result, "Online", "North"), times(result, "Online")) == ([66.5], [])


def test_dependent_returns_if_both_alternatives_fail_during_its_start():
    resources = "North: {}, South: {}, App: {depends_on: [[North, South]], timing: {resource_online: 20s}}"
    steps = [f"at: 11s, fault: fail, resource: {name}" for name in ("North", "South")]
    scenario = load(f"at: 1s, {FAIL}", *steps, resources=resources)
    for seed in range(12):
        assert {each["state"] for each in run_once(scenario, seed=seed).resources.values()} == {"Online"}, seed


def list_orders(*resources):
    return [", ".join(order) for order in permutations(resources)]


@pytest.mark.parametrize("command", ["Start-ClusterGroup Role", "Start-ClusterResource App"])
def test_command_starts_the_only_valid_alternative_in_any_order(command):
    north = "North: {possible_owners: [N1], properties: {RestartAction: 0}}"
    for resources in list_orders(north, "South: {possible_owners: [N2], state: Offline}", EITHER):
        result = run("at: 11s, fault: fail, resource: North", f"at: 1min, do: {command}", resources=resources)
        assert times(result, "Online") == [62], resources


@pytest.mark.slow
def test_role_moves_without_a_stopped_alternative_in_any_order():
    steps = "at: 5s, do: Stop-ClusterResource South", "at: 20s, do: Move-ClusterGroup Role N2"
    for resources in list_orders("North: {}", "South: {}", EITHER):
        results = [run_once(load(*steps, resources=resources), seed=seed) for seed in range(6)]
        assert {result.resources["South"]["state"] for result in results} == {"Online", "Offline"}
        assert [times(result, "Online") for result in results] == [[24]] * 6, resources


@pytest.mark.parametrize(
    ("cluster", "is_noted"),
    [
        ("release: 2019", True),
        ("release: 2016", False),
        ("release: 2022, timing: {heartbeats_missed: 30}", False),
        ("release: 2022, properties: {SameSubnetThreshold: 10}", False),
    ],
)
def test_default_heartbeat_threshold_is_a_stated_assumption_from_2019(cluster, is_noted):
    result = run("at: 20s, fault: crash, node: N1", cluster=cluster)
    assert any("missed heartbeats" in note.text for note in result.scenario_notes) is is_noted
    assert result.passed


def test_timers_added_after_a_release_do_not_change_a_stored_scenario():
    scenario = msgspec.structs.replace(load(f"at: 20s, {KILL}"), text="")
    stored = pack_scenario(scenario)
    assert b"service_exit" not in stored
    assert unpack_scenario(stored).cluster.timing == scenario.cluster.timing


def test_heartbeat_note_names_the_threshold_between_sites():
    result = run("at: 20s, fault: crash, node: N1", cluster="release: 2022, sites: {East: [N1], West: [N2, N3]}")
    assert any("Between sites, 'CrossSiteThreshold'" in note.text for note in result.scenario_notes)
