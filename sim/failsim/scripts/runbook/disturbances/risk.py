"""Applies the windows of a procedure's losses (`explore.checker.window_search`) to the check of one disturbance."""

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.explore.check_result import Check
from failsim.explore.check_stages.examples import replay_examples
from failsim.explore.check_stages.windows import without_accepted
from failsim.explore.checker.assumptions import initial_assumptions
from failsim.explore.checker.search import PathSearch, Progress, StopSearch, gc_disabled
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.checker.window_search import WindowSearch, search_windows
from failsim.explore.runs.accounts import describe_unresolved
from failsim.history.account import STOPPED, Entry
from failsim.judge.loss_windows.loss_window import LossWindow, WindowKind
from failsim.judge.loss_windows.losses import Losses


class WindowCollector:
    """Collects during a check what `measure_windows` needs, if the check merges states and expects a loss.

    Pass `start` as the check's `merge` argument. `searches` then has the latest search, if there was one.
    """

    def __init__(self) -> None:
        self.searches: list[WindowSearch] = []

    def start(self, search: PathSearch) -> WindowSearch:
        self.searches[:] = [WindowSearch(search)]
        return self.searches[0]


def list_unmeasured(checked: Check, kind: WindowKind) -> tuple[LossWindow, ...]:
    """A window without a length for each loss that a check shows."""
    losses = Losses()
    for verdict in replay_examples(checked.scenario, checked.failing.values()):
        losses.add(verdict)
    shown = (loss for loss in losses.by_line.values() if loss.failures.keys() & checked.failing.keys())
    return tuple(loss.to_window(kind) for loss in shown)


@gc_disabled()
def measure_windows(
    checked: Check,
    policy: Policy | None,
    tolerate: int | None,
    watch: Progress = lambda *_: None,
    collected: Sequence[WindowSearch] = (),
) -> tuple[Check, tuple[LossWindow, ...]]:
    """Return the check of one disturbance without its accepted failures, and the window of each loss.

    `watch` is called regularly, and may raise StopSearch. The windows are then unknown, and every failure remains.
    `collected`: from the check's `WindowCollector`, which usually saves the search.
    """
    if not checked.failing:
        return checked, ()
    if checked.unfinished:
        return checked, list_unmeasured(checked, WindowKind.UNKNOWN)

    usable = (search for search in collected if search.is_complete and search.scenario is checked.scenario)
    work = CheckJob(checked.scenario, policy, assumptions=initial_assumptions(checked.scenario))
    try:
        search = next(usable, None) or search_windows(work, watch)
    except StopSearch, MemoryError:
        return checked, list_unmeasured(checked, WindowKind.UNKNOWN)

    losses = search.losses
    windows = [loss.to_window(*loss.measure(), tolerate) for loss in losses.by_line.values()]
    windows.sort(key=lambda window: window.location.main_line if window.location else 0)
    return without_accepted(checked, windows, losses), tuple(windows)


def accept_stops(checked: Check, undisturbed: Check) -> Check:
    """Accept that a disturbance stops the script with an error, which the operator sees, as for a rejected command.

    This applies to the skipped commands that run without the disturbance. `stops` checks what is left behind.
    """
    not_run_anyway = {entry.location for entry in (*undisturbed.not_reached, *undisturbed.unresolved)}
    return drop_entries(checked, lambda entry: entry.code == STOPPED and entry.location not in not_run_anyway)


def drop_entries(checked: Check, is_accepted: Callable[[Entry], bool]) -> Check:
    """Return the check without the unresolved commands that are accepted."""
    kept = tuple(entry for entry in checked.unresolved if not is_accepted(entry))
    return replace(checked, unresolved=kept, left=(*checked.unfinished, *map(describe_unresolved, kept)))
