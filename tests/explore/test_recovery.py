"""Sharing the rest of a scenario between recovered runs changes no result."""

import pytest

import failsim
from failsim.driver.core.choices import PinnedSource, default_choice
from failsim.driver.run import ActiveRun
from failsim.explore.checker.recovery.holders import list_distinct_holders
from failsim.explore.checker.recovery.scope import is_maintenance
from failsim.explore.checker.search import ALL, Reduction
from failsim.simulated.backend import SimulatedBackend
from tests.support.patch_nights import CRASH, night, search


def test_merged_states_carry_the_downtime_to_the_end():
    found = search(night("A", may=CRASH | {"node": "A"}, steps=[{"wait": "1s"}]))
    assert found.endings.is_complete
    assert found.bounds["Role"] == found.worst["Role"].verdict().availability.roles["Role"].downtime > 180_000_000


@pytest.mark.slow
def test_the_worst_run_waits_for_twenty_whole_heartbeats():
    found = search(night(may={"fault": "crash", "node": "A"}, limit="27s", steps=[{"wait": "1s"}]))
    # Detection, arbitration for the witness, and the start.
    assert found.bounds == {"Role": 20_000_000 + 7_000_000 + 1_000_000}
    (example,) = found.failures().values()
    assert failsim.replay(example.replay).availability.roles["Role"].downtime > 27_000_000


@pytest.mark.parametrize(
    "change",
    [
        {"steps": [{"do": "Start-ClusterNode A -ForceQuorum"}]},
        {"steps": [{"do": r"reg add HKLM\Cluster /v Port /d 1 /f"}]},
    ],
)
def test_forced_quorum_and_database_edits_are_not_maintenance(change):
    assert is_maintenance(night(), None)
    assert not is_maintenance(night(**change), None)


@pytest.mark.parametrize(
    ("change", "holders"),
    [
        ({"patched": "DC"}, "BD"),
        ({"patched": "BC"}, "BC"),
        ({"may": CRASH | {"at_most": 2}}, "ABCD"),
        ({"steps": [{"do": "Stop-ClusterNode C"}]}, "ABCD"),
        ({"may": {"fault": "fail", "resource": "App"}}, "A"),
    ],
)
def test_the_next_node_to_restart_stands_for_the_holders_that_do_not_fail(change, holders):
    faults = PinnedSource({"may/1/1": 1, "may/1/2": 1}, default_choice)
    world = ActiveRun(night("ABCD", **change), source=faults, make_backend=SimulatedBackend).world
    assert "".join(list_distinct_holders(world, world.plan.nodes)) == holders


BRIEFLY = {"for": {"between": ["2s", "25s"]}}
EDIT = {"do": r"reg add HKLM\SOFTWARE\App /v Port /d 1 /f", "on": "A", "as": "port"}


@pytest.mark.sampled(one_in=3)
@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    [
        {},
        {"may": {"fault": "freeze", "node": "A", **BRIEFLY}, "steps": [{"do": "Move-ClusterGroup Role"}]},
        {"may": {"fault": "partition", "node": "A", **BRIEFLY}, "steps": [{"wait": "1s"}]},
        {"may": CRASH | {"node": "A"}, "steps": [EDIT, {"wait": "1s"}, {"do": "Move-ClusterGroup Role"}]},
    ],
    ids=["crash", "freeze", "partition", "edit"],
)
def test_a_patch_night_has_the_same_results_without_the_reduction(change):
    reduced, full = (search(night(**change), reductions) for reductions in (ALL, ALL - {Reduction.RECOVERED}))
    assert (reduced.examples.keys(), reduced.bounds) == (full.examples.keys(), full.bounds)
    assert reduced.endings.accounts == full.endings.accounts
    assert reduced.endings.outcomes.keys() == full.endings.outcomes.keys()
