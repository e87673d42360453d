"""`--disturbed`: check a procedure under each disturbance, and after each move that ended before it started."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from failsim.checkpoint.policy import Policy
from failsim.explore.check import Check
from failsim.explore.checker.search import Progress
from failsim.explore.disturbances import disturbed_scenarios
from failsim.explore.owners import list_other_owners, with_owner
from failsim.explore.risk import accept_stops, drop_entries, list_unmeasured, measure_windows
from failsim.explore.runs.deadline import is_out_of_time
from failsim.explore.stops import accepting_rejections, list_left, require_undoing
from failsim.history.account import STOPPED
from failsim.history.temporary import Target
from failsim.judge.conditions import OwnerCondition
from failsim.judge.loss_window import LossWindow, WindowKind
from failsim.judge.wording import MOVES
from failsim.scenario.model import Scenario

DisturbedCheck = tuple[str, Check, tuple[LossWindow, ...]]
"""A disturbance in words, its check, and the window of each loss."""


@dataclass(frozen=True)
class DisturbedChecks:
    """`scenario`: the procedure on `cluster`. `build`: its scenario on another cluster.

    `explore`: checks every schedule of a scenario. `watch`: stops any other search at the command's limits.
    """

    scenario: Scenario
    cluster: Scenario
    build: Callable[[Scenario], Scenario]
    explore: Callable[[Scenario], Check]
    watch: Progress
    policy: Policy | None

    def run(
        self, undisturbed: Check, tolerate: int | None, conditions: Sequence[OwnerCondition], owners: Sequence[Scenario]
    ) -> Iterator[DisturbedCheck]:
        """Check each disturbance. A procedure that fails without one has no windows to measure.

        `owners`: the scenarios with other owners that were tried.
        """
        roles = []
        for what, other in disturbed_scenarios(self.scenario, self.policy):
            checked = self.explore(other)
            if what.startswith(MOVES):
                roles.append(what.removeprefix(MOVES))
            if undisturbed.passed is False:
                yield what, checked, ()
            else:
                checked, windows = measure_windows(checked, self.policy, tolerate, self.watch)
                checked = accept_stops(checked, undisturbed, self.policy, self.watch)
                yield what, require_undoing(checked, self._intended), windows
        if undisturbed.passed is not False:
            for role, nodes in self._list_earlier_moves(roles, conditions, owners).items():
                yield from self._check_earlier_moves(role, nodes)

    @cached_property
    def _intended(self) -> frozenset[Target]:
        """Everything that the undisturbed procedure leaves offline, removed or paused."""
        return list_left(self.scenario, self.policy)

    def _moved(self, role: str, node: str) -> Scenario:
        return self.build(with_owner(self.cluster, role, node))

    def _list_earlier_moves(
        self, roles: Sequence[str], conditions: Sequence[OwnerCondition], owners: Sequence[Scenario]
    ) -> dict[str, list[str]]:
        """For each role, the other owners with which the procedure may not pass, or may leave more behind."""
        moves = {each.role: [*(other.node for other in each.others), *each.untried] for each in conditions}
        for role, node in ((each, node) for each in roles for node in list_other_owners(self.cluster.cluster, each)):
            if is_out_of_time():  # one skipped check is enough to prevent a pass
                moves.setdefault(role, []).append(node)
                break
            tried = next((each for each in owners if each.cluster.first_owner(role) == node), None)
            if list_left(tried or self._moved(role, node), self.policy) - self._intended:
                moves.setdefault(role, []).append(node)
        return moves

    def _check_earlier_moves(self, role: str, nodes: Sequence[str]) -> Iterator[DisturbedCheck]:
        """Yield the moves that do harm, up to the first failure. A guard may stop the script before any change."""
        for node in dict.fromkeys(nodes):
            checked = require_undoing(self.explore(accepting_rejections(self._moved(role, node))), self._intended)
            if not checked.writes:
                checked = drop_entries(checked, lambda each: each.code == STOPPED)
            if not checked.passed:
                what = f"{role} moves to {node} before the procedure starts"
                yield what, checked, list_unmeasured(checked, WindowKind.OPEN_ENDED)
            if checked.failing:
                return
