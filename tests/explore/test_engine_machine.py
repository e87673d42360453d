"""Stateful Hypothesis test of the checkpoint engine under any order of effects, writes, transitions and failures.

The model has two nodes and one resource with one checkpoint, and no world or clock. Pending operations are generators,
and each rule advances one of them by one effect. The state machine must find each planted bug at the end of this file.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import HealthCheck, Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule, run_state_machine_as_test

from failsim.checkpoint import effects as e
from failsim.checkpoint import engine
from failsim.checkpoint.effects import Checkpoint, Image, Op, Trigger, Woken
from failsim.checkpoint.policy import Policy
from failsim.registry import KeyPath, KeyTree, Registry, Value, Win32
from tests import sizes

KEY = KeyPath.parse(r"SOFTWARE\Contoso\Spooler")
CPT = Checkpoint("Spooler", 1, KEY)
NODES = ("NODE1", "NODE2")


class Flight:
    """An operation on a node, and the effect that it waits for; `read` is what it was last told of the key."""

    def __init__(self, kind: str, op: Op[Any]) -> None:
        self.kind = kind
        self.op = op
        self.read: KeyTree | None = None
        self.effect: Any = None


class Engine(RuleBasedStateMachine):
    """One resource that starts online on NODE1, with an image of that node's key."""

    def __init__(self) -> None:
        super().__init__()
        tree = KeyTree().with_value(KEY, "Port", Value.dword(80))
        self.registries = {node: Registry(tree) for node in NODES}
        self.image = Image(1, self.key("NODE1"))
        self.refused = False
        self.host = "NODE1"
        self.state = "online"
        self.watch: int | None = self.registries["NODE1"].watch(KEY)
        self.flights: list[Flight] = []
        self.quiet_since_restore = False
        self.quiet_since_offline = False
        self.healthy_since_offline = False
        self.unwatched_change = False
        self.sealed = False
        self.version_before = 0

    def key(self, node: str) -> KeyTree:
        """The checkpointed key of a node."""
        tree = self.registries[node].root.at(KEY)
        assert tree is not None
        return tree

    # --- what happens around it -------------------------------------------------------------------------------

    @rule(node=st.sampled_from(NODES), port=st.integers(0, 3))
    def write(self, node: str, port: int) -> None:
        """Somebody changes the key."""
        self.registries[node].set_value(KEY, "Port", Value.dword(port))
        if node == self.host:
            self.quiet_since_restore = self.quiet_since_offline = self.sealed = False
            self.unwatched_change |= self.watch is None
            self.notice()

    @rule()
    def refuse(self) -> None:
        """The quorum disk refuses writes from now on, or takes them again."""
        self.refused = not self.refused
        self.healthy_since_offline = False

    @precondition(lambda self: self.state == "online")
    @rule()
    def offline(self) -> None:
        """The resource's process has stopped."""
        self.state = "going offline"
        self.quiet_since_offline, self.healthy_since_offline = True, not self.refused
        self.version_before = self.image.version
        self.begin("offline", engine.after_offline("Spooler"))

    @precondition(lambda self: self.state == "offline" and not self.flights)
    @rule(node=st.sampled_from(NODES))
    def online(self, node: str) -> None:
        """The resource comes online on either node."""
        self.host, self.state = node, "coming online"
        self.quiet_since_restore, self.sealed = True, False
        self.begin("online", engine.before_online("Spooler"))

    @rule(rarely=st.integers(0, 5))
    def crash(self, rarely: int) -> None:
        """The cluster service of the host dies: nothing more is sent."""
        if rarely != 5:
            return
        self.flights.clear()
        self.sealed = False
        if self.watch is not None:
            self.registries[self.host].unwatch(self.watch)
            self.watch = None
        self.state = "offline"

    @precondition(lambda self: self.flights)
    @rule(data=st.data())
    def step(self, data: st.DataObject) -> None:
        """One operation takes one effect."""
        able = [flight for flight in self.flights if not self.waits(flight)]
        if able:
            flight = data.draw(st.sampled_from(able))
            self.send(flight, self.perform(flight))

    @precondition(lambda self: self.flights)
    @rule(data=st.data())
    def run(self, data: st.DataObject) -> None:
        """One operation goes as far as it can, the others stand still."""
        flight = data.draw(st.sampled_from(self.flights))
        for _ in range(12):
            if flight not in self.flights or self.waits(flight):
                return
            self.send(flight, self.perform(flight))

    # --- effects ----------------------------------------------------------------------------------------------

    def begin(self, kind: str, op: Op[Any]) -> None:
        """An operation begins: it asks for its first effect."""
        flight = Flight(kind, op)
        self.flights.append(flight)
        self.send(flight, None)

    def send(self, flight: Flight, answer: Any) -> None:
        """Give an operation its answer."""
        try:
            flight.effect = flight.op.send(answer)
        except StopIteration:
            self.flights.remove(flight)
            self.ended(flight)

    def notice(self) -> None:
        """A watch has fired: unless a save of the key is in flight already, one begins."""
        for _ in self.registries[self.host].take_signals():
            if not any(flight.kind == "save" for flight in self.flights):
                self.begin("save", engine.save_on_change(CPT))

    def waits(self, flight: Flight) -> bool:
        """Whether it waits for others: for saves in flight, or for something that would make a retry worth while."""
        if isinstance(flight.effect, e.AwaitSaves):
            return any(each.kind == "save" for each in self.flights)
        return isinstance(flight.effect, e.AwaitRetry) and self.watch is not None and self.refused

    def perform(self, flight: Flight) -> Any:
        """Carry an effect out."""
        registry = self.registries[self.host]
        match flight.effect:
            case e.ListCheckpoints():
                return (CPT,)
            case e.ReadKey():
                flight.read = self.key(self.host)
                return flight.read
            case e.SaveImage(tree=tree):
                assert tree == flight.read, "an image holds what stood when its save started"
                if self.refused:
                    return Win32.WRITE_FAULT
                self.image = Image(self.image.version + 1, tree)
                self.unwatched_change &= tree != self.key(self.host)
                return None
            case e.LoadImage():
                return self.image
            case e.RestoreKey(image=image):
                registry.restore_key(KEY, image.tree)
                self.quiet_since_restore, self.unwatched_change = True, False
                return None
            case e.Watch():
                assert self.watch is None, "a key is watched once"
                self.watch = registry.watch(KEY)
                return None
            case e.Rearm():
                if self.watch is not None:
                    registry.rearm(self.watch)
                return None
            case e.Unwatch():
                if self.watch is not None:
                    registry.unwatch(self.watch)
                self.watch = None
                return None
            case e.Signalled():
                return self.watch is not None and registry.signalled(self.watch)
            case e.AwaitRetry():
                return Woken.CLOSED if self.watch is None else Woken.RETRY
            case e.AwaitSaves() | e.LogEvent():
                return None
        raise AssertionError(f"nobody carries out {flight.effect!r}")

    # --- laws -------------------------------------------------------------------------------------------------

    def ended(self, flight: Flight) -> None:
        """The invariants after an operation."""
        if flight.kind == "online":
            self.state = "online"
            if self.quiet_since_restore:
                assert self.key(self.host) == self.image.tree, "a restore replaces the whole key (fact 7)"
        if flight.kind == "offline":
            self.state = "offline"
            if self.healthy_since_offline:
                assert self.image.version > self.version_before, "at offline all is saved (fact 1)"
                self.sealed = self.quiet_since_offline

    @invariant()
    def what_was_saved_at_offline_stays_until_the_next_online(self) -> None:
        """No save of the time before lands later."""
        if self.sealed and not self.flights:
            assert self.key(self.host) == self.image.tree, "an older save landed last"

    @invariant()
    def a_change_while_online_is_saved_in_the_end(self) -> None:
        """Online and nothing in flight: the image is what stands on the host (facts 4, 100).

        But for an edit between restore and watch, which the save at offline catches.
        """
        if self.state == "online" and not self.flights and not self.unwatched_change:
            assert self.key(self.host) == self.image.tree, "a change slipped through"

    @invariant()
    def a_spent_watch_has_somebody_who_answers(self) -> None:
        """A watch that fired is armed again by a save in flight; otherwise the next change would be missed."""
        spent = self.watch is not None and self.registries[self.host].signalled(self.watch)
        if self.state == "online" and spent:
            assert any(flight.kind == "save" for flight in self.flights), "the watch is spent, and nobody is at it"


quick = settings(
    max_examples=sizes.DAYS_OF_THE_ENGINE,
    stateful_step_count=40,
    deadline=None,
    suppress_health_check=list(HealthCheck),
    database=None,
)


def test_engine_invariants_hold_in_any_order() -> None:
    run_state_machine_as_test(Engine, settings=quick)


def without_rearm(checkpoint: Checkpoint, policy: Policy = Policy.OVERWRITE) -> Op[None]:
    """A save on change that forgets to arm the watch again."""
    yield from engine.save(checkpoint, Trigger.CHANGE, policy)


def rearm_after_the_save(checkpoint: Checkpoint, policy: Policy = Policy.OVERWRITE) -> Op[None]:
    """A save on change that arms the watch when it is done: what changed meanwhile slips through."""
    yield from engine.save(checkpoint, Trigger.CHANGE, policy)
    yield e.Rearm(checkpoint)


def offline_without_save(resource: str, *_: object) -> Op[None]:
    """At offline, nothing is saved."""
    yield from e.unwatch(resource)
    yield from e.list_checkpoints(resource)
    yield e.ReadKey(KEY)


def online_without_restore(resource: str, *_: object) -> Op[None]:
    """Before online, nothing is restored."""
    for checkpoint in (yield from e.list_checkpoints(resource)):
        yield from e.watch(checkpoint)


def stale_save(checkpoint: Checkpoint, trigger: Trigger, policy: Policy) -> Op[Win32 | None]:
    """A save that stores what it read before it read again."""
    before = yield from e.read_key(checkpoint.key)
    yield from e.read_key(checkpoint.key)
    assert before is not None
    return (yield from e.save_image(checkpoint, before, trigger))


MISTAKES: dict[str, tuple[str, Callable[..., Op[Any]]]] = {
    "no re-arm": ("save_on_change", without_rearm),
    "re-arm after the save": ("save_on_change", rearm_after_the_save),
    "offline saves nothing": ("after_offline", offline_without_save),
    "online restores nothing": ("before_online", online_without_restore),
    "a save of what it read first": ("save", stale_save),
}


@pytest.mark.parametrize("mistake", MISTAKES)
def test_each_planted_bug_is_found(mistake: str, monkeypatch: pytest.MonkeyPatch) -> None:
    name, broken = MISTAKES[mistake]
    monkeypatch.setattr(engine, name, broken)
    search = settings(quick, max_examples=2000, derandomize=True, phases=[Phase.generate], report_multiple_bugs=False)
    with pytest.raises(AssertionError):
        run_state_machine_as_test(Engine, settings=search)
