"""Choices for symbolic execution: durations stay symbolic, and alternatives fork the path.

A choice is named after its subject and its count: `no-vote/3` is the third choice of the node that loses its vote.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from failsim.cluster.state import ClusterState
from failsim.driver.core.choices import Choices
from failsim.driver.core.pending_effects import PendingEffect
from failsim.driver.core.world import World
from failsim.driver.execution.steps import find_period
from failsim.driver.run import RunError
from failsim.explore.checker.members.orders import drop_equivalent
from failsim.explore.checker.members.peers import Peers
from failsim.explore.checker.partial_order import find_independent, to_be_first
from failsim.explore.checker.path import PathPruned, SymbolicPath
from failsim.explore.checker.recovery.holders import list_distinct_holders
from failsim.explore.checker.slicing import group_of
from failsim.explore.checker.symbolic_clock import SymbolicClock
from failsim.explore.checker.vote_reduction import may_votes_matter
from failsim.json_types import Frozen
from failsim.scenario.model import Period

RATES = ("mtbf/", "repair/")
"""The choices of `failure_rates:`. They have too many options to search; each run says that they are not covered."""

FAULT = "fault"


class Mark(Frozen):
    """A choice of a node, which is then the `value`, or of a duration. `cluster`: the state in which it was made.

    The subject `FAULT` marks the start of an optional fault, with its period and all `picks` so far.
    """

    subject: str
    value: str | Period | None = None
    cluster: ClusterState | None = None
    picks: dict[str, int] = {}


class SymbolicChoices(Choices):
    """The choice source of an explored run. Pinned choices keep their values.

    `alike`: treat the faults of one `may:` entry as interchangeable. `reduced`: skip equivalent orders of simultaneous
    operations. `only`: if given, the names or sites (`order`) of the open choices; all others take their default.
    `peers`: None if the `members` reduction is off. `trail`: in a maintenance scenario, the latest marks.
    """

    __slots__ = ("alike", "only", "path", "peers", "pinned", "reduced", "trail")

    def __init__(
        self,
        path: SymbolicPath,
        pinned: Mapping[str, int],
        *,
        alike: bool,
        reduced: bool,
        only: frozenset[str] | None = None,
    ) -> None:
        super().__init__()
        self.path = path
        self.pinned = pinned
        self.alike = alike and not pinned and only is None
        self.reduced = reduced
        self.only = only
        self.peers: Peers | None = None
        self.trail: tuple[Mark, ...] = ()

    def copy(self) -> SymbolicChoices:
        other = SymbolicChoices(self.path, self.pinned, alike=self.alike, reduced=self.reduced, only=self.only)
        other._counts, other.peers, other.trail = dict(self._counts), self.peers, self.trail
        return other

    @property
    def to_come(self) -> tuple[int, ...]:
        """For each named choice, the number of choices on its subject that remain up to it."""
        return self.count_until((*self.pinned, *sorted(self.only or ())))

    def count_until(self, names: Sequence[str]) -> tuple[int, ...]:
        named = (name.rpartition("/") for name in names)
        return tuple(
            max(0, int(count) - self._counts.get(subject, 0)) for subject, _, count in named if count.isdecimal()
        )

    def is_interruptible(self, world: World) -> bool:
        return isinstance(world.clock, SymbolicClock) and world.clock.is_open

    def first(self, subject: str, tied: Sequence[PendingEffect], world: World) -> int:
        if not self._is_open(f"{subject}/{self._counts.get(subject, 0) + 1}"):
            self.path.asleep = self.path.asleep and frozenset()  # empty the sleep set; None stays None
            return self._pick_among(subject, len(tied))

        if isinstance(clock := world.clock, SymbolicClock) and clock.is_open:
            forced = [index for index, pending in enumerate(tied) if pending is clock.interrupting]
            return self._pick_awake(subject, tied, forced or range(len(tied)), world)

        if self.path.write_runs is not None and not self.path.follows:
            self.path.write_runs.note_tie(world, tied)
        possible: Sequence[int] = self._list_first(world, tied) if self.reduced else range(len(tied))
        if self.peers:
            possible = drop_equivalent(world, tied, possible)
        if self.path.asleep is None:
            if len(possible) > 1:
                self.path.before_fork()
            return self._pick_among(subject, len(tied), possible)
        return self._pick_awake(subject, tied, possible, world)

    def _list_first(self, world: World, tied: Sequence[PendingEffect]) -> list[int]:
        """Return the operations to try first. Except in state merging, they include that of the default order."""
        order = list(range(len(tied)))
        if self.path.asleep is not None:
            # One role finishes this instant before the next begins, so that their orders add up instead of multiplying.
            order.sort(key=lambda number: group_of(world.plan, tied[number].running.operation))
        return sorted(order[place] for place in to_be_first(world, [tied[number] for number in order]))

    def _pick_awake(self, subject: str, tied: Sequence[PendingEffect], possible: Sequence[int], world: World) -> int:
        """Pick an operation outside the sleep set. Raises PathPruned if there is none."""
        names = [(pending.running.number, len(pending.running.answers)) for pending in tied]
        asleep = {number for number, name in enumerate(names) if name in (self.path.asleep or ())}
        awake = [number for number in possible if number not in asleep]
        if not awake:
            raise PathPruned

        if len(awake) > 1:
            self.path.before_fork()
        taken = self._pick_among(subject, len(tied), awake)

        # Other paths run these operations first. Each stays asleep if it commutes with the one that is taken.
        covered = sorted(asleep.union(number for number in awake if number < taken))
        self.path.asleep = frozenset(names[number] for number in find_independent(world, tied, taken, covered))
        return taken

    def without_vote(self, nodes: Sequence[str], cluster: ClusterState, world: World) -> int:
        matters = not self.reduced or may_votes_matter(world, cluster)
        return self._pick_peer("no-vote", nodes) if matters else self._pick_among("no-vote", len(nodes), (0,))

    def witness_holder(self, nodes: int, *, is_drawn: bool) -> int:
        if self.peers and self.peers.parts:  # the options are then all nodes
            return self._pick_peer("witness-holder", list(self.peers.parts))
        return self.pick("witness-holder", nodes)

    def pick_node(self, subject: str, nodes: Sequence[str], drawn: int | None = None) -> str:
        world = self.path.world
        if subject == "next-holder" and self.path.is_maintenance and world:
            distinct = [nodes.index(node) for node in list_distinct_holders(world, nodes)]
            return nodes[self._pick_among(subject, len(nodes), distinct)]
        node = nodes[self._pick_peer(subject, nodes)]
        self._mark(Mark(subject, node, world.cluster if world else None))
        return node

    def note_step(self, index: int, world: World) -> None:
        if index >= (world.ledger.run_setup.step_count or 0):
            self._mark(Mark(FAULT, find_period(world), world.cluster, dict(self.path.region.picks)))

    def _mark(self, mark: Mark) -> None:
        if self.path.is_maintenance:
            self.trail += (mark,)

    def _pick_peer(self, subject: str, nodes: Sequence[str]) -> int:
        # An empty `possible` gives every node a branch.
        return self._pick_among(subject, len(nodes), self.peers.list_distinct(subject, nodes) if self.peers else ())

    def pick(self, subject: str, options: int, drawn: int | None = None) -> int:
        return self._pick_among(subject, options)

    def _pick_among(self, subject: str, options: int, possible: Sequence[int] = ()) -> int:
        """Pick an option. `possible`: the options that need a branch, if known. A pinned option always wins."""
        if options == 1:
            return 0
        name = self._next_name(subject)
        picked = self._fixed_value(name, 0, options - 1)
        if picked is not None:
            return picked
        if self._repeats_fault(subject, name) and previous_choice(name) not in self.path.region.picks:
            return 0  # the previous fault does not occur, so neither does this one

        picked = self.path.decide([()] * options, possible)  # no option constrains the times
        if picked:
            self.path.region.picks[name] = picked
            self.path.after_fork()
        return picked

    def between(self, subject: str, low: int, high: int, drawn: int | None = None) -> int:
        if low == high:
            return low
        self._mark(Mark(subject))
        name = self._next_name(subject)
        pinned = self._fixed_value(name, low, high)
        if pinned is not None:
            return pinned

        length = self.path.draw(name, low, high)
        if self._repeats_fault(subject, name):
            self.path.no_sooner(name, previous_choice(name))
        # The interpreter adds and compares a symbolic time like an integer.
        return length  # type: ignore[return-value]

    def _repeats_fault(self, subject: str, name: str) -> bool:
        """Whether the choice is for a later one of several interchangeable faults, which may then occur in order."""
        is_ordered = subject.startswith("may/") and not subject.endswith("/node")  # nodes can fail in any order
        return self.alike and is_ordered and not name.endswith("/1")

    def _next_name(self, subject: str) -> str:
        count = self._counts[subject] = self._counts.get(subject, 0) + 1
        return f"{subject}/{count}"

    def _is_open(self, name: str) -> bool:
        is_selected = self.only is None or name in self.only or name.partition("/")[0] in self.only
        return is_selected and name not in self.pinned and not name.startswith(RATES)

    def _fixed_value(self, name: str, low: int, high: int) -> int | None:
        """Return the pinned or default value, or None if the choice is open. Raises RunError if it is out of range."""
        value = self.pinned.get(name)
        if value is None and not self._is_open(name):
            return low
        if value is not None and not low <= value <= high:
            if name.startswith("order/"):
                return low  # fewer operations tie in this timing; a concrete run takes the default too
            raise RunError(f"choices: '{name}' must be between {low:,} and {high:,} microseconds, found {value:,}")
        return value


def previous_choice(name: str) -> str:
    """The name of the choice on the same subject before this one."""
    subject, _, count = name.rpartition("/")
    return f"{subject}/{int(count) - 1}"
