"""Node selection when a group moves without an explicit target (KB 299631; facts 151 to 153)."""

from __future__ import annotations

import pytest

import failsim

CLUSTER = r"""scenario: A group that goes somewhere
cluster:
  nodes: [A, B, C, D]
  groups:
    App Group: {PREFERRED resources: {App: {type: Generic Application}}}
until: 5min
steps:
"""
FAILS = "  - {at: 10s, fault: crash, node: A}\n"
MOVES = "  - {at: 10s, do: 'cluster group \"App Group\" /move'}\n"
RESOURCE_FAILS = "".join(f"  - {{at: {at}s, fault: fail, resource: App}}\n" for at in (10, 20, 30, 40))


def owners(steps: str, preferred: str = "", seeds: int = 40) -> set[str]:
    scenario = failsim.loads(CLUSTER.replace("PREFERRED", preferred) + steps)
    return {failsim.run(scenario, seed=seed).resources["App"]["node"] for seed in range(seeds)}


@pytest.mark.parametrize("steps", [FAILS, MOVES], ids=["its node fails", "it is moved"])
def test_group_without_preferred_owners_moves_to_any_up_node(steps: str) -> None:
    assert owners(steps) == {"B", "C", "D"}
    quiet = failsim.run(failsim.loads(CLUSTER.replace("PREFERRED", "") + steps))
    assert quiet.resources["App"]["node"] == "B", "an unseeded run takes the first"


@pytest.mark.parametrize("steps", [FAILS, MOVES], ids=["its node fails", "it is moved"])
def test_group_moves_to_the_next_preferred_owner(steps: str) -> None:
    assert owners(steps, "preferred_owners: [A, C],", 8) == {"C"}


def test_a_move_whose_preferred_owners_are_all_down_goes_to_any_other() -> None:
    down = "  - {at: 1s, fault: crash, node: B}\n"
    assert owners(down + MOVES.replace("10s", "60s"), "preferred_owners: [A, B],") == {"C", "D"}


def test_a_resource_that_fails_takes_its_group_to_the_next_node() -> None:
    """Fact 152, its second half."""
    assert owners(RESOURCE_FAILS, seeds=8) == {"B"}
