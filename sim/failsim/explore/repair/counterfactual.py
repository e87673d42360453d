"""A run again with one thing done otherwise: what becomes of the writes that were lost, and who pays for it.

Holds:    everything else is as it was: every other step at its time, every choice as it was taken. What waits for the
          step that is changed waits for the last of what stands in its place.
Units:    microseconds of simulated time.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import msgspec
from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.cluster.profile import Span, Window
from failsim.commands.arguments import MoreError
from failsim.commands.parse import Files, Names, parse_command
from failsim.explore.checker.search import Search
from failsim.explore.repair.trial import Baseline, Place, place
from failsim.explore.runs.accounts import Accounts
from failsim.explore.runs.deviations import told
from failsim.history import events
from failsim.history.fates import Fate
from failsim.judge.advice import GONE
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.scenario.model import After, At, Do, Fault, Scenario, Script, Step
from failsim.shells.detect import shell_for

OF_STEPS = ("step", "quorum-slow", "for")
"""The choices of a step's own, which have its number in their name."""


class Change(msgspec.Struct, frozen=True, kw_only=True):
    """What is done otherwise. `at`: the step's time. `before`, `after`: commands around it. `instead`: in its place."""

    node: str | None = None
    at: int | None = None
    before: tuple[str, ...] = ()
    after: tuple[str, ...] = ()
    instead: tuple[str | Do, ...] = ()
    policy: Policy | None = None
    engine: tuple[str, ...] = ()

    @property
    def size(self) -> int:
        """How many things are changed."""
        one = (self.node, self.at, self.policy)
        many = (self.before, self.after, self.instead, self.engine)
        return sum(each is not None for each in one) + sum(map(len, many))

    @property
    def steps(self) -> int:
        """How many steps stand in the place of one."""
        return len(self.before) + (len(self.instead) or 1) + len(self.after)


class Came(msgspec.Struct, frozen=True):
    """What a change comes to. `fate`: kept, or superseded by a later write. `costs`: what fares worse than it did.

    A cost is another step, by its label or command, or a resource that is Online at the end no more, with its state.
    `stops`: whether there is such a resource.
    """

    fate: Fate
    costs: tuple[str, ...]
    stops: bool = False


class Verified(msgspec.Struct, frozen=True, kw_only=True):
    """How far a change has been followed beyond its run, through every schedule of the scenario.

    `breaks`: what is otherwise in the first schedule in which the writes are not kept; None where none was found.
    """

    schedules: int
    complete: bool
    breaks: tuple[str, ...] | None = None

    @property
    def everywhere(self) -> bool:
        """Whether it holds in every schedule there is."""
        return self.complete and self.breaks is None

    def to_json(self) -> dict[str, Any]:
        """The extent as a document."""
        breaks = None if self.breaks is None else list(self.breaks)
        return {"schedules": self.schedules, "complete": self.complete, "breaks": breaks}


class Repeated(Baseline):
    """A run that can be had again: its verdict, and the scenario with what was open decided as the run took it."""

    def __init__(
        self, scenario: Scenario, verdict: Verdict, taken: dict[str, int], policy: Policy | None, until: int | None
    ) -> None:
        super().__init__(verdict, taken, policy, until)
        self.scenario = _as_it_was(scenario, taken)
        self.open = self.scenario if scenario.choices else scenario

    def losses(self) -> dict[int, list[WriteVerdict]]:
        """What is lost or stranded, by the number of its step from 0."""
        found: dict[int, list[WriteVerdict]] = {}
        for write in self.verdict.writes:
            if write.fate in GONE:
                found.setdefault(step_of(self.verdict, write), []).append(write)
        return found


class Case:
    """A step of a run, some of whose writes did not come through, and the run again with something changed."""

    def __init__(self, run: Repeated, lost: Sequence[WriteVerdict]) -> None:
        self.run, self.verdict, self.lost = run, run.verdict, tuple(lost)
        self.index = step_of(self.verdict, lost[0])
        self.when = self.command(lost[0]).at
        self.runs = 0
        self._others = _Others(self.verdict, self.index, 1)
        self._came_through = {
            place(write)
            for write in self.verdict.writes
            if write.survives and step_of(self.verdict, write) == self.index
        } - {place(write) for write in lost}

    @property
    def step(self) -> Step:
        return self.run.scenario.steps[self.index]

    def command(self, write: WriteVerdict) -> events.Command:
        """The command that made a write."""
        reading = self.verdict.reading
        return reading.commands[reading.writes[write.id][1].command]

    def came(self, change: Change) -> Came | None:
        """What the change comes to; None where it does not help."""
        self.runs += 1
        trial = self.run.trial(self.made(change, self.run.scenario), change.policy)
        again = trial.verdict
        fate = self._fate(again, change.steps)
        if fate is None or self._refused(again, change) or trial.more_unresolved or trial.wipes:
            return None
        others = _Others(again, self.index, change.steps)
        down = [f"{name}: {state}" for name, state in trial.down.items()]
        return Came(fate, (*self._others.worse_in(others, self.run.scenario), *down), stops=bool(down))

    def verified(self, change: Change, at_most: int) -> Verified:
        """Whether the change keeps the writes in every schedule of the scenario, or in so many of them."""
        made = self.made(change, self.run.open)
        search = Search(made, policy=change.policy or self.run.policy, until=self.run.until)
        done, accounts = 0, Accounts()
        for done, leaf in enumerate(search, 1):
            if leaf.broken or self._fate(Verdict(leaf.history()), change.steps) is not Fate.KEPT:
                return Verified(schedules=done, complete=False, breaks=told(made, leaf.choices()))
            accounts.add(leaf.monitor)
            if done >= at_most:
                break
        return Verified(schedules=done, complete=not (search.left or search.reasons or accounts.unresolved))

    def _refused(self, again: Verdict, change: Change) -> bool:
        """Whether one of the commands that the change adds was refused: then it is no part of the cure."""
        added = [*change.before, *(change.instead or (None,)), *change.after]
        typed = {self.index + number for number, line in enumerate(added, 1) if isinstance(line, str)}
        return any(each.error is not None and each.step in typed for each in again.reading.commands.values())

    def _fate(self, again: Verdict, steps: int) -> Fate | None:
        """What becomes of what was lost; None where not all of it comes through, or less of the rest than before.

        A key is deleted with what is below it there: of that, some may have had no like.
        """
        made: dict[Place, WriteVerdict] = {}
        deleted: list[str] = []
        for write in again.writes:
            if self.index <= step_of(again, write) < self.index + steps:
                made[place(write)] = write
                if write.change == "delete" and write.value is None:
                    deleted.append(f"{write.key.lower()}\\")
        lost = {place(write) for write in self.lost}
        here = {each for each in lost if each in made or not f"{each[0]}\\".startswith(tuple(deleted))}
        if not here or not all(each in made and made[each].survives for each in here | self._came_through):
            return None
        return Fate.KEPT if all(made[each].fate is Fate.KEPT for each in here) else Fate.SUPERSEDED

    # --- the procedure with the change made

    def made(self, change: Change, scenario: Scenario) -> Scenario:
        """The scenario with the change made; what was to come after the step comes when it came."""
        steps = list(scenario.steps)
        step = steps[self.index]
        label = step.label
        here = [Step(act=self._typed(each), label=label) for each in change.instead] or [self._on(change.node, step)]
        row = [
            *(Step(act=self._typed(line)) for line in change.before),
            *(replace(each, when=After()) for each in here),
            *(Step(act=self._typed(line)) for line in change.after),
        ]
        row[0] = replace(row[0], when=step.when if change.at is None else At(change.at))
        if change.at is not None and self.index + 1 < len(steps):
            steps[self.index + 1] = self.at_its_time(self.index + 1)
        steps[self.index : self.index + 1] = row
        cluster = scenario.cluster
        if change.engine:
            switched = dict.fromkeys(change.engine, True)
            cluster = replace(cluster, stated_engine={**cluster.stated_engine, **switched})
        return replace(scenario, steps=tuple(steps), cluster=cluster)

    def _on(self, node: str | None, step: Step) -> Step:
        if node is None:
            return step
        assert isinstance(step.act, Do), f"on {node} is to be typed what nobody types: {step.act!r}"
        return replace(step, act=replace(step.act, node=node))

    def at_its_time(self, index: int) -> Step:
        """The step at the time at which it was taken, if it was taken in relation to the one before."""
        step = self.run.scenario.steps[index]
        if isinstance(step.when, At):
            return step
        commands = (each.at for each in self.verdict.history if isinstance(each, events.Command))
        numbered = {each.step: each.at for each in self.verdict.history if isinstance(each, events.Command)}
        found = numbered.get(index + 1)
        if found is None:  # a fault: as long after the step as it was to wait, at most until the next command
            delay = step.when.delay
            assert isinstance(delay, int)
            found = min((at for at in commands if at > self.when), default=self.when + delay)
            found = min(found, self.when + delay)
        return replace(step, when=At(found))

    def _typed(self, typed: str | Do) -> Do | Script:
        if isinstance(typed, Do):
            return typed
        cluster, resources = self.run.scenario.cluster, self.verdict.reading.resources
        names = Names(cluster.nodes, tuple(cluster.groups), tuple(resources))
        try:
            return Do((parse_command(typed, names, Files(lambda _: None, lambda _: None)),))
        except MoreError:  # more than a plain command, such as Invoke-Command
            return Script(shell_for(typed), typed, cluster.nodes[0], typed)


class _Others:
    """How the other steps fare in a run in which so many steps stand in the place of one."""

    def __init__(self, verdict: Verdict, index: int, steps: int) -> None:
        self.bad: set[tuple[int, Place]] = set()
        self.made: set[int] = set()
        for write in verdict.writes:
            number = step_of(verdict, write)
            if index <= number < index + steps:
                continue
            number = number if number < index else number - steps + 1
            self.made.add(number)
            if write.fate in (*GONE, Fate.REJECTED):
                self.bad.add((number, place(write)))

    def worse_in(self, again: _Others, scenario: Scenario) -> tuple[str, ...]:
        """Whose writes come through no more, or are not made."""
        worse = {number for number, _ in again.bad - self.bad} | (self.made - again.made)
        steps = (scenario.steps[number] for number in sorted(worse))
        return tuple(dict.fromkeys(_name_of(step) for step in steps))


def step_of(verdict: Verdict, write: WriteVerdict) -> int:
    """The number of the step that made a write, from 0."""
    reading = verdict.reading
    return reading.commands[reading.writes[write.id][1].command].step - 1


def _name_of(step: Step) -> str:
    if step.label is not None:
        return step.label
    assert not isinstance(step.act, Fault), f"{step.act!r} makes no write"
    return step.act.name if isinstance(step.act, Script) else step.act.commands[0].text


def _as_it_was(scenario: Scenario, taken: dict[str, int]) -> Scenario:
    """The scenario with every window of a step at the time that the run took: steps that come in between move none."""
    steps = []
    for number, step in enumerate(scenario.steps, 1):
        when, act = step.when, step.act
        if isinstance(when, At):
            when = At(_fixed(when.time, taken.get(f"step/{number}/1")))
        else:
            when = After(_fixed(when.delay, taken.get(f"step/{number}/1")))
        if isinstance(act, Fault):
            by = None if act.by is None else _fixed(act.by, taken.get(f"quorum-slow/step {number}/1"))
            lasts = None if act.lasts is None else _fixed(act.lasts, taken.get(f"for/step {number}/1"))
            act = replace(act, by=by, lasts=lasts)
        steps.append(replace(step, when=when, act=act))
    left = {name: each for name, each in taken.items() if name.split("/")[0] not in OF_STEPS}
    return replace(scenario, steps=tuple(steps), choices=left)


def _fixed(span: Span, taken: int | None) -> int:
    low = span.low if isinstance(span, Window) else span
    return low if taken is None else taken
