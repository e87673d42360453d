"""The reruns that qualify a result: their sequence after a search, and which command makes which.

A *rerun* repeats a scenario with one thing changed, such as a setting or the time of a fault. It adds a note, a warning
or a cause. It never changes a verdict, except that `--strict` fails on the warning of `slow_end`.

| Module                 | Question                           | run | replay | check | test | init | sweep | survive |
| ---------------------- | ---------------------------------- | --- | ------ | ----- | ---- | ---- | ----- | ------- |
| `check`                | Would `tolerate:` make it pass?    |     |        | 1     | 1    | 1    |       |         |
| `danger.failing_times` | At which times does it fail?       |     |        | 2     | 2    | 2    |       |         |
| `danger.search`        | When is an optional fault worst?   |     |        | 3     | 3    | 3    |       |         |
| `list_order`           | Does the order of a list decide?   |     |        | 4     | 4    |      |       |         |
| `slow_end`             | What if starts and stops are slow? | x   | x      | x     | x    | x    | x     | x       |
| `deciding`, `upgrade`  | Does an assumed setting decide?    | x   | x      | x     | x    |      | x     | x       |
| `causes`               | Which setting causes the failure?  | x   | x      | x     | x    | x    | x     |         |
| `chance`               | Did a tie-breaker decide this run? | x   |        |       | x    |      |       |         |
| `dependencies`         | Does an engine setting decide?     | -v  |        |       |      |      |       |         |

Columns:  `check` is also `failsim.check`, which skips step 4 with `details=False`. `init` is `init --suite --check`.
          `test` is `report --check` and `pytest --failsim-check`, which are a `run` without those options. A test skips
          `chance` after a proof, and in a large cluster. After a suite's proof, `deciding` repeats only one timing.
          A loss map makes only `slow_end` and `deciding`.
          No step applies to the cases of a procedure, for which `runbook` has its own searches.
Picture:  before the search, `maps.answer` draws when an edit is lost. A failure among its runs can replace the search.
Numbers:  the steps of `check_and_rerun`, which the tuples below select.
x:        made when the result is first asked for `estimate`, `deciding`, `diagnosis` or `chances`, so a command
          pays only for what it shows. -v: only with `--verbose`.
Limits:   each step reports its branches to the search's `progress` callback, which can stop it. Steps 2 to 4 also
          limit their branches. The other reruns make a limited number of runs, and search with `check.recheck`.
          Of those, only `chance` and `dependencies` ignore `runs.deadline`. All of them spend the budget.
Checked:  `tests/explore/test_reruns.py`.
"""

from collections.abc import Callable, Sequence
from typing import Any

from failsim.explore.branch_limit import hold_count, within_budget
from failsim.explore.check import Check, accept_sample, check, note_unavoidable_losses
from failsim.explore.checker.search import AT_MOST, Progress
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.danger.failing_times import locate_failures
from failsim.explore.danger.search import locate_danger
from failsim.explore.list_order import note_list_order, note_order_of_test
from failsim.explore.maps.answer import answer_from_probes, draw_loss, with_picture
from failsim.scenario.model import Scenario

Reruns = Sequence[Callable[[Check, Progress], Check]]
"""Steps that each return the check with their own findings. They keep those if a limit or Ctrl-C stops them."""

FOR_FAILURES: Reruns = (note_unavoidable_losses, locate_failures, locate_danger)
"""For a caller that reads only failures and warnings."""

FOR_CHECK: Reruns = (*FOR_FAILURES, note_list_order)
FOR_TEST: Reruns = (*FOR_FAILURES, note_order_of_test)


def check_and_rerun(
    scenario: Scenario,
    /,
    reruns: Reruns,
    progress: Progress | None,
    on_answer: Callable[[Check], None] = lambda _: None,
    *,
    stops_early: bool = False,
    **options: Any,
) -> Check:
    """Search with the `options` of `check`, pass the result to `on_answer`, and then make the reruns.

    `stops_early`: if a probe of the picture fails, return that without a search.
    Only this result may pass with a sample. The checks that a rerun makes are inconclusive without a proof.
    """
    work = CheckJob(scenario, options.get("policy"), options.get("until"))
    drawn = draw_loss(work)
    answer = answer_from_probes(work, drawn, options.get("at_most", AT_MOST)) if drawn and stops_early else None
    if answer is not None:
        return answer

    checked = check(scenario, progress=progress, **options)
    on_answer(checked)
    for rerun in reruns:
        if not checked.interrupted:
            checked = rerun(checked, within_budget(hold_count(progress, checked.schedules)))
    return with_picture(accept_sample(checked), drawn)
