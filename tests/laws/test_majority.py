"""Majority quorum: only a majority acts under any fault, and the cluster recovers after repair.

The oracle reads only the history.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

import failsim
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.votes import Model, adjust_votes, configured_votes
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.history.jsonl import to_lines
from failsim.scenario.model import Scenario
from failsim.simulated.run import run
from tests import sizes
from tests.laws.membership import at_start, timeline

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


def broken_laws(history: tuple[AnyEvent, ...], plan: ClusterPlan) -> Iterator[str]:
    """What a history tells that must not be: a minority that acts or saves, a resource online twice, or not at all."""
    begin = history[0]
    assert isinstance(begin, events.Begin)
    votes = adjust_votes(
        plan.quorum, plan.nodes, configured_votes(plan.quorum, plan.nodes), plan.nodes, plan.quorum.has_witness
    )
    having, witness = votes.nodes, votes.witness
    online: dict[str, str | None] = {name: each.node for name, each in begin.resources.items()}
    sight, has_member_left, are_votes_known = at_start(begin), True, True
    for event in history[1:]:
        sight.pass_to(event.at)
        match event:
            case events.Command(text=text, status=0) if text.endswith("/evict"):
                are_votes_known = False  # an eviction changes the votes without a Votes event
                has_member_left &= bool(set(sight.active()) - sight.evicted - {text.split()[2]})
            case events.Saved(node=str(node)) if are_votes_known:
                touch = {each for each in sight.active() if sight.hears(each, node) and sight.hears(node, each)}
                held = len(having & touch) + witness
                if 2 * held <= len(having) + witness:
                    yield f"event {event.id}: {node} saves, in touch with {sorted(touch)} alone"
            case events.Votes(nodes=nodes, witness=counted):
                having, witness, are_votes_known = frozenset(nodes), counted, True
            case events.View(members=members) if members and are_votes_known:
                held = len(having & set(members)) + witness
                if 2 * held <= len(having) + witness:
                    yield f"event {event.id}: {members} act with {held} of the votes of {sorted(having)}, {witness=}"
            case events.ResourceState(resource=name, state="Online", node=node):
                if online[name] not in (None, node):
                    yield f"event {event.id}: {name} is online on {online[name]} and on {node}"
                online[name] = node
            case events.ResourceState(resource=name, node=node) if online[name] == node:
                online[name] = None
        sight.take(event)
    if has_member_left:  # after the last member is evicted, the other nodes need a forced start
        yield from (f"{name} is online nowhere at the end" for name, node in online.items() if node is None)


@pytest.mark.parametrize("batch", range(4))
def test_only_a_majority_acts(batch: int) -> None:
    for seed in range(batch, sizes.MAJORITY, 4):
        found = drawn(seed)
        assert list(broken_laws(run(found)[0], found.cluster)) == [], f"timeline {seed}"


@pytest.mark.parametrize("seed", [78, 125, 184, 1166, 1465])
def test_only_a_majority_acts_after_an_eviction(seed: int) -> None:
    found = drawn(seed)
    assert "/evict" in found.text
    assert list(broken_laws(run(found)[0], found.cluster)) == []


def test_only_a_majority_acts_with_sixteen_nodes() -> None:
    for seed in range(sizes.MAJORITY // 20):
        found = drawn(seed, largest=16)
        assert list(broken_laws(run(found)[0], found.cluster)) == [], f"timeline {seed}"


@pytest.mark.parametrize("batch", range(4))
def test_skipping_heartbeats_preserves_history(batch: int) -> None:
    for seed in range(batch, sizes.MAJORITY // 5, 4):
        found = drawn(seed, largest=4)
        assert to_lines(run(found)[0]) == to_lines(run(found, naive=True)[0]), f"timeline {seed}"
