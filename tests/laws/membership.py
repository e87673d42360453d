"""Random fault timelines and the invariants that their histories must satisfy.

`timeline` generates a cluster and its faults, then repairs the network and disk and starts every node. Each oracle
checks one invariant from the history alone (`Sight` is the state known at each event). Integer times are microseconds.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

import failsim
from failsim.cluster.network import NetworkLink
from failsim.history import events
from failsim.history.events import AnyEvent

PEACE = 400
"""Seconds between the last fault and the end."""


# --- timelines ------------------------------------------------------------------------------------------------------


def timeline(
    seed: int, *, nodes: tuple[int, int] = (2, 5), profile: str = "nt4", first: str | None = None
) -> failsim.Scenario:
    """A cluster with some networks and groups, and faults; then all is mended, and every node is started.

    `first`: a fault that strikes before all others.
    """
    return failsim.loads("\n".join(_lines(random.Random(seed), nodes, profile, first)))


def _lines(rng: random.Random, size: tuple[int, int], profile: str, first: str | None) -> Iterator[str]:
    nodes = [f"N{number}" for number in range(1, rng.randint(*size) + 1)]
    groups = [f"G{number}" for number in range(1, rng.randint(1, 3) + 1)]
    networks = rng.choice(({}, {"Public": "mixed"}, {"Private": "internal", "Public": rng.choice(("mixed", "client"))}))
    yield from ("scenario: faults at random", "cluster:", f"  profile: {profile}", f"  nodes: [{', '.join(nodes)}]")
    if networks:
        yield f"  networks: {{{', '.join(f'{name}: {{role: {role}}}' for name, role in networks.items())}}}"
    stages = ("regroup_activate", "regroup_closing", "regroup_pruning", "regroup_cleanup_1", "regroup_cleanup_2")
    slow = rng.choice((0, 0, 400))
    yield f"  timing: {{{', '.join(f'{stage}: {rng.randint(0, slow)}ms' for stage in stages)}}}"
    yield "  groups:"
    for group in groups:
        preferred = ", ".join(rng.sample(nodes, rng.randint(1, len(nodes))))
        key = f"SOFTWARE\\{group}"
        yield f"    {group}: {{preferred_owners: [{preferred}], resources: {{R{group}: {{checkpoints: ['{key}']}}}}}}"
    yield from ("registry:", "  all:", *(f"    HKLM\\SOFTWARE\\{group}: {{Port: 80}}" for group in groups), "steps:")
    if first is not None:
        yield f"  - {{at: 100ms, fault: {first}}}"
    at = 137
    for number in range(rng.randint(3, 14)):
        at += rng.choice((rng.randint(50, 900), rng.randint(900, 9_000), rng.randint(9_000, 90_000)))
        yield f"  - {{at: {at}ms, {_step(rng, nodes, groups, list(networks), number)}}}"
    at += 61_000  # whatever lasts for a time is over
    yield f"  - {{at: {at}ms, fault: heal}}"
    yield f"  - {{at: {at}ms, fault: quorum-online}}"
    for node in nodes:
        yield f"  - {{at: {at}ms, do: 'cluster node {node} /resume', on: {node}}}"
        yield f"  - {{at: {at}ms, fault: boot, node: {node}}}"
        yield f"  - {{at: {at}ms, fault: start-service, node: {node}}}"
        yield f"  - {{at: {at + 200_000}ms, fault: start-service, node: {node}}}"
        # One that was down until now comes back as it was told to: paused.
        yield f"  - {{at: {at + 200_000}ms, do: 'cluster node {node} /resume'}}"
    yield f"until: {at + PEACE * 1000}ms"


def _step(rng: random.Random, nodes: list[str], groups: list[str], networks: list[str], number: int) -> str:
    node, group = rng.choice(nodes), rng.choice(groups)
    lasting = f"for: {rng.choice((2, 15, 40, 60))}s"
    named = f", network: {rng.choice(networks)}" if networks and rng.random() < 0.5 else ""
    order = rng.sample(nodes, len(nodes))
    cut = rng.randint(1, len(nodes) - 1)
    sides = f"between: [[{', '.join(order[:cut])}], [{', '.join(order[cut:])}]]"
    match rng.randrange(16):
        case 0 | 1 | 2:
            return f"fault: partition, {sides}{named}"
        case 3:
            return f"fault: partition, {sides}{named}, one_way: true"
        case 4:
            return f"fault: heal{named}"
        case 5 | 6:
            return f"fault: crash, node: {node}"
        case 7:
            return f"fault: boot, node: {node}"
        case 8:
            return f"fault: {rng.choice(('stop-service', 'start-service'))}, node: {node}"
        case 9 | 10:
            return f"fault: freeze, node: {node}, {lasting}"
        case 11:
            return f"fault: network-loss{named}, share: {rng.choice((20, 50, 75))}%, {lasting}"
        case 12:
            return f"fault: network-delay{named}, by: {rng.choice((1, 4, 9))}s"
        case 13:
            return f"fault: {rng.choice(('quorum-offline', 'quorum-write-error'))}, for: {rng.choice((2, 8))}s"
        case 14:
            verb = rng.choice((f"group {group} /moveto:{node}", f"node {node} /pause", f"node {node} /evict"))
            return f"do: 'cluster {verb}'"
    write = f"reg add HKLM\\SOFTWARE\\{group} /v Port /t REG_DWORD /d {number} /f"
    return f"on: {node}, do: '{write}', as: w{number}"


# --- what a history tells -------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Believes:
    """A node's own view of the cluster."""

    epoch: int
    members: tuple[str, ...]
    owner: str | None


@dataclass(slots=True)
class Sight:
    """What one knows by a history so far. `apart`: since when a listener has not heard a speaker, loss
    included, and since when again (so that a cut within a heartbeat of that goes on where the last one ended);
    `alone`: since when a node and the owner of the disk have not heard each other.

    `due`: nodes that must be down before time goes on, and why; `passed`: it has gone on with the event at hand.
    """

    begin: events.Begin
    at: int = 0
    passed: bool = False
    up: set[str] = field(default_factory=set)
    joining: set[str] = field(default_factory=set)
    still: set[str] = field(default_factory=set)
    evicted: set[str] = field(default_factory=set)
    cuts: set[NetworkLink] = field(default_factory=set)
    delayed: dict[str, int] = field(default_factory=dict)
    lossy: set[str] = field(default_factory=set)
    views: dict[str, Believes] = field(default_factory=dict)
    regrouping: dict[str, str] = field(default_factory=dict)
    cluster: Believes = Believes(0, (), None)
    owner: str | None = None
    holder: str | None = None
    where: dict[str, str | None] = field(default_factory=dict)
    due: dict[str, str] = field(default_factory=dict)
    apart: dict[tuple[str, str], tuple[int, int | None]] = field(default_factory=dict)
    alone: dict[str, int] = field(default_factory=dict)
    by_id: dict[int, AnyEvent] = field(default_factory=dict)

    @property
    def between(self) -> tuple[str, ...]:
        """The networks over which nodes speak to each other."""
        return tuple(name for name, role in self.begin.networks.items() if role != "client")

    def hears(self, listener: str, speaker: str) -> bool:
        """Whether the one hears the other, loss aside."""
        if listener == speaker:
            return True
        links = (NetworkLink(speaker, listener, network) for network in self.between)
        return any(link not in self.cuts and link.network not in self.delayed for link in links)

    def active(self) -> set[str]:
        """The nodes that take themselves for members and move."""
        return self.up - self.still

    def acting(self) -> set[Believes]:
        """The views by which somebody can act: held by all of their members that move, the disk's owner among them,
        and not by all of them in a regroup."""
        found = set()
        for view in {self.views[node] for node in self.active() if node in self.views}:
            members = [node for node in view.members if node in self.active()]
            settled = any(node not in self.regrouping for node in members)
            if settled and view.owner in members and all(self.views.get(node) == view for node in members):
                found.add(view)
        return found

    def take(self, event: AnyEvent) -> None:
        """Know what the event tells."""
        self.by_id[event.id] = event
        match event:
            case events.NodeState(node=str(node), state=state):
                self.joining.discard(node)
                if state in ("Up", "Paused"):
                    self.up.add(node)
                elif state == "Joining":
                    self.joining.add(node)
                    self.regrouping.pop(node, None)  # one that died in a regroup is in none when it starts
                else:
                    self.up.discard(node)
                    self.views.pop(node, None)
                    self.regrouping.pop(node, None)
                    self.due.pop(node, None)
            case events.Regroup(stage=stage, nodes=nodes):
                if stage == "pruning":
                    for node in nodes:
                        self.due.pop(node, None)
                self.regrouping |= dict.fromkeys(nodes, stage)
            case events.View(epoch=epoch, members=members, nodes=nodes):
                self.cluster = Believes(epoch, members, event.owner)
                for node in nodes:
                    self.views[node] = self.cluster
                    self.regrouping.pop(node, None)
            case events.QuorumOwner(owner=owner):
                self.owner = owner
                self.holder = owner if owner is not None else self.holder
            case events.Reservation(node=node, action="granted"):
                self.holder = node
            case events.Reservation(action="reset"):
                self.holder = None
            case events.Reservation(node=str(node), action="refused"):
                if node in self.up | self.joining:
                    self.due[node] = f"was refused the disk at event {event.id}"
            case events.ProcessStarted(resource=resource, node=node):
                self.where[resource] = node
            case events.ProcessEnded(resource=resource):
                self.where[resource] = None
            case events.Command(text=text, status=0) if text.endswith("/evict"):
                self.evicted.add(text.split()[2])
            case events.Completed(command=command) if event.error is not None:
                self._take_back(self.by_id[command])
            case events.DatabaseLoaded(undone=undone):  # a joining node also drops what the cluster has lost
                for write in self.by_id.values():
                    if isinstance(write, events.Write) and write.write in undone:
                        self._take_back(self.by_id[write.command])
            case events.Fault():
                self._take_fault(event)
        if isinstance(event, events.NodeState | events.View | events.QuorumOwner | events.Fault):
            self._measure()

    def _take_back(self, command: AnyEvent) -> None:
        """The command has no effect after all: the change of the database did not reach the quorum log."""
        if isinstance(command, events.Command) and command.text.endswith("/evict"):
            self.evicted.discard(command.text.split()[2])

    def pass_to(self, at: int) -> None:
        """Advance the time. Delayed messages are heard once they are due."""
        for network, until in sorted(self.delayed.items(), key=lambda each: each[1]):
            if until <= at:
                self.at = until
                del self.delayed[network]
                self._measure()
        self.at = at

    def _take_fault(self, fault: events.Fault) -> None:
        parameters = fault.parameters
        networks = [parameters["network"]] if "network" in parameters else list(self.begin.networks)
        match fault.fault:
            case "freeze" if fault.node in self.up:
                self.still.add(str(fault.node))
            case "thaw" | "crash":
                self.still.discard(str(fault.node))
            case "partition":
                sides = [side.split(", ") for side in parameters["between"].split(" | ")]
                for here, heard in enumerate(sides):
                    for there, hearing in enumerate(sides):
                        if there < here or (there > here and "one_way" not in parameters):
                            self.cuts |= {NetworkLink(s, n, name) for s in heard for n in hearing for name in networks}
            case "heal":
                self.cuts = {link for link in self.cuts if link.network not in networks}
            case "network-loss":
                self.lossy = self.lossy - set(networks) if "ended" in parameters else self.lossy | set(networks)
            case "network-delay":
                until = self.at + int(parameters["by"].removesuffix("s")) * 1_000_000
                self.delayed |= dict.fromkeys(networks, until)

    def _measure(self) -> None:
        """Since when who has not heard whom, and who has gone on without the owner of the disk."""
        active = self.active()
        for listener in active:
            for speaker in self.views.get(listener, self.cluster).members:
                heard = speaker in active and self.hears(listener, speaker)
                since, again = self.apart.get((listener, speaker), (self.at, None))
                if heard and not self.lossy.intersection(self.between):
                    self.apart[listener, speaker] = since, self.at if again is None else again
                elif again is not None and self.at - again > float(str(self.begin.timing["heartbeat"])) * 1e6:
                    self.apart[listener, speaker] = self.at, None
                else:
                    self.apart[listener, speaker] = since, None
        cut = {
            node
            for node in active
            if self.owner is not None and not (self.hears(node, self.owner) and self.hears(self.owner, node))
        }
        self.alone = {node: self.alone.get(node, self.at) for node in cut}


def at_start(begin: events.Begin) -> Sight:
    """The initial knowledge."""
    view = Believes(1, begin.nodes, begin.quorum_owner)
    where = {name: each.node for name, each in begin.resources.items()}
    sight = Sight(begin=begin, up=set(begin.nodes), cluster=view, owner=begin.quorum_owner, holder=begin.quorum_owner)
    sight.views, sight.where = dict.fromkeys(begin.nodes, view), dict(where)
    return sight


# --- oracles: (what is known before the event, the event) -> what is wrong with it ----------------------------------


def two_owners(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """The quorum disk changes hands only from a node that is down or stands still, or from nobody's.

    Where votes are counted, its owner is that of the core group, which goes where the majority is: a minority that has
    not noticed yet runs on for a moment, and can change nothing (tests/laws/test_majority.py).
    """
    if isinstance(event, events.QuorumOwner) and event.owner is not None and sight.begin.profile != "wsfc":
        owner = sight.owner
        if owner not in (None, event.owner) and owner in sight.active():
            yield f"{event.owner} takes the quorum disk from {owner}, which runs"


def two_holders(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """The disk grants nobody a reservation that somebody else holds: the bus is reset first (KB 309186)."""
    if isinstance(event, events.Reservation) and event.action == "granted" and sight.holder not in (None, event.node):
        yield f"{event.node} is granted the disk that {sight.holder} holds"


def challenges_wait(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """A challenger takes the disk `arbitration_wait` after its own bus reset, or registration, not earlier (78)."""
    begins = isinstance(event, events.Reservation) and event.action in ("reset", "registered")
    if not isinstance(event, events.Reservation) or begins or event.node == sight.owner:
        return
    if (view := sight.views.get(str(event.node))) is not None and view.owner == event.node:
        return  # an owner that was replaced while it was frozen still defends the disk
    reset = next((each for each in map(sight.by_id.get, event.because) if isinstance(each, events.Reservation)), None)
    wait = sight.begin.timing["arbitration_wait"]
    if reset is not None and event.at - reset.at < float(str(wait)) * 1e6:
        yield f"{event.node} reserves {event.at - reset.at} us after the bus reset"


def two_views(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """At most one view is active (fact 76)."""
    if sight.passed and len(sight.acting()) > 1:
        yield f"{' and '.join(map(str, sight.acting()))} are active at once"


def epochs(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """Each view has an epoch of its own, later than those before it."""
    if isinstance(event, events.View) and event.epoch <= sight.cluster.epoch:
        yield f"epoch {event.epoch} follows epoch {sight.cluster.epoch}"


def survivors_hear(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """Those who are left by pruning hear each other, both ways (fact 76)."""
    if isinstance(event, events.Regroup) and event.stage == "pruning":
        for one in event.nodes:
            for other in event.nodes:
                if not sight.hears(one, other):
                    yield f"{one} and {other} are to go on, and {one} does not hear {other}"


def missed_enough(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """A regroup starts once somebody has missed six heartbeats of a member on all networks between nodes, not earlier.

    The first of six in a row may be missed at once, so that five intervals have passed (KB 892422).
    """
    if isinstance(event, events.Regroup) and event.stage == "activate":
        least = (float(str(sight.begin.timing["heartbeats_missed"])) - 1) * float(str(sight.begin.timing["heartbeat"]))
        pairs = sight.apart.items()
        since = [at for (listener, _), (at, again) in pairs if listener in event.nodes and again is None]
        if event.at - min(since, default=event.at) < least * 1e6:
            yield f"{', '.join(event.nodes)} regroup, and have missed nobody for {least} s"


def down_at_once(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """A node that is refused the disk, or pruned, stops its service at once (KB 176320)."""
    if sight.passed:
        pruned = {node: "was pruned" for node, stage in sight.regrouping.items() if stage == "closing"}
        slow = any(float(str(sight.begin.timing[name])) for name in ("regroup_activate", "regroup_closing"))
        for node, why in {**({} if slow else pruned), **sight.due}.items():
            if node not in sight.still:
                yield f"{node} goes on, and {why}"


def going_on_alone(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """No member goes on for longer than detection, arbitration and regroup take without hearing the disk's owner."""
    timing = {name: float(str(span)) for name, span in sight.begin.timing.items() if not isinstance(span, tuple)}
    stages = sum(span for name, span in timing.items() if name.startswith("regroup"))
    missed = (timing["heartbeats_missed"] + 1) * timing["heartbeat"]
    # Each other challenger's bus reset makes it wait anew.
    bound = missed + len(sight.begin.nodes) * timing["arbitration_wait"] + 2 * stages + 1
    for node, since in sight.alone.items():
        if event.at - since > bound * 1e6 and node in sight.views:
            yield f"{node} has gone on since {since / 1e6} s, cut off from {sight.owner}"


def running_twice(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """A resource's process runs on one node at a time, and its group is taken only from where it has stopped."""
    match event:
        case events.ProcessStarted(resource=resource, node=node) if sight.where[resource] is not None:
            yield f"{resource} starts on {node} and runs on {sight.where[resource]}"
        case events.GroupOwner(group=group, owner=owner):
            for resource in sight.begin.groups[group].resources:
                if sight.where[resource] not in (None, owner):
                    yield f"{owner} takes {group}, and {resource} runs on {sight.where[resource]}"


def owned_by_members(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """Only a member takes a group."""
    if isinstance(event, events.GroupOwner) and event.owner not in sight.cluster.members:
        yield f"{event.owner} takes {event.group}, and is none of {', '.join(sight.cluster.members)}"


def joins_when_settled(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """A node joins no cluster that is in a regroup, and none that it was evicted from.

    One that has won the quorum disk forms a cluster instead: those who arbitrate for it have lost.
    """
    if isinstance(event, events.NodeState) and event.state in ("Up", "Joining"):
        if event.node in sight.evicted:
            yield f"{event.node} is {event.state}, and was evicted"
        sponsors = [node for node in sight.cluster.members if node in sight.active() and node != event.node]
        busy = [node for node in sponsors if node in sight.regrouping and sight.hears(str(event.node), node)]
        if event.state == "Up" and event.node in sight.joining and event.node != sight.holder and busy:
            yield f"{event.node} joins while {', '.join(busy)} regroup"


def saved_from_afar(sight: Sight, event: AnyEvent) -> Iterator[str]:
    """No save succeeds on a node that the owner of the quorum disk does not reach; a majority does where it counts."""
    if sight.begin.profile == "wsfc":
        return  # tests/laws/test_majority.py
    if isinstance(event, events.Saved) and event.node in sight.alone and event.at > sight.alone[str(event.node)]:
        yield f"{event.node} saved, cut off from {sight.owner}"


Oracle = Callable[[Sight, AnyEvent], Iterator[str]]

ORACLES: tuple[Oracle, ...] = (
    two_owners,
    two_holders,
    challenges_wait,
    two_views,
    epochs,
    survivors_hear,
    missed_enough,
    down_at_once,
    going_on_alone,
    running_twice,
    owned_by_members,
    joins_when_settled,
    saved_from_afar,
)


def objections(history: tuple[AnyEvent, ...], oracles: tuple[Oracle, ...] = ORACLES) -> Iterator[str]:
    """The problems that the oracles find in a history."""
    assert isinstance(history[0], events.Begin)
    sight = at_start(history[0])
    for event in history:
        sight.passed = event.at > sight.at
        sight.pass_to(event.at)
        for oracle in oracles:
            for line in oracle(sight, event):
                yield f"{oracle.__name__}: event {event.id}: {line}"
        sight.take(event)


# --- and in the end -------------------------------------------------------------------------------------------------


def bound(begin: events.Begin) -> float:
    """Seconds within which every group is online again once all is mended and every node was started.

    A node boots and its service starts; it is missed, if it had not been yet, or forms after an arbitration, which it
    may do after somebody else's; then a resource's checkpoints are restored, all of them at one disk, and it starts.
    """
    timing = {name: float(str(span)) for name, span in begin.timing.items() if not isinstance(span, tuple)}
    stages = sum(span for name, span in timing.items() if name.startswith("regroup"))
    starts = timing["node_boot"] + timing["service_start"]
    noticed = (timing["heartbeats_missed"] + 2) * timing["heartbeat"] + 2 * timing["arbitration_wait"] + 2 * stages
    online = timing["resource_online"] + timing["resource_offline"]
    return (
        starts + noticed + online + len(begin.checkpoints) * (timing["checkpoint_restore"] + timing["checkpoint_save"])
    )


def _mends(event: AnyEvent) -> bool:
    if isinstance(event, events.Command):
        return event.text.endswith("/resume") and event.error is None
    return isinstance(event, events.Fault) and event.fault == "heal"


def recovery(history: tuple[AnyEvent, ...]) -> float | None:
    """Seconds from the last mending until the last resource is online to stay; None where one is not in the end.

    To resume a node that was paused is to mend it.
    """
    assert isinstance(history[0], events.Begin)
    mended = max(event.at for event in history if _mends(event))
    online = dict.fromkeys(history[0].resources, 0)
    state = {name: str(each.state) for name, each in history[0].resources.items()}
    for event in history:
        if isinstance(event, events.ResourceState):
            state[event.resource], online[event.resource] = event.state, event.at
    if any(each != "Online" for each in state.values()):
        return None
    return max(0, max(online.values()) - mended) / 1e6


def strangers(history: tuple[AnyEvent, ...]) -> Iterator[str]:
    """In the end every node that is up is one of the cluster."""
    assert isinstance(history[0], events.Begin)
    sight = at_start(history[0])
    for event in history:
        sight.take(event)
    for node in sorted(sight.up - set(sight.cluster.members)):
        yield f"{node} is up in the end, and none of {', '.join(sight.cluster.members)}"


def in_the_end(history: tuple[AnyEvent, ...]) -> Iterator[str]:
    """Once the faults have stopped, every resource comes online within the bound, and every node that runs is in."""
    assert isinstance(history[0], events.Begin)
    took = recovery(history)
    if took is None or took > bound(history[0]):
        yield f"in_the_end: online {'never' if took is None else f'after {took} s'}, not within {bound(history[0])} s"
    yield from (f"in_the_end: {line}" for line in strangers(history))
