"""What a run holds while it goes on: the peak of its memory above what it holds at its first instant.

At its first instant a run holds its scenario, with a step for everything that will happen, and the cluster. What
grows in a streamed run is the time at which each step was done, what stands in the registries (a write of equal data
stands beside the one before), and, where it has a seed, its choices: they repeat it.
"""

from __future__ import annotations

import gc
import tracemalloc

from failsim.driver.run import Run
from failsim.scenario.model import Scenario
from failsim.simulated.run import start_run


def peak(plan: Scenario, *, streamed: bool) -> tuple[int, int]:
    """Bytes at most, above those at the first instant, and the events of the history: streamed, or kept to the end."""
    gc.collect()
    gc.freeze()  # what was there before is looked through no more: a suite holds a lot
    tracemalloc.start()
    try:
        running = start_run(plan)
        gc.collect()
        tracemalloc.reset_peak()
        before, _ = tracemalloc.get_traced_memory()
        last = _streamed(running) if streamed else len(running.finish())
        return tracemalloc.get_traced_memory()[1] - before, last
    finally:
        tracemalloc.stop()
        gc.unfreeze()


def _streamed(running: Run) -> int:
    """How many events there were; circles that nobody holds are no memory of the run."""
    count = 0
    for event in running.stream():
        count = event.id
        if count % 50 == 0:
            gc.collect()
    return count
