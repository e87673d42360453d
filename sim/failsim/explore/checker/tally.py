"""What schedules came to, counted: the outcomes, and the shortest schedule to each.

Holds:    a schedule that is shown is the shortest of those that were counted, and of equals always the same.
"""

from __future__ import annotations

from msgspec import Struct, field

from failsim.explore.checker.region import things
from failsim.explore.checker.search import Leaf
from failsim.explore.checker.state_merging import Aspect, aspects
from failsim.explore.runs.accounts import Accounts
from failsim.explore.runs.outcome import Outcome
from failsim.history.events import AnyEvent


class Witness(Struct, frozen=True):
    """One schedule: the choices that repeat it, and its history; none where failsim failed at it."""

    departures: int
    choices: dict[str, int]
    history: tuple[AnyEvent, ...]

    @staticmethod
    def of(choices: dict[str, int], history: tuple[AnyEvent, ...]) -> Witness:
        """The schedule of these choices, which has this history."""
        return Witness(things(choices), choices, history)

    @property
    def rank(self) -> tuple[int, int, list[tuple[str, int]]]:
        """The shortest first: few departures from the quiet run, then few events; and of equals always the same."""
        return self.departures, len(self.history), sorted(self.choices.items())


class Found(Struct):
    """How many schedules came to one outcome, and the shortest of them; `least`: none departs in fewer choices."""

    schedules: int
    witness: Witness
    least: int


class Tally(Struct):
    """What the schedules so far came to.

    `accounts`: the unresolved commands of any of them, and other entries. `shortest`: the fewest departures to
    each aspect of an outcome. `hasty`: ways were left out that lead to nothing new, but may be shorter.
    """

    found: dict[Outcome, Found] = {}
    accounts: Accounts = field(default_factory=Accounts)
    shortest: dict[Aspect, int] = {}
    hasty: bool = False

    @property
    def schedules(self) -> int:
        return sum(each.schedules for each in self.found.values())

    def add(self, leaf: Leaf) -> None:
        """Count one more schedule."""
        self.accounts.add(leaf.monitor)
        come_to, least = leaf.outcome(), leaf.region.departures
        known = self.found.get(come_to)
        if known is not None and (least, len(leaf.events)) > known.witness.rank[:2]:
            self.count(come_to, Found(1, known.witness, least))
        else:
            times = leaf.region.roundest()
            self.count(come_to, Found(1, Witness.of(leaf.choices(times), leaf.history(times)), least))

    def merge(self, other: Tally) -> None:
        """Count the schedules of another part of the search as well."""
        self.accounts.merge(other.accounts)
        for come_to, found in other.found.items():
            self.count(come_to, found)

    def count(self, come_to: Outcome, found: Found) -> None:
        known = self.found.get(come_to)
        departures = found.witness.departures
        if known is None or departures < known.witness.departures:
            for aspect in aspects(come_to):
                self.shortest[aspect] = min(departures, self.shortest.get(aspect, departures))
        if known is None:
            self.found[come_to] = Found(found.schedules, found.witness, found.least)
            return
        known.schedules += found.schedules
        known.least = min(known.least, found.least)
        if found.witness.rank < known.witness.rank:
            known.witness = found.witness
