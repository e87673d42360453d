"""When a script's command can be late or a resource slow (runbook.md), and when a run ends (scenarios.md)."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import EDIT, SECOND, build, moves, run, script, times
from tests.support.builder import fault
from tests.support.runs import run_once

STOP = "Stop-ClusterResource Base"
MARK = r"reg add HKLM\SOFTWARE\Mark /v Done /f"
IS_RUNNING = "(Get-ClusterResource Web).State -ne 'Offline'"
SLOW = {"slow_resource_offline/Web/1": 1}


@pytest.mark.parametrize("failing", ["throw 'failed'", "foreach ($attempt in 1..2) { throw 'failed' }"])
def test_a_trap_can_sleep(failing):
    result = run(script("trap { Start-Sleep 5; continue }", failing, MARK))
    assert times(result, events.Write) == [pytest.approx(5, abs=0.1)]


@pytest.mark.parametrize(
    ("lines", "delay"),
    [
        ([f"{STOP} -Wait 0", "Suspend-ClusterNode C"], 60),
        ([f"{STOP} -Wait 0", "Get-ClusterNode"], 60),
        (["Stop-ClusterResource Web -Wait 0", "Suspend-ClusterNode C"], 0),
        ([f"{STOP} -Wait 0", "Get-ClusterNode", "Start-ClusterResource App -Wait 0", "Get-ClusterNode"], 60),
        (["net stop Web", f"{STOP} -Wait 0", "Get-ClusterNode"], 60),
        (["Suspend-ClusterNode C"], 0),
    ],
)
def test_one_command_can_be_late_while_a_role_with_checkpoints_is_busy(lines, delay):
    result = run(script(*lines, MARK), choices={"late_command/1": 1, "late_command/2": 1})
    assert times(result, events.Write) == [pytest.approx(delay + 0.01 * len(lines))]


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (["Suspend-ClusterNode A -Drain -TargetNode B"], [(61, "B")]),
        (["Suspend-ClusterNode A -Drain -TargetNode B -Wait"], [(1, "B")]),
        (["Suspend-ClusterNode A -Drain -TargetNode B", "Move-ClusterGroup H -Node C"], [(1.01, "C")]),
    ],
)
def test_a_drain_without_wait_can_begin_late(lines, expected):
    assert moves(run(script(*lines), choices={"late_move/1": 1}), "H") == expected


@pytest.mark.parametrize(
    ("options", "then", "outlasts", "offline"),
    [
        ("", "", 1, 1),
        ("-Wait 50", "", 0, 20),
        ("-Wait 50", "", 1, 60),
        ("-Wait 0", "Start-Sleep 30", 1, 40),
        ("-Wait 0", f"while ({IS_RUNNING}) {{ Start-Sleep 7 }}", 1, 20),
        ("-Wait 0", f"for ($i = 0; $i -lt 4 -and {IS_RUNNING}; $i++) {{ Start-Sleep 7 }}", 1, 40),
    ],
)
def test_a_slow_stop_can_outlast_only_a_limited_wait(options, then, outlasts, offline):
    result = run(script(f"Stop-ClusterResource Web {options}", then), choices={**SLOW, "outlasts_wait/Web/1": outlasts})
    assert times(result, events.ResourceState, resource="Web", state="Offline") == [offline]


@pytest.mark.parametrize(
    ("wait", "written"), [("Start-Sleep 20000", [20000.02]), (f"while ({IS_RUNNING}) {{ Start-Sleep 2000 }}", [])]
)
def test_a_script_extends_the_run_unless_it_polls_forever(wait, written):
    assert times(run(script(wait, EDIT)), events.Write) == written


@pytest.mark.parametrize(
    ("steps", "end"),
    [
        ([{"wait": "10s"}], 70),
        ([fault("quorum-write-error", at="10s"), EDIT], 70),
        ([fault("network-loss", at="10s", share="1%")], 70),
    ],
)
def test_endless_retries_and_heartbeats_do_not_extend_the_run(steps, end):
    assert run(*steps, release=2003, nodes=["A", "B"]).ended_at == end * SECOND


@pytest.mark.parametrize(("lasts", "minutes"), [(30, 1 + 60), (31, 1 + 60 + 31)])
def test_a_fault_extends_the_overtime_only_if_less_than_half_would_be_left_to_recover(lasts, minutes):
    result = run(fault("crash", "C", at="0s", for_=f"{lasts}min"), timing={"node_boot": "3h"})
    assert result.ended_at == minutes * 60 * SECOND


@pytest.mark.parametrize(
    ("step", "until", "passed"),
    [
        (fault("crash", "B", at="10.5s"), "29s", None),
        (fault("crash", "B", at="10.5s"), "31s", True),
        (fault("witness-offline", at="10.5s"), "11s", None),
        (fault("witness-offline", at="10.5s"), "16s", True),
    ],
)
def test_quorum_is_kept_only_once_the_fault_is_noticed(step, until, passed):
    assert run(step, nodes=["A", "B"], until=until, expect={"quorum": "kept"}).passed is passed


def test_skipping_lossy_heartbeats_preserves_the_history():
    steps = (
        fault("network-loss", at="600s", share="30%"),
        fault("fail", at="650.5s", resource="Web"),
        fault("freeze", "B", at="760.5s", for_="2s"),
    )
    scenario = build(*steps, nodes=["A", "B"], timing={"heartbeats_missed": 4}, until="15min")
    fast, naive = (run_once(scenario, seed=1, naive=naive) for naive in (False, True))
    assert max(times(fast, events.Regroup)) > 700
    assert fast.history == naive.history


def test_a_drain_begins_at_once_by_default():
    assert moves(run(script("Suspend-ClusterNode A -Drain -TargetNode B")), "H") == [(1, "B")]


@pytest.mark.parametrize(("choices", "end"), [({}, 10), (SLOW, 30)])
def test_an_assumed_delay_postpones_a_stated_end(choices, end):
    assert run(script("Stop-ClusterResource Web -Wait 50"), until="10s", choices=choices).ended_at == end * SECOND


def test_a_slow_stop_is_extended_by_at_most_90_minutes():
    result = run(
        script("Stop-ClusterResource Web -Wait 0; Start-Sleep 9000"),
        web={"timing": {"resource_offline": "179s"}},
        choices={**SLOW, "outlasts_wait/Web/1": 1},
    )
    assert times(result, events.ResourceState, resource="Web", state="Offline") == [180 + 90 * 60]
