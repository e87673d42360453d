"""Named choice points: the only source of nondeterminism in a run.

A name consists of the kind of choice, what it concerns, and a count: `checkpoint_save/Spooler/00000001/3` is the
duration of the third save of that checkpoint. So adding a choice does not rename any other. The name without its count
is the *subject*.

A value is a bounded integer, by default the lowest: the index of an alternative, or a duration in microseconds. A
`ChoiceSource` picks it: the default, a hash of seed and name, or a *pinned* value from a map. The search and Hypothesis
supply their own sources.

Invariant: `PinnedSource(taken)` replays a run, even after the model has changed, as long as the same choices exist.
           `Choices.departure` reports the first that does not.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from hashlib import blake2b
from typing import Any

from msgspec import Struct

from failsim.scenario.times import format_time
from failsim.syntax.yaml_document import suggest_closest

ChoiceSource = Callable[[str, int, int], int]
"""A function (name, low, high) -> value that decides a choice. `low` is the default."""

QUORUM_SUBJECTS = ("no-vote", "witness-holder", "next-holder", "order/HearNode/")
"""The choices that can decide who has quorum: the tie-breaker, the witness's holder, and who notices a loss first."""

OWNER_SUBJECTS = ("owner/", "starts-early/", "starts-late/")
"""The choices that decide where a role goes if no command names a node."""

ASSUMED_SUBJECTS = (
    "start-fails/", "lease-renewed/", "new-lease/", "health-default/", "timeout-varies/",
    "brings-along/", *OWNER_SUBJECTS, "placed-first", "pruning", "manual-start/", "quarantined",
)  # fmt: skip
"""The choices between behaviors that the documentation leaves open."""

EARLY_POLL = "early-poll/"
"""The choice whether the health check notices a stopped service just before a change."""

LATE_POLL = "late-poll/"
"""The choice whether it notices a stopped service only after a whole interval."""

NUMBERED_SUBJECTS = (*QUORUM_SUBJECTS, *ASSUMED_SUBJECTS, EARLY_POLL, LATE_POLL)
"""The choices whose other options a single run tries, to tell whether they decide its result."""


def default_choice(name: str, low: int, high: int) -> int:
    """Pick the first option, as an unseeded run does."""
    return low


def last_choice(_name: str, _low: int, high: int) -> int:
    """Choose the longest time, or the last option."""
    return high


class SeededSource(Struct, eq=False):
    """A source that picks uniformly, by hashing the seed and the name."""

    seed: int

    def __call__(self, name: str, low: int, high: int) -> int:
        digest = blake2b(f"{self.seed}/{name}".encode(), digest_size=8).digest()
        return low + int.from_bytes(digest, "big") % (high - low + 1)


class PinnedSource(Struct, eq=False):
    """A source that looks names up in a map, and falls back to another source."""

    choices: Mapping[str, int]
    others: ChoiceSource = default_choice

    def __call__(self, name: str, low: int, high: int) -> int:
        found = self.choices.get(name)
        return self.others(name, low, high) if found is None else found


def picks_defaults(source: ChoiceSource | None) -> bool:
    """Return whether a source is known to pick the default of every choice."""
    if isinstance(source, PinnedSource):
        return not source.choices and picks_defaults(source.others)
    return source is None or source is default_choice


class Choices:
    """The choices of one run."""

    __slots__ = ("_counts", "options", "refused", "source", "taken")

    def __init__(self, source: ChoiceSource = default_choice) -> None:
        self.source = source
        self.taken: dict[str, int] = {}  # the values that are not the default, in order; enough to replay the run
        self.refused: dict[str, str] = {}  # the choices whose pinned value was out of range, each with the reason
        self.options: dict[str, int] = {}  # the number of alternatives, for `NUMBERED_SUBJECTS`
        self._counts: dict[str, int] = {}  # how often each subject has occurred

    def copy(self) -> Choices:
        """Return an independent copy that shares the source."""
        other = Choices(self.source)
        other.taken = dict(self.taken)
        other.refused = dict(self.refused)
        other._counts = dict(self._counts)
        other.options = dict(self.options)
        return other

    def pick(self, subject: str, options: int, drawn: int | None = None) -> int:
        """Return an index below `options`. A single option does not count as an occurrence of the choice."""
        assert options > 0, f"no option for {subject}"
        if options == 1:
            return 0
        picked = self._choose(subject, 0, options - 1, str, drawn)
        if subject.startswith(NUMBERED_SUBJECTS):
            self.options[f"{subject}/{self._counts[subject]}"] = options
        return picked

    @property
    def can_peek(self) -> bool:
        """Whether the source's answer depends only on the name, unlike that of Hypothesis."""
        return isinstance(self.source, SeededSource | PinnedSource) or self.source is default_choice

    def peek(self, subject: str, options: int, ahead: int) -> int:
        """Return the source's answer to a later `pick`, where 1 is the next."""
        return self.source(f"{subject}/{self._counts.get(subject, 0) + ahead}", 0, options - 1)

    def skip(self, subject: str, options: int, count: int, picked: int) -> None:
        """Skip `count` occurrences of a choice with several options, and record only the last `picked` of them."""
        self._counts[subject] = self._counts.get(subject, 0) + count - picked
        for _ in range(picked):
            self.pick(subject, options)

    def pick_node(self, subject: str, nodes: Sequence[str], drawn: int | None = None) -> str:
        """Return one of the nodes. A search may skip those that play the same part as an earlier one."""
        return nodes[self.pick(subject, len(nodes), drawn)]

    def note_step(self, index: int, world: Any) -> None:
        """Called just before a step starts, for a subclass that aims its choices at steps."""

    def is_interruptible(self, world: Any) -> bool:
        """Return whether a search can add an effect to this instant, so that the order of all due effects matters."""
        return False

    def first(self, subject: str, tied: Sequence[Any], world: Any) -> int:
        """Return the index of the effect that runs first among those due at the same instant."""
        return self.pick(subject, len(tied))

    def without_vote(self, nodes: Sequence[str], cluster: Any, world: Any) -> int:
        """Return the index of the node that loses its vote when the cluster changes to `cluster`."""
        return self.pick("no-vote", len(nodes))

    def witness_holder(self, nodes: int, *, is_drawn: bool) -> int:
        """Return the index of the node that holds the witness at the start. Unless `is_drawn`, a seed picks 0."""
        return self.pick("witness-holder", nodes, None if is_drawn else 0)

    def between(self, subject: str, low: int, high: int, drawn: int | None = None) -> int:
        """Return a number in [low, high], by default `low`. A seed draws at most `drawn`; a pinned one may be more."""
        assert low <= high, f"{subject}: {low} > {high}"
        return low if low == high else self._choose(subject, low, high, format_time, drawn)

    def offered(self) -> Iterator[str]:
        """Yield the name of every choice so far, whether or not it took its default."""
        return (f"{subject}/{number}" for subject, count in self._counts.items() for number in range(1, count + 1))

    def departure(self, pinned: Mapping[str, int]) -> str | None:
        """Describe the first pinned choice that this finished run did not offer, or return None."""
        for name in pinned:
            if name in self.refused:
                return f"choice '{name}' was {self.refused[name]}"
            subject, _, count = name.rpartition("/")
            if not count.isdecimal() or name in self._counts:
                hint = suggest_closest(name, list(self.offered())) or "; a choice has a name such as 'step/1/1'"
                return f"choice '{name}' does not exist{hint}"
            if not 0 < int(count) <= self._counts.get(subject, 0):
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
