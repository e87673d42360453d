"""The fault `unavailable`, wherever a fault can be stated."""

from typing import Any

import pytest

import failsim
from failsim.api import as_scenario
from failsim.explore.check import check
from failsim.explore.checker.failure_reduction import may_find_dead_process
from failsim.explore.checker.slicing_plan import plan_slice
from failsim.history import events
from tests.support.runs import run_once

WEB = {"fault": "unavailable", "resource": "Web"}
ONLINE = {"roles": {"G": {"online": True}}}


def document(*steps: dict[str, Any], groups: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    cluster = {
        "release": 2022,
        "nodes": ["A", "B"],
        "quorum": {"model": "CloudWitness", "witness": "store"},
        "networks": {"Public": {"role": "mixed"}},
        "groups": {"G": {"owner": "A", "resources": {"Web": {}}}, **(groups or {})},
    }
    return {"cluster": cluster, "steps": list(steps), **more}


def test_the_outage_names_each_node_on_which_the_resource_could_not_run() -> None:
    verdict = run_once(document({"at": "10s", **WEB, "node": ["A", "B"]}, until="1min"))
    (outage,) = verdict.availability.roles["G"].outages
    assert outage.reason.startswith("Web was unavailable on A at 10 s, then Web was unavailable on B at ")
    assert outage.end is None


def test_a_failover_before_the_last_failure_is_not_named_as_the_recovery() -> None:
    steps = {"at": "1s", **WEB, "node": "B", "for": "2min"}, {"at": "10s", "fault": "crash", "node": "A"}
    (outage,) = run_once(document(*steps, until="15min")).availability.roles["G"].outages
    assert outage.end is not None
    assert outage.reason.endswith("(RetryPeriodOnFailure)")


def test_a_repair_takes_effect_at_the_next_attempt() -> None:
    sim = failsim.Simulation(document())
    sim.fault("unavailable", resource="Web", for_="1min")
    sim.advance("5min")
    assert not sim.role("G").online
    sim.advance("6min")
    assert sim.role("G").online


@pytest.mark.parametrize(("where", "comes_back"), [({"node": {"owner_of": "G"}}, True), ({}, False)])
def test_check_tries_it_at_any_time(where: dict[str, Any], comes_back: bool) -> None:
    step = {"at": {"between": ["10s", "12s"]}, **WEB, **where}
    checked = check(as_scenario(document(step, until="1min", expect=ONLINE)))
    assert checked.complete
    assert checked.availability.comes_back["G"].always is comes_back


@pytest.mark.parametrize(("node", "fails"), [("A", True), ("B", False)])
def test_it_may_happen(node: str, fails: bool) -> None:
    expect = {"roles": {"G": {"max_failovers": 0}}}
    checked = check(as_scenario(document(may=[{**WEB, "node": node}], until="15s", expect=expect)))
    assert bool(checked.failing) is fails


def test_each_node_has_its_own_failure_rate() -> None:
    rate = {**WEB, "node": "each", "mtbf": "10h", "repair": "1h"}
    history = run_once(document(failure_rates=[rate], until="100h"), seed=1).history
    blockers = {event.blocker for event in history if isinstance(event, events.ProcessEnded)}
    assert blockers - {None} == {events.Blocker("resource", "Web", node) for node in "AB"}


def test_the_search_counts_failures_after_the_last_step() -> None:
    sim = failsim.Simulation(document())
    sim.fault("unavailable", resource="Web", node="B")
    sim.advance("1s")
    assert may_find_dead_process(sim._session.world)


def test_the_search_keeps_the_roles_on_unavailable_storage() -> None:
    disks = {name: {"owner": "B", "resources": {f"Disk {name}": {"type": "Physical Disk"}}} for name in "XYZ"}
    scenario = as_scenario(document({"at": "5s", "fault": "unavailable", "storage": "Disk X"}, groups=disks))
    assert plan_slice(scenario, None, disks) is None


@pytest.mark.parametrize(("target", "is_noted"), [({"resource": "Web"}, False), ({"network": "Public"}, True)])
def test_heartbeats_are_an_assumption_only_for_a_network(target: dict[str, str], is_noted: bool) -> None:
    notes = run_once(document({"fault": "unavailable", **target})).scenario_notes
    assert any("missed heartbeats" in note.text for note in notes) is is_noted


@pytest.mark.parametrize(
    ("step", "problem"),
    [
        ({"fault": "unavailable", "node": "A"}, "needs exactly one of 'resource', 'storage' or 'network'"),
        ({**WEB, "network": "Public"}, "needs exactly one of"),
        ({**WEB, "resource": "Wbe"}, "unknown resource 'Wbe'"),
        ({"fault": "unavailable", "storage": "SAN"}, "unknown storage 'SAN'"),
        ({"fault": "unavailable", "network": "LAN"}, "unknown network 'LAN'"),
        ({"fault": "crash", "node": "A", "storage": "SAN"}, "'storage' cannot be used with fault 'crash'"),
    ],
)
def test_a_wrong_target_is_an_error(step: dict[str, Any], problem: str) -> None:
    with pytest.raises(failsim.ScenarioError, match=problem):
        as_scenario(document(step))
