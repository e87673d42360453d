"""What the cluster's operations ask of the world, beside the engine's own effects."""

from __future__ import annotations

import msgspec

from failsim.checkpoint.effects import Op
from failsim.cluster.conditions import Condition
from failsim.cluster.network import Link
from failsim.cluster.state import Cluster, NodeState, Process, Stage, State


class Operation(msgspec.Struct, frozen=True):
    """An operation of the cluster: which one, and with what. `host` is the node it runs on and dies with.

    `host` None: it is carried by whatever members there are, or by none (a timer).
    """

    host: str | None

    def run(self) -> Op[None]:
        """The operation's effects, in order."""
        raise NotImplementedError

    @property
    def subject(self) -> str:
        """What it is about, for the names of choices."""
        raise NotImplementedError


class Look(msgspec.Struct, frozen=True):
    """Answered with the cluster as it stands."""


class Await(msgspec.Struct, frozen=True):
    """Answered with the cluster as soon as the condition holds."""

    condition: Condition


class Sleep(msgspec.Struct, frozen=True):
    """Answered after a documented time; `subject` names the choice where it is a window."""

    timer: str
    subject: str


class Passed(msgspec.Struct, frozen=True):
    """So many beats have passed, the cluster standing like this at each.

    `due`: the last of them comes at this instant; else the cluster has changed after it.
    """

    cluster: Cluster
    beats: int
    due: bool


class AwaitBeat(msgspec.Struct, frozen=True):
    """Answered with what has `Passed` at the first beat of the timer that finds the condition to hold.

    Those that only count pass together, unless what they count changes in between. `subject` is whose beats they are: a
    node's heartbeats, a resource's polls, the renewals of the quorum disk.
    """

    timer: str
    subject: str
    condition: Condition


class Lapse(msgspec.Struct, frozen=True):
    """Answered after so many microseconds of a property (RestartPeriod and its like)."""

    micros: int


class AwaitHour(msgspec.Struct, frozen=True):
    """Answered as soon as the hour of the day by the node's clock is `start` or later, and before `end`."""

    node: str
    start: int
    end: int


class SetState(msgspec.Struct, frozen=True):
    """The resource is in this state now."""

    resource: str
    state: State


class CountFailure(msgspec.Struct, frozen=True):
    """One more failure of the resource; answered with the cluster."""

    resource: str


class ForgetFailure(msgspec.Struct, frozen=True):
    """A failure of the resource is too old to count."""

    resource: str
    failure: int


class CountFailover(msgspec.Struct, frozen=True):
    """One more failover of the group for failure; answered with the cluster."""

    group: str


class ForgetFailover(msgspec.Struct, frozen=True):
    """A failover of the group is too old to count."""

    group: str
    failover: int


class CountDeparture(msgspec.Struct, frozen=True):
    """The node was removed once more, having left without a word; answered with the cluster."""

    node: str


class ForgetDeparture(msgspec.Struct, frozen=True):
    """A departure of the node is too old to count."""

    node: str
    departure: int


class SetQuarantine(msgspec.Struct, frozen=True):
    """The node may not join, because of this departure; 0: it may again."""

    node: str
    departure: int


class StartProcess(msgspec.Struct, frozen=True):
    """The resource's process starts on this node; answered when it is ready, or why it is not."""

    resource: str


class StopProcess(msgspec.Struct, frozen=True):
    """The resource's process is asked to end; answered when it has, or when it was silent for too long."""

    resource: str


class TerminateProcess(msgspec.Struct, frozen=True):
    """The resource's process is ended without being asked, if it is still there."""

    resource: str


class SetOwner(msgspec.Struct, frozen=True):
    """The group is owned by this node now, and no longer moving."""

    group: str
    owner: str


class SetMoving(msgspec.Struct, frozen=True):
    """The group is on its way to another node, or no longer."""

    group: str
    moving: bool


class SetNode(msgspec.Struct, frozen=True):
    """The node's cluster service is in this state now."""

    node: str
    state: NodeState


class Listen(msgspec.Struct, frozen=True):
    """The node's heartbeat is due; answered with the links over which nobody heard it."""

    node: str


class SetStage(msgspec.Struct, frozen=True):
    """These nodes are at this stage of a regroup now."""

    nodes: tuple[str, ...]
    stage: Stage


class SetView(msgspec.Struct, frozen=True):
    """These nodes are the cluster now, by a view with an epoch of its own."""

    members: tuple[str, ...]


class Apart(msgspec.Struct, frozen=True):
    """Others take the groups of a node that goes on without knowing of them: it clings to what runs there."""

    node: str


class LogOn(msgspec.Struct, frozen=True):
    """An entry of the cluster service in the event log of this node."""

    node: str
    event_id: int
    text: str


class SetForming(msgspec.Struct, frozen=True):
    """The node arbitrates in order to form a cluster, or no longer."""

    node: str
    forming: bool


class JoinDatabase(msgspec.Struct, frozen=True):
    """The node takes the sponsor's cluster database in place of its own (KB 217147; fact 83)."""

    node: str


class FormDatabase(msgspec.Struct, frozen=True):
    """The nodes, of which the first forms the cluster, take what the quorum disk has of the database, or else its own.

    Then that is checkpointed (facts 84, 85). Where votes are counted they take the newest copy of theirs.
    """

    nodes: tuple[str, ...]


class PowerUp(msgspec.Struct, frozen=True):
    """The node's operating system has started."""

    node: str


class ResetBus(msgspec.Struct, frozen=True):
    """The node resets the bus of the quorum disk, which breaks any reservation (KB 309186; fact 77)."""

    node: str


class Reserve(msgspec.Struct, frozen=True):
    """The node reserves the quorum disk, or renews its reservation; answered whether the disk granted it.

    "Held by one initiator, others refused" (KB 309186; fact 77).
    """

    node: str


class Register(msgspec.Struct, frozen=True):
    """The node registers with the witness: it challenges whoever holds that."""

    node: str


class Preempt(msgspec.Struct, frozen=True):
    """The node takes the witness from whoever holds it; answered whether it is still registered, and so has it now."""

    node: str


class Defend(msgspec.Struct, frozen=True):
    """The node, which holds the witness, throws out whoever has registered with it; answered whether it holds it."""

    node: str


class SetWaiting(msgspec.Struct, frozen=True):
    """The node's cluster service has started, and waits until it can join or form."""

    node: str


class AgreeOnVotes(msgspec.Struct, frozen=True):
    """The members agree anew on who has a vote, for when this one has left."""

    leaving: str | None


class SetWitness(msgspec.Struct, frozen=True):
    """The members know from now on that the witness is online, or that it is not."""

    online: bool


class TakeQuorum(msgspec.Struct, frozen=True):
    """The node, which holds the reservation, owns the quorum disk from now on; answered whether it does."""

    node: str


class StopService(msgspec.Struct, frozen=True):
    """The cluster service of the node ends: what it still hosts ends with it, nothing is saved.

    `known`: the members know at once (it left by itself), so that nobody has to detect it.
    """

    node: str
    known: bool


class Spawn(msgspec.Struct, frozen=True):
    """Start another operation, unless an equal one is running."""

    operation: Operation


class FailOver(msgspec.Struct, frozen=True):
    """The group, of which a resource has failed on its host, moves to the target."""

    group: str
    host: str
    target: str


class PickOwner(msgspec.Struct, frozen=True):
    """Chance decides which of these nodes takes the group."""

    group: str
    nodes: tuple[str, ...]


class MayBring(msgspec.Struct, frozen=True):
    """Whether a resource that comes online brings along what it needs, which somebody took offline."""

    resource: str


class HandOver(msgspec.Struct, frozen=True):
    """This operation ends here, and another one goes on: it may start an equal one to this again."""

    operation: Operation


LOOK = Look()


def look() -> Op[Cluster]:
    cluster = yield LOOK
    assert isinstance(cluster, Cluster), f"Look answered with {cluster!r}"
    return cluster


def wait_for(condition: Condition) -> Op[Cluster]:
    while True:
        cluster = yield Await(condition)
        assert isinstance(cluster, Cluster), f"{condition} answered with {cluster!r}"
        # Whoever was woken by the same change and went on first may have undone what we waited for.
        if condition.holds(cluster):
            return cluster


def sleep(timer: str, subject: str) -> Op[None]:
    yield Sleep(timer, subject)


def await_beat(timer: str, subject: str, condition: Condition) -> Op[Cluster]:
    passed = yield from await_beats(timer, subject, condition)
    return passed.cluster


def await_beats(timer: str, subject: str, condition: Condition) -> Op[Passed]:
    passed = yield AwaitBeat(timer, subject, condition)
    assert isinstance(passed, Passed), f"{timer} of {subject} answered with {passed!r}"
    return passed


def lapse(micros: int) -> Op[None]:
    yield Lapse(micros)


def set_state(resource: str, state: State) -> Op[None]:
    yield SetState(resource, state)


def count_failure(resource: str) -> Op[Cluster]:
    cluster = yield CountFailure(resource)
    assert isinstance(cluster, Cluster), f"CountFailure answered with {cluster!r}"
    return cluster


def count_failover(group: str) -> Op[Cluster]:
    cluster = yield CountFailover(group)
    assert isinstance(cluster, Cluster), f"CountFailover answered with {cluster!r}"
    return cluster


def forget_failure(resource: str, failure: int) -> Op[None]:
    yield ForgetFailure(resource, failure)


def forget_failover(group: str, failover: int) -> Op[None]:
    yield ForgetFailover(group, failover)


def count_departure(node: str) -> Op[Cluster]:
    cluster = yield CountDeparture(node)
    assert isinstance(cluster, Cluster), f"CountDeparture answered with {cluster!r}"
    return cluster


def forget_departure(node: str, departure: int) -> Op[None]:
    yield ForgetDeparture(node, departure)


def set_quarantine(node: str, departure: int) -> Op[None]:
    yield SetQuarantine(node, departure)


def await_hour(node: str, start: int, end: int) -> Op[None]:
    yield AwaitHour(node, start, end)


def start_process(resource: str) -> Op[Process]:
    found = yield StartProcess(resource)
    assert isinstance(found, Process), f"StartProcess answered with {found!r}"
    return found


def stop_process(resource: str) -> Op[Process]:
    found = yield StopProcess(resource)
    assert isinstance(found, Process), f"StopProcess answered with {found!r}"
    return found


def terminate_process(resource: str) -> Op[None]:
    yield TerminateProcess(resource)


def set_owner(group: str, owner: str) -> Op[None]:
    yield SetOwner(group, owner)


def set_moving(group: str, moving: bool) -> Op[None]:
    yield SetMoving(group, moving)


def set_node(node: str, state: NodeState) -> Op[None]:
    yield SetNode(node, state)


def listen(node: str) -> Op[tuple[Link, ...]]:
    silent = yield Listen(node)
    assert isinstance(silent, tuple), f"Listen answered with {silent!r}"
    return silent


def set_stage(nodes: tuple[str, ...], stage: Stage) -> Op[None]:
    yield SetStage(nodes, stage)


def set_view(members: tuple[str, ...]) -> Op[None]:
    yield SetView(members)


def set_apart(node: str) -> Op[None]:
    yield Apart(node)


def log_on(node: str, event_id: int, text: str) -> Op[None]:
    yield LogOn(node, event_id, text)


def set_forming(node: str, *, forming: bool) -> Op[None]:
    yield SetForming(node, forming)


def join_database(node: str) -> Op[None]:
    yield JoinDatabase(node)


def form_database(nodes: tuple[str, ...]) -> Op[None]:
    yield FormDatabase(nodes)


def power_up(node: str) -> Op[None]:
    yield PowerUp(node)


def reset_bus(node: str) -> Op[None]:
    yield ResetBus(node)


def reserve(node: str) -> Op[bool]:
    granted = yield Reserve(node)
    assert isinstance(granted, bool), f"Reserve answered with {granted!r}"
    return granted


def register(node: str) -> Op[None]:
    yield Register(node)


def preempt(node: str) -> Op[bool]:
    granted = yield Preempt(node)
    assert isinstance(granted, bool), f"Preempt answered with {granted!r}"
    return granted


def defend(node: str) -> Op[bool]:
    holds = yield Defend(node)
    assert isinstance(holds, bool), f"Defend answered with {holds!r}"
    return holds


def set_waiting(node: str) -> Op[None]:
    yield SetWaiting(node)


def agree_on_votes(leaving: str | None) -> Op[None]:
    yield AgreeOnVotes(leaving)


def set_witness(*, online: bool) -> Op[None]:
    yield SetWitness(online)


def take_quorum(node: str) -> Op[bool]:
    taken = yield TakeQuorum(node)
    assert isinstance(taken, bool), f"TakeQuorum answered with {taken!r}"
    return taken


def stop_service(node: str, *, known: bool) -> Op[None]:
    yield StopService(node, known)


def spawn(operation: Operation) -> Op[None]:
    yield Spawn(operation)


def fail_over(group: str, host: str, target: str) -> Op[None]:
    yield FailOver(group, host, target)


def pick_owner(group: str, nodes: tuple[str, ...]) -> Op[str]:
    owner: str = yield PickOwner(group, nodes)
    return owner


def may_bring(resource: str) -> Op[bool]:
    brings: bool = yield MayBring(resource)
    return brings


def hand_over(operation: Operation) -> Op[None]:
    yield HandOver(operation)
