"""Random faults on clusters of every size.

Every run is a timeline of `tests.laws.membership`, its history judged by all the oracles there, the model's own
assertions on. An event is what happens in a run: one that is recorded in the history, or an effect that takes time and
comes due (a transfer, a timer, a tick that matters).
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field

from failsim.driver.run import ActiveRun
from failsim.history import events
from failsim.simulated.run import start_run
from tests.laws.membership import bound, in_the_end, objections, recovery, timeline

SIZES = {"nt4": (2, 8), "wsfc": (2, 16)}
"""How many nodes the clusters of a generation have, at the least and at the most."""


@dataclass(slots=True)
class Tally:
    """The results for clusters of one size."""

    runs: int = 0
    events: int = 0
    violations: list[str] = field(default_factory=list)
    slowest: tuple[float, float] = (0.0, 0.0)


def campaign(least: int, profile: str = "nt4") -> dict[int, Tally]:
    """Run timelines for each cluster size in turn, until the given number of events is reached."""
    low, high = SIZES[profile]
    tallies = {size: Tally() for size in range(low, high + 1)}
    seed = 0
    while sum(tally.events for tally in tallies.values()) < least:
        for size, tally in tallies.items():
            play(seed, size, profile, tally)
            seed += 1
    return tallies


def play(seed: int, size: int, profile: str, tally: Tally) -> None:
    """One run, counted and judged."""
    running = start_run(timeline(seed, nodes=(size, size), profile=profile), seed=seed)
    tally.runs += 1
    try:
        due = settled(running)
        history = running.finish()
    except AssertionError as broken:
        tally.violations.append(f"timeline {seed} of {size} nodes: {broken}")
        return
    tally.events += len(history) + due
    wrong = (*objections(history), *in_the_end(history))
    tally.violations += [f"timeline {seed} of {size} nodes: {line}" for line in wrong]
    assert isinstance(history[0], events.Begin)
    took = recovery(history)
    if took is not None and took > tally.slowest[0]:
        tally.slowest = took, bound(history[0])


def settled(running: ActiveRun) -> int:
    """How many effects came due, to the end of the run."""
    count = 0
    while running.step():
        count += 1
    return count


def check_seed(seed: int, *, profile: str) -> Counter[str]:
    """Assert that no oracle objects to a timeline. Consecutive seeds take the cluster sizes in turn."""
    low, high = SIZES[profile]
    tally = Tally()
    play(seed, low + seed % (high - low + 1), profile, tally)
    assert not tally.violations, "\n".join(tally.violations)
    return Counter(events=tally.events)
