"""Which timings a route tries: all by default, one on request, and no more than its limit of work allows."""

import pytest

import failsim
from failsim.cli import main
from failsim.routes import tests as routes
from tests.routes.rule_cases import CRASH, RACE, SHOP, edit, shop
from tests.support.builder import fault

SAFE = SHOP.steps(edit()).having(may=[fault("crash", "B")]).expect(changes="survive")


@pytest.fixture
def call(tmp_path, monkeypatch, capsys):
    """Run a command on a scenario, and return its exit code and its output on one line."""

    def call(command, draft, *options):
        monkeypatch.chdir(tmp_path)
        (tmp_path / "a.yaml").write_text(draft.to_yaml(), "utf-8")
        with pytest.raises(SystemExit) as stop:
            main([command, "a.yaml", *options])
        return stop.value.code or 0, " ".join(capsys.readouterr().out.split())

    return call


def test_a_run_shows_the_timing_that_fails():
    run = failsim.run(RACE.load())
    assert (run.passed, run.is_other_timing, [write.fate for write in run.writes]) == (False, True, ["lost"])
    assert failsim.replay(run.replay).passed is False


@pytest.mark.parametrize(
    ("sections", "options"),
    [
        ({}, {"check": False}),
        ({}, {"choices": {"step/3/1": 2_000_000}}),
        ({"choices": {"step/3/1": "2s"}}, {}),
        ({"check_timings": False}, {}),
    ],
)
def test_each_way_selects_one_timing(sections, options):
    run = failsim.run(RACE.having(**sections).load(), **options)
    assert (run.passed, run.timings) == (True, "one timing")
    assert (failsim.replay(run.replay).passed, failsim.replay(run.replay).timings) == (True, "one timing")


def test_a_seed_selects_one_timing():
    runs = [failsim.run(RACE.load(), seed=seed) for seed in range(8)]
    assert {(run.passed, run.timings) for run in runs} == {(True, "one timing"), (False, "one timing")}


def test_the_last_line_says_that_one_timing_was_tried(call):
    code, output = call("run", RACE, "--no-check")
    assert (code, output.endswith("Only one timing was tried.")) == (0, True)


@pytest.mark.parametrize(
    ("options", "passed", "timings"),
    [({}, None, ""), ({"check": True}, True, "proved"), ({"budget": 50}, True, "sampled")],
)
def test_the_default_limit_of_work_has_two_ways_on(monkeypatch, options, passed, timings):
    monkeypatch.setattr(routes, "DEFAULT_BUDGET", 50)
    run = failsim.run(SAFE.load(), **options)
    assert (run.passed, run.timings) == (passed, timings)
    assert all("--check" in reason and "--budget" in reason for reason in run.reasons)


@pytest.mark.slow
def test_the_default_search_stops_at_a_failure():
    may = [fault("crash", "any", for_="1min", at_most=2)]
    draft = shop(*"ABC").steps(edit(at="20s")).having(may=may).expect(changes="survive")
    run = failsim.run(draft.load())
    assert run.passed is False
    assert "the search stopped at a failure" in str(run.check.unfinished)


def test_a_sweep_without_a_failure_does_not_say_pass(call):
    code, output = call("sweep", SAFE, "--seeds", "3", "--jobs", "1")
    assert (code, "PASS" in output, "NO FAILURE FOUND" in output) == (0, False, True)


@pytest.mark.parametrize(("limit", "is_shown"), [({"online": True}, False), ({"max_downtime": "1h"}, True)])
def test_only_a_proven_bound_is_called_the_worst(call, limit, is_shown):
    draft = shop(timing=None).steps(CRASH).expect(roles={"Shop": limit})
    assert ("worst total downtime" in call("check", draft)[1]) is is_shown


@pytest.mark.parametrize(
    ("draft", "end"),
    [
        (SAFE, "All other timings pass too, including those with the faults under 'may:'."),
        (SHOP.steps(edit(at={"between": ["1s", "9s"]})), "All other timings pass too."),
        (SHOP.steps(edit()), "is kept."),
    ],
)
def test_a_pass_says_that_the_stated_timings_were_checked(call, draft, end):
    code, output = call("run", draft)
    assert (code, output.endswith(end)) == (0, True)


def test_the_limit_of_work_is_stated_in_plain_sentences(monkeypatch):
    monkeypatch.setattr(routes, "DEFAULT_BUDGET", 50)
    (reason,) = failsim.run(SAFE.load()).reasons
    assert ("reached its limit of work. For a proof" in reason, "(" in reason) == (True, False)


@pytest.mark.parametrize("command", ["run", "check"])
def test_a_tolerance_says_which_expectation_it_needs(call, command):
    crash = fault("crash", "A")
    draft = SHOP.steps(edit(at="0s")).having(may=[crash], tolerate="2s")
    code, output = call(command, draft)
    assert (code, "expected to survive, so add: expect: {changes: survive}" in output) == (1, True)


@pytest.mark.parametrize(
    ("between", "passed", "when"),
    [
        ([], None, "in any repetition"),
        ([fault("boot", "B", at="60s")], True, "at least once"),
    ],
)
def test_a_repeated_fault_needs_an_effect_in_one_repetition(between, passed, when):
    repeated = fault("crash", "B", at="50s", repeat=2, every="5min")
    run = failsim.run(SHOP.steps(fault("crash", "B", at="5s"), repeated, *between).load())
    assert (run.passed, [when in note.text for note in run.all_warnings]) == (passed, [True])


def test_a_range_under_may_gets_advice_that_loads():
    with pytest.raises(failsim.ScenarioError, match="any moment; remove 'between', or make it a step with 'at: "):
        SHOP.having(may=[fault("crash", "B", between=["1s", "5s"])]).load()


def test_compare_says_that_it_shows_one_timing(call):
    assert "Each line shows one timing." in call("compare", RACE, "--policy", "overwrite", "--policy", "merge")[1]
