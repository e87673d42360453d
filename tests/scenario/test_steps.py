"""Waits, reboots, faults of any witness, and the warning about a fault that changes nothing."""

import pytest

import failsim
from failsim.cli import main
from failsim.history import events
from failsim.report.last_line import summarize_scenario
from failsim.scenario.loader import loads
from failsim.syntax.yaml_document import ScenarioError
from tests.support.runs import run_once

SHARE, DISK = r"NodeAndFileShareMajority, witness: '\\OLD\W'", "NodeAndDiskMajority"
TO_SHARE = r"{do: 'Set-ClusterQuorum -FileShareWitness \\FILES\W'}"


def load(text, model=SHARE):
    groups = "{Orders: {resources: {Pay: {checkpoints: ['SOFTWARE\\Pay']}}}}"
    cluster = f"{{release: 2022, nodes: [N1, N2], quorum: {{model: {model}}}, groups: {groups}}}"
    return loads(f"cluster: {cluster}\nregistry: {{all: {{'HKLM\\SOFTWARE\\Pay': {{Port: 80}}}}}}\n{text}")


def run(steps, model=SHARE):
    return run_once(load(f"steps: [{steps}]", model))


def faults(result):
    return [(event.at / 1e6, event.fault, event.node) for event in result.history if isinstance(event, events.Fault)]


def warnings(result):
    return [note.key for note in result.scenario_notes if note.text.startswith("Warning")]


def test_waits_add_up_and_a_final_wait_extends_the_run():
    result = run("{wait: 5s}, {wait: 2s}, {at: +1s, fault: power-off, on: N1}, {wait: 3h}")
    assert faults(result) == [(8, "crash", "N1")]
    assert result.history[-1].at / 1e6 == 8 + 3 * 3600 + 60


@pytest.mark.parametrize("fault", ["partition, node: N1", "isolate, on: n1", "partition, nodes: [N1, N2]"])
def test_a_partition_isolates_its_nodes(fault):
    assert load(f"steps: [{{fault: {fault}}}]").steps[0].act.between == (("N1",), ("N2",))


@pytest.mark.parametrize(
    ("expected", "failures"),
    [
        ("nodes: {N1: down, n2: Up}, roles: {Orders: {state: online, owner: N2}}", []),
        ("roles: {Orders: offline}", ["resources: Pay: expected Offline, found Online"]),
        ("roles: {Orders: {node: N1}}, resources: {Pay: Online}", ["resources: Pay: expected on N1, found on N2"]),
        ("roles: {Orders: {node: N2}}, resources: {Pay: Failed}", ["resources: Pay: expected Failed, found Online"]),
        ("nodes: {all: Up}", ["nodes: N1: expected Up, found Down"]),
        ("roles: {Orders: {node: N1}}", ["resources: Pay: expected on N1, found on N2"]),
        ("roles: {Orders: {state: Offline}}", ["resources: Pay: expected Offline, found Online"]),
    ],
)
def test_final_states_of_nodes_and_roles(expected, failures):
    result = run_once(load(f"steps: [{{fault: crash, node: N1}}]\nexpect: {{{expected}}}"))
    assert list(map(str, result.failed)) == failures


@pytest.mark.parametrize(
    ("step", "hint"),
    [
        ("do: Stop-Process -Name clussvc", "stop-service"),
        ("fault: fail, resource: ClusSvc, node: N1", "stop-service"),
        ("fault: crash-service, node: N1", "'stop-service' with .* 'fail' with"),
        ("fault: kill-service, node: N1", "'stop-service' with .* 'fail' with"),
        ("fault: network-loss, node: N1", "partition"),
        ("fault: network-loss, share: 100%", "partition"),
        ("fault: partition, node: {owner_of: Orders}", "between"),
        ("expect: {quorum: lost}", "top-level"),
    ],
)
def test_an_error_leads_to_the_step_that_works(step, hint):
    with pytest.raises(ScenarioError, match=hint):
        load(f"steps: [{{{step}}}]")


@pytest.mark.parametrize(
    ("expected", "hint"),
    [
        ("kept", "changes: survive"),
        ("{cluster: Up}", "'quorum: kept'.*'nodes:"),
        ("{events: {1135: 0}}", r"events: \[\]"),
        ("{events: [{id: 1135, count: 0}]}", r"events: \[\]"),
        ("{roles: {Orders: Online}, resources: {Pay: Offline}}", "contradicts 'Pay'"),
        ("{roles: {Orders: {node: N1}}, resources: {Pay: {node: N2}}}", "contradicts 'Pay'"),
    ],
)
def test_an_unclear_expectation_is_refused(expected, hint):
    with pytest.raises(ScenarioError, match=hint):
        load(f"expect: {expected}")


@pytest.mark.parametrize("model", ["NodeMajority", "CloudWitness"])
def test_a_quorum_model_can_stand_alone(model):
    assert loads(f"cluster: {{release: 2022, nodes: [A, B], quorum: {model}}}").cluster.quorum.model == model


def is_noted_as_stopped(text):
    scenario = load(text)
    assert not scenario.remarks
    return any("stays stopped" in note.brief for note in run_once(scenario).scenario_notes)


def test_a_service_that_stays_stopped_is_noted():
    assert is_noted_as_stopped("steps: [{fault: stop-service, node: N1}]")
    assert is_noted_as_stopped("steps: [{fault: stop-service, node: [N1, N2]}, {fault: start-service, node: N1}]")
    assert not is_noted_as_stopped("steps: [{fault: stop-service, node: N1, for: 1min}]")
    assert not is_noted_as_stopped("steps: [{fault: stop-service, node: N1, for: 1min}]\nuntil: 30s")


@pytest.mark.parametrize("start", ["fault: start-service, node: %s", "do: Start-ClusterNode %s"])
@pytest.mark.parametrize("node", ["N1", "N2"])
def test_a_service_that_a_later_step_starts_is_not_noted(start, node):
    steps = f"steps: [{{fault: stop-service, node: N1}}, {{{start % node}}}]"
    assert is_noted_as_stopped(steps) == (node == "N2")


@pytest.mark.parametrize(("start", "fix"), [(4, "undo or remove"), (2, "make this change on each node")])
def test_no_fix_disables_the_cluster_service_on_other_nodes(start, fix):
    command = rf"reg add HKLM\SYSTEM\CurrentControlSet\Services\ClusSvc /v Start /t REG_DWORD /d {start} /f"
    (write,) = run(f"{{do: '{command}', on: N2}}").writes
    assert write.advised.fix.startswith(fix)
    assert start == 2 or not write.advised.commands


def test_no_script_fix_disables_the_cluster_service_on_other_nodes(tmp_path, capsys):
    command = r"reg add HKLM\SYSTEM\CurrentControlSet\Services\ClusSvc /v Start /t REG_DWORD /d 4 /f"
    script, cluster = tmp_path / "disable.cmd", tmp_path / "cluster.yaml"
    script.write_text(command, encoding="utf-8")
    cluster.write_text(load("").text, encoding="utf-8")
    with pytest.raises(SystemExit, match="1"):
        main(["runbook", str(script), "--cluster", str(cluster)])
    output = " ".join(capsys.readouterr().out.split())
    assert "Fix: undo or remove" in output
    assert "every node" not in output


def test_checkpointed_keys_are_assumed_without_a_registry():
    scenario = loads(r"cluster: {nodes: [N1], groups: {G: {resources: {R: {checkpoints: ['SOFTWARE\R']}}}}}")
    assert scenario.remarks == (r"Assumed: HKLM\SOFTWARE\R exists, and is empty unless 'registry:' lists values.",)


def test_a_wait_that_is_cut_short_is_unfinished():
    assert run_once(load("steps: [{wait: 1h}]\nuntil: 1min")).history[-1].unfinished == ("step 1 (wait)",)


@pytest.mark.parametrize("node", ["N1", "{owner_of: Orders}"])
def test_reboot_equals_restart_computer(node):
    typed, short = (
        run(f"{{{act}, on: {node}}}") for act in ("do: Restart-Computer -Force, as: a reboot", "fault: reboot")
    )
    assert short.history[1:] == typed.history[1:]
    assert any(isinstance(event, events.GroupOwner) for event in short.history)


@pytest.mark.parametrize(
    ("model", "first", "kind"),
    [
        (SHARE, "{wait: 1s}", "share"),
        (DISK, "{wait: 1s}", "quorum"),
        ("DiskOnly", "{wait: 1s}", "quorum"),
        (DISK, TO_SHARE, "share"),
        ("NodeMajority", TO_SHARE, "share"),
    ],
)
def test_witness_offline_follows_the_witness(model, first, kind):
    general, exact = (run(f"{first}, {{fault: {name}-offline, for: 5s}}", model) for name in ("witness", kind))
    assert general.history[1:] == exact.history[1:]
    assert warnings(general) == warnings(exact) == []


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ("{fault: boot, node: N1, repeat: 3}", ["step 1"]),
        ("{fault: heal}, {fault: thaw, node: N1}, {fault: witness-online}", ["step 1", "step 2", "step 3"]),
        ("{fault: crash, node: N1}, {fault: crash, node: N1}, {fault: boot, node: N1}", ["step 2"]),
        ("{do: Stop-ClusterResource Pay}, {fault: hang, resource: Pay}", ["step 2"]),
        ("{do: Stop-ClusterResource Pay}, {fault: fail, resource: Pay}", ["step 2"]),
        ("{do: Set-ClusterQuorum -NoWitness}, {fault: share-offline}", ["step 2"]),
        ("{fault: crash, node: N1}, {fault: reboot, node: N1}", ["step 2"]),
        ("{fault: hang, resource: Pay, node: N2}", ["step 1"]),
        ("{fault: hang, resource: Pay, node: N2}, {fault: crash, node: N1}", []),
        ("{fault: hang, resource: Pay}, {fault: fail, resource: Pay}", []),
        (r"{fault: open-key, node: N1, key: 'HKLM\SOFTWARE\Pay'}", []),
        ("{fault: partition, between: [[N1], [N2]]}, {fault: heal}", []),
    ],
)
def test_a_fault_that_changes_nothing_gets_one_warning(steps, expected):
    assert warnings(run(steps)) == expected


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("may: [{fault: reboot, on: N1}]", "only for 'steps'"),
        ("failure_rates: [{fault: reboot, node: N1, mtbf: 1d, repair: 1h}]", "only for 'steps'"),
        ("steps: [{fault: reboot, node: [N1, N2]}]", "to overlap several steps"),
        ("steps: [{fault: reboot, node: N1, for: 1min}]", "node_boot"),
        ("steps: [{fault: crash, node: N1, on: N2}]", "'on' cannot"),
        ("steps: [{fault: witness-offline, node: N1}]", "with fault 'witness-offline'"),
        ("steps: [{wait: 1s, fault: heal}]", "both 'fault' and 'wait'"),
    ],
)
def test_refusals(text, problem):
    with pytest.raises(ScenarioError, match=problem):
        load(text)


def test_a_search_covers_a_range_of_waits_before_an_ineffective_fault():
    steps = "steps: [{wait: {between: [1s, 5s]}}, {fault: boot, on: N1}]"
    assert failsim.check(load(steps + "\nexpect: {quorum: kept}")).meets_expectations


def test_a_pass_says_that_a_command_failed():
    verdict = run_once(load("steps: [{do: Start-ClusterNode N1}]\nexpect: {quorum: kept}"))
    assert summarize_scenario(verdict).endswith("; 1 command failed; every expectation is met.")


@pytest.mark.parametrize(
    ("repeat", "then"),
    [
        ("", "R is offline again afterward"),
        (", repeat: 2, every: 1min", "it replaces the whole step, and leaves out its cluster commands"),
    ],
)
def test_a_fix_says_if_it_replaces_the_other_commands_of_its_step(repeat, then):
    commands = r"[Stop-ClusterResource R, 'Set-ItemProperty HKLM:\SOFTWARE\A Port 1', Start-ClusterResource R]"
    cluster = r"{release: 2022, nodes: [A], groups: {G: {resources: {R: {checkpoints: SOFTWARE\A}}}}}"
    verdict = run_once(loads(f"cluster: {cluster}\nsteps: [{{do: {commands}{repeat}}}]"))
    assert verdict.writes[1].advised.then == then


def run_without_first_node(step):
    return run(f"{{fault: crash, node: N1}}, {{at: 2min, {step}}}")


@pytest.mark.parametrize(
    "command",
    [
        "Stop-ClusterGroup Orders",
        "Get-ClusterGroup | Stop-ClusterGroup",
        "[Start-Sleep 5, Stop-ClusterGroup Orders]",
        "[timeout /t 5, cluster group Orders /offline]",
        r"[Start-Sleep 5, 'Set-ItemProperty HKLM:\SOFTWARE\Pay Port 81']",
    ],
)
def test_a_step_without_a_node_runs_on_the_first_member_even_if_it_needs_a_shell(command):
    unstated, stated = (run_without_first_node(f"do: {command}{node}") for node in ("", ", on: N2"))
    commands = [event for event in unstated.history if isinstance(event, events.Command)]
    assert {(event.node, event.status) for event in commands} == {("N2", 0)}
    assert summarize_scenario(unstated) == summarize_scenario(stated)


@pytest.mark.parametrize(
    "step",
    [
        "do: Get-ClusterGroup | Stop-ClusterGroup, on: N1",
        r"do: [Start-Sleep 5, 'reg add HKLM\SOFTWARE\Pay /v Port /d 81 /f']",
        "do: [Start-Sleep 5, net start clussvc]",
        "script: Stop-ClusterGroup Orders",
    ],
)
def test_other_steps_stay_on_the_first_node(step):
    history = run_without_first_node(step).history
    assert {event.node for event in history if isinstance(event, events.Command)} == {"N1"}


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        ("fault: crash, node: N1", ["Print"]),
        (
            "do: Add-ClusterResource X -Group 'cluster group' -ResourceType 'Generic Service'",
            ["Print", "Cluster Group"],
        ),
        ('do: cluster resource Spooler /moveto:"cluster group"', ["Print", "Cluster Group"]),
        ("script: Start-Sleep 1", ["Print"]),
        ("do: Get-ClusterResource Spooler | Stop-ClusterResource; Start-Sleep 1", ["Print"]),
        ("script: Get-ClusterResource Spooler | Move-ClusterResource -Group $name", ["Print", "Cluster Group"]),
        ("shell: cmd, script: 'cluster res Spooler /moveto:%1'", ["Print", "Cluster Group"]),
    ],
)
def test_all_leaves_out_a_group_that_cannot_have_resources(step, expected):
    cluster = "{release: 2022, nodes: [N1, N2], roles: {Print: {service: Spooler}, Cluster Group: {owner: N2}}}"
    scenario = loads(f"cluster: {cluster}\nsteps: [{{{step}}}]\nexpect: {{roles: {{all: {{online: true}}}}}}")
    assert list(scenario.expect.roles) == expected
