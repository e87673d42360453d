"""`failure_rates:`, and the uptime that a sweep derives from them."""

from math import comb, log

import pytest

import failsim
from failsim.cluster.profile import Window
from failsim.driver.execution.failure_rates import QUANTILES, time_at_quantile
from failsim.driver.run import RunError
from failsim.explore.runs.pinned_scenario import inline_choices
from failsim.explore.runs.rerun import replay_recipe, run_scenario
from failsim.explore.runs.token import decode_token
from failsim.explore.sampling.confidence import student_factor
from failsim.explore.sweep import sweep
from failsim.history import events
from failsim.scenario.loader import loads
from failsim.syntax.yaml_document import ScenarioError, compose
from failsim.syntax.yaml_writer import write
from tests import sizes
from tests.support.runs import run_once

HOUR = 3_600_000_000
CRASHES = "{fault: crash, node: each, mtbf: 1000h, repair: 100h}"


def design(nodes=3, rates=CRASHES, more="until: 365d"):
    return loads(rf"""
cluster:
  release: 2022
  nodes: [{", ".join("ABCDE"[:nodes])}]
  quorum: {{model: NodeMajority, dynamic: false}}
  groups: {{SQL: {{resources: {{Db: {{checkpoints: ['SOFTWARE\App']}}}}}}}}
registry:
  all: {{HKLM\SOFTWARE\App: {{Port: 1}}}}
failure_rates: [{rates}]
{more}
""")


def time_without_majority(history, nodes):
    """Count votes, from nothing but the times of crashes and repairs."""
    down, total, since = set(), 0, 0
    for event in history:
        total += (event.at - since) * (2 * len(down) > nodes)
        since = event.at
        if isinstance(event, events.Fault):
            (down.add if event.fault == "crash" else down.remove)(event.node)
    return total


@pytest.mark.long
@pytest.mark.parametrize("nodes", [1, 3, 5])
def test_downtime_agrees_with_a_count_of_votes(nodes):
    scenario, counted, simulated = design(nodes), 0, 0
    for seed in range(sizes.YEARS):
        result = run_scenario(scenario, seed=seed)
        counted += time_without_majority(result.history, nodes)
        simulated += result.verdict().availability.roles["SQL"].downtime
    assert 0 < counted < simulated < 1.01 * counted


@pytest.mark.long
@pytest.mark.parametrize("nodes", [1, 3, 5])
def test_300_years_agree_with_the_binomial_formula(nodes):
    down = 100 / 1100
    formula = sum(comb(nodes, n) * down**n * (1 - down) ** (nodes - n) for n in range(nodes // 2 + 1, nodes + 1))
    role = sweep(design(nodes), seeds=300).availability.roles["SQL"]
    assert 1 - role.uptime.mean == pytest.approx(formula, rel=0.12)
    assert not role.warning


def test_times_are_exponential_or_uniform():
    assert time_at_quantile(HOUR, QUANTILES // 2) == int(HOUR * log(2)) == 2_495_329_850
    assert time_at_quantile(Window(HOUR, 3 * HOUR), QUANTILES // 4) == 1.5 * HOUR


@pytest.mark.parametrize(("degrees", "factor"), [(1, 12.706), (9, 2.262), (1000, 1.962)])
def test_student_factor_matches_the_tables(degrees, factor):
    assert student_factor(degrees) == pytest.approx(factor, abs=0.001)


def test_a_sweep_reports_uptime_resumes_and_replays(tmp_path):
    scenario = design(1, more="until: 100d")
    sweep(scenario, seeds=2, out=tmp_path)
    found = sweep(scenario, seeds=4, out=tmp_path).to_json()
    assert found == sweep(scenario, seeds=4).to_json()
    role = found["availability"]["roles"]["SQL"]
    down = sum(role["samples"]) / (4 * 100 * 86_400)
    assert role["uptime"]["ci95"][0] < role["uptime"]["mean"] == pytest.approx(1 - down)
    assert role["downtime_per_year"]["mean"] == pytest.approx(down * 365 * 86_400)
    assert role["causes"]["quorum-lost"]["share"] == 1
    assert "too few outages" in role["warning"]
    replayed = replay_recipe(decode_token(role["worst"]["replay"]), scenario)
    assert replayed.departure is None
    assert replayed.verdict().availability.roles["SQL"].downtime / 1e6 == role["samples"][-1]


def test_an_open_outage_counts_until_the_end():
    rates = "{fault: crash, node: A, mtbf: {between: [1d, 1d]}, repair: {between: [9d, 9d]}}"
    role = sweep(design(1, rates, "until: 4d"), seeds=1).availability.roles["SQL"]
    assert role.uptime.mean == 0.25


def test_lost_changes_are_counted_per_year():
    more = r"""until: 73d
steps:
  - {at: 1h, repeat: 3, every: 1d, on: B, do: reg add HKLM\SOFTWARE\App /v Port /d 2 /f, as: passive}
  - {at: 2h, repeat: 3, every: 1d, do: Move-ClusterGroup SQL -Node B}
  - {at: 3h, repeat: 3, every: 1d, do: Move-ClusterGroup SQL -Node A}
"""
    assert sweep(design(3, "", more), seeds=1).availability.lost_changes["passive"].mean == 15


def test_an_unseeded_run_and_a_check_do_not_pass():
    scenario = design(1, more="until: 10d\nexpect: {quorum: kept}")
    for result in (run_once(scenario), failsim.check(scenario)):
        assert result.passed is None
        assert [each.code for each in result.unresolved] == ["failure-rates"]


@pytest.mark.parametrize(
    ("rates", "problem"),
    [
        ("{fault: crash, node: each, mtbf: 0s, repair: 1h}", "'mtbf' must be more than zero"),
        ("{fault: crash, node: A, mtbf: 1h, repair: {between: [0s, 0s]}}", "'repair' must be more than zero"),
        ("{fault: crash, node: each, mtbf: 1s, repair: 1s}", "about 47,304,000 faults in a run"),
        ("{fault: boot, node: each, mtbf: 1h, repair: 1h}", "has no repair time"),
        ("{fault: crash, site: each, mtbf: 9h, repair: 1h}", "the cluster has no sites"),
        ("{fault: crash, node: each, mtbf: 1h}", "missing required key 'repair'"),
    ],
)
def test_bad_rates_are_refused(rates, problem):
    with pytest.raises(ScenarioError, match=problem):
        design(rates=rates)


@pytest.mark.parametrize(("until", "problem"), [(None, "add 'until: 365d'"), (876_000 * HOUR, "the limit is 10,000")])
def test_the_length_of_a_run_is_checked(until, problem):
    with pytest.raises(RunError, match=problem):
        sweep(design(rates="{fault: crash, node: A, mtbf: 1h, repair: 1h}", more=""), seeds=1, until=until)


def test_a_run_can_be_written_out_as_steps():
    scenario = design(more="until: 100d")
    result = run_scenario(scenario, seed=1)
    document = inline_choices(compose(scenario.text.encode(), "").data(), result.taken, scenario.until)
    written = loads(write(document))
    assert written.steps
    assert not written.failure_rates
    assert run_scenario(written).verdict().availability == result.verdict().availability


def test_a_script_is_checked_without_the_rates_of_its_cluster(tmp_path):
    script, cluster = tmp_path / "edit.cmd", tmp_path / "cluster.yaml"
    script.write_text(r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 2 /f")
    cluster.write_text(design().text)
    assert run_once(failsim.runbook(script, cluster=cluster)).passed
