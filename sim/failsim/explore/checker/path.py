"""One path of the explorer: the runs that went one way wherever it mattered, and the ways that they did not go.

A `Path` is asked at every fork; it follows its script as far as that goes, then takes the first way there is and keeps
the others (`open`). What its runs have in common is its `Region`.

Holds:    the ways of a fork exclude each other and leave nothing out, so regions of different paths share no run.
Units:    microseconds.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from failsim.explore.checker.region import Drawn, Grid, Region
from failsim.explore.checker.symbolic_time import Instant, Moment, NotExact, instant

Asleep = frozenset[tuple[int, int]]
"""Operations by their numbers and how often they were answered."""

if TYPE_CHECKING:
    from failsim.driver.core.world import World

Constraint = tuple[int, int, int]
"""(i, j, most): `x[i] - x[j] <= most`."""


class Known(Exception):  # noqa: N818 - nothing is wrong
    """Whatever the path may do next, another one does."""


class Path:
    """A region that is being told apart from its neighbours.

    `made`: which way it went at each fork since the last mark, in order; `open`: the ways that it did not go, in the
    same form. `forks`: how many since it was taken up. `now`: the present instant, `world`: where all this happens.

    `borders`: an instant at which two things come due by chance has no way of its own; it counts as the border of the
    one order, and of the other. `asleep`: what is due and need not be next, since another path took it first and what
    has gone on since does not mind; None where nobody keeps that. `forking`, `worth`: whom `before_fork` tells, and
    whom `after_fork` asks.
    """

    __slots__ = ("_pending", "asleep", "borders", "forking", "forks", "made", "now", "open", "region", "world", "worth")

    def __init__(self, *, borders: bool = False) -> None:
        self.forking: Callable[[], None] | None = None
        self.worth: Callable[[], bool] | None = None
        self.borders = borders
        self.world: World | None = None
        self.asleep: Asleep | None = None
        self.follow(Region(), 0, ())

    def follow(self, region: Region, now: int | Moment, script: Sequence[int]) -> None:
        """Go on from there; the next forks are decided."""
        self.region = region
        self.now = now
        self._pending = list(reversed(script))
        self.forks = 0
        self.mark()

    def mark(self) -> None:
        """Ways are told from here on."""
        self.made: list[int] = []
        self.open: list[tuple[int, ...]] = []

    @property
    def follows(self) -> bool:
        """Whether forks ahead are decided already."""
        return bool(self._pending)

    def before_fork(self) -> None:
        """The path is about to fork, and no operation is in the middle of anything: the run could be taken up here."""
        if self.forking is not None and not self._pending:
            self.forking()

    def after_fork(self) -> None:
        """Raise Known unless it is worth while to go on the way that was taken."""
        if self.worth is not None and not self.worth():
            raise Known

    def decide(self, ways: Sequence[Sequence[Constraint]], possible: Sequence[int] = ()) -> int:
        """Which of some ways, that exclude each other and leave nothing out, the path goes: its number.

        `possible`: those that a run of the region goes, if that is not all of them.
        """
        possible = possible or range(len(ways))
        taken = possible[0]
        if len(possible) > 1:
            if self._pending:
                taken = self._pending.pop()
            else:
                self.open += [(*self.made, other) for other in possible[1:]]
            self.made.append(taken)
            self.forks += 1
        for i, j, most in ways[taken]:
            self.region.zone.require(i, j, most)
        self.region.tighten()
        return taken

    def may(self, one: Instant, other: Instant, more: int = 0) -> bool:
        """Whether in a run of the region the one instant is the other, and so much more, at the latest."""
        return self.region.zone.rows[other[0]][one[0]] + other[1] + more >= one[1]

    # --- beats --------------------------------------------------------------------------------------------

    def multiple(self, i: int, j: int, constant: int, interval: int) -> int | Moment:
        """The largest multiple of `interval` that is not above `x[i] - x[j] + constant`.

        Where several are possible, which one it is stays open: an instant on a grid. With borders it is one
        in any case, so that runs which have come to different beats can be joined.
        """
        region = self.region
        zone = region.zone
        same = [each.variable for each in region.grids.values() if (each.base, each.interval) == (j, interval)]
        counted = []
        for anchor in (j, *same):
            first = (constant - zone.bound(anchor, i)) // interval
            last = (constant + zone.bound(i, anchor)) // interval
            counted.append((last - first, anchor, first))
        many, anchor, first = min(counted)
        if many or (self.borders and anchor == j):
            beat = zone.add()
            zone.require(beat, i, constant)
            zone.require(i, beat, interval - 1 - constant)
            region.grids[beat] = Grid(beat, i, constant, j, interval)
            region.tighten()
            return Moment(self, {beat: 1}, 0) - self._instant(j)
        return self._instant(anchor) + first * interval - self._instant(j)

    def _instant(self, variable: int) -> int | Moment:
        return Moment(self, {variable: 1}, 0) if variable else 0

    # --- drawn lengths ------------------------------------------------------------------------------------

    def draw(self, name: str, low: int, high: int) -> Moment:
        """A length anywhere in [low, high]; the wait for it is taken to begin now."""
        region = self.region
        variable = region.zone.add()
        region.drawn[variable] = Drawn(name, variable, low, high, self._start(variable, low, high))
        return Moment(self, {-variable: 1}, 0)

    def no_sooner(self, name: str, than: str) -> None:
        """Keep the runs in which one wait ends no sooner than another."""
        ends = {each.name: each.variable for each in self.region.drawn.values()}
        self.region.zone.require(ends[than], ends[name], 0)

    def _start(self, variable: int, low: int, high: int) -> tuple[int, int]:
        start, later = self.here()
        self.region.zone.require(variable, start, high + later)
        self.region.zone.require(start, variable, -low - later)
        return start, later

    def here(self) -> tuple[int, int]:
        """The present instant, as a variable and what comes on top."""
        return instant(self.now)

    def ends(self, length: int | Moment) -> int | Moment:
        """When a wait of that length that begins now is over."""
        if isinstance(length, Moment):
            for symbol, times in length.terms.items():
                if symbol < 0 and times == 1:
                    self._begin(-symbol)
        end = self.now + length
        return end if isinstance(end, int) else Moment(self, *end.resolved())

    def _begin(self, variable: int) -> None:
        """The wait for a drawn length begins; if it had to queue, only now."""
        region = self.region
        zone, drawn = region.zone, region.drawn[variable]
        if drawn.begun:
            return
        start, later = drawn.since
        if drawn.since != self.here():
            if not zone.tied_by(variable, start):
                raise NotExact(f"a variable duration is compared before it starts ({drawn.name})")
            low, high = -zone.bound(start, variable) - later, zone.bound(variable, start) - later
            zone.free(variable)
            start, later = self._start(variable, low, high)
        region.drawn[variable] = replace(drawn, since=(start, later), begun=True)
