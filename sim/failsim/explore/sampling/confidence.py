"""The exact 95 % interval of a share that was counted (Clopper and Pearson, Biometrika 26, 1934).

Holds:   whatever the true share is, in at least 95 of 100 sweeps the interval holds it; for 0 of n and n of n as well.
"""

from __future__ import annotations

from math import exp, lgamma, log, log1p

TAIL = 0.025
"""What may lie beyond each end."""


def interval(count: int, runs: int) -> tuple[float, float]:
    """The least and the greatest share with which `count` of `runs` is no surprise."""
    assert 0 <= count <= runs, f"{count} of {runs}"
    low = 0.0 if count == 0 else _solved(count, runs - count + 1, TAIL)
    high = 1.0 if count == runs else _solved(count + 1, runs - count, 1 - TAIL)
    return low, high


def _solved(a: int, b: int, probability: float) -> float:
    """The quantile of the beta distribution: its distribution function rises, so halving finds it."""
    low, high = 0.0, 1.0
    while True:
        middle = (low + high) / 2
        if middle in (low, high):
            return middle
        if _beta(a, b, middle) < probability:
            low = middle
        else:
            high = middle


def _beta(a: int, b: int, x: float) -> float:
    """The regularized incomplete beta function: the chance of `a` or more of a + b - 1, each with chance x."""
    if x <= 0.0 or x >= 1.0:
        return x
    front = exp(lgamma(a + b) - lgamma(a) - lgamma(b) + a * log(x) + b * log1p(-x))
    if x < (a + 1) / (a + b + 2):
        return front * _fraction(a, b, x) / a
    return 1.0 - front * _fraction(b, a, 1.0 - x) / b


def _fraction(a: int, b: int, x: float) -> float:
    """Its continued fraction (DLMF 8.17.22), from the front by Lentz's method."""
    tiny = 1e-300
    c, d = 1.0, 1.0 / _not_zero(1.0 - (a + b) * x / (a + 1), tiny)
    found = d
    for m in range(1, 100_000):
        for term in (
            m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m)),
            -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1)),
        ):
            d = 1.0 / _not_zero(1.0 + term * d, tiny)
            c = _not_zero(1.0 + term / c, tiny)
            found *= c * d
        if abs(c * d - 1.0) < 1e-15:
            return found
    raise ArithmeticError(f"the fraction for {a}, {b}, {x} does not settle")


def _not_zero(value: float, tiny: float) -> float:
    return tiny if abs(value) < tiny else value
