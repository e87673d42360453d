"""A failure names the settings behind it, and its next step is tested or absent."""

import pytest

import failsim
from failsim.report.availability.run import describe_availability
from tests.support.failing_runs import (
    APP,
    CRASH,
    FAIL,
    GLITCH,
    ONLINE,
    PLAIN,
    QUICK,
    SITES,
    SLOW,
    SQL,
    STAYS,
    scenario,
    summarize,
)
from tests.support.junit_text import junit
from tests.support.runs import run_once


@pytest.mark.parametrize(
    ("cluster", "steps", "expect", "setting", "value", "default"),
    [
        (f"{PLAIN}, properties: {{SameSubnetThreshold: %s}}", CRASH, QUICK, "SameSubnetThreshold", 120, 20),
        (f"{PLAIN}, timing: {{heartbeats_missed: %s}}", GLITCH, "events: []", "heartbeats_missed", 3, 20),
        (f"{SITES}, properties: {{CrossSiteThreshold: %s}}", CRASH, QUICK, "CrossSiteThreshold", 90, 20),
        (APP % "properties: {RestartDelay: %s}", FAIL, QUICK, "RestartDelay of Web", 60000, 500),
        (APP % "properties: {RestartAction: %s}", FAIL, ONLINE, "RestartAction of Web", 0, 2),
        (APP % "properties: {RestartThreshold: %s}", FAIL, STAYS, "RestartThreshold of Web", 0, 1),
        (
            APP % "type: Virtual Machine" + ", properties: {ResiliencyDefaultPeriod: %s}",
            CRASH,
            "roles: {App: {max_downtime: 5min}}",
            "ResiliencyDefaultPeriod",
            900,
            240,
        ),
    ],
)
def test_the_changed_setting_is_named_and_its_fix_works(cluster, steps, expect, setting, value, default):
    summary = summarize(cluster % value, steps, expect)
    shown = {60000: "1 min", 900: "15 min"}.get(value, value)  # the next step has the number to type
    assert f"{setting} is {shown}" in " ".join(summary.causes)
    assert summary.next_step.startswith(f"Next step: change {setting} from {value}")
    assert f"to its default ({default}" in summary.next_step
    assert run_once(scenario(cluster % default, steps, expect)).passed


@pytest.mark.parametrize(
    ("cluster", "steps", "expect", "cause"),
    [
        (SLOW, CRASH, "roles: {App: {max_downtime: 1s}}", "Detecting the crash takes 2 min:"),
        (SLOW, f"{CRASH}, {{expect: {{{ONLINE}}}, within: 5s}}", "", "SameSubnetThreshold is 120 (default: 20)"),
        (APP % "timing: {resource_online: 90s}", CRASH, QUICK, "of which Web needs 1 min 30 s"),
        (
            PLAIN.replace("App: {", "App: {preferred_owners: [A], "),
            "{fault: crash, node: A, for: 1min}",
            "roles: {App: {node: A}}",
            "AutoFailbackType is 0",
        ),
        (PLAIN, f"{CRASH}, {{at: 60s, fault: crash, node: B}}", "quorum: kept", "lost after A and B crashed"),
        (
            PLAIN,
            f"{{do: '(Get-Cluster).SameSubnetThreshold = 60'}}, {CRASH}",
            QUICK,
            "SameSubnetThreshold is 60 (default: 20)",
        ),
    ],
)
def test_a_cause_without_a_tested_fix_has_no_advice(cluster, steps, expect, cause):
    summary = summarize(cluster, steps, expect)
    assert cause in " ".join(summary.causes)
    assert not summary.next_step


def test_a_fix_never_leaves_a_role_down():
    """With the default threshold, there would be no second failover, but only because the role stays Failed."""
    cluster = "nodes: [A, B], groups: {App: {properties: {FailoverThreshold: 5}, resources: {Web: {}}}}"
    blocked = "fault: unavailable, resource: Web"
    steps = f"{{{blocked}, node: A, for: 1min}}, {{at: 5min, {blocked}, node: B}}"
    limit = "roles: {App: {max_failovers: 1}}"
    summary = summarize(cluster, steps, limit)
    assert (summary.passed, summary.next_step) == (False, "")
    assert run_once(scenario(cluster.replace("5", "1"), steps, limit)).passed


def test_a_pass_needs_no_advice():
    summary = summarize(SLOW, CRASH, ONLINE)
    assert (summary.causes, summary.next_step) == ((), "")


def test_searches_and_junit_give_the_cause_and_the_fix():
    failing = scenario(SLOW, CRASH, QUICK)
    searches = failsim.check(failing), failsim.sweep(failing, seeds=2, jobs=1)
    for text in (*(result._repr_html_() for result in searches), junit([run_once(failing)]).decode()):
        assert "SameSubnetThreshold is 120" in text
        assert "change SameSubnetThreshold from 120" in text


def test_a_role_is_quoted_as_written_and_is_not_found_where_it_does_not_run():
    failures = summarize(PLAIN, "{do: Stop-ClusterGroup App}", "roles: {App: {node: B, state: Online}}").failures
    assert set(map(str, failures)) == {
        "roles: App: expected on B, found it down, owned by A",
        "roles: App: expected Online, but for Disk found Offline",
    }


@pytest.mark.parametrize(
    ("step", "is_told"),
    [
        ("", False),
        (", {do: Stop-ClusterResource 'SQL Server Agent'}", True),
        (", {fault: fail, resource: SQL Server Agent}", True),
    ],
)
def test_an_ordinary_move_is_not_called_partly_online(step, is_told):
    found = run_once(scenario(SQL, "{do: Move-ClusterGroup App}" + step, "")).availability
    assert found.roles["App"].to_json()["partly_online"]["length"]
    assert ("partly online" in " ".join(describe_availability(found))) is is_told


def test_an_and_dependency_across_subnets_is_reported_at_the_dependency():
    addresses = ", ".join(f"IP {node}: {{type: IP Address, possible_owners: [{node}]}}" for node in "AB")
    cluster = f"nodes: [A, B], groups: {{App: {{resources: {{{addresses}, Name: {{depends_on: %s}}}}}}}}"
    with pytest.raises(failsim.ScenarioError, match="write an OR dependency") as error:
        scenario(cluster % "[IP A, IP B]", CRASH, "")
    assert run_once(scenario(cluster % str(error.value).rpartition("depends_on: ")[2], CRASH, ONLINE)).passed


@pytest.mark.parametrize(("lease", "is_advised"), [(20_000, True), (60_000, False), (90_000, False)])
def test_a_lower_heartbeat_threshold_is_not_advised_if_it_makes_the_lease_unsafe(lease, is_advised):
    replicas = "replicas: {A: {failover: automatic}, B: {failover: automatic}}"
    cluster = (
        "nodes: [A, B], properties: {SameSubnetThreshold: 40}, "
        f"sql_server: {{version: 2022, availability_group: App, {replicas}}}, "
        f"groups: {{App: {{resources: {{App: {{parameters: {{LeaseTimeout: {lease}}}}}}}}}}}"
    )
    next_step = summarize(cluster, CRASH, QUICK).next_step or ""
    assert ("change SameSubnetThreshold from 40" in next_step) == is_advised
