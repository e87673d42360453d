"""Zones, compared with a brute-force enumeration of their solutions."""

from __future__ import annotations

from itertools import product

from hypothesis import given
from hypothesis import strategies as st

from failsim.explore.checker.zone import Zone

RANGE = st.tuples(st.integers(0, 4), st.integers(0, 4))
CONSTRAINT = st.tuples(st.integers(0, 3), st.integers(0, 3), st.integers(-5, 5))


@given(ranges=st.lists(RANGE, min_size=3, max_size=3), wanted=st.lists(CONSTRAINT, max_size=6))
def test_zone_bounds_match_its_enumerated_solutions(
    ranges: list[tuple[int, int]], wanted: list[tuple[int, int, int]]
) -> None:
    """Difference bounds, closed: each bound is reached, and what is allowed has a solution (Dill 1989)."""
    zone = Zone()
    for low, more in ranges:
        variable = zone.add()
        zone.require(variable, 0, low + more)
        zone.require(0, variable, -low)
    spans = [range(low, low + more + 1) for low, more in ranges]
    solutions = [(0, *values) for values in product(*spans)]
    for i, j, most in wanted:
        kept = [each for each in solutions if each[i] - each[j] <= most]
        assert zone.allows(i, j, most) == bool(kept)
        if kept:
            zone.require(i, j, most)
            solutions = kept
    assert tuple(zone.lowest()) in solutions
    for i, j in product(range(4), repeat=2):
        assert zone.bound(i, j) == max(each[i] - each[j] for each in solutions)
    for each in product([0], *(range(9) for _ in ranges)):
        assert zone.holds(list(each)) == (each in solutions)
