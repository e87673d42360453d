"""The generation that a cluster is of, and the times it runs by: the generation's, but for what its scenario states.

Every number can be set under `timing:` of a scenario, as a time or as a window of times. The numbers themselves, each
with its source, are in `failsim.cluster.profiles`.

Units:    microseconds of simulated time.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NewType

import msgspec

from failsim.cluster.generation import Generation, Number, Profile
from failsim.cluster.profiles.nt4 import NT4
from failsim.cluster.profiles.wsfc import WSFC

__all__ = [
    "COUNTS",
    "GENERATIONS",
    "PERIODS",
    "TIMERS",
    "Generation",
    "Micros",
    "Number",
    "Profile",
    "Span",
    "Timing",
    "Window",
]

Micros = NewType("Micros", int)
"""Simulated time since the run began, or a length of it: integer microseconds, so that sums and ties are exact."""

GENERATIONS: dict[Profile, Generation] = {Profile.NT4: NT4, Profile.WSFC: WSFC}

TIMERS: tuple[str, ...] = tuple(dict.fromkeys([*NT4.timers, *WSFC.timers]))
"""Every timer that `timing:` can set, by its name there. A generation that has no use for one lets it be."""

COUNTS: tuple[str, ...] = tuple(dict.fromkeys([*NT4.counts, *WSFC.counts]))
"""The numbers below `timing:` that count and are no times."""

PERIODS = ("heartbeat", "reservation_renewal", "checkpoint_retry")
"""The timers that come round again and again: at 0 time would never go on."""


class Window(msgspec.Struct, frozen=True):
    """A time that lies somewhere in [low, high], both included: a choice of the run."""

    low: int
    high: int


Span = int | Window
"""Microseconds, or a window of them."""


class Timing(msgspec.Struct, frozen=True):
    """The timers of one run.

    `spans` holds every timer of the generation, `counts` its numbers that count; `stated` what the scenario set of
    both, so that the same scenario can run by another generation's.
    """

    spans: dict[str, Span]
    counts: dict[str, int]
    stated: dict[str, Span] = {}

    def __getitem__(self, name: str) -> Span:
        return self.spans[name]


def release_of(profile: Profile, named: str | None = None) -> str:
    """The release that is meant: the one named if this generation has it, else the generation's own."""
    generation = GENERATIONS[profile]
    return named if named in generation.releases else generation.release


def timing(
    profile: Profile = Profile.NT4, release: str | None = None, stated: Mapping[str, Span] | None = None
) -> Timing:
    """The release's timing with the numbers in `stated` replaced. Raises KeyError for a name that is none."""
    generation, named = GENERATIONS[profile], release_of(profile, release)
    spans: dict[str, Span] = {name: generation.at(each, named).value for name, each in generation.timers.items()}
    counts = {name: generation.at(each, named).value for name, each in generation.counts.items()}
    for name, span in (stated or {}).items():
        if name in COUNTS:
            assert isinstance(span, int), f"{name} is a count, not {span!r}"
            counts[name] = span
        elif name in spans:
            spans[name] = span
        elif name not in TIMERS:
            raise KeyError(name)
    return Timing(spans, counts, dict(stated or {}))
