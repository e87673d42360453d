"""A failure is detected and handled, whatever else happens in the meantime. The reference model found these cases."""

from __future__ import annotations

import pytest

import failsim
from failsim.history import events
from tests.support.builder import Draft, fault, nodes
from tests.support.runs import run_once


def rejoining(release: str, owner: str) -> Draft:
    cluster = nodes("N1", "N2", "N3", release=release).role("Role", preferred_owners=[owner]).resource("Role", "App")
    restart = fault("stop-service", "N3", at="1s"), fault("start-service", "N3", at="60s")
    return cluster.steps(*restart).expect(roles={"Role": {"online": True}})


@pytest.mark.parametrize(("release", "owner"), [("2003", "N1"), ("2003", "N2"), ("2022", "N1")])
def test_role_fails_over_although_a_node_joins_before_the_crash_is_detected(release: str, owner: str) -> None:
    run = rejoining(release, owner).steps(fault("crash", owner, at="64s")).run()
    assert run.availability.roles["Role"].online
    assert run.availability.roles["Role"].failovers == 1


WITNESS = r"""scenario: The last node needs the witness
cluster:
  release: 2022
  nodes: [N1, N2]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  groups: {Role: {resources: {App: {}}}}
until: 3min
steps:
  - {at: 1s, fault: share-offline, for: 10s}
  - {at: 20s, fault: crash, node: N2}
  - {at: 100s, fault: share-offline}
"""
RESTART = "  - {at: 40s, fault: stop-service, node: N1, for: 10s}\n"


@pytest.mark.parametrize("scenario", [WITNESS, WITNESS + RESTART], ids=["same cluster", "formed again"])
def test_witness_failure_is_detected_before_the_retry_after_an_earlier_failure(scenario: str) -> None:
    run = run_once(failsim.loads(scenario))
    assert 100_000_000 < run.availability.quorum_losses[-1].start <= 105_000_000
    assert not run.availability.roles["Role"].online


def test_restart_of_a_hung_resource_does_not_deadlock_with_its_stopping_dependency() -> None:
    scenario = """scenario: A hung resource delays its dependency
cluster:
  nodes: [N1, N2]
  groups: {Role: {resources: {Disk: {}, App: {depends_on: [Disk]}}}}
steps:
  - {at: 1s, fault: hang, resource: App}
  - {at: 2s, do: cluster resource Disk /offline}
until: 10min
"""
    history = run_once(failsim.loads(scenario)).history
    last_states = {each.resource: each.state for each in history if isinstance(each, events.ResourceState)}
    assert not [name for name, state in last_states.items() if "Pending" in state]


def test_join_does_not_wait_for_the_detection_of_a_crash_that_the_cluster_can_ignore() -> None:
    scenario = rejoining("2022", "N1").cluster(nodes=["N1", "N2", "N3", "N4"])
    run = scenario.steps(fault("crash", "N4", at="59s")).run()
    undisturbed = scenario.steps(fault("crash", "N1", at="5min")).run()
    joined, usual = (
        next(each.at for each in history if isinstance(each, events.NodeState) and each.state == "Up")
        for history in (run.history, undisturbed.history)
    )
    assert joined == usual
