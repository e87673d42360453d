"""`fault: fail` on an availability group kills its stand-alone instance (facts 251, 252)."""

import pytest

import failsim
from failsim.explore.check import check
from failsim.history import events
from failsim.history.notes import INEFFECTIVE_FAULT
from tests.support.runs import run_once

KILL = "fault: fail, resource: Pay"


def load(*steps, automatic=True, groups=("Pay",), more="", until="9min"):
    servers = ", ".join(
        f"{{version: 2017, availability_group: {name}, automatic_failover: {automatic}}}" for name in groups
    )
    cluster = f"release: 2016, nodes: [A, B], quorum: {{model: CloudWitness, witness: store}}, sql_server: [{servers}]"
    listed = ", ".join(f"{{{step}}}" for step in steps)
    end = f"until: {until}" if until else ""
    return failsim.loads(f"cluster: {{{cluster}}}\nsteps: [{listed}]\n{end}\n{more}")


def run(*steps, **settings):
    return run_once(load(*steps, **settings)).availability.roles["Pay"]


def spans(role):
    return [(outage.start / 1e6, outage.end and outage.end / 1e6) for outage in role.outages]


def test_group_fails_over_as_measured():
    role = run(f"at: 10s, {KILL}")
    assert (role.online, role.failovers) == (True, 1)
    assert role.downtime / 1e6 == pytest.approx(7.6, abs=5)
    assert role.outages[0].reason.startswith("SQL Server was killed on A at 10 s")


@pytest.mark.parametrize("step", [f"{KILL}, resource_only: true", "do: Test-ClusterResourceFailure Pay"])
def test_resource_restarts_in_place_while_its_instance_runs(step):
    role = run(f"at: 10s, {step}")
    assert (role.online, role.failovers, len(role.outages)) == (True, 0, 1)


def test_group_without_automatic_failover_stays_down():
    assert spans(run(f"at: 10s, {KILL}", automatic=False, until="3h")) == [(10, None)]


@pytest.mark.parametrize(
    ("steps", "earliest"),
    [
        ([f"at: 10s, {KILL}, for: 1min"], 70),
        ([f"at: 10s, {KILL}, for: 1min", f"at: 20s, {KILL}, for: 2min"], 140),
        ([f"at: 10s, {KILL}", "at: 70s, on: A, do: net start MSSQLSERVER"], 70),
        ([f"at: 10s, {KILL}", "at: 70s, fault: crash, node: A, for: 1min"], 190),
    ],
)
def test_group_returns_with_its_instance(steps, earliest):
    ((_, end),) = spans(run(*steps, automatic=False))
    assert earliest < end < earliest + 10


def test_disabled_instance_does_not_start():
    disable = "at: 1s, on: A, do: sc config MSSQLSERVER start= disabled"
    assert not run(disable, f"at: 10s, {KILL}, for: 1min", automatic=False).online


@pytest.mark.parametrize("node", ["", ", node: B"])
@pytest.mark.parametrize(("lasts", "is_online"), [("", False), (", for: 1min", True)])
def test_killed_replica_is_no_failover_target_until_it_runs_again(node, lasts, is_online):
    primary = "A" if node else "B"
    role = run(f"at: 10s, {KILL}{node}{lasts}", f"at: 5min, fault: crash, node: {primary}")
    assert role.online == is_online
    assert len(role.outages) == (1 if node else 2)


def test_all_groups_of_the_instance_fail_over():
    roles = run_once(load(f"at: 10s, {KILL}", groups=("Pay", "Sales"))).availability.roles
    assert [roles[name].failovers for name in ("Pay", "Sales")] == [1, 1]


@pytest.mark.parametrize("group", ["Pay", "Sales"])
@pytest.mark.parametrize("node", ["", ", node: A"])
def test_an_instance_returns_with_the_last_kill_of_any_of_its_groups(group, node):
    steps = f"at: 10s, {KILL}{node}, for: 1min", f"at: 20s, fault: fail, resource: {group}{node}, for: 2min"
    ((_, end),) = spans(run(*steps, automatic=False, groups=("Pay", "Sales")))
    assert 140 < end < 150


def test_killing_a_stopped_instance_warns():
    result = run_once(load(f"at: 10s, {KILL}, node: B", f"at: 20s, {KILL}, node: B"))
    assert [note.key for note in result.scenario_notes if note.code == INEFFECTIVE_FAULT] == ["step 2"]


def test_failure_rates_restart_the_killed_instance():
    scenario = load(more=f"failure_rates: [{{{KILL}, mtbf: 2d, repair: 10min}}]", until="20d")
    result = run_once(scenario, seed=1)
    faults = [event for event in result.history if isinstance(event, events.Fault)]
    assert {fault.node for fault in faults} == {"A", "B"}
    assert [fault.node for fault in faults[::2]] == [fault.node for fault in faults[1::2]]
    assert result.availability.roles["Pay"].online


@pytest.mark.parametrize("key", ["node: A", "for: 1min"])
def test_only_a_killed_instance_has_a_node_and_a_duration(key):
    with pytest.raises(failsim.ScenarioError, match="remove"):
        load(f"at: 10s, {KILL}, resource_only: true, {key}")


@pytest.mark.slow
@pytest.mark.parametrize(("expected", "passes"), [("online: true", True), ("max_failovers: 0", False)])
def test_reductions_keep_the_other_groups_of_the_instance(expected, passes):
    more = f"expect: {{roles: {{Sales: {{{expected}}}}}}}"
    checked = check(load(f"at: 11s, {KILL}", groups=("Pay", "Sales", "Web"), more=more, until="1min"))
    assert checked.complete
    assert bool(checked.failing) != passes


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keys", "passes"),
    [("at_most: 1", True), ("at_most: 2", False), ("node: any, for: 20s", True)],
)
def test_optional_kills(keys, passes):
    more = f"may: [{{{KILL}, {keys}}}]\nexpect: {{roles: {{Pay: {{online: true}}}}}}"
    scenario = load("at: 30s, do: Get-ClusterGroup", more=more, until="")
    checked = check(scenario)
    assert checked.complete
    assert bool(checked.failing) != passes


@pytest.mark.parametrize(("start", "is_online"), [("auto", True), ("demand", False), ("disabled", False)])
def test_only_an_automatic_instance_starts_at_boot(start, is_online):
    steps = [f"at: 1s, on: B, do: sc config MSSQLSERVER start= {start}", "at: 10s, fault: reboot, node: B"]
    assert run(*steps, "at: 7min, fault: crash, node: A").online == is_online


@pytest.mark.quick(one_in=4)
@pytest.mark.parametrize("start", ["on: B, do: net start MSSQLSERVER", "fault: reboot, node: B"])
@pytest.mark.parametrize("lasts", ["", ", for: 10min", ", for: 2h"])
@pytest.mark.parametrize(
    ("stop", "is_online"), [(f"{KILL}, node: B, for: 1min", True), ("on: B, do: net stop MSSQLSERVER /y", False)]
)
def test_a_kill_has_no_effect_once_its_instance_has_started_again(start, lasts, stop, is_online):
    steps = [f"at: 10s, {KILL}, node: B{lasts}", f"at: 20s, {start}", f"at: 5min, {stop}"]
    assert run(*steps, "at: 30min, fault: crash, node: A", until="1h").online == is_online
