"""The interpreter's evidence of what became of each point of a script (see `inventory`).

A point is executed, skipped for a known reason, or missed. A point without evidence counts as missed when the account
is closed (see `closing`), so a construct that the interpreter drops makes the result inconclusive.
"""

from __future__ import annotations

from msgspec import Struct

from failsim.history.account import Location
from failsim.shells.powershell.runtime.compiler import Compiler

Reasons = tuple[tuple[int, str], ...]
"""Sets of points, each with a reason. No point is in two of them."""


class Origin(Struct, frozen=True):
    """Where an error was raised. `reached`: the last line of any call in progress. `why`: the reason for that line."""

    location: Location
    reached: int
    text: str
    why: str


class Cause(Struct, frozen=True):
    """Why points do not run. `known`: they are skipped; otherwise they are missed."""

    why: str
    known: bool
    origin: Origin | None = None


class Evidence:
    """The evidence for the points of one text. Each attribute that is an integer is a set of points.

    `suspects`: the points that could change a registry, a service or the cluster. `covered`: those with any evidence.
    `owed`: those of the bodies that were entered, which all need evidence. `skipped` and `missed`: the reasons.
    `created`: the bodies of script blocks that were made into values. A skip at another time does not excuse them.
    """

    __slots__ = ("covered", "created", "executed", "missed", "owed", "skipped", "source", "suspects")

    def __init__(self, source: Compiler) -> None:
        self.source = source
        self.suspects = self.covered = self.created = self.executed = self.owed = 0
        self.skipped: Reasons = ()
        self.missed: Reasons = ()

    def enter(self, body: int) -> None:
        """The body with this number begins to run."""
        self.execute(1 << body)
        self.owed |= self.source.inventory.owned[body]

    def execute(self, points: int) -> None:
        """These points were executed and modelled. An earlier skip of one no longer covers the points within it."""
        if again := points & self.covered & ~self.executed & _union(self.skipped):
            self.reopen(self.source.inventory.inside(again) & ~_union(self.missed))
        self.executed |= points
        self.covered |= points

    def skip(self, points: int, why: str) -> None:
        """These points did not run, and would not have run on the real cluster either.

        What is within a point that ran at another time needs evidence from that time.
        """
        points &= ~self.source.inventory.inside(points & self.executed)
        self.skipped = self._with(self.skipped, points, why)

    def miss(self, points: int, why: str) -> None:
        """These points did not run, and nothing shows that this was meant. Running them another time is no help."""
        self.missed = self._with(self.missed, points, why)

    def record(self, points: int, cause: Cause) -> None:
        """These points do not run."""
        (self.skip if cause.known else self.miss)(points, cause.why)

    def create(self, body: int, points: int) -> None:
        """A script block with this number and these points has become a value."""
        if points & self.suspects:
            self.created |= 1 << body

    def reopen(self, points: int) -> None:
        """These points were skipped, but that reason no longer holds."""
        self.covered &= ~(points & ~self.executed)
        self.skipped = tuple((each & ~points, why) for each, why in self.skipped)

    def hand_over(self, points: int) -> None:
        """These points depend on an unknown value; whatever they could change has been reported already."""
        self.covered |= points

    def _with(self, reasons: Reasons, points: int, why: str) -> Reasons:
        self.covered |= points
        new = points & ~_union(reasons)
        return (*reasons, (new, why)) if new else reasons

    def is_open(self) -> bool:
        """Whether anything in this text can still make the result inconclusive."""
        return bool(self.suspects or self.owed & ~self.covered)

    def key(self) -> tuple[int, ...]:
        """All that the verdict depends on. Whether a point was executed or skipped decides only about warnings."""
        missed, idle = _union(self.missed) & self.suspects, self.created & ~self.executed
        return self.covered & self.suspects, missed, self.owed & ~self.covered, idle


def _union(reasons: Reasons) -> int:
    return sum(points for points, _ in reasons)


def reason_for(number: int, reasons: Reasons) -> str:
    """The reason that is recorded for a point; empty if there is none."""
    return next((why for points, why in reasons if points >> number & 1), "")
