"""The search: every path of a scenario, one run of each, and the region of choices in which all its runs go alike.

Where there are too many, `failsim.explore.checker.state_merging` says what they all can come to, and this one what leads there.

A path is taken a step of the world at a time. Where it forks between two operations the run is copied, so that the
other ways can be taken later from there; where it forks within one, they are taken from the copy before it. The
ways that depart least from the first are taken first.

Holds:    the regions of all leaves share no run, and together with what is left open they are all runs there are; with
          reductions, all outcomes there are.
"""

from __future__ import annotations

import gc
import heapq
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from enum import StrEnum

import msgspec
from msgspec import Struct

from failsim.checkpoint.policy import Policy
from failsim.cluster.plan import ClusterPlan
from failsim.driver.handlers.polls import stop_all_polls
from failsim.driver.run import Run
from failsim.explore.checker.assumptions import Hope, hold
from failsim.explore.checker.fingerprint import Fingerprint, Fingerprints
from failsim.explore.checker.path import Asleep, Known, Path
from failsim.explore.checker.region import Region
from failsim.explore.checker.symbolic_choices import OpenChoices
from failsim.explore.checker.symbolic_clock import Clock
from failsim.explore.checker.symbolic_time import Moment, NotExact
from failsim.explore.runs.outcome import BUG, Outcome, outcome
from failsim.explore.runs.rerun import monitor_of
from failsim.history.events import AnyEvent
from failsim.judge.anomalies import unordered
from failsim.judge.monitor import Monitor
from failsim.judge.verdict import Verdict
from failsim.registry import KeyTree
from failsim.scenario.model import Scenario
from failsim.simulated.ground import SimulatedGround


class Reduction(StrEnum):
    """What the search leaves out because it can show nothing new.

    `symmetry`: the faults of one entry of `may:` are alike, and one after the end of the run is none. `states`: a class
    of runs that has come to where another one was, with the same fingerprint, at no other times. `ties`: an order of
    what comes due at one instant that nobody can tell apart (`failsim.explore.checker.partial_order`). `joined`: what leads to nothing
    that no schedule has shown, once `failsim.explore.checker.state_merging` has told what there is.
    """

    JOINED = "joined"
    SYMMETRY = "symmetry"
    TIES = "ties"
    STATES = "states"


ALL = frozenset(Reduction)

USUAL = ALL

HISTORIES = frozenset({Reduction.SYMMETRY})
"""Every history to its end, for comparison."""

TIED = 3
"""Where at most so many things are still to come at one instant, states are compared after it: few orders are left."""

FEW_STEPS = 3
"""To take so many steps of a scenario costs less than to find out that another path has."""

AT_MOST = 100_000
"""So many schedules are explored unless the call says otherwise."""

Progress = Callable[[int, int], None]
"""Told how many schedules are done, and how many ways are known that are not."""

TIMES = ("at", "stamp")
"""The fields of events that are times."""


class Leaf(Struct):
    """A path that has come to its end: the region of its runs, and their events with undecided times.

    `broken`: the rule of failsim's own that these runs broke, and no events. `missed`: the times of faults that lie
    after the end of these runs. `monitor` has judged them.
    """

    region: Region
    events: tuple[AnyEvent, ...]
    broken: str = ""
    missed: tuple[str, ...] = ()
    monitor: Monitor | None = None

    def outcome(self) -> Outcome:
        """What all its runs come to."""
        if self.monitor is None:
            return Outcome(failures=(f"{BUG}: {self.broken}",))
        if len(unordered(self.monitor, 0)) > 1:  # they are told in the order of their times
            return outcome(Verdict(self.history(self.region.roundest())))
        return outcome(Verdict(self.events, monitor=self.monitor))

    def history(self, solution: list[int] | None = None) -> tuple[AnyEvent, ...]:
        """The history of one of its runs: by default that with the earliest times."""
        times = self.region.earliest() if solution is None else solution
        return tuple(self._decided(event, times) for event in self.events)

    def _decided(self, event: AnyEvent, times: list[int]) -> AnyEvent:
        """The event, where its times are these."""
        for name in TIMES:
            if isinstance(field := getattr(event, name, None), Moment):
                event = msgspec.structs.replace(event, **{name: field.within(self.region, times)})
        return event

    def choices(self, solution: list[int] | None = None) -> dict[str, int]:
        """The choices that repeat that run."""
        return self.region.choices(self.region.earliest() if solution is None else solution)


class Mark(Struct):
    """Where a path can be taken up again (None: before time starts), with its region there.

    `before`: the forks up to there. `asleep`: see `Path`. `state`: the last one before it that was compared.
    """

    run: Run | None
    region: Region
    before: tuple[int, ...] = ()
    asleep: Asleep | None = None
    state: Fingerprint | None = None


class Open(Struct):
    """A way not taken yet: where to take it up, and the forks from there on.

    `departures`: in how many forks it does not go the first way.
    """

    mark: Mark
    script: tuple[int, ...] = ()
    departures: int = 0


class Search:
    """All paths of a scenario. Iterates over the leaves; what could not be decided is in `reasons`, once each.

    `only`: see `OpenChoices`. `borders`: see `Path`; then regions share runs, and one on a border may go another way
    than its region says. `hopes`: with any, it may raise `Belied`.
    `worth`: whether to go on from a state, by its fingerprint and the fewest departures of a schedule that does; None:
    from all. `deep`: whether the ways that were found last are taken first, not those that depart least.
    """

    def __init__(
        self,
        scenario: Scenario,
        *,
        policy: Policy | None = None,
        until: int | None = None,
        reductions: frozenset[Reduction] = USUAL,
        scripts: Iterable[tuple[int, ...]] = ((),),
        only: frozenset[str] | None = None,
        borders: bool = False,
        hopes: frozenset[Hope] = frozenset(),
    ) -> None:
        self.scenario = scenario
        self.path = Path(borders=borders)
        self.reductions, self.hopes = reductions, hopes
        self.fingerprints = Fingerprints(hopes)
        self.worth: Callable[[Fingerprint | None, int], bool] | None = None
        self.deep = False
        self.reasons: dict[str, int] = {}
        self.policy, self.until, self._only = policy, until, only
        self._open: list[tuple[int, int, Open]] = []
        self._count = 0
        self._moved = False
        self._state: Fingerprint | None = None
        for script in scripts:
            self._add(Open(Mark(None, Region()), script))

    @property
    def left(self) -> int:
        """How many ways are known that have not been taken."""
        return len(self._open)

    @property
    def beyond(self) -> list[tuple[int, ...]]:
        """Those ways, as what is to be decided at each fork from the start, the next to be taken first."""
        return [(*way.mark.before, *way.script) for _, _, way in sorted(self._open, key=lambda each: each[:2])]

    def leave(self) -> None:
        """Take no more ways: what they lead to is known."""
        self._open.clear()

    def __iter__(self) -> Iterator[Leaf]:
        return (leaf for leaf in self.ways() if leaf is not None)

    def ways(self) -> Iterator[Leaf | None]:
        """Take every way: its leaf, or None where it came to nothing new."""
        while self._open:
            _, _, way = heapq.heappop(self._open)
            if not self._is_worth(way.mark.state, way.mark.region):
                continue
            try:
                leaf = self._follow(way)
            except Known:
                leaf = None
            except NotExact as reason:
                if not self.path.region.is_empty:
                    self.reasons[str(reason)] = self.reasons.get(str(reason), 0) + 1
                leaf = None
            except AssertionError as broken:
                leaf = None if self.path.region.is_empty else Leaf(self.path.region, (), str(broken) or repr(broken))
            yield leaf

    def _add(self, way: Open) -> None:
        self._count += 1
        heapq.heappush(self._open, (-1 if self.deep else way.departures, -self._count, way))

    def _follow(self, way: Open) -> Leaf | None:
        """Take a way to its end, noting the others on it."""
        path, mark = self.path, way.mark
        path.follow(mark.region.copy(), 0 if mark.run is None else mark.run.world.now, way.script)
        path.asleep, self._state = mark.asleep, mark.state

        def note() -> None:
            for script in path.open:
                self._add(Open(mark, script, way.departures + 1))

        def forking() -> None:
            nonlocal mark
            if self._moved:
                note()
                mark = Mark(run.copy(), path.region.copy(), (*mark.before, *path.made), path.asleep, self._state)
                path.mark()

        try:
            run = self._begin() if mark.run is None else mark.run.copy()
            path.worth = None if self.worth is None else lambda: self._is_worth(self._state, path.region)
            path.world, path.forking, self._moved = run.world, forking, mark.run is None
            ends = self._comes_to_its_end(run)
        finally:
            path.forking = path.worth = None
            note()
        return self._ended(run) if ends and not path.region.is_empty else None

    def _comes_to_its_end(self, run: Run) -> bool:
        """Take the path step by step, as long as it leads to what no other one does."""
        path, world = self.path, run.world
        forks, done = 0, len(world.done)
        may_meet = False  # at this instant: two orders are one state at the earliest when both have gone on
        while run.step():
            self._moved = True
            hold(self.hopes, world)
            if path.forks > forks:
                forks, may_meet = path.forks, True
                if path.region.is_empty:
                    return False
            if self._only is not None and len(world.done) > done:  # where little is open, forks are far between
                done, may_meet = len(world.done), len(world.done) + FEW_STEPS < len(world.steps) or may_meet
            ready = len(world.clock.ready)
            if may_meet and (not ready or ready > TIED) and not path.follows and not self._goes_on(run):
                return False
            may_meet = may_meet and ready > 0
        return True

    def _ended(self, run: Run) -> Leaf | None:
        """The path has come to its end."""
        history, missed = tuple(run.end()), run.missed
        if Reduction.SYMMETRY in self.reductions and not self.scenario.choices.keys() >= set(missed):
            return None  # a fault that comes after the end is none, and that run is there
        return Leaf(self.path.region, history, missed=missed, monitor=monitor_of(run.world))

    def _begin(self) -> Run:
        choices = OpenChoices(
            self.path,
            self.scenario.choices,
            alike=Reduction.SYMMETRY in self.reductions,
            reduced=Reduction.TIES in self.reductions,
            only=self._only,
        )
        run = Run(
            self.scenario, policy=self.policy, until=self.until, source=choices, ground=self._ground, ledger=Monitor
        )
        if Hope.ALIVE in self.hopes:
            stop_all_polls(run.world)
        return run

    def _goes_on(self, run: Run) -> bool:
        """Whether the path, which has just forked, leads to what no other one does."""
        if Reduction.STATES not in self.reductions:
            return True
        region = self.path.region
        self._state = self.fingerprints.of(run, region)
        return self._is_worth(self._state, region) and self.fingerprints.is_new(self._state, region.departures)

    def _is_worth(self, state: Fingerprint | None, region: Region) -> bool:
        return self.worth is None or self.worth(state, region.departures)

    def _ground(self, plan: ClusterPlan, registries: dict[str, KeyTree]) -> SimulatedGround:
        ground = SimulatedGround(plan, registries)
        ground.clock = Clock(self.path)
        return ground


@contextmanager
def uncollected() -> Iterator[None]:
    """Let no garbage be looked for meanwhile.

    What a search makes has no cycles and goes with its last user, while its forks are many: to look through them again
    and again takes a quarter of the time, at a stretch in which not even Ctrl-C is heard.
    """
    was = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was:
            gc.enable()


INTERRUPTED = "interrupted"
"""What ended a search that Ctrl-C ended."""


def left_over(forks: int, reasons: dict[str, int], at_most: int, ended: str | None = None) -> tuple[str, ...]:
    """What a search has not decided, a line each. `ended`: what ended it, where it was not its number of schedules."""
    forks = max(forks, ended is not None)  # the way that was being taken is one
    why = ended or f"--at-most {at_most} was reached"
    beyond = [f"the search stopped early ({why}), so some timings were not checked"] if forks else []
    return (*beyond, *(f"the search skipped {_count(times)}, because {reason}" for reason, times in reasons.items()))


def _count(forks: int) -> str:
    return f"{forks:,} {'branch' if forks == 1 else 'branches'}"
