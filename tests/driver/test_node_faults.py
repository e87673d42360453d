"""A fault's effect on a node lasts as long as the fault, and does not depend on how the steps are listed."""

from itertools import permutations

import pytest

from tests.support.runs import run_once

MACHINE = {"groups": {"App": {"owner": "A", "resources": {"VM": {"type": "Virtual Machine"}}}}}
SERVICE = {"groups": {"App": {"owner": "A", "resources": {"Svc": {}}}}}
DISABLE = {"at": "10s", "on": "B", "do": "Set-Service MSSQLSERVER -StartupType Disabled"}


def replicas(*, automatic):
    return {"sql_server": {"version": 2019, "availability_group": "App", "automatic_failover": automatic}}


def run(cluster, *steps):
    cluster = {"release": 2022, "nodes": ["A", "B", "C"], "quorum": {"model": "NodeMajority"}} | cluster
    return run_once({"cluster": cluster, "steps": list(steps), "until": "30min"})


def list_outages(result):
    return [(each["start"], each["end"]) for each in result.to_json()["availability"]["roles"]["App"]["outages"]]


@pytest.mark.slow
@pytest.mark.parametrize("seconds", [5, 30, 100, 200])
def test_a_virtual_machine_is_down_exactly_while_its_node_is_frozen(seconds):
    freeze = {"at": "10s", "fault": "freeze", "node": "A"}
    thaw = {"at": f"{10 + seconds}s", "fault": "thaw", "node": "A"}
    again = freeze | {"at": f"{9 + seconds}s"}

    assert list_outages(run(MACHINE, freeze, thaw)) == [(10, 10 + seconds)]
    assert list_outages(run(MACHINE, freeze, again, thaw)) == [(10, 10 + seconds)]


@pytest.mark.slow
def test_a_lasting_freeze_costs_a_virtual_machine_as_much_as_a_crash():
    frozen, crashed = (run(MACHINE, {"at": "10s", "fault": fault, "node": "A"}) for fault in ("freeze", "crash"))

    assert list_outages(frozen) == list_outages(crashed) == [(10, 271)]


@pytest.mark.slow
def test_the_order_in_which_timed_steps_are_listed_does_not_decide_whether_a_service_restarts():
    partition = {"at": "10s", "fault": "partition", "between": [["A"], ["B", "C"]], "for": "1min"}
    later = [
        {"at": "5min", "on": "B", "do": "Move-ClusterGroup App -Node A"},
        {"at": "10min", "fault": "stop-service", "node": "A"},
        {"at": "20min", "fault": "start-service", "node": "A"},
    ]

    for steps in permutations(later):
        assert [start for start, _ in list_outages(run(SERVICE, partition, *steps))] == [30, 300, 600]


@pytest.mark.slow
@pytest.mark.parametrize("lost", [["A"], ["A", "B"], ["A", "B", "C"]])
def test_an_operator_attends_only_the_crash_that_asks_for_one(lost):
    attended = {"at": "10s", "fault": "crash", "nodes": lost, "manual_failover": True, "for": "1min"}
    unattended = {"at": "10min", "fault": "crash", "node": {"owner_of": "App"}}

    assert list_outages(run(replicas(automatic=False), attended, unattended))[-1] == (600, None)


@pytest.mark.slow
@pytest.mark.parametrize(
    "stop",
    [
        [{"fault": "reboot", "node": "B"}],
        [{"at": "1min", "fault": "crash", "node": "B", "for": "1s"}],  # after the lazy flush
        [{"on": "B", "do": "Restart-Service MSSQLSERVER -Force"}],
        [{"on": "B", "do": "Stop-Service MSSQLSERVER -Force"}, {"on": "B", "do": "Start-Service MSSQLSERVER"}],
    ],
)
def test_a_disabled_instance_is_no_failover_target_until_it_is_enabled_and_started(stop):
    cluster = replicas(automatic=True) | {"nodes": ["A", "B"], "quorum": {"model": "CloudWitness", "witness": "w"}}
    crash = {"at": "10min", "fault": "crash", "node": "A"}
    enable = {"at": "5min", "on": "B", "do": "Set-Service MSSQLSERVER -StartupType Automatic"}
    start = {"on": "B", "do": "Start-Service MSSQLSERVER"}

    assert list_outages(run(cluster, DISABLE, *stop, crash)) == [(600, None)]
    assert list_outages(run(cluster, DISABLE, *stop, enable, start, crash)) == [(600, 628)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("then", "is_up"), [({"fault": "reboot", "node": "C"}, True), ({"do": "Stop-ClusterNode C"}, False)]
)
@pytest.mark.parametrize("duration", [{}, {"for": "5min"}, {"for": "25min"}])
def test_a_stopped_service_that_a_command_has_started_is_repaired(duration, then, is_up):
    stop = {"at": "10s", "fault": "stop-service", "node": "C"} | duration
    move = {"at": "10min", "do": "Move-ClusterGroup App -Node C"}
    result = run(SERVICE, stop, {"at": "1min", "do": "Start-ClusterNode C"}, then, move)

    assert result.resources["Svc"]["node"] == ("C" if is_up else "A")
