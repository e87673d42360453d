"""What a run comes to, as sweeps count it: fates and causes by label, anomalies, and expectations that fail.

Holds:   equal outcomes are equal values, whatever the times in their runs; a run that breaks a rule of failsim itself
         has an outcome too, which fails.
"""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from failsim.checkpoint.policy import Policy
from failsim.explore.runs.guided import guided
from failsim.explore.runs.rerun import Told, tell, token
from failsim.history.account import Entry
from failsim.history.fates import Cause, Fate
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Scenario

BUG = "internal error in failsim, please report it"
FORMER_BUG = "failsim broke a rule of its own, please report it"
"""The same, as older sweep folders store it."""


class Outcome(msgspec.Struct, frozen=True, array_like=True):
    """What one run came to. `writes`: (label, fates, causes), each once and in the order in which they are declared."""

    writes: tuple[tuple[str, tuple[Fate, ...], tuple[Cause, ...]], ...] = ()
    anomalies: tuple[str, ...] = ()
    failures: tuple[str, ...] = ()


class Batch(msgspec.Struct, frozen=True, array_like=True):
    """What the seeds from `first` on came to: the number of its outcome in `outcomes` for each.

    `unresolved`: the unresolved commands, each with the first seed; None in folders that did not keep them.
    `undecided` is unused, and holds its place in the records of older folders.
    """

    first: int
    outcomes: tuple[Outcome, ...]
    seeds: tuple[int, ...]
    undecided: tuple[tuple[str, int], ...] | None = None
    unresolved: tuple[tuple[Entry, int], ...] | None = None

    @property
    def end(self) -> int:
        """The seed after the last."""
        return self.first + len(self.seeds)

    def __iter__(self) -> Iterator[tuple[int, Outcome]]:
        for seed, number in enumerate(self.seeds, self.first):
            yield seed, self.outcomes[number]


class Work(msgspec.Struct, frozen=True):
    """What a sweep runs, seed after seed; it travels to other processes and machines.

    `guided`: the seeds draw as `failsim.explore.runs.guided` says, and their runs tell none: not `run --seed`'s.
    """

    scenario: Scenario
    policy: Policy | None = None
    until: int | None = None
    guided: bool = False

    def told(self, seed: int) -> Told:
        """The run of a seed: that of `failsim run --seed`, or the guided one."""
        if self.guided:
            source = guided(self.scenario, seed, policy=self.policy, until=self.until)
            return tell(self.scenario, policy=self.policy, until=self.until, source=source)
        return tell(self.scenario, seed=seed, policy=self.policy, until=self.until)

    def token(self, seed: int) -> str:
        """The replay token of the run of a seed; empty for one that broke failsim."""
        try:
            named = None if self.guided else seed
            return token(self.scenario, self.told(seed), seed=named, policy=self.policy, until=self.until)
        except AssertionError:
            return ""

    def outcome(self, seed: int) -> Outcome:
        """What the run of a seed comes to."""
        return self.judged(seed)[0]

    def judged(self, seed: int) -> tuple[Outcome, tuple[Entry, ...]]:
        """The same, and its unresolved commands."""
        try:
            told = self.told(seed)
            verdict = Verdict(told.history, monitor=told.monitor)
            return outcome(verdict), verdict.unresolved if self.scenario.scripted else ()
        except AssertionError as broken:
            return Outcome(failures=(f"{BUG}: {broken}",)), ()


def outcome(verdict: Verdict) -> Outcome:
    """What a run came to."""
    writes = []
    for label, judged in verdict.fates.items():
        fates = {fate for fate, _ in judged}
        causes = {cause for _, cause in judged if cause is not None}
        writes.append((label, tuple(fate for fate in Fate if fate in fates), tuple(c for c in Cause if c in causes)))
    anomalies = sorted({str(each.kind) for each in verdict.anomalies})
    return Outcome(tuple(writes), tuple(anomalies), verdict.failures)


def run_batch(work: Work, first: int, end: int) -> Batch:
    """Run the seeds from `first` up to `end`; what any executor is given to do."""
    numbers: dict[Outcome, int] = {}
    unresolved: dict[Entry, int] = {}
    seeds = []
    for seed in range(first, end):
        come_to, entries = work.judged(seed)
        seeds.append(numbers.setdefault(come_to, len(numbers)))
        for entry in entries:
            unresolved.setdefault(entry, seed)
    return Batch(first, tuple(numbers), tuple(seeds), unresolved=tuple(unresolved.items()))
