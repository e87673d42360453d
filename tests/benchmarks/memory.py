"""Peak memory of a run above its initial usage.

Initial usage covers the scenario, with all its steps, and the cluster. A streamed run grows only by step completion
times, writes present in the registries (equal writes are all kept) and, if seeded, the choices needed for replay.
"""

from __future__ import annotations

import gc
import tracemalloc

from failsim.driver.run import ActiveRun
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


def _streamed(running: ActiveRun) -> int:
    """How many events there were; circles that nobody holds are no memory of the run."""
    count = 0
    for event in running.stream():
        count = event.id
        if count % 50 == 0:
            gc.collect()
    return count
