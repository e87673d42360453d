"""The outcome of a run: fates and causes by label, anomalies, and failed expectations.

Holds:   outcomes compare equal regardless of the times in their runs. A run with an internal error has a failing
outcome.
"""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from failsim.checkpoint.policy import Policy
from failsim.explore.runs.alternatives import judge_run
from failsim.explore.runs.guided import make_guided_source
from failsim.explore.runs.rerun import RunResult, make_token, run_scenario
from failsim.history.account import Entry
from failsim.history.fates import Cause, Fate
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Scenario

BUG = "internal error in failsim, please report it"
FORMER_BUG = "failsim broke a rule of its own, please report it"
"""The same, as older sweep folders store it."""


class Outcome(msgspec.Struct, frozen=True, array_like=True):
    """The outcome of one run. `writes`: (label, fates, causes), without duplicates and in declaration order."""

    writes: tuple[tuple[str, tuple[Fate, ...], tuple[Cause, ...]], ...] = ()
    anomalies: tuple[str, ...] = ()
    failures: tuple[str, ...] = ()


class SeedBatch(msgspec.Struct, frozen=True, array_like=True):
    """The outcomes of consecutive seeds from `first`. `seeds`: for each, an index into `outcomes`.

    `unresolved`: the unresolved commands, each with its first seed; None in journals that did not store them.
    `undecided` is unused, and keeps its position for older journals.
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


class SweepJob(msgspec.Struct, frozen=True):
    """The input of a sweep, which is sent to workers.

    `guided`: use `failsim.explore.runs.guided`. Such runs differ from `run --seed`, so they report no seed.
    """

    scenario: Scenario
    policy: Policy | None = None
    until: int | None = None
    guided: bool = False

    def told(self, seed: int) -> RunResult:
        """The run of a seed: that of `failsim run --seed`, or the guided one."""
        if self.guided:
            source = make_guided_source(self.scenario, seed, policy=self.policy, until=self.until)
            return run_scenario(self.scenario, policy=self.policy, until=self.until, source=source)
        return run_scenario(self.scenario, seed=seed, policy=self.policy, until=self.until)

    def token(self, seed: int) -> str:
        """Return the replay token of a seed's run; empty after an internal error."""
        try:
            named = None if self.guided else seed
            return make_token(self.scenario, self.told(seed), seed=named, policy=self.policy, until=self.until)
        except AssertionError:
            return ""

    def outcome(self, seed: int) -> Outcome:
        return self.judged(seed)[0]

    def judged(self, seed: int) -> tuple[Outcome, tuple[Entry, ...]]:
        """Return the outcome of a seed's run, and its unresolved commands."""
        try:
            told = self.told(seed)
            uncertainty = judge_run(told, self.scenario, self.policy, self.until)
            verdict = told.verdict(uncertainty)
            return summarize_outcome(verdict), verdict.unresolved if self.scenario.scripted else uncertainty.unresolved
        except AssertionError as broken:
            return Outcome(failures=(f"{BUG}: {broken}",)), ()


def summarize_outcome(verdict: Verdict) -> Outcome:
    writes = []
    for label, judged in verdict.fates.items():
        fates = {fate for fate, _ in judged}
        causes = {cause for _, cause in judged if cause is not None}
        writes.append((label, tuple(fate for fate in Fate if fate in fates), tuple(c for c in Cause if c in causes)))
    anomalies = sorted({str(each.kind) for each in verdict.anomalies})
    return Outcome(tuple(writes), tuple(anomalies), verdict.failures)


def run_batch(work: SweepJob, first: int, end: int) -> SeedBatch:
    """Run the seeds from `first` up to `end`. This is the task that executors receive."""
    numbers: dict[Outcome, int] = {}
    unresolved: dict[Entry, int] = {}
    seeds = []
    for seed in range(first, end):
        come_to, entries = work.judged(seed)
        seeds.append(numbers.setdefault(come_to, len(numbers)))
        for entry in entries:
            unresolved.setdefault(entry, seed)
    return SeedBatch(first, tuple(numbers), tuple(seeds), unresolved=tuple(unresolved.items()))
