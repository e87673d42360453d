"""Programs written for 0.4.0 know nothing of the argument `merge`, and still work."""

import pytest

import failsim
from failsim.explore.check import check
from failsim.explore.checker import strategy
from failsim.scenario.model import Fault, FaultKind
from failsim.scripts.runbook.disturbances import risk
from failsim.scripts.runbook.disturbances.catalog import with_disturbance
from failsim.scripts.runbook.disturbed import DisturbedChecks, list_windows
from failsim.scripts.runbook.options import ProcedureOptions
from failsim.scripts.runbook.procedure import Procedure
from failsim.scripts.runbook.workers import SearchWorkers
from tests.support.clusters import ONE_ROLE
from tests.support.disturbed_checks import EDIT


@pytest.fixture(scope="module")
def procedure():
    cluster = ONE_ROLE.role("G", preferred_owners=["A", "B"]).load()
    return Procedure("a.ps1", cluster, ProcedureOptions(every=True), text=EDIT)


@pytest.fixture(scope="module")
def undisturbed(procedure):
    return procedure.decide(procedure.own_scenario, every=True)


def check_without_options(scenario):
    return check(scenario)


def test_workers_accept_a_function_of_one_argument(procedure, undisturbed):
    with SearchWorkers(procedure.options, procedure.limits, check_without_options) as workers:
        assert workers.explore(undisturbed.cases[0].scenario, merge=risk.WindowCollector().start).passed


def test_disturbed_checks_accept_a_function_of_one_argument(undisturbed):
    checks = DisturbedChecks(undisturbed, check_without_options, lambda *_: None)
    disturbance, decision = next(checks.run((), lambda *_: None))
    assert (disturbance, decision.passed) == ("A fails", False)
    assert [window.length for window in list_windows(decision)] == [200_000]


def test_collect_windows_saves_the_second_search(undisturbed, monkeypatch):
    default = strategy.MERGE_AFTER_FAILURE.get()
    with risk.collect_windows() as collected:
        checked = check(with_disturbance(undisturbed.cases[0].scenario, Fault(FaultKind.CRASH, node="A")))
    assert strategy.MERGE_AFTER_FAILURE.get() is default

    monkeypatch.delattr(risk, "search_windows")
    _, windows = risk.measure_windows(checked, None, None, collected=collected)
    assert [window.length for window in windows] == [200_000]


def test_the_ledger_says_whether_a_run_is_a_case(procedure):
    assert failsim.run(procedure.own_scenario).monitor.has_cases
    assert not failsim.run(ONE_ROLE.role("G", preferred_owners=["A", "B"]).load()).monitor.has_cases
