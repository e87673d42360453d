"""Seeded random runs for `check`. They find an easy failure even if the search is stopped long before it gets there."""

from functools import cached_property
from itertools import count

from failsim.driver.run import make_choice_source
from failsim.explore.checker.search import LONG_RUN, Progress
from failsim.explore.checker.strategy import CheckJob, RunCache
from failsim.explore.runs.deadline import is_out_of_time
from failsim.explore.runs.rerun import RunResult

SEEDS = 32

SHORT_SEARCH = 3_000
"""A branch costs a fraction of a run. After this many, the random runs add little to the time of a search."""


class Samples:
    """The runs of the first seeds, made on first use."""

    def __init__(self, work: CheckJob) -> None:
        self._work = work

    @cached_property
    def runs(self) -> tuple[RunResult, ...]:
        """The distinct runs, those with the fewest non-default choices first."""
        work, by_choices = self._work, {}
        default = RunCache(work)
        for seed in range(SEEDS):
            if is_out_of_time() and len(default.made({}).history) > LONG_RUN:
                break
            result = work.rerun(make_choice_source(work.scenario, seed))
            by_choices[frozenset(result.taken.items())] = result
            if result.is_only_run:
                break
        return tuple(sorted(by_choices.values(), key=lambda result: len(result.taken)))

    def before_long_search(self, progress: Progress | None) -> Progress:
        """Wrap a progress callback so that the runs are made early, before a limit on time or memory is reached."""
        calls = count(1)

        def on_progress(done: int, left: int) -> None:
            if next(calls) == SHORT_SEARCH:
                _ = self.runs  # fills the cache
            if progress is not None:
                progress(done, left)

        return on_progress
