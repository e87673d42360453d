"""The schedules of a scenario: looked for one by one, then where joined ones lead, by one process or several.

Holds:    what is not looked through is left in `Part.beyond`, and what cannot be told in its `reasons`. Which schedules
          are found does not depend on how fast a process is.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from itertools import islice
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.driver.core.choices import Pinned, Source, quiet
from failsim.driver.handlers.faults import parameters
from failsim.explore.checker.assumptions import Hope
from failsim.explore.checker.fingerprint import Fingerprint
from failsim.explore.checker.search import ALL, USUAL, Leaf, Progress, Reduction, Search, uncollected
from failsim.explore.checker.state_merging import START, Aspect, Joined, aspects
from failsim.explore.checker.tally import Found, Tally, Witness
from failsim.explore.runs.executors import processes
from failsim.explore.runs.open_bounds import windows
from failsim.explore.runs.outcome import Outcome, outcome
from failsim.explore.runs.pinned_scenario import pinned
from failsim.explore.runs.rerun import Told, tell
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Do, May, Scenario

MANY = 80
"""Where so many ways are known, it is first found out what they all can come to."""

SHORTER = 100
"""Ways that are taken once all that there is has been found: there may be shorter ones to it."""

LEADING = 1_000
"""Ways that are taken towards what no schedule has shown, before everything else is looked through for it."""

HANDED, ROUND = 4, 100
"""Forks that a process is handed in one round, and the most schedules that it looks for beyond each."""

FEW, FAILURES = 50, 400
"""Schedules among which a shorter one is looked for; and where nothing but failures departs, or only an order less."""


News = Callable[[Outcome], None]
"""Told of each outcome that no schedule before came to."""


class Work(Struct, frozen=True):
    """What is explored; it travels to other processes."""

    scenario: Scenario
    policy: Policy | None = None
    until: int | None = None
    reductions: frozenset[Reduction] = USUAL
    hopes: frozenset[Hope] = frozenset()

    def search(
        self, scripts: Iterable[tuple[int, ...]] = ((),), *, only: frozenset[str] | None = None, borders: bool = False
    ) -> Search:
        """A search of what lies beyond these forks; by default, of everything."""
        return Search(
            self.scenario,
            policy=self.policy,
            until=self.until,
            reductions=self.reductions if only is None else ALL,
            scripts=scripts,
            only=only,
            borders=borders,
            hopes=self.hopes,
        )

    def only(self, names: Iterable[str], few: int) -> Iterator[Leaf]:
        """The first few schedules that depart in these choices alone, or in all choices of a site (`order`)."""
        return islice(self.search(only=frozenset(names)), few)

    def orders(self, choices: Mapping[str, int]) -> Iterator[dict[str, int]]:
        """The choices of runs at the same times in which what comes due at one instant does so in another order."""
        times = {name: each for name, each in choices.items() if not name.startswith("order/")}
        there = replace(self, scenario=replace(self.scenario, choices={**self.scenario.choices, **times}))
        yield from ({**times, **other.choices()} for other in there.only(["order"], FEW))

    def run(self, choices: Mapping[str, int], others: Source = quiet) -> Told:
        """The run of these choices in the simulated world."""
        source = Pinned({**self.scenario.choices, **choices}, others)
        return tell(self.scenario, policy=self.policy, until=self.until, source=source)


class Runs:
    """Schedules in the simulated world, each run once: they must show the same history there."""

    def __init__(self, work: Work) -> None:
        self._work = work
        self._told: dict[frozenset[tuple[str, int]], Told] = {}

    def told(self, witness: Witness) -> Told:
        """That schedule's run."""
        told = self.made(witness.choices)
        assert told.history == witness.history, f"the explorer and the world disagree on {witness.choices}"
        return told

    def made(self, choices: dict[str, int]) -> Told:
        """The run of these choices, which is made if it is not there yet, and kept."""
        which = frozenset(choices.items())
        if which not in self._told:
            self._told[which] = self._work.run(choices)
        return self._told[which]

    def sole(self) -> Told | None:
        """The run of a scenario that leaves nothing open; None where something is, or the run breaks a rule."""
        asked = []

        def noted(name: str, low: int, high: int) -> int:
            asked.append(name)
            return low

        try:
            told = self._told[frozenset()] = self._work.run({}, noted)
        except AssertionError:
            return None
        return None if asked else told


class Part(Struct):
    """What part of the search has come to, the forks beyond which it has not looked, and what it cannot tell."""

    tally: Tally
    beyond: list[tuple[int, ...]]
    reasons: dict[str, int] = {}


def take_sole(part: Part, told: Told, progress: Progress | None, news: News | None) -> None:
    """Count the run of a scenario that leaves nothing open: there is no other."""
    come_to = outcome(Verdict(told.history, monitor=told.monitor))
    part.tally.accounts.add(told.monitor)
    part.tally.count(come_to, Found(1, Witness.of({}, told.history), 0))
    part.beyond = []
    if news is not None:
        news(come_to)
    if progress is not None:
        progress(1, 0)


@uncollected()
def explore(work: Work, part: Part, at_most: int, progress: Progress | None = None, news: News | None = None) -> Part:
    """Look beyond the part's forks for at most so many schedules more. What is done stays done if it is interrupted."""
    search = work.search(part.beyond)
    end = part.tally.schedules + at_most
    there_is: frozenset[Aspect] | None = None
    known_for = 0
    may_join = Reduction.JOINED in search.reductions and part.beyond == [()]  # once, and not by each process
    try:
        for taken, leaf in enumerate(search.ways(), 1):
            known = len(part.tally.found)
            if leaf is not None:
                part.tally.add(leaf)
            if may_join and search.left and taken + search.left >= MANY:
                may_join = False
                there_is = _join(work, search, part, progress)
            if news is not None:
                for come_to in islice(part.tally.found, known, None):
                    news(come_to)
            if progress is not None:
                progress(part.tally.schedules, search.left)
            if part.tally.schedules >= end:
                break
            if there_is is not None:
                search.deep = not there_is <= part.tally.shortest.keys()
                known_for += not search.deep
                if known_for > SHORTER:
                    search.leave()
                    part.tally.hasty = True
    finally:
        part.beyond = search.beyond
        for reason, times in search.reasons.items():
            part.reasons[reason] = part.reasons.get(reason, 0) + times
    return part


def _join(work: Work, search: Search, part: Part, progress: Progress | None) -> frozenset[Aspect] | None:
    """All that schedules come to, if that can be told: the search then goes on only where something is to be found."""

    def working(left: int = 0) -> None:
        if progress is not None:
            progress(part.tally.schedules, search.left + left)

    joined = Joined(search)
    for left in joined.follow():
        working(left)
    if joined.reasons:
        return None
    part.tally.accounts.merge(joined.accounts)
    outcomes, shortest = joined.outcomes(), part.tally.shortest
    there_is = outcomes[START]

    def ahead(state: Fingerprint | None) -> frozenset[Aspect]:
        return there_is if state is None else outcomes.get(state.gist, there_is)

    def worth(state: Fingerprint | None, departures: int) -> bool:
        """It may lead to what no schedule has shown yet, or seems to lead to what one shows with more departures."""
        if not shortest.keys() >= there_is and (state is None or not joined.covers(state)):
            return True
        return any(aspect not in shortest or shortest[aspect] > departures for aspect in ahead(state))

    search.worth = worth
    leading = work.search(borders=True)
    leading.fingerprints.keep(search.fingerprints)
    leading.worth, leading.deep = lambda state, _: not shortest.keys() >= ahead(state), True
    _lead(work, leading, part.tally, working)
    failures = work.only(["may"], FAILURES)
    while not shortest.keys() >= there_is and (schedule := next(failures, None)) is not None:
        part.tally.add(schedule)
        working()
    return there_is


def _lead(work: Work, leading: Search, tally: Tally, working: Callable[[], None]) -> None:
    """Find schedules to what none has shown yet, along the states that were joined; some may be left to the search."""
    for leaf in islice(leading.ways(), LEADING):
        working()
        if leaf is not None and not leaf.broken:
            there, runs = set(aspects(leaf.outcome())), _runs_of(work, leaf)
            while not tally.shortest.keys() >= there and (run := next(runs, None)) is not None:
                _show(work, tally, run, leaf.region.departures)


def _runs_of(work: Work, leaf: Leaf) -> Iterator[dict[str, int]]:
    """Choices to try: what a region with borders says of its runs may hold on a border alone, in one of its orders."""
    both = leaf.choices(leaf.region.roundest()), leaf.choices(leaf.region.midmost())
    yield from both
    for choices in both:
        yield from (other for other in work.orders(choices) if other != choices)


def _show(work: Work, tally: Tally, choices: dict[str, int], least: int) -> None:
    """Count the run of these choices, if it comes to what no schedule has shown."""
    told = work.run(choices)
    come_to = outcome(Verdict(told.history, monitor=told.monitor))
    tally.accounts.add(told.monitor)
    if not tally.shortest.keys() >= set(aspects(come_to)):
        tally.count(come_to, Found(1, Witness.of(choices, told.history), least))


def explore_together(
    work: Work, part: Part, at_most: int, jobs: int, progress: Progress | None = None, news: News | None = None
) -> None:
    """The same, by several processes, in rounds: what each finds does not depend on how fast the others are."""
    end = part.tally.schedules + at_most
    with processes(jobs) as pool:
        while part.beyond and part.tally.schedules < end:
            some, later = part.beyond[: HANDED * jobs], part.beyond[HANDED * jobs :]
            each = max(1, min(ROUND, (end - part.tally.schedules) // len(some)))
            handed = [Part(Tally(), [script]) for script in some]
            done = list(pool.map(partial(explore, work, at_most=each), handed))
            part.beyond = [*later, *(script for one in done for script in one.beyond)]
            for one in done:
                for come_to in one.tally.found:
                    if news is not None and come_to not in part.tally.found:
                        news(come_to)
                part.tally.merge(one.tally)
                for reason, times in one.reasons.items():
                    part.reasons[reason] = part.reasons.get(reason, 0) + times
            if progress is not None:
                progress(part.tally.schedules, len(part.beyond))


def bounds(work: Work, at_most: int) -> dict[str, Any]:
    """Within what every schedule was explored, in seconds. `choices`: what the scenario pins of it, as it says it."""
    scenario = work.scenario
    until = scenario.until if work.until is None else work.until
    return {
        "at_most": at_most,
        "until": None if until is None else until / 1_000_000,
        "policy": str(work.policy or scenario.cluster.policy),
        "windows": {name: [span.low / 1_000_000, span.high / 1_000_000] for name, span in windows(scenario)},
        "may": [_stated(may) for may in scenario.may],
        "choices": pinned(scenario.choices).get("choices", {}),
    }


def _stated(may: May) -> dict[str, Any]:
    """An entry of `may:` among the bounds. `do`: the command, where it is one."""
    act = may.act
    if isinstance(act, Do):
        typed = {"do": "; ".join(each.text for each in act.commands)}
        return {"fault": None, "node": act.node, "resource": None, "at_most": may.at_most, "parameters": {}, **typed}
    return {
        "fault": str(act.kind),
        "node": act.node,
        "resource": act.resource,
        "at_most": may.at_most,
        "parameters": {name: each for name, each in parameters(act).items() if name != "resource"},
    }
