"""The result and effects of a command if a fault strikes after it was accepted."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import errors, outages, run, state, times
from tests.support.builder import do, fault
from tests.support.runs import run_once

SLOW = {"resource_online": "3s", "resource_offline": "3s"}
MOVE = "Move-ClusterGroup H -Node B"


@pytest.mark.parametrize("command", [MOVE, "Suspend-ClusterNode A -Drain -Wait"])
def test_the_start_of_a_failover_is_not_the_result_of_a_command(command):
    steps = do(command, at="10s", on="C"), fault("partition", "A", at="11.5s")
    result = run(
        *steps,
        nodes=["C", "A", "B"],
        groups={"H": {"owner": "A", "preferred_owners": ["A", "B"], "resources": {"Web": {}}}},
        timing=SLOW,
    )
    assert errors(result) == ["IO_PENDING"]


@pytest.mark.parametrize(("faults", "owner"), [([], "B"), ([fault("freeze", at="9.5s", site="West")], "A")])
def test_replication_is_reversed_only_if_a_move_reaches_its_target(faults, owner):
    result = run(
        *faults,
        do(MOVE, at="10s", on="A"),
        sites={"East": ["A", "C"], "West": ["B"]},
        web={"type": "Physical Disk"},
        storage={"SAN": {"holds": ["Web"], "sites": ["East", "West"], "replication": "asynchronous"}},
        timing=SLOW,
    )
    assert state(result, "Web") == f"Online on {owner}"
    assert outages(result, "H") == [(10, 16)]


def test_a_shutdown_has_no_later_reply_but_its_step_waits():
    result = run(do("Stop-Computer A -Force", at="10s", on="C"), "Suspend-ClusterNode C", timing=SLOW)
    assert times(result, events.Power) == [16]
    assert times(result, events.Command) == [10, 16.01]
    assert times(result, events.Completed) == []


def test_stopping_a_primary_has_no_later_reply_but_its_step_waits():
    replicas = {node: {"failover": "automatic"} for node in "AB"}
    sql_server = {"version": 2019, "availability_group": "App", "replicas": replicas}
    cluster = {"release": 2022, "nodes": ["A", "B", "C"], "timing": SLOW, "sql_server": sql_server}
    step = do(["Stop-Service MSSQLSERVER -Force", "Get-ClusterNode"], at="10s", on="A")
    result = run_once({"cluster": cluster, "steps": [step]})
    assert times(result, events.Command) == [10, 13]
    assert times(result, events.Completed) == []
