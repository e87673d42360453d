"""An edit while a directly stopped service is unnoticed is lost if the health check comes first."""

import pytest

import failsim
from tests.support.builder import do, nodes
from tests.support.runs import run_once

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
STOP = "Stop-Service Till"
START = "Start-Service Till"
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81"
RACE = SHOP.steps(STOP, do(EDIT, as_="edit"), START)
SURVIVES = RACE.expect(changes="survive")
LOST = "writes: edit: expected kept or superseded, found lost (offline-edit)"
EARLY = "the health check notices before the change that Till has stopped"


@pytest.mark.quick(one_in=5)
@pytest.mark.parametrize(
    "scenario",
    [
        SURVIVES,
        SURVIVES.having(cases="all"),
        RACE.expect(changes="survive-unless-rejected"),
        RACE.expect(writes={"edit": ["kept", "superseded"]}),
        SHOP.steps(STOP, "Start-Sleep 1", do(EDIT, as_="edit"), START).expect(changes="survive"),
    ],
)
def test_a_run_names_the_other_timing_and_a_check_fails(scenario):
    run = scenario.run()
    assert run.passed is True
    assert [(chance.kind, chance.failures) for chance in run.chances] == [("health-check", (LOST,))]
    assert failsim.replay(run.chances[0].replay).failures == (LOST,)
    assert failsim.check(scenario).failures == (f"{LOST}, for example if {EARLY}",)


@pytest.mark.slow
def test_an_edit_before_the_stop_is_safe():
    assert failsim.check(SHOP.steps(EDIT, {"wait": "1s"}, STOP, START).expect(changes="survive")).passed is True


@pytest.mark.slow
def test_a_stored_answer_still_applies():
    assert SURVIVES.having(cases={"poll/Till/1": "true"}).run().failures == (LOST,)


@pytest.mark.slow
def test_seeds_draw_both_timings():
    assert {run_once(SURVIVES, seed=seed).passed for seed in range(8)} == {True, False}


@pytest.mark.slow
def test_a_simulation_names_the_other_timing():
    sim = failsim.Simulation(SHOP)
    sim.do([STOP, EDIT, START])
    sim.advance("1min")
    result = sim.result()
    assert result.passed is True
    assert [chance.kind for chance in result.chances] == ["health-check"]


def test_a_step_is_not_called_a_line():
    run = SHOP.steps("Start-ClusterNode A -FixQuorum").expect(changes="survive").run()
    assert run.undecided[0].startswith("step 1 was not analyzed: ")
