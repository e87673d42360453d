"""Mistakes in a test that could let it pass without checking anything."""

import sys

import pytest

import failsim
from failsim import SimulationError
from failsim.strategies import ClusterMachine
from tests.support.job_counter import CLUSTER, KEY, MOVE, edit, service, simulate
from tests.support.runs import run_once

EDIT = f"reg add {KEY} /v Port /d 1 /f"


def export_and_run(sim, expect=None):
    return run_once(failsim.loads(sim.to_yaml(expect)))


@pytest.mark.parametrize("method", ["result", "to_yaml"])
@pytest.mark.parametrize(
    ("expect", "error"), [({}, "is empty"), ({"writes": {}}, "is empty"), ({"chnages": 1}, "chnages")]
)
def test_empty_or_invalid_expectations_are_refused(method, expect, error):
    with pytest.raises(SimulationError, match=error):
        getattr(failsim.Simulation(CLUSTER), method)(expect)


def test_the_export_has_the_default_if_the_cluster_expects_nothing():
    sim = failsim.Simulation(CLUSTER | {"expect": {"writes": {}}})
    sim.do(EDIT, on="NODE2")
    assert (sim.result().passed, export_and_run(sim).passed) == (False, False)


@pytest.mark.parametrize("changes", ["survive", "survive-so-far"])
def test_a_loss_fails_whatever_the_cluster_expects(changes):
    sim = failsim.Simulation(CLUSTER | {"expect": {"resources": {"Orders": "Online"}}})
    sim.do(EDIT, on="NODE2")
    sim.do(MOVE)
    expect = {"changes": changes}
    assert (sim.result(expect).passed, export_and_run(sim, expect).passed) == (False, False)


@pytest.mark.parametrize(("changes", "passed"), [("survive", True), ("survive-so-far", False)])
def test_an_overwrite_is_always_listed_but_breaks_only_the_default_expectation(changes, passed):
    sim = simulate(service())
    edit(sim, "Port", 8080)
    sim.do(MOVE)
    for result in (sim.result({"changes": changes}), export_and_run(sim, {"changes": changes})):
        assert (result.meets_expectations, len(result.overwrites)) == (passed, 1)


def without_argument():
    yield


def with_invalid_time(process):
    yield process.sleep("ten")


@pytest.mark.parametrize(
    ("applications", "error"),
    [
        ({"Orders": without_argument}, "must take one argument"),
        ({"Orders": with_invalid_time}, "expected a number and a unit"),
        ([with_invalid_time], "must be a dictionary"),
    ],
)
def test_an_application_that_cannot_run_is_refused(applications, error):
    with pytest.raises(SimulationError, match=error):
        failsim.Simulation(CLUSTER, applications=applications)


def test_pytest_fail_in_an_application_reaches_the_test_and_the_report():
    def application(process):
        yield process.sleep("1s")
        pytest.fail("wrong port")

    sim = simulate(application)
    with pytest.raises(pytest.fail.Exception):
        sim.advance("2s")
    ((_, traceback),) = sim.result().tracebacks
    assert "wrong port" in traceback


def test_a_module_named_like_a_standard_one_gets_the_simulated_winreg(tmp_path):
    module = {"__name__": "profile", "__file__": str(tmp_path / "profile.py")}
    assert module["__name__"] in sys.stdlib_module_names
    with failsim.winreg.installed():
        exec("import winreg", module)
    assert module["winreg"] is failsim.winreg


def test_editable_must_be_a_list():
    machine = type("Machine", (ClusterMachine,), {"cluster": CLUSTER, "editable": "Port"})
    with pytest.raises(SimulationError, match="must be a list"):
        machine()
