"""Zones: sets of times, stored as a difference-bound matrix.

Variables are numbered from 1; variable 0 is time zero. All times are integers, so `a < b` is exactly `a <= b - 1`.

Invariant: the matrix is closed: `bound(i, j)` is the largest `x[i] - x[j]` of any solution, so a new constraint is
           satisfiable exactly if the opposite bound allows it. The lowest values of all variables form a solution.
Source:    D. Dill, Timing assumptions and verification of finite-state concurrent systems (1989); B. Berthomieu and M.
           Diaz, Modeling and verification of time dependent systems using time Petri nets (1991).
Units:     microseconds.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

UNBOUNDED = 1 << 60
"""No bound: longer than any run."""

FINITE_LIMIT = UNBOUNDED // 2
"""Every finite bound is below this."""


class Zone:
    """The nonempty solution set of some difference constraints. `rows[i][j]`: the largest `x[i] - x[j]`.

    Copies share rows, so a row is replaced and never mutated.
    """

    __slots__ = ("rows",)

    def __init__(self) -> None:
        self.rows: list[list[int]] = [[0]]

    def copy(self) -> Zone:
        other = Zone.__new__(Zone)
        other.rows = self.rows.copy()
        return other

    @property
    def size(self) -> int:
        """The number of variables, including time zero."""
        return len(self.rows)

    def add(self) -> int:
        """Add an unconstrained variable, and return its index."""
        self.rows = [[*row, UNBOUNDED] for row in self.rows]
        self.rows.append([UNBOUNDED] * len(self.rows) + [0])
        return len(self.rows) - 1

    def bound(self, i: int, j: int) -> int:
        """The largest `x[i] - x[j]`; its negative with i and j exchanged is the smallest."""
        return self.rows[i][j]

    def allows(self, i: int, j: int, most: int) -> bool:
        """Whether a solution has `x[i] - x[j] <= most`."""
        return self.rows[j][i] + most >= 0

    def require(self, i: int, j: int, most: int) -> None:
        """Add the constraint `x[i] - x[j] <= most`, which must be satisfiable."""
        rows = self.rows
        if rows[i][j] <= most:
            return
        assert rows[j][i] + most >= 0, f"no solution has x{i} - x{j} <= {most}"

        # Close the matrix again. Read a bound as the length of an edge: the new edge i -> j can shorten only the paths
        # that run through it. First find the variables k that it brings closer to i.
        from_i = rows[i]
        improved = [
            (k, most + j_to_k)
            for k, j_to_k in enumerate(rows[j])
            if j_to_k < FINITE_LIMIT and most + j_to_k < from_i[k]
        ]

        # Then update those columns in each row that the edge brings closer to j.
        for index, row in enumerate(rows):
            to_i = row[i]
            if to_i < FINITE_LIMIT and to_i + most < row[j]:
                row = rows[index] = row.copy()
                for k, i_to_k in improved:
                    if to_i + i_to_k < row[k]:  # noqa: PLR1730 - a call of min takes longer than all the rest
                        row[k] = to_i + i_to_k

    def fix(self, i: int, j: int, apart: int) -> None:
        """Add the constraint `x[i] - x[j] == apart`, which must be satisfiable."""
        self.require(i, j, apart)
        self.require(j, i, -apart)

    def free(self, i: int) -> None:
        """Remove all constraints on a variable."""
        self.rows = [[*row[:i], UNBOUNDED, *row[i + 1 :]] for row in self.rows]
        self.rows[i] = _unconstrained_rows(self.size)[i]

    def loosened(self, times: Sequence[tuple[int, int]], bounds: Sequence[int]) -> Zone:
        """Return a zone with only these bounds between these times, each given as (variable, offset)."""
        places = {variable: (place, offset) for place, (variable, offset) in enumerate(times)}
        other = Zone.__new__(Zone)
        other.rows = list(_unconstrained_rows(self.size))
        for i, (place, offset) in places.items():
            row = other.rows[i] = other.rows[i].copy()
            row_start = place * len(times)  # `bounds` is a square matrix, stored row by row
            for j, (other_place, other_offset) in places.items():
                row[j] = bounds[row_start + other_place] - offset + other_offset
        return other

    def tied_by(self, i: int, j: int) -> bool:
        """Return whether variable `i` is constrained only by its distance from `j`."""
        rows = self.rows
        return all(
            rows[i][k] >= min(FINITE_LIMIT, rows[i][j] + rows[j][k])
            and rows[k][i] >= min(FINITE_LIMIT, rows[k][j] + rows[j][i])
            for k in range(len(rows))
            if k not in (i, j)
        )

    def holds(self, times: list[int]) -> bool:
        """Whether these values are a solution."""
        return all(
            one - other <= most
            for one, row in zip(times, self.rows, strict=True)
            for other, most in zip(times, row, strict=True)
        )

    def lowest(self) -> list[int]:
        """A solution: the lowest value of each variable."""
        return [-bound for bound in self.rows[0]]


@lru_cache(maxsize=64)
def _unconstrained_rows(size: int) -> tuple[list[int], ...]:
    """Return the rows for `size` unconstrained variables."""
    return tuple([0 if i == j else UNBOUNDED for j in range(size)] for i in range(size))
