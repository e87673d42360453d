"""Guided draws: the times of a run lie near one another, since it takes things that happen close together to go wrong.

A plain draw spreads steps and faults evenly over windows of minutes, so that a crash falls into the 200 ms of a save in
one run of hundreds. Here two of three open times are moved: they lie behind another time of the same run (one in four:
before it), at a distance whose magnitude is drawn evenly, so that some milliseconds are as likely as some minutes.

Holds:   a function of scenario and seed, in integers alone, and one run a seed. Which faults strike, latencies, ties,
         and times that are not moved are those of the plain draw with the same seed. A time lies within its window.
Never:   an estimate of how often something happens: guided shares are those of the guide.
Shown:   `python -m tests.quality.finding_power`: what it finds sooner than plain draws do, beside other ways.
"""

from __future__ import annotations

from hashlib import blake2b

from failsim.checkpoint.policy import Policy
from failsim.cluster.profile import Window
from failsim.driver.core.choices import Pinned, Seeded, Source
from failsim.scenario.model import At, Scenario
from failsim.simulated.run import quiet_end

MAGNITUDES = range(10, 27)
"""The distances, as powers of two of microseconds: about a millisecond to about two minutes."""


def guided(scenario: Scenario, seed: int, *, policy: Policy | None = None, until: int | None = None) -> Source:
    """What decides the guided run of a seed. What the scenario pins stays pinned."""
    latest = quiet_end(scenario, policy, until) if scenario.may else 0
    return Pinned({**_moved(scenario, seed, latest), **scenario.choices}, Seeded(seed))


def _moved(scenario: Scenario, seed: int, latest: int) -> dict[str, int]:
    """The times that are moved, by the names of their choices."""
    plain = Seeded(seed)
    windows = _open_times(scenario, plain, latest)
    moved = [name for name in windows if _number(seed, name, "moved") % 3]
    stay = [plain(name, window.low, window.high) for name, window in windows.items() if name not in moved]
    others = [*_fixed_times(scenario), *stay]
    found = {}
    for name in moved:
        window = windows[name]
        time = plain(name, window.low, window.high)
        if others:
            near = others[_number(seed, name, "other") % len(others)] + _distance(seed, name)
            if window.low <= near <= window.high:
                found[name] = time = near
        others.append(time)
    return found


def _open_times(scenario: Scenario, plain: Source, latest: int) -> dict[str, Window]:
    """The windows of the steps and faults of this run that have a time of their own, by the names of their choices."""
    found = {
        f"step/{number}/1": step.when.time
        for number, step in enumerate(scenario.steps, 1)
        if isinstance(step.when, At) and isinstance(step.when.time, Window)
    }
    whole = Window(0, latest)
    for number, may in enumerate(scenario.may, 1):
        strikes = sum(plain(f"may/{number}/{count}", 0, 1) for count in range(1, may.at_most + 1))
        found |= {f"may/{number}/at/{count}": whole for count in range(1, strikes + 1)}
    return found


def _fixed_times(scenario: Scenario) -> list[int]:
    return [
        step.when.time
        for step in scenario.steps
        if isinstance(step.when, At) and not isinstance(step.when.time, Window)
    ]


def _distance(seed: int, name: str) -> int:
    """How far behind another time; below nought: before it. Now and then at the same instant."""
    if _number(seed, name, "tie") % 16 == 0:
        return 0
    least = 1 << MAGNITUDES[_number(seed, name, "magnitude") % len(MAGNITUDES)]
    distance = least + _number(seed, name, "distance") % least
    return -distance if _number(seed, name, "before") % 4 == 0 else distance


def _number(seed: int, name: str, what: str) -> int:
    """A number for this use of this seed and name, and for no other."""
    return int.from_bytes(blake2b(f"{seed}/{name}/{what}".encode(), digest_size=8).digest(), "big")
