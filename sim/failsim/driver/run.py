"""One run of a scenario: from the cluster as it has formed to the end of the history."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import PurePath

from msgspec.structs import asdict, replace

from failsim.checkpoint.policy import HIVE, Policy, base_key
from failsim.cluster import database, state
from failsim.cluster.membership import HearNode
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import Span, Window
from failsim.driver.core.choices import Choices, Pinned, Seeded, Source, quiet
from failsim.driver.core.ground import Ground
from failsim.driver.core.running_script import Playing
from failsim.driver.core.world import World
from failsim.driver.execution.scripts import RunScript
from failsim.driver.execution.steps import RunStep, TakeUp
from failsim.driver.handlers import database_disk, membership, polls
from failsim.driver.interpreter import INTERPRETER
from failsim.driver.quiescence import at_rest
from failsim.driver.self_check import settle
from failsim.history import events
from failsim.history.events import FORMAT, AnyEvent
from failsim.history.ledger import Ledger
from failsim.registry import KeyTree, physical
from failsim.scenario.model import After, App, At, Do, Fault, Scenario, Script, Step
from failsim.shells.protocol import Pause

QUIET = 60_000_000
"""Without `until` a run ends this long after its last step has completed, microseconds, and not before it is at rest.
"""

PATIENCE = 3_600_000_000
"""How long a run without `until` goes on for what does not come to an end, microseconds."""

EVER = 1 << 50
"""Later than any run ends, microseconds."""


class RunError(ValueError):
    """The scenario asks for what this version cannot run; one line for the user."""


def source_of(scenario: Scenario, seed: int | None) -> Source:
    """What decides a run: the choices that the scenario pins, and for the others the seed, or the quiet option."""
    others = quiet if seed is None else Seeded(seed)
    return Pinned(scenario.choices, others) if scenario.choices else others


class Run:
    """A run in progress: a world, and where it ends. `step` until it says False, then `finish`.

    `source` decides every choice, by default the seed does; the history tells the seed. An explorer brings `Choices`
    of its own. `ledger`: what the recorder keeps; one that judges spares whoever asks a second reading. `drawn_until`:
    the latest fault of `may:` that a source is asked for; any that strikes before the run ends can be pinned.
    """

    def __init__(
        self,
        scenario: Scenario,
        *,
        seed: int | None = None,
        policy: Policy | None = None,
        until: int | None = None,
        source: Source | Choices | None = None,
        drawn_until: Callable[[], int] | None = None,
        ground: Callable[[ClusterPlan, dict[str, KeyTree]], Ground],
        naive: bool = False,
        ledger: Callable[[events.Begin], Ledger] = Ledger,
    ) -> None:
        self.scenario = scenario
        self.until = until if until is not None else scenario.until
        drawn = source if isinstance(source, Choices) else Choices(source or source_of(scenario, seed))
        struck = _struck(scenario, drawn, EVER if self.until is None else self.until, drawn_until)
        steps = (*scenario.steps, *struck.values())
        self._struck = tuple(struck)
        plan = scenario.cluster if policy is None else replace(scenario.cluster, policy=policy)
        first = begin(scenario, plan, seed)
        stood = ground(plan, _with_bases(plan, first.registry))
        self.world = World(plan, first, steps, drawn, stood, INTERPRETER, naive=naive, ledger=ledger)
        _form(self.world)
        self._own = len(scenario.steps)
        self._latest = sorted(((_latest(step), index) for index, step in enumerate(scenario.steps)), reverse=True)
        self._next = 0
        self._ends: tuple[int, int] | None = None
        self._postponed: tuple[object, ...] = ()
        self.overtime = False
        for index, step in enumerate(steps):
            if isinstance(step.when, At) or index == 0:
                self.world.start(RunStep(None, index), ())
        self.world.clock.drain()

    def copy(self) -> Run:
        """The same run at the same point, independent from here on."""
        other = Run.__new__(Run)
        other.scenario, other.until, other._own, other._ends = self.scenario, self.until, self._own, self._ends
        other._latest, other._next = self._latest, self._next
        other.overtime, other._struck, other._postponed = self.overtime, self._struck, self._postponed
        other.world = self.world.copy()
        return other

    def step(self) -> bool:
        """Let the next thing happen; False where nothing does any more before the end."""
        if self.world.step(self.ends_at()):
            return True
        if self.until is not None:
            return False
        busy = self._busy_scripts()
        if busy:
            return self._postpone_end(busy)
        if self.overtime or at_rest(self.world):
            return False
        self.overtime = True
        return self.world.step(self.ends_at())

    def _busy_scripts(self) -> list[Playing]:
        """The scripts that sleep or are between two commands."""
        operations = (flight.running.operation for flight in self.world.clock.flights if not flight.parked)
        return [self.world.scripts[each.index] for each in operations if isinstance(each, RunScript)]

    def _postpone_end(self, busy: list[Playing]) -> bool:
        """Give scripts more time. False: they were in the same state when time ran out before, so they poll in vain."""
        state = tuple(each.machine.key() for each in busy)
        if state in self._postponed or self._ends is None:
            return False
        self._postponed += (state,)
        longest = max(PATIENCE, *(each.ask.length if isinstance(each.ask, Pause) else 0 for each in busy))
        self._ends, self.overtime = (self._ends[0], self._ends[1] + longest + PATIENCE * self.overtime), False
        return True

    def finish(self) -> tuple[AnyEvent, ...]:
        """Run to the end; the whole history."""
        return tuple(self.stream())

    def stream(self) -> Iterator[AnyEvent]:
        """Run to the end; the history as it comes, which is kept nowhere. No copy can be made from here on."""
        world = self.world
        world.go_on_alone()
        while self.step():
            yield from world.recorder.take()
        yield from self.end()

    def end(self) -> list[AnyEvent]:
        """`step` has said False: the events that nobody has taken, and the last."""
        world, end = self.world, self.ends_at()
        left = (index for index in range(self._own) if index not in world.done)
        unfinished = tuple(_named(self.scenario, index, world.scripts.get(index)) for index in left)
        settle(world)
        world.recorder.emit(events.End, end, None, (), {"reason": "until", "unfinished": unfinished})
        return world.recorder.take()

    def ends_at(self) -> int:
        """When the run ends, as far as that is known by now."""
        if self.until is not None:
            return self.until
        if self.overtime and at_rest(self.world):
            return self.world.now
        if self._ends is None or self._ends[0] != len(self.world.done):
            self._ends = len(self.world.done), self._end_by_steps()
        return self._ends[1] + PATIENCE if self.overtime else self._ends[1]

    @property
    def missed(self) -> tuple[str, ...]:
        """The faults of `may:` that have not struck yet, by the names of their times."""
        waiting = (flight.effect.index - self._own for flight in self.world.clock.flights.under(TakeUp))
        return tuple(self._struck[index] for index in sorted(waiting) if index >= 0)

    def _end_by_steps(self) -> int:
        done = self.world.done
        while self._next < self._own and self._latest[self._next][1] in done:
            self._next += 1
        last = next((time for index, time in reversed(done.items()) if index < self._own), 0)
        return last + (QUIET if self._next == self._own else self._latest[self._next][0] + PATIENCE)


def _form(world: World) -> None:
    """The cluster has formed: its checkpoints are saved, its nodes and what is online are looked after.

    Assumed:  the checkpoint of a resource that is offline holds what stands on its owner.
    """
    plan = world.plan
    database_disk.begin(world)
    for resource in plan.resources:
        owner = world.machines[world.cluster.owner(resource)]
        for checkpoint in database.stated_checkpoints(plan, resource):
            tree = owner.registry.save_key(physical(checkpoint.key))
            world.disk.save(checkpoint, tree, world.cluster.owner(resource))
            if plan.obligations.saves_on_change and plan.resources[resource].online:
                owner.watches[checkpoint] = owner.registry.watch(physical(checkpoint.key))
    for node in plan.nodes:
        world.begin_beats("heartbeat", node, node)
        world.start(HearNode(None, node), ())
    membership.begin(world)
    for resource, planned in plan.resources.items():
        if planned.online:
            polls.poll(world, resource, ())


def _with_bases(plan: ClusterPlan, registries: dict[str, KeyTree]) -> dict[str, KeyTree]:
    """What each node knows to have restored or saved last: what stood there when the cluster was set up."""
    if plan.policy is Policy.OVERWRITE:
        return registries
    found = {}
    for node, registry in registries.items():
        tree = registry.with_key(HIVE)
        for resource, planned in plan.resources.items():
            for checkpoint in database.stated_checkpoints(plan, resource):
                local = registry.at(physical(checkpoint.key))
                if local is not None:
                    key = base_key(planned.guid, checkpoint.number, checkpoint.key)
                    tree = tree.with_key(key, local.without_volatile())
        found[node] = tree
    return found


def begin(scenario: Scenario, plan: ClusterPlan, seed: int | None) -> events.Begin:
    """The first event: the cluster as it stands when time starts."""
    cluster = state.at_start(plan)
    timing: dict[str, float | tuple[float, float]] = {}
    for name, span in plan.timing.spans.items():
        timing[name] = (span.low / 1e6, span.high / 1e6) if isinstance(span, Window) else span / 1e6
    return events.Begin(
        id=1,
        at=0,
        format=FORMAT,
        scenario=scenario.title,
        file=PurePath(scenario.file).name,
        seed=seed,
        profile=plan.profile,
        release=plan.release,
        quorum={"model": plan.quorum.model, **({"witness": plan.quorum.witness} if plan.quorum.has_witness else {})},
        policy=plan.policy,
        engine=asdict(plan.obligations),
        timing={**timing, **{name: float(count) for name, count in plan.timing.counts.items()}},
        nodes=plan.nodes,
        quorum_owner=plan.nodes[0],
        groups={
            name: events.GroupAtStart(cluster.groups[name].owner, group.preferred_owners, group.resources)
            for name, group in plan.groups.items()
        },
        resources={
            name: events.ResourceAtStart(
                each.type, each.group, each.guid, cluster.resources[name].state, cluster.owner(name), each.depends_on
            )
            for name, each in plan.resources.items()
        },
        checkpoints=tuple(
            events.CheckpointAtStart(checkpoint.resource, checkpoint.key, checkpoint.number, 1)
            for name in plan.resources
            for checkpoint in database.stated_checkpoints(plan, name)
        ),
        registry=scenario.machines,
        database=scenario.database,
        expect=scenario.expect,
        starts_at=plan.starts_at / 1e6,
        networks={name: str(role) for name, role in plan.networks.items()},
        assumed=tuple(name for name, each in plan.resources.items() if each.checkpoints and not each.online),
    )


def _struck(scenario: Scenario, choices: Choices, until: int, drawn_until: Callable[[], int] | None) -> dict[str, Step]:
    """What happens of `may:` in this run, if it goes on until then, by the names of their times.

    None in an unseeded run.
    """
    struck = {}
    for number, may in enumerate(scenario.may, 1):
        strikes = [choices.pick(f"may/{number}", 2) for _ in range(may.at_most)]
        for count in range(1, sum(strikes) + 1):
            latest = until if drawn_until is None else drawn_until()
            time = choices.between(f"may/{number}/at", 0, until, latest)
            struck[f"may/{number}/at/{count}"] = Step(act=may.act, when=At(time))
    return struck


def _latest(step: Step) -> int:
    """How late a step may be, with the pauses between the lines of its script."""
    when = step.when.time if isinstance(step.when, At) else step.when.delay
    pauses = _most(step.act.pace) * len(step.act.text.splitlines()) if isinstance(step.act, Script) else 0
    return _most(when) + pauses


def _most(span: Span) -> int:
    return span.high if isinstance(span, Window) else span


def _named(scenario: Scenario, index: int, playing: Playing | None) -> str:
    """A step as a failure names it, with the line to which its script has come."""
    act = scenario.steps[index].act
    match act:
        case Do(commands=commands) | App(commands=commands):
            what = commands[0].text
        case Script(name=name):
            what = name if playing is None else f"{name}, line {playing.machine.reached}"
        case Fault(kind=kind):
            what = f"fault {kind}"
    when = scenario.steps[index].when
    assert isinstance(when, At | After)
    return f"step {index + 1} ({what})"
