"""Hangs that end, and SQL Server's health check, lease and session timeout (fact 223)."""

from __future__ import annotations

import pytest

import failsim
from failsim.history import events
from failsim.report.next_step import suggest_next_step
from failsim.scenario.notes import list_notes
from tests.support.runs import check_expectations, run_once

ROLE = "SQL Server (MSSQLSERVER)"
HANG, HANG_GROUP, HANG_APP = (f"fault: hang, resource: {name}" for name in ("SQL Server", "Pay", "App"))
APP = "groups: {Role: {resources: {App: {detects_hang: true}}}}"


def instance(parameters=""):
    resources = f"{{SQL Server: {{parameters: {{{parameters}}}}}}}"
    return f"sql_server: {{version: 2022, network_name: V}}, groups: {{{ROLE}: {{resources: {resources}}}}}"


def group(parameters="", automatic=True):
    server = f"{{version: 2022, availability_group: Pay, automatic_failover: {automatic}}}"
    return f"sql_server: {server}, groups: {{Pay: {{resources: {{Pay: {{parameters: {{{parameters}}}}}}}}}}}"


def load(cluster, *steps, more=""):
    listed = ", ".join(f"{{{step}}}" for step in steps)
    quorum = "quorum: {model: CloudWitness, witness: store}, properties: {SameSubnetThreshold: 20}"
    return failsim.loads(
        f"cluster: {{release: 2022, nodes: [A, B], {quorum}, {cluster}}}\nsteps: [{listed}]\nuntil: 9min\n{more}"
    )


def run(cluster, *steps, more=""):
    return run_once(load(cluster, *steps, more=more))


def expiries(result):
    return [(event.setting, event.at / 1e6) for event in result.history if isinstance(event, events.TimeoutExpired)]


def role(result):
    (only,) = result.availability.roles.values()
    return only


def spans(result):
    return [(outage.start / 1e6, outage.end and outage.end / 1e6) for outage in role(result).outages]


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        (["at: 10s, for: 5s"], [(10, 15)]),
        (["at: 10s, for: 5s, node: A"], [(10, 15)]),
        (["at: 10s, for: 5s, node: B"], []),
        (["at: 10s, for: 5s, node: [A, B]"], [(10, 15)]),
        (["at: 10s, for: 5s, node: {owner_of: Role}"], [(10, 15)]),
        (["at: 10s, for: 5s", "at: 12s, for: 8s, node: A"], [(10, 20)]),
        (["at: 10s, for: 20s", "at: 12s, for: 1s"], [(10, 30)]),
    ],
)
def test_hang_lasts_as_stated(steps, expected):
    assert spans(run(APP, *(f"{step}, {HANG_APP}" for step in steps))) == expected


@pytest.mark.parametrize("lasts", ["", ", for: 30s"])
def test_hang_of_a_replaced_process_neither_ends_nor_prolongs_the_next(lasts):
    assert spans(run(APP, f"at: 50s, {HANG_APP}{lasts}", f"at: 70s, {HANG_APP}, for: 30s"))[1:] == [(70, 100)]


@pytest.mark.parametrize(("lasts", "earliest"), [("5s", 20), ("60s", 70), ("5min", 310)])
def test_start_hangs_while_the_fault_lasts_on_that_node(lasts, earliest):
    result = run(APP, f"at: 10s, {HANG_APP}, node: B, for: {lasts}", "at: 20s, do: Move-ClusterGroup Role -Node B")
    ((_, end),) = spans(result)
    assert earliest <= end < earliest + 5


@pytest.mark.parametrize(("lasts", "node", "kinds"), [("60s", "A", ["assumption"]), ("2s", "A", [])])
def test_run_says_that_an_assumption_decided(lasts, node, kinds):
    expect = f"expect: {{resources: {{Pay: {{state: Online, node: {node}}}}}}}"
    result = run(group(), f"at: 1min, {HANG_GROUP}, for: {lasts}", more=expect)
    assert result.passed
    assert [chance.kind for chance in result.chances] == kinds


@pytest.mark.parametrize(("fault", "is_noted"), [("fail", True), ("unavailable", True), ("hang", False)])
def test_database_health_is_noted(fault, is_noted):
    scenario = load(group(), f"at: 10s, fault: {fault}, resource: Pay")
    assert any("DB_FAILOVER" in note.text for note in run_once(scenario).scenario_notes) == is_noted


def test_end_of_a_hang_does_not_revive_a_dead_process():
    ((_, end),) = spans(run(APP, f"at: 11s, {HANG_APP}, for: 2s", "at: 12s, fault: fail, resource: App"))
    assert end > 15


def test_move_continues_when_the_hang_ends():
    result = run(APP, f"at: 10s, {HANG_APP}, for: 20s", "at: 12s, do: Move-ClusterGroup Role -Node B")
    assert 30 < spans(result)[0][1] < 35
    assert not any(isinstance(event, events.ResourceState) and event.state == "Failed" for event in result.history)


@pytest.mark.parametrize(
    ("parameters", "seconds"), [("", 30), ("HealthCheckTimeout: 300000", 300), ("HealthCheckTimeout: 1", 15)]
)
def test_instance_fails_after_its_health_check_timeout(parameters, seconds):
    result = run(instance(parameters), f"at: 55s, {HANG}")
    assert expiries(result) == [("HealthCheckTimeout", 55 + seconds)]
    assert f"(HealthCheckTimeout {seconds}000)" in role(result).outages[0].reason
    assert role(result).online


def test_short_hangs_do_not_add_up():
    result = run(instance(), f"at: 50s, {HANG}, for: 19s", f"at: 70s, {HANG}, for: 19s")
    assert spans(result) == [(50, 69), (70, 89)]


@pytest.mark.parametrize(
    ("level", "fault", "recovers"), [(0, "fail", False), (1, "fail", True), (1, "hang", False), (2, "hang", True)]
)
def test_level_decides_what_an_instance_reacts_to(level, fault, recovers):
    result = role(run(instance(f"FailureConditionLevel: {level}"), f"at: 10s, fault: {fault}, resource: SQL Server"))
    assert result.online == recovers
    assert (f"FailureConditionLevel {level}" in result.outages[0].reason) != recovers


@pytest.mark.parametrize(
    "command",
    [
        'do: Get-ClusterResource "SQL Server" | Set-ClusterParameter healthchecktimeout "90000"',
        'do: cluster res "SQL Server" /priv HealthCheckTimeout=90000',
        "shell: tsql, script: ALTER SERVER CONFIGURATION SET FAILOVER CLUSTER PROPERTY HealthCheckTimeout = 90000",
    ],
)
def test_step_sets_the_timeout(command):
    result = run(instance("HealthCheckTimeout: 15000"), f"at: 1s, {command}", f"at: 10s, {HANG}")
    assert expiries(result) == [("HealthCheckTimeout", 100)]


def test_instance_at_level_0_can_be_restarted_by_hand():
    steps = "at: 10s, do: Stop-Service MSSQLSERVER -Force", "at: 40s, do: Start-Service MSSQLSERVER"
    result = run(instance("FailureConditionLevel: 0"), *steps, more="expect: {anomalies: []}")
    assert result.passed
    assert role(result).online


@pytest.mark.parametrize(("node", "value", "at"), [("A", 60000, 70), ("B", 60000, 40), ("A", 5, 40)])
def test_only_the_primary_sets_a_valid_timeout_of_its_group(node, value, at):
    step = f"at: 1s, on: {node}, shell: tsql, script: ALTER AVAILABILITY GROUP Pay SET (HEALTH_CHECK_TIMEOUT = {value})"
    result = run(group(), step, f"at: 10s, {HANG_GROUP}", more="choices: {lease-renewed/Pay/1: 1}")
    assert expiries(result) == [("HealthCheckTimeout", at)]


@pytest.mark.parametrize(("lease", "warns"), [(30000, False), (60000, True)])
def test_lease_that_outlasts_the_heartbeats_is_reported(lease, warns):
    scenario = load(group(f"LeaseTimeout: {lease}"), f"at: 10s, {HANG_GROUP}")
    assert any("overlap" in note.text for note in list_notes(scenario.origin, scenario.cluster)) == warns


def test_new_level_applies_during_a_hang():
    step = 'at: 100s, do: cluster res "SQL Server" /priv FailureConditionLevel=3'
    assert role(run(instance("FailureConditionLevel: 0"), f"at: 10s, {HANG}", step)).online


@pytest.mark.parametrize("fault", [HANG_GROUP, "fault: freeze, node: A"])
def test_lease_expires_without_a_lost_node(fault):
    stall = f"at: 10s, {fault}, for: 14s"
    assert "(LeaseTimeout 20000)" in role(run(group(), stall)).outages[0].reason
    assert spans(run(group("LeaseTimeout: 30000"), stall)) == [(10, 24)]


@pytest.mark.parametrize(("level", "at"), [(1, 60), (3, 40)])
def test_health_check_notices_a_hang_that_spares_the_lease(level, at):
    cluster = group(f"FailureConditionLevel: {level}")
    result = run(cluster, f"at: 10s, {HANG_GROUP}", more="choices: {lease-renewed/Pay/1: 1}")
    assert expiries(result) == [("HealthCheckTimeout", at)]


def test_new_lease_is_certain_to_apply_only_after_a_restart():
    change, stall = "at: 1s, do: cluster res Pay /priv LeaseTimeout=40000", f"at: 30s, {HANG_GROUP}, for: 14s"
    assert expiries(run(group(), change, stall)) == [("LeaseTimeout", 40)]
    assert not expiries(run(group(), change, stall, more="choices: {new-lease/Pay/1: 1}"))
    assert not expiries(run(group(), change, "at: 5s, fault: fail, resource: Pay, resource_only: true", stall))


def test_role_returns_after_a_failed_move_that_waited_for_a_hung_start():
    scenario = load(
        APP,
        "at: 1s, fault: fail, resource: App",
        f"at: 6s, {HANG_APP}",
        "at: 20s, do: Move-ClusterGroup Role -Node B",
        "at: 30s, fault: crash, node: B",
    )
    assert all(role(run_once(scenario, seed=seed)).online for seed in range(8))


def test_restart_of_a_group_does_not_end_the_hang_of_its_instance():
    automatic = role(run(group(), f"at: 10s, {HANG_GROUP}"))
    assert (automatic.online, automatic.failovers) == (True, 1)
    assert not role(run(group(automatic=False), f"at: 10s, {HANG_GROUP}")).online
    assert spans(run(group(automatic=False), f"at: 10s, {HANG_GROUP}, for: 1min")) == [(10, 70)]


@pytest.mark.parametrize(("lasts", "failovers", "measured"), [("28s", 0, 28), ("6min", 1, 250)])
def test_start_waits_for_a_stalled_instance(lasts, failovers, measured):
    result = role(run(group(), f"at: 10s, {HANG_GROUP}, for: {lasts}"))
    assert result.failovers == failovers
    assert result.downtime / 1e6 == pytest.approx(measured, rel=0.25)


def test_start_may_fail_on_a_stalled_instance():
    result = run(group(), f"at: 10s, {HANG_GROUP}, for: 6min", more="choices: {start-fails/Pay/1: 1}")
    assert (spans(result), role(result).failovers) == ([(10, 27.5)], 1)


@pytest.mark.parametrize(
    ("cluster", "name", "steps"),
    [
        (group(), "Pay", [f"at: 10s, {HANG_GROUP}"]),
        (group(automatic=False), "Pay", [f"at: 10s, {HANG_GROUP}"]),
        (APP, "Role", [f"at: 10s, {HANG_APP}, node: B", "at: 20s, do: Move-ClusterGroup Role -Node B"]),
    ],
)
def test_no_advice_to_wait_longer_for_a_hung_start(cluster, name, steps):
    result = run(cluster, *steps, more=f"expect: {{roles: {{{name}: {{max_downtime: 1min}}}}}}")
    assert "hung, and timed out" in role(result).outages[0].reason
    advice = suggest_next_step(result)
    assert not advice
    assert "timed out after 180 s (PendingTimeout)" in " ".join(result.diagnosis.causes)


@pytest.mark.parametrize("repair", ["do: Restart-Service MSSQLSERVER -Force, on: B", "fault: crash, node: B, for: 1s"])
def test_hung_secondary_is_no_failover_target_until_it_restarts(repair):
    hang, crash = f"at: 10s, {HANG_GROUP}, node: B", "at: 5min, fault: crash, node: A"
    result = run(group(), hang, crash)
    assert spans(result) == [(300, None)]
    assert "B is not synchronized" in role(result).outages[0].reason
    assert role(run(group(), hang, f"at: 30s, {repair}", crash)).online


@pytest.mark.parametrize("fault", [HANG_GROUP, "fault: freeze"])
@pytest.mark.parametrize(("seconds", "expected"), [(9, []), (15, [False, True])])
def test_secondary_is_unsynchronized_after_the_session_timeout(fault, seconds, expected):
    history = run(group(), f"at: 10s, {fault}, node: B, for: {seconds}s").history
    assert [event.synchronized for event in history if isinstance(event, events.ReplicaState)] == expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cluster", "name", "stall"),
    [
        (instance(), ROLE, HANG),
        (group(), "Pay", f"{HANG_GROUP}, for: 40s"),
        (group(), "Pay", "fault: freeze, node: A, for: 14s"),
    ],
    ids=["instance", "group", "freeze"],
)
def test_check_finds_the_longest_outage_of_seeded_runs(cluster, name, stall):
    step = f"at: 12s, {stall}"
    scenario = load(cluster, step)
    longest = max(role(run_once(scenario, seed=seed)).downtime for seed in range(12)) // 1000
    for limit, passed in (longest - 1, False), (longest + 30_000, True):
        expect = f"expect: {{roles: {{{name}: {{max_downtime: {limit}ms}}}}}}"
        assert check_expectations(load(cluster, step, more=expect)).passed is passed


def test_check_counts_the_failures_of_a_start_that_always_hangs():
    cluster = "groups: {Role: {resources: {App: {properties: {PendingTimeout: 20000}}}}}"
    steps = f"at: 10s, {HANG_APP}, node: B", "at: 20s, do: Move-ClusterGroup Role -Node B"
    assert check_expectations(load(cluster, *steps, more="expect: {resources: {App: {state: Online, node: A}}}")).passed
