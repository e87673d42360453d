"""Ways to draw runs that might find mistakes sooner than uniform draws do, beside the one that failsim has.

`priorities`: those of PCT (Burckhardt and others, ASPLOS 2010), where times are open: each subject has a priority for a
whole run, which makes it early or late in its windows and decides its ties, and one choice in four is free of it.
`swarm` (Groce and others, ISSTA 2012): each seed leaves out half of what may go otherwise. `Campaign`: coverage, as
fuzzers do: runs that showed two events one after the other as no run had are kept, and changed here and there.

The first two are functions of scenario and seed. A campaign is not: what it draws next depends on all that it has seen.
PCT's other half, change points at the steps of a run, is `failsim.explore.runs.guided`.
"""

from __future__ import annotations

import random
from collections.abc import Mapping
from hashlib import blake2b
from itertools import pairwise

from failsim.driver.core.choices import ChoiceSource, SeededSource
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.scenario.model import Scenario


def _number(*parts: object) -> int:
    return int.from_bytes(blake2b("/".join(map(str, parts)).encode(), digest_size=8).digest(), "big")


def priorities(_: Scenario, seed: int) -> ChoiceSource:
    """Early or late by priority; one choice in four, and whether faults strike and when, uniformly."""
    plain = SeededSource(seed)

    def decide(name: str, low: int, high: int) -> int:
        subject = name.rpartition("/")[0]
        if name.startswith("may/") or _number(seed, name, "changes") % 4 == 0:
            return plain(name, low, high)
        priority = _number(seed, subject, "priority")
        if name.startswith("order/"):
            return low + priority % (high - low + 1)
        return high if priority % 2 else low

    return decide


def swarm(_: Scenario, seed: int) -> ChoiceSource:
    """Half of the windows, timers and kinds of fault are open, the others take the quiet option."""
    plain = SeededSource(seed)

    def decide(name: str, low: int, high: int) -> int:
        site, subject, *_ = name.split("/")
        feature = f"{site}/{subject}" if site in ("may", "step") else site
        return plain(name, low, high) if _number(seed, feature, "open") % 2 else low

    return decide


class Campaign:
    """Runs one after another: every other one is drawn uniformly, the others change one of those that were kept."""

    def __init__(self, seed: int) -> None:
        self._rng = random.Random(seed)
        self._kept: list[dict[str, int]] = []
        self._known: set[tuple[str, str]] = set()

    def source(self) -> ChoiceSource:
        """The source of the next run's choices."""
        plain = SeededSource(self._rng.getrandbits(48))
        if not self._kept or self._rng.random() < 0.5:
            return plain
        base = self._rng.choice(self._kept)
        changed = {name for name in base if self._rng.random() < 1 / 3}

        def decide(name: str, low: int, high: int) -> int:
            number = base.get(name, low)
            return plain(name, low, high) if name in changed or not low <= number <= high else number

        return decide

    def learn(self, taken: Mapping[str, int], history: tuple[AnyEvent, ...]) -> None:
        """Keep the run's choices if it showed something new."""
        seen = set(pairwise(map(_shown, history)))
        if not seen <= self._known:
            self._known |= seen
            self._kept.append(dict(taken))


def _shown(event: AnyEvent) -> str:
    match event:
        case events.ResourceState(resource=subject, state=state):
            what = f"{subject} {state}"
        case events.Fault(fault=fault):
            what = str(fault)
        case events.NodeState(state=state):
            what = str(state)
        case _:
            what = ""
    return f"{type(event).__name__} {event.node} {what}"
