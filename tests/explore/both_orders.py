"""Verify that orders pruned by `failsim.explore.checker.partial_order` reach the same state and verdict.

At each tie where the checker tries only some events first, this runs the other events first, along with everything they
wake, in a seeded random order. It then compares the result with that of the reverse order.
"""

from __future__ import annotations

import json
import random
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import failsim
from failsim.cluster.effects import Operation
from failsim.driver.core.pending_effects import PendingEffect
from failsim.driver.core.world import World
from failsim.driver.time_limit import TimeLimit
from failsim.explore.check import check
from failsim.explore.checker import symbolic_choices
from failsim.explore.checker.fingerprint import Fingerprints
from failsim.explore.checker.partial_order import to_be_first
from failsim.explore.checker.path import SymbolicPath
from failsim.scenario.model import Scenario
from tests.explore.attack import made, scenario_seed


class Differ(Exception):  # noqa: N818 - as a contradiction is called
    """Two supposedly equivalent orders reach different states."""


Choose = Callable[[list[Operation]], Operation]
"""The choice of the due operation that continues."""


class Orders:
    """Tries both orders at ties of one scenario. `tried`: at how many."""

    def __init__(self, of: Scenario, seed: int, share: float) -> None:
        self.scenario, self.draw, self.share, self.tried = of, random.Random(seed), share, 0
        self.prints = Fingerprints()

    def __call__(self, world: World, ready: Sequence[PendingEffect]) -> list[int]:
        found = to_be_first(world, ready)
        if len(found) < len(ready) and self.draw.random() < self.share:
            self.tried += 1
            self.compare(world, [ready[number].running.operation for number in found])
        return found

    def compare(self, world: World, first: list[Operation]) -> None:
        """Let the others go first, with all that they wake, and then these; and these first, and then the others."""
        others: list[Operation] = []

        def others_first(due: list[Operation]) -> Operation:
            left = [each for each in due if each not in first]
            if left and not gone:
                others.append(self.draw.choice(left))
                return others[-1]
            gone.append(True)
            return next((each for each in first if each in due), due[0])

        gone: list[bool] = []
        one = self.state(world, others_first)
        order = [*first, *others]

        def first_first(due: list[Operation]) -> Operation:
            return order.pop(0) if order and order[0] in due else due[0]

        if one != self.state(world, first_first):
            raise Differ(f"{self.scenario.title}: {first} or before them {others}")

    def state(self, world: World, choose: Choose) -> object:
        """The state after all operations that are due at this instant."""
        path: SymbolicPath = world.choices.path  # type: ignore[attr-defined]
        with _kept(path):
            copy = world.copy()
            clock = copy.clock
            while clock.ready:
                due = {each.running.operation: each for each in clock.ready}
                pending = due[choose(sorted(due, key=repr))]
                clock.ready.remove(pending)
                copy.complete(pending)
                clock.drain()
            run: Any = SimpleNamespace(world=copy, scenario=self.scenario, limit=TimeLimit.create(self.scenario, None))
            found = self.prints.of(run, path.region)
            return found.key, found.bounds


@contextmanager
def _kept(path: SymbolicPath) -> Iterator[None]:
    """The path is afterwards as it was."""
    kept = {name: getattr(path, name) for name in SymbolicPath.__slots__}
    path.follow(path.region.copy(), path.now, ())
    try:
        yield
    finally:
        for name, value in kept.items():
            setattr(path, name, value)


def compared(of: Scenario, *, seed: int = 0, share: float = 1.0, at_most: int = 200) -> int:
    """Check the scenario, and try both orders at this share of its ties; at how many. Raises Differ."""
    orders = Orders(of, seed, share)
    with patch.object(symbolic_choices, "to_be_first", orders):
        check(of, at_most=at_most)
    return orders.tried


def check_seed(seed: int) -> Counter[str]:
    """Compare both orders at some ties of a random scenario."""
    try:
        found = failsim.loads(json.dumps(made(scenario_seed(seed, bystanders=False))))
    except failsim.ScenarioError:
        return Counter(["skipped"])
    return Counter({"ties compared": compared(found, seed=seed, share=0.3)})
