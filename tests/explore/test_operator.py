"""`operator:` in runs, searches and estimates, and what an estimate says about its assumptions."""

import json
from math import exp

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.design.model import Design
from failsim.explore.check import check
from failsim.explore.checker.search import DEFAULT_REDUCTIONS, Reduction
from failsim.explore.runs.scenario_codec import pack_scenario, unpack_scenario
from failsim.explore.sampling.uptime import CauseShare, warn_of_few_outages
from failsim.explore.sweep import sweep
from failsim.history import events
from failsim.scenario.operator import UNUSED
from failsim.syntax.yaml_document import ScenarioError
from tests.support.runs import run_once

MINUTE = 60_000_000
SERVER = {"version": 2022, "availability_group": "Pay"}
BASE = {"release": 2022, "nodes": ["A", "B"], "quorum": {"model": "CloudWitness", "witness": "store"}}
MANUAL = BASE | {"sql_server": SERVER}
AUTOMATIC = BASE | {"sql_server": SERVER | {"automatic_failover": True}}
ASYNCHRONOUS = BASE | {"sql_server": SERVER | {"replicas": {"B": {"commit": "asynchronous"}}}}
RECOVERY_SITE = ASYNCHRONOUS | {"sites": {"Main": ["A", "witness"], "DR": ["B"]}}
REPLICATED = BASE | {
    "sites": {"Main": ["A"], "DR": ["B"]},
    "groups": {"Pay": {"resources": {"Data": {"type": "Physical Disk"}}}},
    "storage": {"SAN": {"holds": ["Data"], "sites": ["Main", "DR"], "replication": "asynchronous"}},
}
CRASH, SITE = ({"at": "1min", "fault": "crash"} | target for target in ({"node": "A"}, {"site": "Main"}))
BOTH = ["failover", "quorum"]


def scenario(cluster, *steps, may_force=(), responds_in="30min", **more):
    operator = {"responds_in": responds_in, "may_force": may_force}
    return failsim.loads(json.dumps({"cluster": cluster, "operator": operator, "steps": steps, **more}))


def minutes_down(result):
    role = result.availability.roles["Pay"]
    return role.downtime // MINUTE if role.online else None


def commands(result):
    return [each.text for each in result.history if isinstance(each, events.Command) and each.step == 0]


@pytest.mark.parametrize(
    ("cluster", "step", "may_force", "minutes", "count"),
    [
        (MANUAL, CRASH, [], 30, 1),
        (MANUAL, CRASH | {"manual_failover": True}, [], 0, 0),
        (MANUAL, {"fault": "unavailable", "resource": "Pay", "node": "A"}, [], 30, 1),
        (MANUAL, {"fault": "unavailable", "resource": "Pay"}, BOTH, None, 0),
        (MANUAL, {"do": "Stop-ClusterGroup Pay"}, BOTH, None, 0),
        (AUTOMATIC, CRASH, BOTH, 0, 0),
        (ASYNCHRONOUS, CRASH, [], None, 0),
        (ASYNCHRONOUS, CRASH, ["failover"], 30, 1),
        (RECOVERY_SITE, SITE, ["failover"], None, 0),
        (RECOVERY_SITE, SITE, ["quorum"], None, 1),
        (RECOVERY_SITE, SITE, BOTH, 30, 2),
        (RECOVERY_SITE, SITE | {"for": "5h"}, BOTH, 30, 3),
        (REPLICATED, SITE, [], None, 0),
        (REPLICATED, SITE, ["failover"], 30, 1),
    ],
)
def test_the_operator_does_only_what_is_needed_and_allowed(cluster, step, may_force, minutes, count):
    result = run_once(scenario(cluster, step, may_force=may_force))
    assert (minutes_down(result), len(commands(result))) == (minutes, count)


@pytest.mark.parametrize(("disabled", "forced"), [("", ["D"]), ("D", ["E"]), ("DE", [])])
def test_the_operator_cannot_force_a_disabled_service(disabled, forced):
    cluster = {"release": 2022, "nodes": list("ABCDE"), "groups": {"Pay": {"resources": {"App": {}}}}}
    disable = r"reg add HKLM\SYSTEM\CurrentControlSet\Services\ClusSvc /v Start /t REG_DWORD /d 4 /f"
    steps = [{"do": disable, "on": node} for node in disabled] + [CRASH | {"node": node} for node in "ABC"]
    result = run_once(scenario(cluster, *steps, may_force=["quorum"]))
    assert [each.node for each in result.history if isinstance(each, events.Command) and each.step == 0] == forced
    assert minutes_down(result) == (30 if forced else None)


def test_each_outage_has_its_own_response_time():
    result = run_once(scenario(MANUAL, CRASH | {"for": "5min"}, CRASH | {"at": "20min"}, responds_in="8h"))
    last = result.availability.roles["Pay"].outages[-1]
    assert last.length // MINUTE == 8 * 60
    assert "by the operator" in last.reason


def test_a_replica_that_missed_changes_is_not_used():
    result = run_once(scenario(MANUAL, CRASH | {"node": "B", "for": "20min"}, CRASH | {"at": "10min"}))
    assert (minutes_down(result), commands(result)) == (None, [])


@pytest.mark.parametrize("reductions", [DEFAULT_REDUCTIONS, {Reduction.STATES}])
@pytest.mark.parametrize(("limit", "passed"), [("41min", True), ("39min", False)])
def test_a_check_covers_every_response_time(limit, passed, reductions):
    expect = {"roles": {"Pay": {"online": True, "max_downtime": limit}}}
    stated = scenario(MANUAL, CRASH, responds_in={"between": ["10min", "40min"]}, expect=expect)
    assert check(stated, reductions=frozenset(reductions)).passed is passed


def test_a_simulation_its_export_and_a_token_keep_the_operator():
    stated = scenario(MANUAL)
    assert unpack_scenario(pack_scenario(stated)).operator == stated.operator
    sim = failsim.Simulation(stated)
    sim.fault("crash", node="A")
    sim.advance("29min")
    assert not sim.role("Pay").online
    sim.advance("2min")
    assert sim.role("Pay").online
    assert minutes_down(run_once(failsim.loads(sim.to_yaml()))) == 30


def test_a_review_says_that_it_ignores_the_operator():
    assert [note for note in Design.from_scenario(scenario(MANUAL)).notes if note.key == "operator"] == [UNUSED]


def test_a_response_takes_time():
    with pytest.raises(ScenarioError, match="more than zero"):
        scenario(MANUAL, responds_in="0s")


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize(("seeds", "error"), [(8, 0.3), pytest.param(300, 0.06, marks=pytest.mark.long)])
def test_the_estimate_agrees_with_a_formula(seeds, error):
    """An outage of the primary lasts until the repair or the response, whichever comes first."""
    rates = [{"fault": "crash", "node": "each", "mtbf": "1000h", "repair": "2h"}]
    stated = scenario(MANUAL, responds_in="1h", failure_rates=rates, until="365d")
    outage = 2 * (1 - exp(-1 / 2))
    uptime = sweep(stated, seeds=seeds, jobs=1).availability.roles["Pay"].uptime.mean
    assert 1 - uptime == pytest.approx(outage / (1000 + outage), rel=error)


def test_many_short_outages_do_not_hide_a_few_long_ones():
    rare = {"no-owner": CauseShare(500, 0.4), "quorum-lost": CauseShare(2, 0.6)}
    assert "(quorum-lost) has 60%" in warn_of_few_outages(rare, 2)
    common = {"no-owner": CauseShare(500, 1)}
    assert "3 worst runs" in warn_of_few_outages(common, 2, [1] * 50 + [90])
    assert not warn_of_few_outages(common, 2, [1] * 50)


@pytest.mark.long
def test_a_matrix_states_its_assumptions_and_ends_with_a_table(tmp_path):
    rates = [{"fault": "crash", "node": ["A", "B"], "mtbf": "10d", "repair": "1h"}]
    document = {"matrix": {"release": [2019, 2022]}, "cluster": MANUAL, "failure_rates": rates, "until": "30d"}
    file = tmp_path / "rates.yaml"
    file.write_text(json.dumps(document), encoding="utf-8")
    text = " ".join(CliRunner().invoke(main, ["sweep", str(file), "--seeds", "2", "--jobs", "1"]).stdout.split())
    assert "crash A, B: mtbf 10d, repair 1h; these nodes fail together" in text
    assert "No operator is on call" in text
    assert text.partition("Role Variant Uptime Downtime per year")[2].count("Pay ") == 2
