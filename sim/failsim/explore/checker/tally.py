"""Counts of schedules by outcome, with the shortest schedule for each.

Invariant: the reported schedule is the shortest one counted, and ties are broken deterministically.
"""

from __future__ import annotations

from copy import copy

from msgspec import Struct, field

from failsim.explore.checker.region import count_deviations
from failsim.explore.checker.search import Leaf
from failsim.explore.checker.state_merging import Aspect, split_outcome
from failsim.explore.runs.accounts import MergedAccounts
from failsim.explore.runs.outcome import Outcome
from failsim.history.events import AnyEvent
from failsim.json_types import Frozen

MANY_DEVIATIONS = 8
"""Above this number, it is cheaper to remove a schedule's deviations in bulk than one at a time."""


class ExampleSchedule(Frozen):
    """One schedule: the choices that reproduce it, and its history."""

    departures: int
    choices: dict[str, int]
    history: tuple[AnyEvent, ...]

    @staticmethod
    def of(choices: dict[str, int], history: tuple[AnyEvent, ...]) -> ExampleSchedule:
        return ExampleSchedule(count_deviations(choices), choices, history)

    @property
    def rank(self) -> tuple[int, int, list[tuple[str, int]]]:
        """The sort key: fewest deviations, then fewest events, then the choices as a tiebreaker."""
        return self.departures, len(self.history), sorted(self.choices.items())


class OutcomeCount(Struct):
    """The number of schedules with one outcome, and the shortest. `least`: a lower bound on their deviations."""

    schedules: int
    witness: ExampleSchedule
    least: int


def rank_outcomes(counts: dict[Outcome, OutcomeCount]) -> list[tuple[Outcome, OutcomeCount]]:
    """Return the outcomes in the order of their schedules, the shortest first."""
    return sorted(counts.items(), key=lambda item: item[1].witness.rank)


class Tally(Struct):
    """The outcomes of the schedules so far.

    `accounts`: their unresolved commands and other entries. `shortest`: the fewest deviations for each aspect of an
    outcome. `may_miss_shorter`: branches were dropped that have no new outcome but may be shorter.
    """

    found: dict[Outcome, OutcomeCount] = {}
    accounts: MergedAccounts = field(default_factory=MergedAccounts)
    shortest: dict[Aspect, int] = {}
    may_miss_shorter: bool = False

    @property
    def schedules(self) -> int:
        return sum(count.schedules for count in self.found.values())

    def add(self, leaf: Leaf) -> None:
        self.accounts.add(leaf.monitor)
        outcome = leaf.outcome()
        least = leaf.region.departures
        known = self.found.get(outcome)
        if known and (least, len(leaf.events)) > known.witness.rank[:2]:
            witness = known.witness  # no run of the leaf is shorter, so none needs to be built
        else:
            times = leaf.region.roundest()
            witness = ExampleSchedule.of(leaf.choices(times), leaf.history(times))
        self.count(outcome, OutcomeCount(1, witness, least))

    def shows(self, outcome: Outcome) -> bool:
        """Whether each aspect of the outcome already has a schedule."""
        return self.shortest.keys() >= set(split_outcome(outcome))

    def merge(self, other: Tally) -> None:
        self.accounts.merge(other.accounts)
        for outcome, count in other.found.items():
            self.count(outcome, count)

    def count(self, outcome: Outcome, found: OutcomeCount) -> None:
        known = self.found.get(outcome)
        departures = found.witness.departures
        if known is None or departures < known.witness.departures:
            for aspect in split_outcome(outcome):
                self.shortest[aspect] = min(departures, self.shortest.get(aspect, departures))

        if known is None:
            self.found[outcome] = copy(found)  # it is updated in place from now on
            return
        known.schedules += found.schedules
        known.least = min(known.least, found.least)
        if found.witness.rank < known.witness.rank:
            known.witness = found.witness
