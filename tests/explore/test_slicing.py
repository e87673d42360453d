"""The search leaves out the groups that cannot matter, and its results are those of the full cluster."""

from __future__ import annotations

import json
from typing import Any

import pytest

import failsim
from failsim.explore import check as checking
from failsim.explore.checker.search import DEFAULT_REDUCTIONS, Reduction
from failsim.explore.checker.slicing import SliceState
from failsim.explore.checker.slicing_plan import Slice, plan_slice
from failsim.scenario.model import Scenario
from failsim.scripts.runbook.disturbances.slicing import explain_listings
from tests.explore.attack import CROWDED, attacked, made
from tests.explore.both_searches import check_seed, differing_unreduced
from tests.support.disturbances import disturbed_scenarios

WRITE = r"reg add HKLM\SOFTWARE\R /v V /t REG_DWORD /d 1 /f"
CRASH = {"at": "1s", "fault": "crash", "node": "A"}


def cluster(*steps: dict[str, Any], others: int = 3) -> Scenario:
    """Roles on node A, each with one checkpoint. On node B, the key of X0 is out of date."""
    names = [*(f"X{number}" for number in range(others)), "R"]
    groups = {
        f"G{name}": {"preferred_owners": ["A", "B"], "resources": {name: {"checkpoints": [rf"SOFTWARE\{name}"]}}}
        for name in names
    }
    groups["GX0"]["resources"]["Name (HOST0)"] = {"type": "Network Name"}
    registry = {"all": {rf"HKLM\SOFTWARE\{name}": {"V": 0} for name in names}, "A": {r"HKLM\SOFTWARE\X0": {"V": 5}}}
    plan = {"profile": "wsfc", "nodes": ["A", "B"], "quorum": {"witness_owner": "A"}, "groups": groups}
    return failsim.loads(json.dumps({"scenario": "s", "cluster": plan, "registry": registry, "steps": steps}))


@pytest.fixture
def slices(monkeypatch: pytest.MonkeyPatch) -> list[set[str]]:
    """The removed groups of each search that `check` starts."""
    found: list[set[str]] = []

    def noted(*arguments: Any, volatile: bool) -> Slice | None:
        sliced = plan_slice(*arguments, volatile=volatile)
        found.append(set(sliced.removed if sliced else ()))
        return sliced

    monkeypatch.setattr("failsim.explore.checker.refinement.plan_slice", noted)
    monkeypatch.setattr(checking, "run_availability_search", lambda *_, **__: ())  # that search has no slice
    monkeypatch.setattr(checking, "with_availability", lambda checked, *_, **__: checked)
    return found


@pytest.mark.parametrize(
    ("command", "removed"),
    [
        ("Get-ClusterResource R", "GX0 GX1 GX2"),
        ("Get-ClusterGroup GR | Get-ClusterResource", "GX0 GX1 GX2"),
        (r"Get-ItemProperty HKLM:\SOFTWARE\X1", "GX0 GX1 GX2"),
        (r"Get-ItemProperty HKLM:\SOFTWARE\X0", "GX1 GX2"),
        ("(Get-ClusterResource X0*).State", "GX1 GX2"),
        ("Get-Service X1", "GX0 GX2"),
        ("Invoke-Command -ComputerName HOST0 { hostname }", "GX1 GX2"),
        (r"Set-ItemProperty HKLM:\SOFTWARE\X2 V 3", "GX0 GX1"),
        ("(Get-ClusterResource | Where-Object Name -eq R).State", "GX0 GX1 GX2"),
        ("foreach ($each in Get-ClusterGroup) { if ($each.Name -eq 'GX1') { $each.OwnerNode } }", "GX0 GX2"),
        ("Get-ClusterResource | Where-Object State -eq Online", ""),
    ],
)
def test_script_after_a_failover_keeps_the_groups_that_it_uses(command: str, removed: str, slices, monkeypatch) -> None:
    monkeypatch.setattr("failsim.explore.samples.SEEDS", 1)  # the random runs after an incomplete search
    script = {"at": {"between": ["+30s", "+31s"]}, "on": "B", "script": f"{WRITE}\n{command}"}
    checking.check(cluster(CRASH, script), at_most=2)
    assert slices[-1] == set(removed.split())


@pytest.mark.parametrize("listing", ["Get-ClusterGroup | Where-Object OwnerNode -eq B", "cluster group"])
def test_incomplete_check_names_the_line_that_lists_the_other_roles(listing: str, monkeypatch) -> None:
    monkeypatch.setattr("failsim.explore.samples.SEEDS", 1)  # the random runs after an incomplete search
    script = {"at": {"between": ["+30s", "+31s"]}, "on": "B", "script": f"{WRITE}\n{listing}"}
    crash = CRASH | {"at": {"between": ["+0s", "+1s"]}, "node": "B"}
    _, advice = checking.check(cluster(CRASH, script, crash), at_most=1).unfinished
    assert advice.startswith("line 2 reads the state or owner of ")


def test_outcome_that_only_the_slice_has_is_not_reported(slices) -> None:
    """Alone, R is restored 0.1 s after the takeover and keeps the write. Behind other restores, it loses it."""
    write = {"at": {"between": ["+12240ms", "+12250ms"]}, "on": "B", "do": WRITE, "as": "w"}
    scenario = cluster(CRASH, write, others=2)
    sliced = checking.check(scenario)
    assert slices[-2:] == [{"GX0", "GX1"}, set()]
    full = checking.check(scenario, reductions=DEFAULT_REDUCTIONS - {Reduction.SLICED})
    assert set(sliced.writes["w"].fates) == set(full.writes["w"].fates) == {"lost"}
    assert failsim.replay(sliced.writes["w"].fates["lost"].replay).fates["w"][0][0] == "lost"


def test_only_the_roles_that_matter_are_disturbed() -> None:
    text = f"{WRITE}\nif ((Get-ClusterResource X1).State -ne 'Online') {{ Stop-ClusterResource R }}"
    tried = dict(disturbed_scenarios(failsim.runbook("change.ps1", cluster(CRASH | {"node": "B"}), text=text)))
    assert {what for what in tried if what.endswith(" fails")} == {"A fails", "B fails", "R fails", "X1 fails"}


@pytest.mark.parametrize(("test", "lines"), [("Name -eq GR", 0), ("State -ne Online", 1)])
def test_listing_that_makes_every_role_matter_is_explained(test: str, lines: int) -> None:
    text = f"{WRITE}\nGet-ClusterGroup | Where-Object {test}"
    advice = explain_listings(failsim.runbook("change.ps1", cluster(CRASH | {"node": "B"}), text=text), None)
    assert [each.partition(" reads ")[0] for each in advice] == ["line 2"] * lines


@pytest.mark.long
def test_random_scenarios_have_the_same_results_without_slicing() -> None:
    compared = [seed for seed in range(CROWDED, CROWDED + 45) if check_seed(seed, bystanders=True)["compared"]]
    assert len(compared) >= 30


UNSOUND = {
    "ignores late commands": ("check_varied_times", lambda self, world: None, 237),
}
"""Mistakes in `SliceState`: the method, its replacement, and a scenario that shows it."""


@pytest.mark.slow
@pytest.mark.parametrize("mistake", UNSOUND)
def test_unsound_slice_is_caught(mistake: str, monkeypatch: pytest.MonkeyPatch) -> None:
    method, wrong, number = UNSOUND[mistake]
    assert differing_unreduced(CROWDED + number) is None
    monkeypatch.setattr(SliceState, method, wrong)
    assert differing_unreduced(CROWDED + number) is not None
    assert attacked(made(CROWDED + number), 10, CROWDED + number)[1] is not None
