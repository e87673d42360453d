"""A check says when each failure occurs, never in how many of its timings, and counts each expectation once."""

import re

import pytest

import failsim
from failsim.explore.fault_timing import failing_times
from failsim.explore.maps import map_search
from failsim.report.availability.charts import chart_downtime
from failsim.report.result_summary import add_summary, summarize_run
from tests.support.click_runner import call
from tests.support.runs import run_once

RACE = r"""
scenario: An edit survives a crash
cluster:
  release: 2022
  nodes: [A, B]
  quorum: {model: CloudWitness, witness: contoso}
  groups: {Orders: {resources: {Web: {checkpoints: ['SOFTWARE\Orders']}}}}
registry: {all: {HKLM\SOFTWARE\Orders: {Port: 80}}}
steps:
  - {at: 10s, on: A, do: 'Set-ItemProperty HKLM:\SOFTWARE\Orders Port 8080', as: edit}
  - {at: {between: [10s, 15s]}, fault: crash, node: A}
expect: {writes: {edit: kept}}
"""

CRASH = "  - {at: {between: [10s, 15s]}, fault: crash, node: A}"
LOST = "writes: edit: expected kept, found lost (unsaved), "


def describe_loss(text):
    return next(line for line in failsim.check(failsim.loads(text)).failures if line.startswith(LOST))[len(LOST) :]


def test_the_window_is_where_single_runs_fail():
    assert describe_loss(RACE) == "only if step 2 (crash A) comes between 10 s and 10.2 s (0.2 s of the 5 s window)"
    runs = (run_once(failsim.loads(RACE.replace("{between: [10s, 15s]}", at))) for at in ("10199ms", "10201ms"))
    assert [run.passed for run in runs] == [False, True]


@pytest.mark.slow
def test_a_timer_range_widens_the_window():
    slow = RACE.replace("  nodes:", "  timing: {checkpoint_save: {between: [100ms, 3s]}}\n  nodes:")
    assert "between 10 s and 13 s (3 s of the 5 s window)" in describe_loss(slow)


def test_an_unfinished_search_claims_no_limit(monkeypatch):
    monkeypatch.setattr(failing_times, "MAX_BRANCHES", 6)
    monkeypatch.setattr(map_search, "EFFORT", 1)
    assert re.fullmatch(r"which can happen if .* \(at least 0.2 s of the 5 s window\)", describe_loss(RACE))


@pytest.mark.slow
def test_two_windows_give_the_distance_between_the_steps():
    both = RACE.replace("at: 10s,", "at: {between: [5s, 20s]},")
    assert describe_loss(both) == "only if step 2 (crash A) comes within 0.2 s after step 1 (edit)"


@pytest.mark.long
@pytest.mark.slow
def test_an_optional_fault_is_named_with_its_times():
    optional = RACE.replace(CRASH, "may: [{fault: crash, node: any}]")
    assert describe_loss(optional) == "which can happen if A crashes between 10 s and 10.2 s"


def test_a_tie_gets_an_example():
    failures = failsim.check(failsim.loads(RACE.replace("{between: [10s, 15s]}", "10s"))).unmet
    assert [str(failure).rpartition(", ")[2] for failure in failures] == [
        "for example with the default timing",
        "for example if simultaneous events happen in a different order",
    ]


@pytest.mark.long
@pytest.mark.slow
def test_a_loss_of_quorum_has_a_window():
    text = """
    scenario: Two crashes
    cluster: {release: 2022, nodes: [A, B, C, D], quorum: {model: NodeMajority}}
    steps:
      - {at: 10s, fault: crash, node: A}
      - {at: {between: [10s, 2min]}, fault: crash, node: B}
    expect: {quorum: kept}
    """
    (failure,) = failsim.check(failsim.loads(text)).failures
    assert re.search(r"if step 2 \(crash B\) comes between 10 s and 30 s", failure)


@pytest.mark.long
@pytest.mark.slow
def test_no_report_counts_the_failing_timings(tmp_path):
    (file := tmp_path / "race.yaml").write_text(RACE, encoding="utf-8")
    terminal = call("check", str(file), "--page", str(page := tmp_path / "check.html")).output
    call("report", str(file), "--check", "--out", str(tmp_path / "report"))
    reports = [each.read_text("utf-8") for each in (page, *(tmp_path / "report").glob("*.xml"))]
    assert len(reports) == 2
    for text in (terminal, failsim.check(file)._repr_html_(), *reports):
        assert "(10 s) until the checkpoint is saved (10.2 s)" in " ".join(text.split())
        assert not re.search(r"\d of \d+\s+timing", text)
    assert 'class="loss-fate"' in reports[0]


def test_a_role_with_two_resources_is_one_expectation():
    text = """
    scenario: A stopped role
    cluster: {nodes: [A, B], groups: {App: {resources: {Disk: {}, Web: {}}}}}
    steps: [{do: Stop-ClusterGroup App}]
    expect: {roles: {App: {state: Online}}}
    """
    scenario = failsim.loads(text)
    reason = "the resource Disk of App is Offline after the role was taken offline by step 1, but should be Online."
    assert summarize_run(run_once(scenario)).reason == reason
    for result in (failsim.check(scenario), failsim.sweep(scenario, seeds=2, jobs=1)):
        assert add_summary(result.to_json(), result, scenario)["summary"]["reason"].startswith("1 expectation can fail")


def test_a_sweep_says_what_separates_short_from_long_downtime():
    text = """
    scenario: A crash, before or after the role moves away from the witness's owner
    cluster:
      release: 2022
      nodes: [A, B]
      quorum: {model: CloudWitness, witness: contoso}
      groups: {App: {resources: {Web: {}}}}
    steps: [{at: 10s, do: Move-ClusterGroup App}]
    may: [{fault: crash, node: any}]
    until: 2min
    """
    charts = chart_downtime(failsim.sweep(failsim.loads(text), seeds=30, jobs=1).to_json())
    assert all(bar.share for chart in charts for bar in chart.bars)
    labels = [bar.label for bar in charts[1].bars]
    assert labels[0] == "1 moved"
    assert any(label.endswith("node-down, witness taken over") for label in labels)


def test_a_range_beside_a_fault_suggests_at():
    with pytest.raises(failsim.ScenarioError, match=re.escape("write 'at: {between: [10s, 15s]}'")):
        failsim.loads(RACE.replace("at: {between: [10s, 15s]}", "between: [10s, 15s]"))
