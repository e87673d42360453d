"""Majority quorum: only a majority acts under any fault, and the cluster recovers after repair.

The oracle reads only the history.
"""

from __future__ import annotations

import pytest

import failsim
from failsim.api import as_scenario
from failsim.cluster.votes import Model
from failsim.history import events
from failsim.history.jsonl import to_lines
from failsim.scenario.model import Scenario
from failsim.simulated.run import run
from tests import sizes
from tests.laws.membership import timeline
from tests.support.majority_invariants import broken_laws
from tests.support.regressions import each_regression
from tests.support.runs import run_once

MODELS = (None, Model.NODE_MAJORITY, Model.NODE_AND_SHARE)


def drawn(seed: int, *, largest: int = 5) -> Scenario:
    """A cluster whose nodes, networks and witness fail at random; its quorum and its release are drawn as well."""
    text = timeline(seed, nodes=(2, largest), profile="wsfc").text
    assert text is not None
    model = MODELS[seed % 3]
    stated = [] if model is None else [f"model: {model}"]
    stated += ["witness: '\\\\FILES\\Witness'"] if model is Model.NODE_AND_SHARE else []
    stated += [] if seed % 5 else ["dynamic: false"]
    text = text.replace("fault: quorum-", "fault: share-") if model is Model.NODE_AND_SHARE else text
    text = text.replace("share-write-error", "share-offline")
    return failsim.loads(text.replace("  groups:", f"  quorum: {{{', '.join(stated)}}}\n  groups:", 1))


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("batch", range(4))
def test_only_a_majority_acts(batch: int) -> None:
    for seed in range(batch, sizes.MAJORITY, 4):
        found = drawn(seed)
        assert list(broken_laws(run(found)[0], found.cluster)) == [], f"timeline {seed}"


@each_regression("evictions")
def test_only_a_majority_acts_after_an_eviction(stored) -> None:
    found = as_scenario(stored["scenario"])
    assert "/evict" in found.text
    assert list(broken_laws(run(found)[0], found.cluster)) == []


@pytest.mark.parametrize("fault", ["crash", "freeze, for: 5min"])
@pytest.mark.parametrize("at", ["17s", "22s"], ids=["cleanup 1", "cleanup 2"])
@pytest.mark.parametrize(("nodes", "views"), [("A, B, C", []), ("A, B, C, D", [("C", "D")])])
def test_votes_are_counted_again_after_the_cleanup(fault: str, at: str, nodes: str, views: list[object]) -> None:
    """One node of three must stop. Two of four continue, once they have won the witness."""
    found = failsim.loads(f"""
        cluster:
          release: 2012 R2
          nodes: [{nodes}]
          quorum: {{model: NodeAndDiskMajority}}
          timing: {{regroup_cleanup_1: 5s, regroup_cleanup_2: 5s}}
          groups: {{G: {{resources: {{R: {{}}}}}}}}
        scenario: a second node fails during a regroup
        steps:
          - {{at: 10500ms, node: B, fault: crash}}
          - {{at: {at}, node: A, fault: {fault}}}
        until: 2min
    """)
    history = run(found)[0]
    assert [event.members for event in history if isinstance(event, events.View)] == views
    actions = [event.action for event in history if isinstance(event, events.Reservation)]
    assert ("preempted" in actions) == bool(views)


def test_the_cluster_recovers_if_the_disk_owner_freezes_briefly_during_the_cleanup() -> None:
    found = failsim.loads("""
        cluster:
          release: 2008 R2
          nodes: [A, B, C, D]
          quorum: {model: DiskOnly}
          timing: {regroup_cleanup_1: 5s, regroup_cleanup_2: 5s}
          groups: {G: {resources: {R: {}}}}
        steps:
          - {at: 10500ms, node: A, fault: crash}
          - {at: 23982ms, node: B, fault: freeze, for: 4s}
        until: 2min
    """)
    assert run_once(found).resources["R"]["state"] == "Online"


def test_only_a_majority_acts_with_sixteen_nodes() -> None:
    for seed in range(sizes.MAJORITY // 20):
        found = drawn(seed, largest=16)
        assert list(broken_laws(run(found)[0], found.cluster)) == [], f"timeline {seed}"


@pytest.mark.parametrize("batch", range(4))
def test_skipping_heartbeats_preserves_history(batch: int) -> None:
    for seed in range(batch, sizes.MAJORITY // 5, 4):
        found = drawn(seed, largest=4)
        assert to_lines(run(found)[0]) == to_lines(run(found, naive=True)[0]), f"timeline {seed}"
