"""If only the cluster that is not simulated remains, no way to state a role's final state can fail or pass."""

import pytest

import failsim
from tests.support.runs import run_once

SPLIT_BRAIN = """
cluster:
  release: 2022
  nodes: [E1, E2, W1]
  groups: {Billing: {owner: E1, resources: {Ledger: {}}}}
steps:
  - {at: 10s, fault: partition, between: [[E1, E2], [W1]]}
  - {at: 2min, on: W1, do: Start-ClusterNode -ForceQuorum}
  - {at: 3min, fault: crash, node: W1}
until: 8min
"""


def expecting(expectation):
    return failsim.loads(f"{SPLIT_BRAIN}expect: {{{expectation}}}\n")


@pytest.mark.slow
@pytest.mark.parametrize(
    "expectation",
    [
        "resources: {Ledger: Online}",
        "roles: {Billing: {online: true}}",
        "roles: {Billing: {online: false}}",
        "roles: {Billing: {max_downtime: 2min}}",
    ],
)
def test_the_final_state_of_a_role_is_inconclusive(expectation):
    scenario = expecting(expectation)
    assert (run_once(scenario).passed, failsim.check(scenario).passed) == (None, None)


@pytest.mark.slow
def test_an_earlier_failover_still_fails():
    assert run_once(expecting("roles: {Billing: {max_failovers: 0}}")).passed is False
