"""Roles and nodes return after maintenance and faults that overlap. `laws/test_recovery_law.py` has the general law."""

from __future__ import annotations

from typing import Any

import pytest

import failsim
from failsim.history import events
from tests.support.runs import run_once

SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"}
SLOW = {"timing": {"resource_offline": "30s"}}
VM = {"type": "Virtual Machine"}


def play(app: dict[str, Any], *steps: dict[str, Any], nodes: int = 2, role: Any = (), **cluster: Any) -> failsim.Run:
    """Run the steps on a cluster whose role Orders, with the resource App, is on N1. Every step must end."""
    groups = {"Orders": {"resources": {"App": app}, **dict(role)}}
    names = [f"N{number + 1}" for number in range(nodes)]
    cluster = {"release": 2022, "nodes": names, "quorum": SHARE, "groups": groups, **cluster}
    run = run_once({"cluster": cluster, "steps": list(steps), "until": "3h"})
    assert run.passed, run.failures
    return run


def do(seconds: float, command: str, on: str = "N1") -> dict[str, Any]:
    return {"at": f"{seconds}s", "do": command, "on": on}


def fault(seconds: float, kind: str, lasts: str = "", **parameters: Any) -> dict[str, Any]:
    return {"at": f"{seconds}s", "fault": kind, **parameters, **({"for": lasts} if lasts else {})}


def online_on(run: failsim.Run) -> str | None:
    return str(run.resources["App"]["node"]) if run.availability.roles["Orders"].online else None


def states_of(run: failsim.Run, node: str) -> list[str]:
    return [event.state for event in run.history if isinstance(event, events.NodeState) and event.node == node]


def test_overlapping_restarts_end() -> None:
    run = play(SLOW, do(10, "Restart-Computer -Force"), do(15, "Restart-Computer -Force", "N2"))
    assert states_of(run, "N1") == ["Down", "Joining", "Up"]
    assert online_on(run)


def test_only_possible_owner_stops() -> None:
    run = play({"possible_owners": ["N1"]}, do(10, "Stop-ClusterNode N1"))
    assert states_of(run, "N1") == ["Down"]
    assert run.resources["App"] == {"state": "Offline", "node": "N2"}


def test_role_of_stopping_node_goes_to_third_node_if_its_target_fails() -> None:
    assert online_on(play(SLOW, do(10, "Stop-ClusterNode N1"), fault(12, "crash", node="N2"), nodes=3)) == "N3"


@pytest.mark.parametrize("paused_at", [10, 65.2])
def test_restart_that_is_due_on_paused_node_follows_the_resume(paused_at: float) -> None:
    steps = (
        do(paused_at, "Suspend-ClusterNode N1"),
        fault(61, "fail", resource="App"),
        do(1200, "Resume-ClusterNode N1"),
    )
    assert online_on(play({"possible_owners": ["N1"]}, *steps)) == "N1"


ISOLATION = fault(60, "partition", "30s", between=[["N1"], ["N2", "N3"]])


def test_virtual_machine_keeps_running_on_paused_node_after_isolation() -> None:
    run = play(VM, do(5, "Suspend-ClusterNode N1"), ISOLATION, nodes=3)
    assert online_on(run) == "N1"
    assert not run.outages["Orders"]


def test_virtual_machine_without_auto_start_still_moves_after_isolation() -> None:
    run = play(
        VM, ISOLATION, do(600, "Move-ClusterGroup Orders -Node N2"), nodes=3, role={"properties": {"Priority": 0}}
    )
    assert online_on(run) == "N2"


def test_node_that_is_evicted_while_it_starts_does_not_join() -> None:
    steps = do(10, "Stop-ClusterNode N3"), do(20, "Start-ClusterNode N3"), do(22, "Remove-ClusterNode N3 -Force")
    assert states_of(play({}, *steps, nodes=3), "N3") == ["Down", "Joining", "Down"]


def test_node_weight_removes_one_of_the_last_three_votes() -> None:
    crash = fault(60, "crash", node="N1")
    assert not online_on(play({}, crash, quorum=SHARE | {"without_vote": ["N2"]}))
    assert not online_on(play({}, do(10, "(Get-ClusterNode N2).NodeWeight = 0"), crash))


def test_default_failover_threshold_does_not_count_evicted_nodes() -> None:
    failures = [fault(seconds, "fail", resource="App") for seconds in (60, 120)]
    run = play({"properties": {"RestartThreshold": 0}}, do(10, "Remove-ClusterNode N3 -Force"), *failures, nodes=3)
    assert run.availability.roles["Orders"].failovers == 1


def test_evicted_node_without_vote_leaves_the_database() -> None:
    steps = do(10, "Remove-ClusterNode N3 -Force"), do(20, r"reg query HKLM\Cluster\Nodes")
    run = play({}, *steps, nodes=3, quorum=SHARE | {"without_vote": ["N3"]})
    *_, query = (event for event in run.history if isinstance(event, events.Command))
    assert query.output.split()[-1].endswith(r"Nodes\2")


def test_role_that_moves_within_the_losing_side_is_taken_over() -> None:
    steps = do(10, "Move-ClusterGroup Orders -Node N4"), fault(27, "partition", between=[["N1", "N2"], ["N3", "N4"]])
    assert online_on(play(SLOW, *steps, nodes=4, role={"owner": "N3"})) in ("N1", "N2")


def test_quorum_disk_gets_an_owner_after_a_graceful_stop_while_it_is_offline() -> None:
    cluster = {"release": 2003, "nodes": ["N1", "N2"], "groups": {"Orders": {"owner": "N2", "resources": {"App": {}}}}}
    run = run_once({"cluster": cluster, "steps": [fault(10, "quorum-offline", "1s"), do(10.5, "net stop clussvc")]})
    assert [event.owner for event in run.history if isinstance(event, events.QuorumOwner)] == [None, "N2"]


@pytest.mark.parametrize("start", [do(100, "net start clussvc", "N2"), fault(100, "start-service", node="N2")])
def test_service_restarts_after_a_step_has_failed_to_start_it(start: dict[str, Any]) -> None:
    run = play({}, fault(10, "partition", "10min", between=[["N1"], ["N2"]]), start)
    assert states_of(run, "N2")[-1] == "Up"


def test_service_that_is_removed_during_its_graceful_stop_stays_down() -> None:
    steps = do(10, "Stop-ClusterNode N1"), fault(11, "partition", "1min", between=[["N1"], ["N2", "N3"]])
    assert states_of(play(SLOW, *steps, nodes=3), "N1") == ["Down"]


def test_restart_follows_the_resume_on_a_release_without_retries() -> None:
    groups = {"Orders": {"resources": {"App": {"possible_owners": ["N1"]}}}}
    steps = [do(10, "cluster node N1 /pause"), fault(20, "fail", resource="App"), do(90, "cluster node N1 /resume")]
    run = run_once({"cluster": {"release": 2003, "nodes": ["N1", "N2"], "groups": groups}, "steps": steps})
    assert online_on(run) == "N1"


def test_node_that_freezes_during_its_restart_returns() -> None:
    run = play({}, do(10, "Restart-Computer -Force", "N2"), fault(20, "freeze", "5min", node="N2"))
    assert states_of(run, "N2") == ["Down", "Joining", "Up"]


def test_service_restarts_if_the_step_that_would_start_it_is_rejected() -> None:
    run = play({}, fault(10, "freeze", "5min", node="N1"), do(100, "net start clussvc"))
    assert states_of(run, "N1") == ["Down", "Joining", "Up"]


def test_failed_role_leaves_paused_node_when_another_returns() -> None:
    steps = do(5, "Suspend-ClusterNode N1"), fault(10, "crash", "1h", node="N2"), fault(60, "fail", resource="App")
    assert online_on(play({}, *steps)) == "N2"
