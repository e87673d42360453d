"""Mistakes in membership and arbitration, each planted on purpose, and the oracle that finds it."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest
from msgspec.structs import replace

import failsim
from failsim.checkpoint.effects import Op
from failsim.cluster import conditions, effects, membership, network, quorum, regroup, transitions
from failsim.cluster.conditions import MayJoin, NodeGone, ReservationAtRisk
from failsim.cluster.membership import GoOn
from failsim.cluster.reconfiguration import EvictNode
from failsim.cluster.records import Stage
from failsim.cluster.regroup import Side, hearing, sides
from failsim.cluster.state import ClusterState
from failsim.cluster.transitions import with_view
from failsim.driver import interpreter
from failsim.driver.core.pending_effects import RunningOperation
from failsim.driver.core.world import World
from failsim.driver.handlers import images
from failsim.driver.handlers import membership as driver
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.simulated.run import start_run
from tests.laws import membership as laws
from tests.laws.membership import Oracle, in_the_end, objections, timeline

Break = Callable[[pytest.MonkeyPatch], None]

Catcher = Oracle | None
"""An oracle; None: what has to hold in the end."""

ENOUGH = 300
"""The maximum number of timelines."""


def put(place: Any, name: str, value: Any) -> Break:
    return lambda patch: patch.setattr(place, name, value)


def nothing(*_: object, **__: object) -> Op[None]:
    yield from ()


def without_asking(self: GoOn) -> Op[None]:
    cluster = yield from effects.look()
    yield from self.clean_up(membership.filter_by_stage(cluster, self.nodes, Stage.PRUNING))


def without_quorum(patch: pytest.MonkeyPatch) -> None:
    """Every side goes on. The cleanup checks for quorum again, so that check must agree."""
    patch.setattr(GoOn, "prune", without_asking)
    patch.setattr(membership, "quorum_status", lambda *_: membership.QuorumStatus.HELD)


def granted(world: World, running: RunningOperation, effect: effects.Reserve) -> bool:
    """A disk that ignores reservations, though nobody said so."""
    world.report(running, events.Reservation, effect.node, action="granted")
    world.changed(replace(world.cluster, reserved_by=effect.node))
    return True


def no_wait(timer: str, subject: str) -> object:
    return effects.Lapse(0) if timer == "arbitration_wait" else effects.Sleep(timer, subject)


def nobody_pruned(*args: Any) -> tuple[Side, ...]:
    return tuple(Side(side.survivors, ()) for side in sides(*args))


def one_way_is_enough(cluster: ClusterState, nodes: tuple[str, ...]) -> regroup.Hearing:
    heard = hearing(cluster, nodes)
    return heard | {(speaker, listener) for listener, speaker in heard}


def one_too_many(
    missed: network.Missed, silent: tuple[network.NetworkLink, ...], most: int, ticks: int = 1
) -> network.Missed:
    before = dict(missed)
    return tuple((link, min(before.get(link, 1) + ticks, most)) for link in silent)


def same_epoch(cluster: ClusterState, members: tuple[str, ...]) -> ClusterState:
    found = with_view(cluster, members)
    view = replace(found.view, epoch=cluster.view.epoch)
    nodes = {name: replace(node, view=view) if node.view == found.view else node for name, node in found.nodes.items()}
    return replace(found, view=view, nodes=nodes)


def joins_at_once(self: MayJoin, cluster: ClusterState) -> bool:
    if not cluster.hears_a_member(self.node):
        return not cluster.forming
    return self.node not in cluster.view.members


def undefended(self: ReservationAtRisk, cluster: ClusterState) -> bool:
    return not cluster.owns_quorum(self.node)


def as_it_was(self: EvictNode, cluster: ClusterState, here: str) -> ClusterState:
    return cluster


def any_network(self: ClusterState, listener: str, speaker: str) -> bool:
    links = (network.NetworkLink(speaker, listener, name) for name in self.plan.networks)
    return listener == speaker or any(self.carries(link) for link in links)


def one_network_is_enough(cluster: ClusterState, listener: str, node: str, missed: network.Missed, **_: bool) -> bool:
    enough = cluster.plan.timing.counts["heartbeats_missed"]
    missing = any(link.listener == listener and count >= enough for link, count in missed)
    seen = cluster.nodes[listener]
    return missing and cluster.is_active(listener) and node in seen.view.members and seen.stage is Stage.STABILIZED


def everywhere(name: str, value: Any, *places: Any) -> Break:
    def plant(patch: pytest.MonkeyPatch) -> None:
        for place in places:
            patch.setattr(place, name, value)

    return plant


def waits_once(nodes: tuple[str, ...]) -> Op[bool]:
    yield effects.ResetBus(nodes[0])
    yield effects.Sleep("arbitration_wait", nodes[0])
    cluster = yield from effects.look()
    challenger = next((node for node in nodes if cluster.arbitrates(node)), None)
    if challenger is None or not (yield effects.Reserve(challenger)):
        return False
    return bool((yield effects.TakeQuorum(challenger)))


def refused_and_goes_on(node: str) -> Op[None]:
    cluster = yield from effects.look()
    if cluster.owns_quorum(node) and not cluster.disk_gone:
        yield effects.Reserve(node)


JOINS = "a node joins in the middle of a regroup"
REFUSED = "an owner that was refused goes on"
STORIES = {
    JOINS: """
scenario: A service starts during a slow regroup after the loss of a node that owns nothing
cluster: {nodes: [N1, N2, N3], timing: {regroup_activate: 10s}}
steps:
  - {at: 1s, fault: stop-service, node: N3}
  - {at: 100s, fault: crash, node: N2}
  - {at: 106s, fault: start-service, node: N3}
until: 3min
""",
    REFUSED: """
scenario: A challenger takes the disk before its owner renews the reservation
cluster: {nodes: [N1, N2], timing: {arbitration_wait: 1s}}
steps:
  - {at: 10s, fault: partition, between: [[N1], [N2]]}
until: 3min
""",
}
"""Mistakes that random timelines hardly ever meet: the story in which they show."""

MISTAKES: dict[str, tuple[Break, Catcher]] = {
    "a challenger is granted the disk although its owner defends it": (
        lambda patch: patch.setitem(interpreter.PERFORMERS, effects.Reserve, granted),
        laws.two_holders,
    ),
    "a challenger does not wait": (put(quorum, "Sleep", no_wait), laws.challenges_wait),
    "the bus is not reset": (put(quorum, "ResetBus", lambda _: effects.LOOK), None),
    "a wait that is broken into is not begun anew": (
        put(quorum, "challenge", waits_once),
        laws.two_owners,
    ),
    "an owner does not renew what was broken": (put(ReservationAtRisk, "holds", undefended), laws.two_owners),
    REFUSED: (put(membership, "renew", refused_and_goes_on), laws.down_at_once),
    "a minority goes on": (
        without_quorum,
        laws.going_on_alone,
    ),
    "whoever loses does not withdraw": (put(GoOn, "withdraw", nothing), laws.down_at_once),
    "a pruned node goes on": (put(regroup, "sides", nobody_pruned), laws.down_at_once),
    "one-way hearing is taken for hearing each other": (
        put(regroup, "hearing", one_way_is_enough),
        laws.survivors_hear,
    ),
    "five heartbeats missed are enough": (put(membership, "count_missed", one_too_many), laws.missed_enough),
    "one network missed is enough": (
        everywhere("may_regroup", one_network_is_enough, membership, conditions),
        laws.missed_enough,
    ),
    "a network for clients counts": (put(ClusterState, "hears", any_network), laws.survivors_hear),
    "the epoch is not advanced": (put(transitions, "with_view", same_epoch), laws.epochs),
    JOINS: (put(MayJoin, "holds", joins_at_once), laws.joins_when_settled),
    "an evicted node joins": (put(EvictNode, "applied", as_it_was), laws.joins_when_settled),
    "groups are taken from nodes that run": (put(NodeGone, "holds", lambda *_: True), laws.running_twice),
    "a save needs no way to the quorum disk": (put(images, "_cut_off", lambda *_, **__: None), laws.saved_from_afar),
    "who was put out is not told": (put(ClusterState, "outcasts", lambda *_: ()), None),
}
"""Mistake: how it is planted, and the oracle that finds it."""


@pytest.mark.slow
@pytest.mark.sampled(first=2)
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_planted_mistake_is_found(mistake: str, monkeypatch: pytest.MonkeyPatch) -> None:
    plant, catcher = MISTAKES[mistake]
    plant(monkeypatch)
    assert timelines_until_found(mistake, catcher, monkeypatch) <= ENOUGH


def timelines_until_found(mistake: str, catcher: Catcher, patch: pytest.MonkeyPatch) -> int:
    """How many timelines it takes until this oracle objects; the model's own assertion of one view is off."""
    patch.setattr(driver, "is_arbitration_sound", lambda _: False)
    scenarios = [failsim.loads(STORIES[mistake])] if mistake in STORIES else map(timeline, range(ENOUGH))
    for seed, plan in enumerate(scenarios):
        history = until_it_breaks(plan, seed)
        found = in_the_end(history) if catcher is None else objections(history, (catcher,))
        if any(found):
            return seed + 1
    return ENOUGH + 1


def until_it_breaks(plan: failsim.Scenario, seed: int) -> tuple[AnyEvent, ...]:
    """The history of a run, as far as the model gets: an assertion of its own may end it."""
    running = start_run(plan, seed=seed)
    recorded: list[AnyEvent] = []
    with suppress(AssertionError):
        recorded += running.stream()
    return (*recorded, *running.world.recorder.take())
