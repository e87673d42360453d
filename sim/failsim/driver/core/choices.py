"""Where everything that could go either way is decided, each choice under a name of its own.

A name is site, subject and how many-th (`checkpoint_save/Spooler/00000001/3`), so that a choice added elsewhere
moves no other. A choice is a number within bounds, the quiet one first: which of some alternatives (from 0), or a
length of time in microseconds. A `Source` decides: the quiet one takes the first everywhere, a seeded one a function
of seed and name, a pinned one what a map says; an explorer or Hypothesis brings its own.

Holds:   `taken`, what was not the first, repeats the run: `Pinned(taken)`, also after the model has changed, as far as
         the same choices are still there; `departure` names the first that is not.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from hashlib import blake2b
from typing import Any

from failsim.scenario.times import format_time

Source = Callable[[str, int, int], int]
"""Decides a choice: (its name, the lowest number, the highest) -> a number; the lowest is the quiet one."""


def quiet(name: str, low: int, high: int) -> int:
    """The first option, everywhere: an unseeded run."""
    return low


class Seeded:
    """A function of seed and name, uniform over the options."""

    __slots__ = ("seed",)

    def __init__(self, seed: int) -> None:
        self.seed = seed

    def __call__(self, name: str, low: int, high: int) -> int:
        digest = blake2b(f"{self.seed}/{name}".encode(), digest_size=8).digest()
        return low + int.from_bytes(digest, "big") % (high - low + 1)


class Pinned:
    """What a map of names says, and for names that are not in it what another source does."""

    __slots__ = ("choices", "others")

    def __init__(self, choices: Mapping[str, int], others: Source = quiet) -> None:
        self.choices = choices
        self.others = others

    def __call__(self, name: str, low: int, high: int) -> int:
        found = self.choices.get(name)
        return self.others(name, low, high) if found is None else found


class Choices:
    """The choices of one run. `taken` is what was not the first option, in order: enough to repeat the run."""

    __slots__ = ("_counts", "refused", "source", "taken")

    def __init__(self, source: Source = quiet) -> None:
        self.source = source
        self.taken: dict[str, int] = {}
        self.refused: dict[str, str] = {}
        self._counts: dict[str, int] = {}

    def copy(self) -> Choices:
        """The same source at the same point, independent from here on."""
        other = Choices(self.source)
        other.taken, other.refused, other._counts = dict(self.taken), dict(self.refused), dict(self._counts)
        return other

    def pick(self, subject: str, options: int) -> int:
        """One of `options` alternatives, as its number from 0; only then does the name count one more."""
        assert options > 0, f"no option for {subject}"
        return 0 if options == 1 else self._choose(subject, 0, options - 1, str)

    def first(self, subject: str, tied: Sequence[Any], world: Any) -> int:
        """Which of what comes due in the world at one instant is first, as its number."""
        return self.pick(subject, len(tied))

    def without_vote(self, nodes: Sequence[str], cluster: Any, world: Any) -> int:
        """Which of the nodes has no vote from now on, when the world's cluster is this one, as its number."""
        return self.pick("no-vote", len(nodes))

    def between(self, subject: str, low: int, high: int, drawn: int | None = None) -> int:
        """A number in [low, high], both included; the low end is the quiet one.

        The source is asked for one up to `drawn`, if that is lower.
        """
        assert low <= high, f"{subject}: {low} > {high}"
        return low if low == high else self._choose(subject, low, high, format_time, drawn)

    def departure(self, pinned: Mapping[str, int]) -> str | None:
        """The first of these choices that this run, now over, did not offer; None where it offered all of them."""
        for name in pinned:
            if name in self.refused:
                return f"choice '{name}' was {self.refused[name]}"
            subject, _, count = name.rpartition("/")
            if not count.isdecimal() or not 0 < int(count) <= self._counts.get(subject, 0):
                return f"choice '{name}' no longer exists"
        return None

    def _choose(self, subject: str, low: int, high: int, shown: Callable[[int], str], drawn: int | None = None) -> int:
        count = self._counts[subject] = self._counts.get(subject, 0) + 1
        name = f"{subject}/{count}"
        number = self.source(name, low, high if drawn is None else drawn)
        if not low <= number <= high:
            self.refused[name] = f"{shown(number)}, but must now be between {shown(low)} and {shown(high)}"
            number = low
        if number != low:
            self.taken[name] = number
        return number
