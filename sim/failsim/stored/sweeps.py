"""Decides whether the runs that another release stored in a sweep folder still repeat."""

from msgspec.structs import replace

from failsim.explore.runs.outcome import Outcome, SeedBatch, SweepJob
from failsim.explore.sampling.journal import JournalHeader
from failsim.judge.failures.stored_failures import format_failure_briefly


def describe_release(stored: JournalHeader) -> str:
    return f"{stored.release}, model {stored.model}" if stored.model else "0.5.0 or earlier"


def normalize_wording(outcome: Outcome) -> tuple[Outcome, list[str]]:
    """The outcome as it is stored, without the description of an unexpected anomaly, whose words may differ."""
    lines = [format_failure_briefly(str(failure), outcome.anomalies) for failure in outcome.failures]
    return replace(outcome, failures=()), lines


def find_changed_seed(work: SweepJob, batches: list[SeedBatch], seeds: int, sample: int) -> int | None:
    """Rerun the seeds below `sample`, and the first one of each outcome. Return the first that has another result.

    Wording may differ. Of the runs with unresolved commands, only the first in each batch is known for certain.
    """
    seen = set()
    for batch in sorted(batches, key=lambda batch: batch.first):
        stored_figures = dict(enumerate(batch.figures, batch.first))
        first_unresolved = min((seed for _, seed in batch.unresolved or ()), default=batch.end)
        for seed, stored in batch:
            if seed >= seeds or (seed >= sample and stored in seen):
                continue
            seen.add(stored)
            outcome, unresolved, figures = work.judged(seed)
            before = stored_figures.get(seed)
            if (
                normalize_wording(outcome) != normalize_wording(stored)
                or (seed <= first_unresolved and bool(unresolved) != (seed == first_unresolved))
                # 0.9.0 stored no figures for a core group without resources.
                or (before and figures and not before.downtime.items() <= figures.downtime.items())
            ):
                return seed
    return None
