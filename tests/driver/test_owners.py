"""Node selection when a group moves without an explicit target (KB 299631; facts 151 to 153)."""

from __future__ import annotations

import pytest

from tests.support.builder import Data, do, fault, nodes
from tests.support.runs import run_once

CLUSTER = nodes("A", "B", "C", "D").resource("App Group", "App", type="Generic Application").having(until="5min")
FAILS = [fault("crash", "A", at="10s")]
MOVE = 'cluster group "App Group" /move'
MOVES = [do(MOVE, at="10s")]
RESOURCE_FAILS = [fault("fail", resource="App", at=f"{at}s") for at in (10, 20, 30, 40)]


def owners(steps: list[Data], preferred: list[str] | None = None, seeds: int = 16) -> set[str]:
    scenario = CLUSTER.role("App Group", preferred_owners=preferred).steps(*steps).load()
    return {run_once(scenario, seed=seed).resources["App"]["node"] for seed in range(seeds)}


@pytest.mark.parametrize("steps", [FAILS, MOVES], ids=["its node fails", "it is moved"])
def test_group_without_preferred_owners_moves_to_any_up_node(steps: list[Data]) -> None:
    assert owners(steps) == {"B", "C", "D"}
    quiet = CLUSTER.steps(*steps).run()
    assert quiet.resources["App"]["node"] == "B", "an unseeded run takes the first"


@pytest.mark.parametrize("steps", [FAILS, MOVES], ids=["its node fails", "it is moved"])
def test_group_moves_to_the_next_preferred_owner(steps: list[Data]) -> None:
    assert owners(steps, ["A", "C"], 8) == {"C"}


def test_a_move_whose_preferred_owners_are_all_down_goes_to_any_other() -> None:
    assert owners([fault("crash", "B", at="1s"), do(MOVE, at="60s")], ["A", "B"]) == {"C", "D"}


def test_a_resource_that_fails_takes_its_group_to_the_next_node() -> None:
    """Fact 152, its second half."""
    assert owners(RESOURCE_FAILS, seeds=8) == {"B"}
