"""Minimal tests for fidelity ledger clauses that no library scenario covers."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

import failsim
from failsim.history import events
from failsim.judge.verdict import Verdict
from tests.support.runs import run_once

CLUSTER = r"""scenario: A clause
cluster:
  nodes: [NODE1, NODE2]
  groups:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Disk: {type: Physical Disk}
        Spooler:
          depends_on: [Disk]
          checkpoints: ['SOFTWARE\Contoso\Spooler', 'SOFTWARE\Contoso\Spooler\Sub']
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}
    HKLM\SOFTWARE\Contoso\Spooler\Sub: {Port: 1}
until: 30min
steps:
"""

KEY = r"HKLM\SOFTWARE\Contoso\Spooler"


def run(*steps: str, profile: str | None = None, nodes: str = "NODE1, NODE2") -> Verdict:
    """Each step is a line of YAML's flow form, without its braces."""
    cluster = CLUSTER.replace("nodes: [NODE1, NODE2]", f"nodes: [{nodes}]")
    return run_once(failsim.loads(cluster + "".join(f"  - {{{step}}}\n" for step in steps)), profile=profile)


def found(verdict: Verdict, kind: type[Any]) -> list[Any]:
    return [event for event in verdict.history if isinstance(event, kind)]


def logged(verdict: Verdict) -> list[tuple[str | None, int]]:
    return [(event.node, event.event_id) for event in found(verdict, events.EventLog)]


def refusals(verdict: Verdict) -> list[str]:
    return [event.error.name for event in found(verdict, events.Command) if event.error is not None]


def at(verdict: Verdict, resource: str = "Spooler") -> tuple[str, str]:
    return verdict.resources[resource]["state"], verdict.resources[resource]["node"]


def test_paused_node_keeps_its_groups_and_accepts_no_new_ones() -> None:
    """Fact 60."""
    verdict = run("at: 1s, do: cluster node NODE2 /pause", "at: 10s, fault: fail, resource: Spooler")
    assert at(verdict) == ("Online", "NODE1")
    move = "do: 'cluster group \"Print Group\" /moveto:NODE2'"
    assert refusals(run("at: 1s, do: cluster node NODE2 /pause", move)) == ["ERROR_CLUSTER_NODE_PAUSED"]
    assert at(run("at: 1s, do: cluster node NODE1 /pause")) == ("Online", "NODE1")


def test_paused_node_is_last_resort_host_and_keeps_group_offline() -> None:
    """MS-CMRP 3.1.4.1.70. That it comes online as soon as the node is resumed, or another one is there: assumed."""
    alone = "at: 1s, do: cluster node NODE2 /pause", "at: 10s, fault: crash, node: NODE1"
    assert at(run(*alone)) == ("Offline", "NODE2")
    assert at(run(*alone, "at: 1min, do: cluster node NODE2 /resume")) == ("Online", "NODE2")
    assert at(run(*alone, "at: 1min, fault: boot, node: NODE1")) == ("Online", "NODE1")


def test_nothing_comes_online_on_a_paused_node() -> None:
    """MS-CMRP 3.1.4.1.50, .70; MSDN pauseclusternode. What fails there moves, without a restart: assumed."""
    paused = "at: 1s, do: cluster node NODE1 /pause"
    assert at(run(paused, "at: 10s, fault: fail, resource: Spooler")) == ("Online", "NODE2")
    offline = "at: 10s, do: cluster res Spooler /offline /wait"
    for online in ("do: cluster res Spooler /online", "do: 'cluster group \"Print Group\" /online'"):
        verdict = run(paused, offline, online)
        assert refusals(verdict) == ["ERROR_SHARING_PAUSED"]
        assert at(verdict) == ("Offline", "NODE1")


def test_a_paused_node_is_still_paused_after_a_restart() -> None:
    """MSDN clusnode-pause: "a paused node continues to be paused when it is rebooted"."""
    paused = "at: 1s, do: cluster node NODE2 /pause"
    verdict = run(paused, "at: 10s, fault: crash, node: NODE2", "at: 1min, fault: boot, node: NODE2")
    assert [event.state for event in found(verdict, events.NodeState)] == ["Paused", "Down", "Joining", "Paused"]


def test_service_that_cannot_join_or_form_logs_1009_and_stops() -> None:
    """Fact 42, event 1009: the quorum disk is reserved by a member that it does not hear."""
    cut = "at: 90s, fault: partition, between: [[NODE1], [NODE2]]"
    verdict = run("at: 10s, fault: stop-service, node: NODE2", cut, "at: 2min, fault: start-service, node: NODE2")
    assert ("NODE2", 1009) in logged(verdict)
    assert [event.state for event in found(verdict, events.NodeState) if event.node == "NODE2"][-1] == "Down"
    assert at(verdict) == ("Online", "NODE1")


def test_three_restarts_and_the_fourth_failure_moves_the_group() -> None:
    """Fact 65: RestartThreshold 3 within RestartPeriod 900 s."""
    failures = [f"at: {seconds}s, fault: fail, resource: Spooler" for seconds in (60, 120, 180, 240)]
    assert at(run(*failures[:3])) == ("Online", "NODE1")
    assert at(run(*failures)) == ("Online", "NODE2")
    late = "at: 1000s, fault: fail, resource: Spooler"
    assert at(run(*failures[:3], late)) == ("Online", "NODE1"), "the first failure counts no more"


def test_from_2008_on_the_second_failure_moves_the_group() -> None:
    """KB 947712: "the resource tries only one restart in a 15-minute period"."""
    failures = [f"at: {seconds}s, fault: fail, resource: Spooler" for seconds in (60, 120)]
    assert at(run(*failures[:1], profile="wsfc")) == ("Online", "NODE1")
    assert at(run(*failures, profile="wsfc")) == ("Online", "NODE2")
    late = "at: 1000s, fault: fail, resource: Spooler"
    assert at(run(failures[0], late, profile="wsfc")) == ("Online", "NODE1"), "the first failure counts no more"


def test_failing_group_moves_to_the_next_node_in_its_list() -> None:
    """KB 299631: to the next node of its list (the preferred owners, then the others), and round to the first."""
    three = "NODE1, NODE3, NODE2"  # the list is NODE1, NODE2, NODE3
    setup = "at: 1s, do: cluster res Spooler /prop RestartThreshold=0"
    failures = [f"at: {minute}min, do: cluster res Spooler /fail" for minute in (1, 2, 3)]
    owners = [event.owner for event in found(run(setup, *failures, nodes=three), events.GroupOwner)]
    assert owners == ["NODE2", "NODE3", "NODE1"]
    back = "at: 10s, fault: crash, node: NODE1", "at: 1min, fault: boot, node: NODE1"
    assert at(run(*back, "at: 5min, fault: crash, node: NODE2", nodes=three)) == ("Online", "NODE3")


def test_a_group_beyond_its_threshold_is_left_failed() -> None:
    """Facts 67, 68; event 1254. The threshold that is set is 1: the second failover is not made."""
    setup = (
        "at: 1s, do: cluster res Spooler /prop RestartThreshold=0",
        "do: 'cluster group \"Print Group\" /prop FailoverThreshold=1'",
    )
    first, second = (f"at: {seconds}s, fault: fail, resource: Spooler" for seconds in (60, 120))
    assert at(run(*setup, first)) == ("Online", "NODE2")
    verdict = run(*setup, first, second)
    assert at(verdict) == ("Failed", "NODE2")
    assert ("NODE2", 1254) in logged(verdict)


def test_failure_event_text_depends_on_the_generation() -> None:
    """WSFC events, 1069 and 1254; before Server 2008 there were groups, and no roles."""
    setup = (
        "at: 1s, do: cluster res Spooler /prop RestartThreshold=0",
        "do: 'cluster group \"Print Group\" /prop FailoverThreshold=0'",
    )
    for profile, failed, left in (
        ("nt4", "Cluster resource 'Spooler' failed.", "Cluster group 'Print Group' has exceeded"),
        (
            "wsfc",
            "Cluster resource 'Spooler' in clustered role 'Print Group' failed.",
            "Clustered role 'Print Group' has",
        ),
    ):
        entries = found(run(*setup, "at: 1min, fault: fail, resource: Spooler", profile=profile), events.EventLog)
        entries = [each for each in entries if each.event_id != 1205]
        assert [each.event_id for each in entries] == [1069, 1254]
        assert entries[0].text == failed
        assert entries[1].text.startswith(left)


def test_dependents_go_offline_on_failure_and_return_after_restart() -> None:
    """Fact 71."""
    verdict = run("at: 10s, fault: fail, resource: Disk")
    seen = [(event.resource, str(event.state)) for event in found(verdict, events.ResourceState)]
    order = [("Disk", "Failed"), ("Spooler", "Offline"), ("Disk", "Online"), ("Spooler", "Online")]
    assert [each for each in seen if each in order] == order


@pytest.mark.parametrize(("stopped", "state"), [("Disk", "Online"), ("Spooler", "Offline")])
def test_restart_brings_an_offline_dependent_to_its_persistent_state(stopped: str, state: str) -> None:
    """Facts 71, 156 (assumed)."""
    verdict = run(
        f"at: 10s, do: cluster res {stopped} /offline",
        "at: 20s, do: cluster res Disk /online",
        "at: 30s, do: cluster res Disk /fail",
    )
    assert [event.state for event in found(verdict, events.ResourceState) if event.resource == "Spooler"][-1] == state
    assert "then Disk failed at 30 s" in str(verdict.availability.to_json())  # and not while starting or stopping


def test_nested_keys_have_an_image_each_restored_in_the_order_of_their_numbers() -> None:
    """Facts 21, 145 (assumed)."""
    verdict = run("at: 10s, do: 'cluster group \"Print Group\" /moveto:NODE2'")
    restored = [str(event.key).rsplit("\\", 1)[-1] for event in found(verdict, events.Restored)]
    assert restored == ["Spooler", "Sub"]


def test_pending_state_rejects_the_opposite_transition() -> None:
    """Fact 125: 5023, 5908, 5084."""
    offline = "at: 10s, do: cluster res Spooler /offline"
    online = "at: 10500ms, do: cluster res Spooler /online"
    assert refusals(run(offline, online)) == ["ERROR_INVALID_STATE"]
    assert refusals(run(offline, "at: 10500ms, do: cluster res Spooler /fail")) == ["ERROR_RESMON_INVALID_STATE"]
    moving = "at: 10s, do: 'cluster group \"Print Group\" /moveto:NODE2 /wait'"
    assert refusals(run(moving, "at: 10500ms, do: cluster res Spooler /offline")) == ["ERROR_CLUSTER_GROUP_MOVING"]


def test_only_an_online_resource_can_be_failed() -> None:
    """MS-CMRP 3.1.4.1.17: 5084, whatever else it is."""
    offline = "at: 10s, do: cluster res Spooler /offline /wait"
    assert refusals(run(offline, "do: cluster res Spooler /fail")) == ["ERROR_RESMON_INVALID_STATE"]


def test_a_failed_resource_that_is_taken_offline_is_left_alone() -> None:
    """MS-CMRP 3.1.4.1.19: the answer is 5038, and nobody brings it online again. It stays Failed: assumed."""
    failed = "at: 10s, do: cluster res Spooler /prop RestartAction=0", "at: 11s, fault: fail, resource: Spooler"
    move = "at: 30s, do: 'cluster group \"Print Group\" /moveto:NODE2'"
    assert at(run(*failed, move)) == ("Online", "NODE2")
    offline = "at: 20s, do: cluster res Spooler /offline"
    verdict = run(*failed, offline)
    assert refusals(verdict) == ["ERROR_RESOURCE_FAILED"]
    assert at(verdict) == ("Failed", "NODE1")
    assert at(run(*failed, offline, move)) == ("Offline", "NODE2")


def test_group_returns_to_source_when_move_target_crashes() -> None:
    """Assumed: somebody has to host it."""
    moving = "at: 10s, do: 'cluster group \"Print Group\" /moveto:NODE2'"
    assert at(run(moving, "at: 10500ms, fault: crash, node: NODE2")) == ("Online", "NODE1")


def test_checkpoint_commands_need_the_node_that_owns_the_group() -> None:
    """CMRP 3.1.4.3.1.21, .22 demand it of a server that can write; one that is down cannot."""
    add = "do: 'cluster res Spooler /addcheck:SOFTWARE\\Contoso'"
    assert refusals(run(f"at: 10s, {add}")) == []
    assert refusals(run("at: 9s, fault: crash, node: NODE1", f"at: 10s, {add}")) == ["ERROR_HOST_NODE_NOT_AVAILABLE"]


def test_database_write_fails_when_the_cluster_is_unreachable() -> None:
    """Fact 87: a change is a global update."""
    edit = "at: 12s, on: NODE2, do: cluster res Spooler /priv Port=1, as: edit"
    assert run(edit).writes["edit"].fate is failsim.Fate.KEPT
    cut = "at: 10s, fault: partition, between: [[NODE1], [NODE2]]"
    assert run(cut, edit).writes["edit"].fate is failsim.Fate.REJECTED


def test_reg_exe_changes_the_copy_of_one_node_alone() -> None:
    """Assumed: "never use the registry functions to access or change the cluster database" (MSDN cluster-database)."""
    edit = r"at: 12s, on: NODE2, do: reg add HKLM\Cluster\Contoso /v Port /t REG_DWORD /d 1 /f, as: edit"
    assert run(edit).writes["edit"].fate is failsim.Fate.STRANDED
    again = "at: 20s, on: NODE2, do: net stop clussvc", "at: 30s, on: NODE2, do: net start clussvc"
    found = run(edit, *again).writes["edit"]
    assert (found.fate, found.cause) == (failsim.Fate.LOST, failsim.Cause.WRONG_NODE)


BACK = ("at: 10s, fault: crash, node: NODE1", "at: 1min, fault: boot, node: NODE1")


def test_failback_happens_only_when_enabled() -> None:
    """Fact 69: AutoFailbackType is 0 where nobody has set it."""
    assert at(run(*BACK)) == ("Online", "NODE2")
    step = "at: 1s, do: 'cluster group \"Print Group\" /prop AutoFailbackType=1'"
    assert at(run(step, *BACK)) == ("Online", "NODE1")


def test_incomplete_failback_window_is_ignored() -> None:
    """Fact 69: both hours are needed. It is midnight when time starts, and half past when it ends."""
    step = "at: 1s, do: 'cluster group \"Print Group\" /prop AutoFailbackType=1 FailbackWindowStart=22'"
    assert at(run(step, *BACK)) == ("Online", "NODE1")
    both = step.replace("Start=22", "Start=22 FailbackWindowEnd=23")
    assert at(run(both, *BACK)) == ("Online", "NODE2")


def test_resuming_a_node_does_not_trigger_failback() -> None:
    """Assumed."""
    step = "at: 1s, do: 'cluster group \"Print Group\" /prop AutoFailbackType=1'"
    away = "at: 10s, do: 'cluster group \"Print Group\" /moveto:NODE2 /wait'"
    paused = ("at: 30s, do: cluster node NODE1 /pause", "at: 40s, do: cluster node NODE1 /resume")
    assert at(run(step, away, *paused)) == ("Online", "NODE2")


def test_a_restart_waits_for_its_delay() -> None:
    """Fact 66."""

    def restarted(verdict: Verdict) -> float:
        states = [each for each in found(verdict, events.ResourceState) if each.resource == "Spooler"]
        return float(next(each.at for each in states if each.state == "OnlinePending")) / 1e6

    failure = "at: 61s, fault: fail, resource: Spooler"
    assert restarted(run(failure)) == 65
    assert restarted(run("at: 1s, do: cluster res Spooler /prop RestartDelay=2500", failure)) == 67.5


def test_failed_resource_is_retried_when_configured() -> None:
    """Fact 66."""
    stays = ("at: 1s, do: cluster res Spooler /prop RestartAction=1 RestartThreshold=0",)
    failure = "at: 61s, fault: fail, resource: Spooler"
    assert at(run(*stays, failure)) == ("Failed", "NODE1")
    assert at(run(*stays, "do: cluster res Spooler /prop RetryPeriodOnFailure=600000", failure)) == ("Online", "NODE1")


def test_disk_resource_rejects_checkpoints() -> None:
    """The loader refuses a stated one; a command is answered with error 5068, and nothing is saved (fact 22)."""
    verdict = run(r"at: 10s, do: 'cluster resource Disk /addcheckpoints:SOFTWARE\Contoso\Spooler'")
    assert refusals(verdict) == ["ERROR_INVALID_OPERATION_ON_QUORUM"]
    assert found(verdict, events.CheckpointAdded) == []


def test_image_damage_needs_no_folder_when_only_one_resource_has_images() -> None:
    """Only its files can be meant."""
    verdict = run("at: 10s, fault: quorum-damage, file: 00000002.CPT")
    damaged = [(event.resource, str(event.key)) for event in found(verdict, events.ImageDamaged)]
    assert damaged == [("Spooler", r"SOFTWARE\Contoso\Spooler\Sub")]


def test_deleted_key_recreated_by_a_value_is_not_a_loss() -> None:
    """Its deletion is the newest write of the key itself, and no longer what a process should find."""
    gone = rf"at: 10s, do: reg delete {KEY}\Sub /f"
    back = rf"at: 20s, do: reg add {KEY}\Sub\Deep /v Port /t REG_DWORD /d 2 /f"
    move = "at: 30s, do: 'cluster group \"Print Group\" /moveto:NODE2'"
    assert not run(gone, back, move).anomalies


def test_key_creation_counts_as_a_write_only_without_values(tmp_path: Path) -> None:
    """Creating missing parent keys is no write, `reg add KEY` without a value is one."""
    root = r"HKEY_LOCAL_MACHINE\SOFTWARE\New"
    lines = f'[{root}]\n"A"=dword:1\n"B"=dword:2\n[{root}\\Bare]\n[HKEY_LOCAL_MACHINE\\Cluster\\New]\n"C"=dword:3\n'
    (tmp_path / "new.reg").write_text(f"Windows Registry Editor Version 5.00\n\n{lines}", encoding="utf-8")
    steps = (
        "  - {do: reg import new.reg, as: imported}\n",
        r"  - {do: reg copy HKLM\SOFTWARE\New HKLM\SOFTWARE\Copy /s /f, as: copied}" + "\n",
    )
    verdict = run_once(failsim.loads(CLUSTER + "".join(steps), folder=tmp_path))
    made = {label: [(each.key, each.value) for each in verdict.writes[label]] for label in ("imported", "copied")}
    new, copy = r"HKLM\SOFTWARE\New", r"HKLM\SOFTWARE\Copy"
    assert made == {
        "imported": [(new, "A"), (new, "B"), (rf"{new}\Bare", None), (r"HKLM\Cluster\New", "C")],
        "copied": [(copy, "A"), (copy, "B"), (rf"{copy}\Bare", None)],
    }
    assert not refusals(verdict)


def test_instant_arbitration_leaves_one_cluster() -> None:
    """Facts 79, 80: a node stops if another has the quorum disk, even during its regroup."""
    cluster = CLUSTER.replace("  groups:", "  timing: {arbitration_wait: 0s}\n  groups:", 1)
    cut = "  - {at: 5s, fault: partition, between: [[NODE1], [NODE2]]}\n"
    verdict = run_once(failsim.loads(cluster + cut))
    assert [(event.node, event.state) for event in found(verdict, events.NodeState)] == [("NODE1", "Down")]
    assert at(verdict) == ("Online", "NODE2")
