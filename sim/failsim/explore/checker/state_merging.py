"""What the runs of a scenario can come to, all of them: classes of runs that come to one state go on as one.

A path is followed until it has forked; its state waits there, with the bounds of its undecided times. Whoever comes to
the same state meanwhile joins it, and from then on the wider of each two bounds holds. What is least advanced goes on
first, so that most have come by then; a state that somebody reaches later, at other times, is taken up once more.

Ties that come about by chance are borders (`failsim.explore.checker.symbolic_clock`), and of two orders that come to the same only one
is taken (sleep sets: P. Godefroid, Partial-order methods for the verification of concurrent systems, 1996). What has
waited forgets which that was, so that whoever joins it later loses nothing.

Holds:    nothing is lost. Runs with equal fingerprints go on alike wherever their times do, and the times of all that
          were joined lie within the bounds; times that are in no fingerprint are free.
Never:    a proof that something happens: bounds that hold for two classes hold for times between them as well, which
          may be those of no run. What is found here is shown once `failsim.explore.checker.search` has a schedule to it.
"""

from __future__ import annotations

import heapq
from collections.abc import Iterator
from operator import ge

from msgspec import Struct

from failsim.driver.run import Run
from failsim.explore.checker.failure_reduction import forget_failures, forget_flushes
from failsim.explore.checker.fingerprint import Bounds, Fingerprint, Times
from failsim.explore.checker.region import Region
from failsim.explore.checker.search import Mark, Open, Search
from failsim.explore.runs.accounts import Accounts
from failsim.explore.runs.outcome import Outcome, outcome
from failsim.explore.runs.rerun import monitor_of
from failsim.judge.expectations import without_detail
from failsim.judge.verdict import Verdict

Aspect = tuple[str, ...]
"""One thing that a run comes to."""

START = -1
"""What stands for the key of the state in which time starts."""


def aspects(come_to: Outcome) -> Iterator[Aspect]:
    """What a check tells of a run, one by one: labels with their fates and causes, anomalies, failures."""
    for label, fates, causes in come_to.writes:
        yield "fates", label, *fates
        yield from (("cause", label, cause) for cause in causes)
    yield "written", *(label for label, _, _ in come_to.writes)
    yield from (("anomaly", kind) for kind in come_to.anomalies)
    # An anomaly that was not expected is told with a version, which is another one wherever runs were joined.
    yield from (("failure", without_detail(line, come_to.anomalies)) for line in come_to.failures)


class State(Struct):
    """Where paths have met: one of their runs, and the bounds of all their times. `waits`: it has to be taken up."""

    run: Run
    region: Region
    times: Times
    bounds: Bounds
    waits: bool = False

    def join(self, run: Run, region: Region, found: Fingerprint) -> bool:
        """Let these runs be among those that go on from here; False where that cannot be said.

        Times that are so far apart in the run that goes on, whatever happens, have to be so in all.
        """
        bounds = tuple(map(max, self.bounds, found.bounds))
        if not _are_tied(self.times, bounds):
            if not _are_tied(found.times, bounds):
                return False
            self.run, self.region, self.times = run, region, found.times
        self.bounds = bounds
        return True


def _are_tied(times: Times, bounds: Bounds) -> bool:
    """Whether within these bounds those of one variable are as far apart as they are in it."""
    size = len(times)
    return all(
        bounds[one * size + other] == later - sooner == -bounds[other * size + one]
        for one, (variable, later) in enumerate(times)
        for other, (same, sooner) in enumerate(times[:one])
        if same == variable
    )


class Joined(Search):
    """All that the runs of a search's scenario can come to, whatever the search has found of it.

    `follow` it to its end. If there are `reasons` then, it is not all. `accounts`: those of all its runs.
    """

    def __init__(self, search: Search) -> None:
        super().__init__(
            search.scenario,
            policy=search.policy,
            until=search.until,
            reductions=search.reductions,
            borders=True,
            hopes=search.hopes,
        )
        self.fingerprints = search.fingerprints
        self.accounts = Accounts()
        self._states: dict[int, list[State]] = {}
        self._waiting: list[tuple[int, int, int, int, State]] = []
        self._leads: dict[int, set[int]] = {}
        self._comes: dict[int, set[Aspect]] = {}
        self._here = START

    def follow(self) -> Iterator[int]:
        """Take up every state; each time how many are known that wait for it."""
        while True:
            for leaf in self.ways():
                if leaf is not None:
                    self.reasons[leaf.broken] = 1  # a rule of failsim's own: the search will show the run
                yield len(self._waiting)
            if not self._waiting:
                return
            *_, self._here, state = heapq.heappop(self._waiting)
            state.waits = False
            self._add(Open(Mark(state.run, state.region.loosened(state.times, state.bounds), asleep=frozenset())))

    def covers(self, found: Fingerprint) -> bool:
        """Whether all these runs are among those of a state: else they may come to more than their gist is known to."""
        return any(all(map(ge, each.bounds, found.bounds)) for each in self._states.get(found.key, ()))

    def outcomes(self) -> dict[int, frozenset[Aspect]]:
        """What runs can come to from each state, by the gist of its fingerprint."""
        before: dict[int, list[int]] = {}
        for state, others in self._leads.items():
            for other in others:
                before.setdefault(other, []).append(state)
        found = {state: set(self._comes.get(state, ())) for state in (START, *before)}
        grown = [state for state, come_to in found.items() if come_to]
        while grown:
            state = grown.pop()
            for other in before.get(state, ()):
                if not found[other] >= found[state]:
                    found[other] |= found[state]
                    grown.append(other)
        return {state: frozenset(come_to) for state, come_to in found.items()}

    # --- what it does where a search would go on, or has come to an end -------------------------------------

    def _goes_on(self, run: Run) -> bool:
        """Never at once: it waits, and others may join it."""
        region = self.path.region
        forget_failures(run.world)
        forget_flushes(run.world)
        run.world.recorder.take()  # no history is told, so none is kept
        found = self.fingerprints.of(run, region)
        self._leads.setdefault(self._here, set()).add(found.gist)
        if self.covers(found):
            return False
        states = self._states.setdefault(found.key, [])
        state = next((each for each in states if each.join(run, region, found)), None)
        if state is None:
            state = State(run, region, found.times, found.bounds)
            states.append(state)
        if not state.waits:
            state.waits = True
            self._count += 1
            heapq.heappush(self._waiting, (*self._advanced(run), self._count, found.gist, state))
        return False

    def _advanced(self, run: Run) -> tuple[int, int]:
        """How far the runs are: steps that are done, and the earliest time that it can be."""
        start, later = self.path.here()
        return len(run.world.done), later - self.path.region.zone.bound(0, start)

    def _ended(self, run: Run) -> None:
        run.end()
        if run.missed:
            return  # a fault that comes after the end is none, and that run is there
        monitor = monitor_of(run.world)
        assert monitor.end is not None, "a run that is finished has ended"
        self.accounts.add(monitor)
        self._comes.setdefault(self._here, set()).update(aspects(outcome(Verdict([monitor.end], monitor=monitor))))
