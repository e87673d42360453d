"""Interning: stores each value once and refers to it by number, which keeps pages with many events small."""

from collections.abc import Hashable


class InternTable[T: Hashable]:
    """A table that numbers values in order of first use."""

    def __init__(self, *first: T) -> None:
        self._numbers: dict[T, int] = {}
        for each in first:
            self.number(each)

    def number(self, thing: T) -> int:
        """Return the value's number, from 0, adding the value if it is new."""
        return self._numbers.setdefault(thing, len(self._numbers))

    def all(self) -> list[T]:
        """Return the values, ordered by number."""
        return list(self._numbers)
