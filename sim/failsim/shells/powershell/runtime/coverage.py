"""Coverage tracking: the outcome of each site of a script (see `command_sites`).

A site is executed, skipped for a known reason, or missed. A site with no evidence at the end of the script counts as
missed, so a construct that the interpreter drops makes the result inconclusive.
"""

from __future__ import annotations

from msgspec import Struct

from failsim.history.account import Location
from failsim.shells.powershell.runtime.compiler import Compiler

Reasons = tuple[tuple[int, str], ...]
"""Disjoint sets of sites, each with a reason."""


class ErrorOrigin(Struct, frozen=True):
    """Where an error was raised. `reached`: the last line of any call in progress. `why`: the reason for that line."""

    location: Location
    reached: int
    text: str
    why: str


class SkipCause(Struct, frozen=True):
    """The reason why sites do not run. They count as skipped if `known`, and as missed otherwise."""

    why: str
    known: bool
    origin: ErrorOrigin | None = None


class SourceCoverage:
    """The coverage of one source text. Each integer attribute is a bitmask of sites.

    `suspects`: sites that could change a registry, a service or the cluster. `covered`: those with any evidence.
    `owed`: those in bodies that were entered, which all need evidence. `skipped` and `missed`: the reasons.
    `created`: the bodies of script blocks that became values. A skip at another time does not cover them.
    """

    __slots__ = ("covered", "created", "executed", "missed", "owed", "skipped", "source", "suspects")

    def __init__(self, source: Compiler) -> None:
        self.source = source
        self.suspects = self.covered = self.created = self.executed = self.owed = 0
        self.skipped: Reasons = ()
        self.missed: Reasons = ()

    def enter(self, body: int) -> None:
        """Record that the body with this number starts to run."""
        self.execute(1 << body)
        self.owed |= self.source.inventory.owned[body]

    def execute(self, points: int) -> None:
        """Mark sites as executed and modelled. An earlier skip of one no longer covers its nested sites."""
        if again := points & self.covered & ~self.executed & _union(self.skipped):
            self.reopen(self.source.inventory.inside(again) & ~_union(self.missed))
        self.executed |= points
        self.covered |= points

    def skip(self, points: int, why: str) -> None:
        """Mark sites that did not run and would not have run on the real cluster either.

        Sites nested in a site that ran at another time need evidence from that time.
        """
        points &= ~self.source.inventory.inside(points & self.executed)
        self.skipped = self._with(self.skipped, points, why)

    def miss(self, points: int, why: str) -> None:
        """Mark sites that did not run, possibly unintentionally. Running them at another time does not undo this."""
        self.missed = self._with(self.missed, points, why)

    def record(self, points: int, cause: SkipCause) -> None:
        """Mark sites as skipped or missed, depending on the cause."""
        (self.skip if cause.known else self.miss)(points, cause.why)

    def create(self, body: int, points: int) -> None:
        """Record that a script block with this number and these sites has become a value."""
        if points & self.suspects:
            self.created |= 1 << body

    def reopen(self, points: int) -> None:
        """Undo the skip of these sites, because its reason no longer applies."""
        self.covered &= ~(points & ~self.executed)
        self.skipped = tuple((each & ~points, why) for each, why in self.skipped)

    def hand_over(self, points: int) -> None:
        """Cover sites that depend on an unknown value. Their possible effects are already reported."""
        self.covered |= points

    def _with(self, reasons: Reasons, points: int, why: str) -> Reasons:
        self.covered |= points
        new = points & ~_union(reasons)
        return (*reasons, (new, why)) if new else reasons

    def is_open(self) -> bool:
        """Whether anything in this text can still make the result inconclusive."""
        return bool(self.suspects or self.owed & ~self.covered)

    def key(self) -> tuple[int, ...]:
        """Return the state that the verdict depends on. Executed versus skipped only affects warnings."""
        missed, idle = _union(self.missed) & self.suspects, self.created & ~self.executed
        return self.covered & self.suspects, missed, self.owed & ~self.covered, idle


def _union(reasons: Reasons) -> int:
    return sum(points for points, _ in reasons)


def get_site_reason(number: int, reasons: Reasons) -> str:
    """Return the reason recorded for a site, or an empty string."""
    return next((why for points, why in reasons if points >> number & 1), "")
