"""A result says where the simulation differs from what the file states, or from Windows."""

import pytest

import failsim
from failsim.history import events
from failsim.report.result_summary import summarize_run
from tests.support.runs import run_once

APP = "groups: {G: {resources: {R: {}}}}"
PARTITION = "{at: 10s, fault: partition, between: [[A], [B, C]], for: 25s}"
SET_REPLICA = "Set-DbaAgReplica -SqlInstance A -AvailabilityGroup Pay -Replica C"


def run(cluster, *steps):
    text = f"cluster: {{release: 2022, nodes: [A, B, C], {cluster}}}\nsteps: [{', '.join(steps)}]\nuntil: 3min"
    return run_once(failsim.loads(text))


def said(cluster, *steps):
    return "\n".join(summarize_run(run(cluster, *steps)).list_notes(verbose=True))


def group(version=2022, more=""):
    return f"sql_server: {{version: {version}, availability_group: Pay, automatic_failover: true, {more}}}"


def resource(parameters=""):
    return f"groups: {{G: {{resources: {{R: {{type: SQL Server Availability Group, parameters: {{{parameters}}}}}}}}}}}"


def script(text):
    return f"{{at: 10s, on: A, script: '{text}'}}"


def test_group_without_an_instance_is_named():
    assert "replicas of R are not simulated" in said(resource())
    assert not said(resource("InstanceName: PROD"))


def test_changed_session_timeout_is_not_analyzed():
    (entry,) = run(group(), script(f"{SET_REPLICA} -SessionTimeout 5")).unresolved
    assert "-SessionTimeout" in entry.why


@pytest.mark.parametrize(("version", "is_refused"), [(2014, True), (2016, False)])
def test_third_automatic_replica_needs_2016(version, is_refused):
    assert ("at most 2 automatic" in said(group(version))) == is_refused
    result = run(group(version, "replicas: {C: {failover: manual}}"), script(f"{SET_REPLICA} -FailoverMode Automatic"))
    assert any("at most 2 automatic" in entry.why for entry in result.unresolved) == is_refused


@pytest.mark.parametrize(("value", "is_replaced"), [("14999", True), ("soon", True), ("15000", False)])
def test_invalid_health_check_timeout_is_named(value, is_replaced):
    assert ("HealthCheckTimeout must" in said(resource(f"HealthCheckTimeout: {value}"))) == is_replaced
    result = run(resource(), script(f"Get-ClusterResource R | Set-ClusterParameter HealthCheckTimeout {value}"))
    assert bool(result.unresolved) == is_replaced


@pytest.mark.parametrize("kind", ["do", "script"])
@pytest.mark.parametrize(("crashed", "status"), [("A", 1), ("B", 0)])
def test_waiting_command_fails_with_its_node(kind, crashed, status):
    stop = f"{{at: 10s, on: A, {kind}: Stop-ClusterGroup G}}"
    result = run(APP, stop, f"{{at: 10100ms, fault: crash, node: {crashed}}}")
    assert [event.status for event in result.history if isinstance(event, events.Completed)] == [status]


def test_restart_that_is_left_to_a_step_is_stated():
    assert "A stays down until" in said(APP, PARTITION, "{at: 2min, on: A, do: Start-ClusterNode A}")
    assert "stays down" not in said(APP, PARTITION)


def test_disk_loss_is_worded_for_several_nodes():
    result = run(APP, "{at: 10s, fault: disk-loss, node: [A, B, C]}")
    assert "A, B and C had a disk failure" in str(result.availability.roles["G"].outages[0].reason)
