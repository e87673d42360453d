"""The exact confidence interval, compared with exact binomial tail sums and with reference values."""

from __future__ import annotations

from fractions import Fraction
from math import comb

import pytest
from hypothesis import given
from hypothesis import strategies as st

from failsim.explore.sampling.confidence import confidence_interval


def at_least(count: int, runs: int, share: float) -> Fraction:
    """The chance of `count` or more of `runs`, summed exactly."""
    p = Fraction(share)
    return sum((comb(runs, k) * p**k * (1 - p) ** (runs - k) for k in range(count, runs + 1)), Fraction(0))


@given(st.integers(1, 60).flatmap(lambda runs: st.tuples(st.integers(0, runs), st.just(runs))))
def test_each_tail_has_probability_2_5_percent(counted: tuple[int, int]) -> None:
    """Clopper and Pearson: at the low end `count` or more has chance 0.025, at the high end `count` or fewer."""
    count, runs = counted
    low, high = confidence_interval(count, runs)
    assert low <= count / runs <= high
    assert (low == 0.0) if count == 0 else abs(at_least(count, runs, low) - Fraction(1, 40)) < 1e-12
    assert (high == 1.0) if count == runs else abs(1 - at_least(count + 1, runs, high) - Fraction(1, 40)) < 1e-12


@pytest.mark.parametrize(
    ("count", "runs", "low", "high"),
    [  # R: binom.test(count, runs)$conf.int
        (0, 10, 0.0, 0.3084971),
        (1, 10, 0.002528579, 0.445016117),
        (5, 10, 0.187086028, 0.812913972),
        (3, 1000, 0.0006190999, 0.0087420222),
        (5000, 10_000, 0.4901514, 0.5098486),
    ],
)
def test_known_intervals(count: int, runs: int, low: float, high: float) -> None:
    assert confidence_interval(count, runs) == pytest.approx((low, high), rel=1e-6)


@given(st.integers(1, 10**7).flatmap(lambda runs: st.tuples(st.integers(0, runs), st.just(runs))))
def test_interval_exists_for_any_counts(counted: tuple[int, int]) -> None:
    low, high = confidence_interval(*counted)
    mirrored = confidence_interval(counted[1] - counted[0], counted[1])
    assert 0.0 <= low <= counted[0] / counted[1] <= high <= 1.0
    assert mirrored == pytest.approx((1 - high, 1 - low), abs=1e-9)
