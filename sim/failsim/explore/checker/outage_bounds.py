"""Bounds on the longest outage and on the number of outages, for all runs of a zone.

`edges` are the times when a role went down and came back, in turn. As in `judge.outages.availability`, a state that
lasts no time does not count. So two outages are one in the runs in which the second starts just as the first ends.

Checked:  `tests/laws/test_outage_limits.py`.
Units:    microseconds.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from failsim.explore.checker.symbolic_time import Instant
from failsim.explore.checker.zone import Zone
from failsim.history.expect import Expect
from failsim.judge.failures.failure_wording import Wanted
from failsim.judge.outages.availability import Availability, RoleAvailability

Figures = dict[tuple[Wanted, str], int]
"""The longest outage (`Wanted.OUTAGE`) and the number of outages (`Wanted.OUTAGES`) of each role that limits either."""


class BoundedRole(RoleAvailability):
    """The worst figures of many runs, which no single list of outages may have."""

    longest: int = 0
    ended: int = 0

    @property
    def longest_outage(self) -> int:
        return self.longest

    @property
    def outage_count(self) -> int:
        return self.ended if self.serves_clients else self.ended + 1


def list_figures(expect: Expect, availability: Availability) -> Figures:
    figures: Figures = {}
    for name, expected in expect.roles.items():
        if expected.limits_outages and (role := availability.roles.get(name)):
            figures |= {(Wanted.OUTAGE, name): role.longest_outage, (Wanted.OUTAGES, name): role.outage_count}
    return figures


def max_distance(start: Instant, end: Instant, zone: Zone) -> int:
    return zone.bound(end[0], start[0]) + end[1] - start[1]


def limit_distance(start: Instant, end: Instant, most: int, zone: Zone) -> None:
    zone.require(end[0], start[0], most - end[1] + start[1])


def list_lasting(edges: Sequence[Instant], zone: Zone) -> list[Instant]:
    """Leave out the states that last no time in any run."""
    lasting: list[Instant] = []
    for edge in edges:
        if lasting and max_distance(lasting[-1], edge, zone) <= 0:
            lasting.pop()
        else:
            lasting.append(edge)
    return lasting


def _list_starts(edges: Sequence[Instant], zone: Zone) -> Iterator[tuple[Instant, Zone]]:
    """Yield each time since which the role can have been down until the last edge, with the runs in which it was."""
    for place in reversed(range(0, len(edges), 2)):
        yield edges[place], zone
        if not place or max_distance(edges[place], edges[place - 1], zone) < 0:
            return
        zone = zone.copy()
        limit_distance(edges[place - 1], edges[place], 0, zone)


def bound_last(edges: Sequence[Instant], zone: Zone) -> int:
    """Return the largest length of the outage that the last edge ends."""
    return max((max_distance(start, edges[-1], part) for start, part in _list_starts(edges, zone)), default=0)


def bound_ended(edges: Sequence[Instant], zone: Zone) -> tuple[int, int]:
    """Return the largest length and number of the outages that have ended."""
    edges = list_lasting(edges, zone)
    return max(bound_last(edges[:end], zone) for end in range(0, len(edges) + 1, 2)), len(edges) // 2


def list_extremes(edges: Sequence[Instant], zone: Zone) -> Iterator[Zone]:
    """Yield the runs in which each outage is longest, and then those that have the most outages."""
    edges = list_lasting(edges, zone)
    for end in range(1, len(edges), 2):
        for start, part in _list_starts(edges[: end + 1], zone):
            longest = part.copy()
            limit_distance(edges[end], start, -max_distance(start, edges[end], part), longest)
            yield longest

    apart = zone.copy()
    for earlier, later in pairwise(edges):
        if max_distance(earlier, later, apart) > 0:
            limit_distance(later, earlier, -1, apart)
    yield apart
