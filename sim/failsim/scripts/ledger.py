"""The ledger in which every shell records which commands of a script ran, and why the others did not.

A *site* is one command as it is written. Each shell numbers the sites of a text, and a set of sites is a bitmask.
Each shell also has its own rules for which sites need evidence, and for a site about which nothing is recorded.

Invariant: a site that needs evidence and has none is unresolved, so a command that an interpreter drops makes the
           result inconclusive.
"""

from __future__ import annotations

from collections.abc import Iterator
from copy import copy
from typing import Self

from failsim.commands.reasons import get_remedy
from failsim.history.account import Entry, Location, Status
from failsim.json_types import Frozen


def site_numbers(sites: int) -> Iterator[int]:
    """Yield the site numbers in a bitmask, in ascending order."""
    while sites:
        lowest = sites & -sites
        yield lowest.bit_length() - 1
        sites ^= lowest


class Finding(Frozen):
    """Why a site did not run. `called_at`: as in a `Location`."""

    status: Status
    why: str
    called_at: int = 0

    def make_entry(self, location: Location, text: str) -> Entry:
        why = self.why
        return Entry(self.status, location, text, why, get_remedy(why), site=location.site)


class Reasons(Frozen):
    """Disjoint sets of sites, each with its finding, in the order in which they were added. `sites`: their union."""

    groups: tuple[tuple[int, Finding], ...] = ()
    sites: int = 0

    def adding(self, sites: int, finding: Finding) -> Reasons:
        """A site keeps its first finding."""
        new = sites & ~self.sites
        return Reasons((*self.groups, (new, finding)), self.sites | new) if new else self

    def without(self, sites: int) -> Reasons:
        if not sites & self.sites:
            return self
        remaining = tuple((group & ~sites, finding) for group, finding in self.groups if group & ~sites)
        return Reasons(remaining, self.sites & ~sites)

    def find(self, number: int) -> Finding | None:
        return next((finding for group, finding in self.groups if group >> number & 1), None)


class CommandLedger:
    """The evidence for the sites of one text. Every field is immutable, so a shallow copy is enough.

    `owed`: the sites that need evidence. `covered`: those that have any. `skipped` and `missed`: the reasons.
    `called_at`: the line of the main script that last called this text, if the shell's locations do not tell.
    """

    __slots__ = ("called_at", "covered", "executed", "missed", "owed", "skipped")

    NO_EVIDENCE = "failsim did not run this command and could not determine why"

    def __init__(self) -> None:
        self.owed = self.covered = self.executed = self.called_at = 0
        self.skipped = self.missed = Reasons()

    def copy(self) -> Self:
        return copy(self)

    def key(self) -> tuple[object, ...]:
        """Return the state that the verdict depends on. Executed versus skipped affects only warnings."""
        return self.pending, self.unresolved

    @property
    def pending(self) -> int:
        """The sites that still need evidence."""
        return self.owed & ~self.covered

    @property
    def unresolved(self) -> int:
        """The sites whose evidence makes the result inconclusive."""
        return self.missed.sites

    def expect(self, sites: int) -> None:
        """Require new evidence for these sites."""
        self.owed |= sites
        self.covered &= ~sites

    def cover(self, sites: int) -> None:
        """Accept sites that need no entry from this ledger, because they are reported in another way."""
        self.covered |= sites

    def execute(self, sites: int) -> None:
        """Record sites that were simulated, or were harmless with their actual arguments."""
        self.executed |= sites
        self.covered |= sites

    def skip(self, sites: int, why: str) -> None:
        """Record sites that did not run, and would not have run on the real cluster either."""
        self.skipped = self.skipped.adding(sites, Finding(Status.NOT_REACHED, why, self.called_at))
        self.covered |= sites

    def miss(self, sites: int, why: str) -> None:
        """Record sites that did not run, possibly unintentionally. Running them at another time does not undo this."""
        self.missed = self.missed.adding(sites, Finding(Status.UNRESOLVED, why, self.called_at))
        self.covered |= sites

    def reopen(self, sites: int) -> None:
        """Undo the skip of these sites, because its reason no longer applies."""
        self.covered &= ~(sites & ~self.executed)
        self.skipped = self.skipped.without(sites)

    def find(self, number: int) -> Finding | None:
        """Return the worst that is recorded about a site; None if it ran, or if nothing is recorded."""
        if missed := self.missed.find(number):
            return missed
        if self.pending >> number & 1:
            return Finding(Status.UNRESOLVED, self.NO_EVIDENCE, self.called_at)
        return None if self.executed >> number & 1 else self.skipped.find(number)
