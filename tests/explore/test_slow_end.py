"""A limit of the user's passes cleanly only if it holds with slow starts and stops."""

import pickle
import re
from random import Random

import pytest

import failsim
from failsim.declarations.durations import MIGRATION, SECOND, SERVICE_START
from failsim.explore.runs.deadline import use_deadline
from failsim.history.jsonl import to_lines
from tests.laws.realistic.laws import draw_test
from tests.support.runs import run_once
from tests.support.saved_histories import assert_saved_verdict_is_equal

WARNING = ["unmeasured-duration"]
CRASH = {"at": "10s", "fault": "crash", "node": "N1"}
DETECTION = 20 * SECOND


def build(limit="32s", timing=None, properties=None, **more):
    resource = {"timing": timing or {}, "properties": properties or {}}
    roles = {"Shop": {"resources": {"App": resource}}}
    cluster = {"release": 2022, "nodes": ["N1", "N2", "N3"], "groups": roles}
    expect = {"roles": {"Shop": {"max_downtime": limit} if limit else {"online": True}}}
    return {"cluster": cluster, "steps": [CRASH], "expect": expect} | more


def list_codes(result):
    return [warning.code for warning in result.all_warnings]


def read_budget(result):
    return int(re.search(r"within (\d+) s", result.all_warnings[0].text)[1])


def test_a_range_separates_timers_from_starts():
    found = run_once(build(None)).estimate.ranges["Shop"]
    assert (found.certain, found.low, found.high) == (DETECTION, DETECTION + SECOND, DETECTION + SERVICE_START.slow)
    assert [(each.resource, each.timer) for each in found.unmeasured] == [("App", "resource_online")]


@pytest.mark.parametrize("judge", [failsim.run, failsim.check, lambda each: failsim.sweep(each, seeds=2, jobs=1)])
def test_the_budget_is_the_longest_start_that_passes(judge):
    result = judge(build())
    assert (result.passed, result.as_strict().passed, list_codes(result)) == (None, False, WARNING)

    budget = read_budget(result)
    assert judge(build(timing={"resource_online": f"{budget}s"})).as_strict().passed is True
    assert judge(build(timing={"resource_online": f"{budget + 1}s"})).passed is False


def wait_for_recovery(within):
    return [CRASH, {"within": within, "expect": {"roles": {"Shop": {"online": True}}}}]


CASES = {
    "a limit above the slow end": (build("5min"), []),
    "a limit that fails anyway": (build("5s"), []),
    "a stated time": (build(timing={"resource_online": "2s"}), []),
    "only the stop is stated": (build(timing={"resource_offline": "2s"}), WARNING),
    "a regression limit": (build(limits="regression"), []),
    "an accepted warning": (build(accept_warnings=WARNING), []),
    "a short within": (build(None, steps=wait_for_recovery("25s")), WARNING),
    "a long within": (build(None, steps=wait_for_recovery("5min")), []),
    "an end during the slow start": (build("5min", until="35s", steps=wait_for_recovery("5min")), []),
    "a slow start that times out": (build("5min", properties={"PendingTimeout": 10_000}), WARNING),
    "a script with cases": (build(cases="all", steps=[CRASH, {"on": "N2", "script": "Get-ClusterNode"}]), WARNING),
}


@pytest.mark.parametrize(("scenario", "codes"), CASES.values(), ids=CASES)
def test_warnings(scenario, codes):
    assert list_codes(run_once(scenario)) == codes


def test_the_warning_is_the_same_however_the_run_is_kept():
    run = run_once(build(), seed=3)
    assert list_codes(failsim.Verdict(pickle.loads(pickle.dumps(run.history)))) == WARNING
    assert_saved_verdict_is_equal(run)
    assert to_lines(failsim.stream(build(), seed=3)) == to_lines(run.history)
    assert failsim.replay(run.replay).estimate == run.estimate


@pytest.mark.parametrize("timing", [{}, {"live_migration": "10s"}])
def test_live_migrations_queue_even_if_their_time_is_stated(timing):
    roles = {f"VM{number}": {"type": "Virtual Machine", "owner": "A"} for number in range(4)}
    drained = {"within": "15s", "expect": {"roles": {name: {"node": "B"} for name in roles}}}
    cluster = {"release": 2016, "nodes": ["A", "B"], "roles": roles, "timing": timing}
    run = run_once({"cluster": cluster, "steps": [{"do": "Suspend-ClusterNode A -Drain"}, drained]})
    assert (run.passed, list_codes(run)) == (True, WARNING)
    assert "queue" in run.all_warnings[0].text
    assert timing or read_budget(run) == 7 < MIGRATION.usual / SECOND


@pytest.mark.sampled(one_in=10)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(60))
def test_a_range_starts_at_the_simulated_downtime(seed):
    run = run_once(draw_test(Random(seed)), seed=seed)
    for role, found in run.estimate.ranges.items():
        assert 0 <= found.certain <= found.low == run.availability.roles[role].downtime
        assert found.high is None or found.high > found.low


MAY_CRASH = [{"fault": "crash", "node": "N2"}]
MOVE = {"at": "10s", "on": "N3", "do": "Move-ClusterGroup Shop -Node N2"}
STATED = {"resource_online": "5s", "resource_offline": "5s"}


@pytest.mark.slow
@pytest.mark.parametrize("judge", [failsim.check, lambda each: failsim.sweep(each, seeds=20, jobs=1)])
@pytest.mark.parametrize(("limit", "codes"), [("80s", WARNING), pytest.param("100s", [], marks=pytest.mark.long)])
def test_a_fault_can_be_worst_at_another_time_with_slow_durations(judge, limit, codes):
    result = judge(build(limit, steps=[MOVE], may=MAY_CRASH))
    assert (result.passed, list_codes(result)) == (None if codes else True, codes)
    assert round(result.estimate.ranges["Shop"].high / SECOND) in (99, 100)


@pytest.mark.long
@pytest.mark.slow
def test_the_budget_of_a_within_covers_a_fault_at_any_time():
    steps = [wait_for_recovery("30s")[1] | {"at": "100s"}]
    assert read_budget(failsim.check(build(None, steps=steps, may=[{"fault": "crash", "node": "N1"}]))) == 10


@pytest.mark.parametrize(("limit", "codes"), [("32s", WARNING), ("5min", [])])
def test_a_map_judges_the_slow_end(limit, codes):
    steps = [CRASH | {"at": {"between": ["10s", "11s"]}}]
    assert list_codes(failsim.loss_map(build(limit, steps=steps), "step/1")) == codes


@pytest.mark.parametrize(("timing", "stated"), [({}, ()), ({"node_boot": "2min"}, ("Shop",))])
def test_an_assumed_boot_is_no_stated_time(timing, stated):
    scenario = build(None, STATED, steps=[{"on": "N1", "do": "Restart-Computer -Force"}])
    scenario["cluster"] |= {"nodes": ["N1"], "timing": timing}
    assert run_once(scenario).estimate.stated == stated


@pytest.mark.parametrize(("timing", "codes", "stated"), [({}, WARNING, ()), (STATED, [], ("Shop",))])
def test_a_created_resource_is_unmeasured(timing, codes, stated):
    create = {"do": "Add-ClusterResource -Name New -Group Shop -ResourceType 'Generic Service'"}
    scenario = build("40s", STATED, steps=[create, {"do": "Start-ClusterGroup Shop"}, CRASH | {"at": "200s"}])
    scenario["cluster"]["timing"] = timing
    run = run_once(scenario)
    assert (list_codes(run), run.estimate.stated) == (codes, stated)


def test_a_slow_end_that_runs_out_of_time_is_no_clean_pass():
    checked = failsim.check(build("5min", steps=[MOVE], may=MAY_CRASH), details=False)
    with use_deadline(lambda: "the time is up"):
        assert "unknown: the time is up" in checked.all_warnings[0].text


def test_each_repetition_of_a_deadline_must_hold_at_the_slow_end():
    """The first repetition comes before the crash, and the second waits for an unmeasured start."""
    online = {"at": "0s", "repeat": 2, "every": "11s", "within": "30s", "expect": {"roles": {"Shop": {"online": True}}}}
    result = run_once(build(None, steps=[CRASH, online]))
    assert (result.passed, list_codes(result)) == (True, WARNING)
