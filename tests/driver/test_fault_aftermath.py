"""The state after a fault: the copies, watches, locks and handles that later steps depend on."""

import pytest

import failsim
from failsim.history import events
from tests.support.runs import run_once

SECOND = 1_000_000
SHARE = r"release: 2022, quorum: {model: NodeAndFileShareMajority, witness: '\\F\W'}"
DISK = "release: 2022, quorum: {model: NodeAndDiskMajority}"
SLOW_UPDATES = "profile: nt4, timing: {global_update: 1s}"
SERVICE = r"R: {checkpoints: ['SOFTWARE\R']}"
EDIT = r"do: 'reg add HKLM\SOFTWARE\R /v Port /t REG_DWORD /d 8080 /f', as: edit"
KEPT = "writes: {edit: kept}"


def load(*steps, cluster=SHARE, nodes="A, B", resources=SERVICE, expect=""):
    text = f"cluster: {{nodes: [{nodes}], {cluster}, groups: {{G: {{resources: {{{resources}}}}}}}}}\n"
    text += r"registry: {all: {HKLM\SOFTWARE\R: {Port: 80}, HKLM\SOFTWARE\S: {X: 1}, HKLM\SOFTWARE\T: {X: 1}}}"
    text += f"\nexpect: {{{expect}}}\nsteps:\n" + "".join(f"  - {{{step}}}\n" for step in steps)
    return failsim.loads(text)


def run(*steps, **settings):
    return run_once(load(*steps, **settings))


def list_joins(result):
    return [(event.node, event.at / SECOND) for event in select(result, events.NodeState) if event.state == "Up"]


def select(result, kind):
    return [event for event in result.history if isinstance(event, kind)]


@pytest.mark.parametrize("fault", ["crash", "freeze", "stop-service"])
def test_restore_does_not_need_the_previous_owner(fault):
    move = "at: 20s, do: Move-ClusterGroup G -Node B"
    result = run(f"at: 10s, {EDIT}", move, f"at: 21050ms, fault: {fault}, node: A", expect=KEPT)
    assert result.passed
    assert [event.node for event in select(result, events.Restored)] == ["B"]


@pytest.mark.parametrize(
    ("then", "fate"),
    [("do: Stop-ClusterResource R", "kept"), ("fault: fail, resource: R", "lost"), ("fault: crash, node: A", "lost")],
)
def test_save_waits_for_the_witness_of_a_lost_node(then, fate):
    steps = "at: 10s, fault: crash, node: B", f"at: 11s, {EDIT}", f"at: 12s, {then}"
    cluster = SHARE.replace("}", ", witness_owner: B}, timing: {heartbeats_missed: 10}")
    result = run(*steps, "at: 40s, do: Start-ClusterResource R", cluster=cluster, expect=f"writes: {{edit: {fate}}}")
    assert result.passed
    assert [event.at for event in select(result, events.Saved)] == ([27 * SECOND] if fate == "kept" else [])


def test_role_with_a_virtual_machine_saves_after_an_isolation():
    cut = "at: 10s, fault: partition, between: [[A], [B, C]], for: 40s"
    steps = cut, f"at: 100s, {EDIT}", "at: 120s, fault: fail, resource: R"
    assert run(*steps, nodes="A, B, C", resources=SERVICE + ", VM: {type: Virtual Machine}", expect=KEPT).passed


@pytest.mark.parametrize(
    ("cluster", "event_id"),
    [(SHARE, 1177), ("release: 2022, quorum: {model: NodeMajority}", 1177), (DISK, 1038), ("profile: nt4", 1038)],
)
def test_thawed_node_reports_a_lost_reservation_only_of_a_disk(cluster, event_id):
    result = run("at: 10s, fault: freeze, node: A, for: 60s", cluster=cluster, nodes="A, B, C")
    assert [event.event_id for event in select(result, events.EventLog) if event.node == "A"] == [event_id]


@pytest.mark.parametrize(
    "fault", ["partition, between: [[A], [B]], for: 2s", "freeze, node: B, for: 2s", "network-delay, by: 2s"]
)
def test_member_catches_up_after_a_short_interruption(fault):
    steps = f"at: 10s, fault: {fault}", f"at: 11s, {EDIT}", "at: 10min, fault: crash, node: A"
    assert run(*steps, expect=f"quorum: kept, {KEPT}").passed


@pytest.mark.parametrize(("fault", "joins_at"), [("stop-service", 631), ("crash", 636)])
def test_node_can_freeze_while_it_starts(fault, joins_at):
    result = run(f"at: 10s, fault: {fault}, node: B, for: 20s", "at: 31s, fault: freeze, node: B, for: 10min")
    assert list_joins(result) == [("B", joins_at)]


def test_save_of_a_frozen_node_ends_with_its_service():
    steps = "at: 10100ms, fault: freeze, node: A, for: 2s", "at: 11s, fault: stop-service, node: A"
    assert not select(run(f"at: 10s, {EDIT}", *steps), events.Saved)


def test_frozen_replica_is_no_longer_synchronized():
    cluster = SHARE + ", sql_server: {version: 2019, availability_group: AG}"
    states = select(run("at: 10s, fault: freeze, node: B, for: 5min", cluster=cluster), events.ReplicaState)
    assert (states[0].at, states[0].synchronized) == (20 * SECOND, False)
    assert states[-1].synchronized


def test_disk_witness_supplies_a_missed_change():
    steps = "at: 10s, fault: crash, node: A, for: 2min", "at: 60s, do: cluster res R /priv X=1, as: edit"
    assert run(*steps, "at: 100s, fault: crash, node: B", cluster=DISK, expect=KEPT).passed


@pytest.mark.parametrize("fault", ["crash", "disk-loss"])
def test_disk_witness_may_lack_a_direct_edit(fault):
    steps = "at: 10s, fault: crash, node: A, for: 2min", "at: 60s, do: cluster res R /priv X=1"
    edit = r"at: 70s, on: B, do: 'reg add HKLM\Cluster /v Y /d 1 /f', as: edit"
    assert run(*steps, edit, f"at: 100s, fault: {fault}, node: B", cluster=DISK, expect=KEPT).passed is None


def test_replaced_disk_is_behind_the_file_share_witness():
    steps = f"at: 10s, {EDIT}", "at: 20s, fault: disk-loss, node: A", "at: 21s, fault: crash, node: B"
    result = run(*steps, "at: 30s, fault: boot, node: A")
    assert not list_joins(result)
    assert select(result, events.EventLog)[-1].event_id == 1561


def test_node_without_power_opens_no_key():
    steps = "at: 10s, fault: crash, node: B, for: 10s", r"at: 12s, fault: open-key, node: B, key: HKLM\SOFTWARE\R"
    assert run(f"at: 1s, {EDIT}", *steps, "at: 200s, do: Move-ClusterGroup G -Node B", expect=KEPT).passed


def test_concurrent_checkpoints_get_different_numbers():
    steps = r"at: 10s, do: 'cluster res R /addcheck:SOFTWARE\S'", r"at: 11s, do: 'cluster res R /addcheck:SOFTWARE\T'"
    assert [event.number for event in select(run(*steps, cluster=SLOW_UPDATES), events.CheckpointAdded)] == [2, 3]


@pytest.mark.parametrize("fault", ["freeze, node: B", "partition, between: [[B], [A, C]]"])
def test_lost_waiter_passes_the_update_lock_on(fault):
    steps = "at: 10s, do: cluster res R /priv X=1", "at: 11s, do: cluster res R /priv Y=1, on: B"
    steps += "at: 12s, do: cluster res R /priv Z=1", f"at: 12500ms, fault: {fault}"
    result = run(*steps, cluster=SLOW_UPDATES, nodes="A, B, C")
    assert [event.value for event in select(result, events.Write) if event.value and not event.rejected] == ["X", "Z"]


def test_end_of_a_repaired_fault_starts_no_node():
    steps = "at: 10s, fault: crash, node: B, for: 10min", "at: 20s, fault: boot, node: B"
    assert list_joins(run(*steps, "at: 200s, do: Stop-ClusterNode B")) == [("B", 85)]


@pytest.mark.parametrize("seconds", [3599, 3600, 86400])
def test_run_waits_for_the_end_of_a_long_fault(seconds):
    assert list_joins(run(f"at: 10s, fault: crash, node: A, for: {seconds}s")) == [("A", seconds + 75)]


def test_run_waits_for_a_failover_on_a_lossy_network():
    steps = "at: 1s, fault: network-loss, share: 1%", "at: 10s, fault: crash, node: A"
    cluster = "profile: nt4, timing: {heartbeat: 2s, heartbeats_missed: 40}"
    assert run(*steps, cluster=cluster, expect="resources: {R: {state: Online, node: B}}").passed


@pytest.mark.slow
def test_check_varies_the_timing_for_a_checkpoint_that_the_script_adds():
    script = r"Add-ClusterCheckpoint -ResourceName R -RegistryCheckpoint SOFTWARE\R; "
    script += r"Move-ClusterGroup G -Node B -Wait 0; Set-ItemProperty HKLM:\SOFTWARE\R Port 1"
    scenario = load(f"at: 10s, shell: powershell, script: '{script}'", resources="R: {}", expect="changes: survive")
    assert failsim.check(scenario).passed is False


def test_service_fault_during_a_boot_lasts_its_time():
    steps = "at: 10s, fault: crash, node: B, for: 20s", "at: 40s, fault: stop-service, node: B, for: 10min"
    assert list_joins(run(*steps)) == [("B", 645)]


def test_stop_ends_when_its_hung_process_exits():
    steps = "at: 10s, do: Stop-ClusterResource R", "at: 10500ms, fault: hang, resource: R"
    last = select(run(*steps, "at: 15s, fault: fail, resource: R"), events.ResourceState)[-1]
    assert (last.at, last.state) == (15 * SECOND, "Offline")


def test_resource_that_starts_during_its_removal_keeps_its_checkpoint():
    steps = "at: 10s, do: Stop-ClusterResource R", "at: 20s, do: Remove-ClusterResource R -Force"
    steps += "at: 20500ms, do: Start-ClusterResource R", f"at: 30s, {EDIT}"
    assert run(*steps, cluster=SLOW_UPDATES, expect=KEPT).passed
