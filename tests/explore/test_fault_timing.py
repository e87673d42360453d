"""`check` says when an optional fault is dangerous, and claims no more than it has shown."""

import pytest

import failsim
from failsim.explore.check import check
from failsim.explore.check_stages.writes import Searcher
from failsim.explore.checker.search import ALL, Reduction
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.fault_timing import search
from failsim.explore.fault_timing.probes import place_faults, run_probe
from failsim.report.availability.explored import describe_explored

MOVE = "[{do: Move-ClusterGroup Web -Node B}, {fault: reboot, node: A}]"


def load(steps, expect, may="{fault: crash, node: any}", rest=""):
    return failsim.loads(f"""
cluster: {{release: 2022, nodes: [A, B], quorum: {{model: CloudWitness, witness: w}},
  groups: {{Web: {{resources: {{Site: {{}}}}}}}}}}
steps: {steps}
may: [{may}]
expect: {expect}
{rest}
""")


def load_pause(expect="{nodes: {B: Up}}"):
    return load("[{wait: 1s}, {do: Resume-ClusterNode B}, {wait: 1s}]", expect, "{do: Suspend-ClusterNode B}")


def list_periods(danger):
    return [(fault.when, fault.step) for run in danger.failing for fault in run.faults]


def describe(checked):
    return "\n".join(line.text for line in describe_explored(checked.to_json()))


def test_a_probe_hits_each_period_even_if_it_has_no_length():
    steps = "[{at: 1s, do: Suspend-ClusterNode B}, {do: Resume-ClusterNode B}, {wait: 1s}]"
    work = CheckJob(load(steps, "{}", "{fault: crash, node: A}", "until: 3s"))
    hit = []
    for placement, choices in place_faults(work.scenario, run_probe(work, {})):
        probe = run_probe(work, choices, placement[0])
        assert work.run(probe.result.taken).history == probe.result.history
        hit += [(fault.when, fault.step) for fault in probe.describe(work).faults]
    assert hit[0] == ("before", 1)
    assert hit[-3:] == [("during", 2), ("during", 3), ("after", 3)]


def test_only_the_dangerous_steps_are_listed():
    checked = failsim.check(load_pause())
    assert list_periods(checked.danger)[-2:] == [("during", 3), ("after", 3)]
    assert ("during", 1) not in list_periods(checked.danger)
    assert "Every other case meets" in describe(checked)
    assert all(failsim.replay(run.replay).passed is False for run in checked.danger.failing)


def test_a_list_that_is_cut_short_says_so(monkeypatch):
    monkeypatch.setattr(search, "EFFORT", 1)
    monkeypatch.setattr(search, "REPEATS", 0)
    checked = failsim.check(load_pause())
    assert (checked.passed, checked.complete, checked.danger.complete) == (False, True, False)
    assert "may be incomplete" in describe(checked)


def test_a_failure_without_the_fault_is_not_blamed_on_it():
    danger = failsim.check(load_pause("{nodes: {A: Paused}}")).danger
    assert (danger.failing, danger.complete) == ((), False)


def test_the_search_finds_the_steps_that_no_probe_hits(monkeypatch):
    steps = "[{at: 1s, do: Resume-ClusterNode B}, {at: 2s, do: Suspend-ClusterNode A}]"
    scenario = load(steps, "{nodes: {B: Up}}", "{do: Suspend-ClusterNode B}")
    monkeypatch.setattr(search, "place_faults", lambda *_: ())
    danger = failsim.check(scenario).danger
    assert (list_periods(danger), danger.complete) == ([("before", 2), ("after", 2)], True)


@pytest.mark.parametrize(
    ("limit", "wording"), [("max_downtime: 1h", "Worst total downtime"), ("online: true", "may be worse")]
)
def test_a_downtime_is_the_worst_only_if_it_meets_a_bound(limit, wording):
    checked = failsim.check(load("[]", f"{{roles: {{Web: {{{limit}}}}}}}", "{do: Move-ClusterGroup Web -Node B}"))
    worst = checked.danger.worst["Web"]
    assert failsim.replay(worst.run.replay).availability.roles["Web"].downtime == worst.downtime > 0
    assert wording in describe(checked)


@pytest.mark.long
def test_skipping_the_search_for_writes_loses_nothing(monkeypatch):
    steps = MOVE.replace("[", "[{do: Resume-ClusterNode B}, ")  # fails, and so gives a warning
    scenario = load(steps, "{roles: {Web: {online: true, node: B}}}", "{fault: crash, node: any, for: 1min}")
    full = check(scenario, reductions=ALL - {Reduction.KNOWN})
    monkeypatch.delattr(Searcher, "search")
    skipped = check(scenario)
    assert (skipped.passed, skipped.failing.keys()) == (False, full.failing.keys())
    assert set(skipped.all_warnings) == set(full.all_warnings) != set()


def test_a_fault_during_a_script_has_its_line():
    work = CheckJob(load(r'[{script: "Start-Sleep 5\nStart-Sleep 5\nStart-Sleep 5", on: B}]', "{}"))
    probes = (run_probe(work, {"may/1/1": 1, "may/1/at/1": seconds * 1_000_000}) for seconds in (1, 7, 20))
    assert [probe.describe(work).faults[0].line for probe in probes] == [1, 2, None]
