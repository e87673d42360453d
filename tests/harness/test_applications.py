"""Applications in Python: their life cycle, their lost updates, and their export."""

import gc
import random
from contextlib import suppress

import pytest
from rich.console import Console

import failsim
from failsim.report.console.terminal import show_run
from tests.harness.random_simulations import assert_same_history
from tests.support.job_counter import CLUSTER, KEY, MOVE, SUBKEY, edit, service, simulate, write
from tests.support.runs import run_once


def assert_export_is_the_same(sim):
    own, exported = sim.result(), run_once(failsim.loads(sim.to_yaml()))
    assert_same_history(exported, own)
    assert (exported.fates, exported.outages, exported.overwrites) == (own.fates, own.outages, own.overwrites)
    assert not exported.unresolved


@pytest.mark.parametrize("stop", [MOVE, "Restart-Service Orders", "Stop-ClusterNode NODE1"])
def test_saving_at_shutdown_is_a_lost_update(stop):
    sim = simulate(service())
    sim.advance("35s")
    edit(sim, "Port", 8080)
    sim.do(stop)
    sim.advance("7s")
    assert sim.checkpoints("Orders")[KEY] == {"Port": 80, "Jobs": 3}
    result = sim.result()
    assert result.passed is False
    assert "Lost update" in result.failures[0]
    assert result.overwrites[0].lost == next(iter(result.writes["edit"])).id
    expected = sim.result({"writes": {"edit": "superseded"}})
    assert (expected.meets_expectations, [note.code for note in expected.failing_warnings]) == (
        True,
        ["stale-overwrite"],
    )
    assert_export_is_the_same(sim)


def test_a_counter_that_is_reset_is_no_lost_update():
    sim = simulate(service())
    sim.advance("15s")
    edit(sim, "Jobs", 0)
    sim.advance("10s")
    assert sim.registry("NODE1")[KEY]["Jobs"] == 1
    assert sim.result().passed
    assert_export_is_the_same(sim)


@pytest.mark.parametrize(("stop_time", "port", "seconds"), [("40s", 80, 40), ("1h", 8080, 180)])
def test_a_stop_waits_for_the_application_up_to_the_pending_timeout(stop_time, port, seconds):
    sim = simulate(service(stop_time))
    edit(sim, "Port", 8080)
    sim.do("Stop-ClusterResource Orders")
    assert sim.now // 1_000_000 == seconds
    sim.advance("2h")
    assert sim.checkpoints("Orders")[KEY]["Port"] == port
    assert_export_is_the_same(sim)


def test_finally_cannot_reach_the_registry():
    def application(process):
        try:
            yield process.sleep("1h")
        finally:
            with suppress(RuntimeError):
                write("Port", 1)

    sim = simulate(application)
    sim.fault("stop-service", node="NODE1")
    sim.advance("1min")
    other = failsim.Simulation(CLUSTER)
    with other.on("NODE2"):
        assert not sim.result().writes
        del sim
        gc.collect()
    assert not other.result().writes


@pytest.mark.parametrize("fault", [{"kind": "freeze", "node": "NODE1"}, {"kind": "hang", "resource": "Orders"}])
def test_a_frozen_node_or_hung_process_pauses_it(fault):
    sim = simulate(service())
    sim.advance("9s")
    sim.fault(**fault)
    sim.advance("2s")
    assert sim.registry("NODE1")[KEY]["Jobs"] == 0
    sim.fault("thaw", node="NODE1")
    assert sim.registry("NODE1")[KEY]["Jobs"] == (fault["kind"] == "freeze")


def test_an_exception_fails_the_resource_and_is_reported():
    sim = simulate(service(fails_at=2))
    sim.advance("1min")
    (outage,) = sim.result().outages["Orders"]
    assert outage.start == 20_000_000
    out = Console(record=True, width=200)
    show_run(sim.result(), out)
    text = out.export_text()
    assert "AssertionError: too many jobs" in text
    assert 'job_counter.py", line' in text
    assert_export_is_the_same(sim)


def yields_a_number(process):
    yield 5


def sleeps_without_a_unit(process):
    yield process.sleep(5)


@pytest.mark.parametrize(
    ("application", "message"),
    [
        (yields_a_number, "yielded 5; write 'yield process.sleep"),
        (sleeps_without_a_unit, "with a unit"),
        (lambda process: None, "must be a generator function"),
        (yields_a_number(None), "pass a generator function"),
    ],
)
def test_misuse(application, message):
    with pytest.raises(failsim.SimulationError, match=message):
        simulate(application)


def check_random_export(seed):
    pick = random.Random(seed).choice
    sim = simulate(service(pick([None, "1s", "20s", "1h"]), pick([None, 2, 5])), pick([None, seed]))
    for _ in range(12):
        node = pick(sim.nodes)
        if pick([True, False]):
            commands = [
                f"Move-ClusterGroup Orders -Node {node}",
                rf"Set-ItemProperty HKLM:\{SUBKEY} Port {sim.now % 97}",
            ]
            commands += [
                f"{verb} Orders" for verb in ("Stop-ClusterResource", "Start-ClusterResource", "Restart-Service")
            ]
            sim.do(pick(commands), on=node, wait=False)
        elif (kind := pick(["crash", "freeze", "stop-service", "fail", "hang"])) in ("fail", "hang"):
            sim.fault(kind, resource="Orders")
        else:
            sim.fault(kind, node=node, for_=pick(["2s", "30s"]))
        sim.advance(pick([0, "1s", "10s", "20s", "4min"]))
    assert_export_is_the_same(sim)


@pytest.mark.parametrize("seed", range(3))
def test_a_random_simulation_is_exported_exactly(seed):
    check_random_export(seed)
