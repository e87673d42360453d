"""The life cycle of a computer, and the commands that run on one or call one."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import EDIT, KEY, answers, errors, fates, run, script, state, times
from tests.support.builder import do, fault

RESTART_C = "Restart-Computer C -Force -Wait"
SLOW = {"resource_online": "5s", "resource_offline": "5s"}


@pytest.mark.parametrize(
    ("steps", "off", "up"),
    [
        pytest.param([fault("reboot", "C", at="10s")], [10], [135.02], id="reboot"),
        pytest.param([do(RESTART_C, at="10s", on="B")], [10], [135.02], id="remote"),
        pytest.param([do("shutdown /r /t 0", at="10s", on="C")], [10], [135.02], id="local"),
        pytest.param([do("Stop-Computer -Force", at="10s", on="C")], [10], [], id="shutdown"),
        pytest.param(
            [do("Stop-ClusterNode C", at="1s"), do(RESTART_C, at="10s")], [10], [135.02], id="stopped service"
        ),
        pytest.param(
            [do(RESTART_C, at="10s", on="B"), fault("crash", "B", at="20s", for_="1s")],
            [10],
            [135.02],
            id="caller crashes",
        ),
        pytest.param([do(RESTART_C, at="10s"), fault("crash", "C", at="20s")], [10], [], id="crash during the boot"),
        pytest.param(
            [do(RESTART_C, at="10s"), fault("freeze", "C", at="20s", for_="200s")],
            [10],
            [225],
            id="frozen during the boot",
        ),
        pytest.param([do("Restart-Computer B, C -Force", at="10s", on="B")], [10.01], [135.03], id="caller goes first"),
        pytest.param(
            [script("Restart-Computer C -Force", "Start-Sleep 300", on="B"), fault("crash", "B", at="5s", for_="1s")],
            [10.01],
            [135.03],
            id="caller crashes during the delay",
        ),
    ],
)
def test_a_restart_runs_on_its_target(steps, off, up):
    result = run(*steps, until="10min")
    assert times(result, events.Power, node="C", on=False) == off
    assert times(result, events.NodeState, node="C", state="Up") == up


@pytest.mark.parametrize(
    "ending",
    [fault("crash", "C", at="10s"), fault("reboot", "C", at="10s"), do("Stop-Computer C -Force", at="10s")],
    ids=str,
)
def test_every_way_to_turn_off_ends_handles_and_scripts_and_rejects_writes(ending):
    result = run(
        script(EDIT, "Start-Sleep 400", EDIT, on="C"),
        fault("open-key", "C", at="1s", key=KEY),
        ending,
        do(rf"reg add \\C\{KEY} /v Late /d 1 /f", at="30s", on="A"),
        fault("boot", "C", at="200s"),
        do("Move-ClusterGroup G -Node C", at="300s"),
    )
    assert fates(result) == ["lost (wrong-node)", "rejected"]


def test_a_restart_that_nothing_waits_for_takes_the_longest_boot_time():
    result = run(
        script("Restart-Computer C -Force", "Start-Sleep 300"), timing={"node_boot": {"between": ["30s", "90s"]}}
    )
    assert times(result, events.NodeState, state="Up") == [105.03]


def test_a_start_of_the_service_during_a_freeze_does_not_cancel_a_shutdown():
    trouble = fault("freeze", "A", at="11s", for_="3s"), fault("stop-service", "A", at="12s", for_="1s")
    result = run(do("Restart-Computer -Force", at="10s", on="A"), *trouble, timing=SLOW)
    assert (times(result, events.Power, node="A", on=False), errors(result)) == ([14], [None])


def test_a_shutdown_flushes_the_registry():
    result = run(do(r"reg add HKLM\SOFTWARE\Other /v A /d 1 /f", at="10s", on="C"), fault("reboot", "C", at="11s"))
    assert fates(result) == ["unprotected"]


@pytest.mark.parametrize(
    ("trouble", "error", "at"),
    [
        (fault("freeze", "B", at="15s", for_="2s"), None, 30.1),
        (fault("freeze", "B", at="29s", for_="3s"), None, 32),
        (fault("partition", "B", at="29s", for_="3s"), None, 32),
        (fault("partition", "B", at="29s"), "CLUSTER_NODE_UNREACHABLE", 40.1),
        (fault("freeze", "B", at="29s"), "TIMEOUT", 40.1),
        (fault("stop-service", "B", at="29s"), "EPT_S_NOT_REGISTERED", 30.1),
        (fault("crash", "B", at="29s"), "RPC_S_SERVER_UNAVAILABLE", 30.1),
        (fault("crash", "B", at="11s", for_="1s"), "RPC_S_SERVER_UNAVAILABLE", 30.1),
        (fault("crash", "C", at="29s"), "HOST_NODE_NOT_AVAILABLE", 29),
    ],
    ids=str,
)
def test_a_reply_needs_its_route(trouble, error, at):
    timing = {**SLOW, "call_timeout": "10s", "node_boot": "1s"}
    result = run(do("Move-ClusterGroup G -Node C", at="10s", on="B"), trouble, timing=timing, until="2min")
    assert (errors(result), answers(result)[0].at / 1e6) == ([error], at)


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("kind", ["crash", "freeze", "partition"])
@pytest.mark.parametrize("form", ["do", "script"])
def test_remoting_needs_a_running_and_connected_caller(kind, form):
    result = run(fault(kind, "B", at="1s"), {"at": "2s", form: f"Invoke-Command A {{ {EDIT} }}", "on": "B"})
    assert (answers(result)[0].status, times(result, events.Write, rejected=False)) == (1, [])


def test_a_script_waits_while_its_node_is_frozen():
    result = run(script("Start-Sleep 2", EDIT), fault("freeze", "A", at="1s", for_="5s"))
    assert (times(result, events.Write), fates(result)) == ([6.02], ["kept"])


def test_a_drain_does_not_cross_a_partition():
    result = run(fault("partition", "A", at="1s", for_="5s"), do("Suspend-ClusterNode A -Drain -Wait", at="2s", on="B"))
    assert (errors(result), state(result, "App")) == (["HOST_NODE_NOT_AVAILABLE"], "Online on A")


@pytest.mark.parametrize(
    ("steps", "off"),
    [
        pytest.param(
            [fault("partition", "B", at="0s", for_="9s"), do("Restart-Computer B, C -Force", at="1s", on="B")],
            [],
            id="cut off",
        ),
        pytest.param(
            [script(r"shutdown /r /m \\C /t 9", "sleep 200", on="B"), fault("partition", "B", at="5s", for_="9s")],
            [9],
            id="cut off later",
        ),
        pytest.param(
            [script(r"shutdown /r /m \\C /t 600", "sleep 20", on="B"), fault("crash", "B", at="5s")],
            [600],
            id="long delay",
        ),
        pytest.param(
            [script(r"shutdown /r /m \\C /t 0", "shutdown /r /t 0", on="B", shell="cmd")], [0], id="before its own node"
        ),
        pytest.param([script("Invoke-Command B { Restart-Computer B, C -Force }")], [0], id="from a remote block"),
    ],
)
def test_a_shutdown_needs_its_caller_only_when_it_is_issued(steps, off):
    assert [round(time) for time in times(run(*steps), events.Power, node="C", on=False)] == off


@pytest.mark.parametrize(("crashed", "error"), [("B", "RPC_S_SERVER_UNAVAILABLE"), ("C", None)])
def test_a_remote_block_ends_with_its_computer(crashed, error):
    block = script("Invoke-Command B { sleep 200; Stop-ClusterGroup G }", "Invoke-Command B { Stop-ClusterGroup H }")
    found = errors(run(block, fault("crash", crashed, at="5s", for_="10s")))
    assert (found[0], found[-1]) == (error, None)


def test_a_lost_session_does_not_affect_a_later_shutdown():
    block = script("Invoke-Command B { sleep 200; $null = sc.exe stop App }", r"shutdown /s /m \\C /t 50", "sleep 99")
    [off] = times(run(block, fault("crash", "B", at="5s", for_="10s")), events.Power, node="C")
    assert round(off) == 250


def test_a_script_that_starts_during_a_freeze_is_rejected_until_the_thaw():
    result = run(fault("freeze", "A", at="1s", for_="3s"), script(EDIT, "Start-Sleep 10", EDIT, at="2s"))
    assert fates(result) == ["rejected", "kept"]


def test_an_evicted_node_can_restart():
    assert errors(run("Remove-ClusterNode C -Force", RESTART_C)) == [None, None]


@pytest.mark.parametrize(("where", "crashed", "passed"), [({}, "A", True), ({"on": "A"}, "A", False), ({}, "B", False)])
def test_the_loss_of_a_default_node_does_not_fail_completed_work(where, crashed, passed):
    move = do("Move-ClusterGroup G -Node B", at="10s", **where)
    result = run(move, fault("crash", crashed, at="13s"), expect={"changes": "survive"})
    assert (answers(result)[0].status, result.passed) == (1, passed)
