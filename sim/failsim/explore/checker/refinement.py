"""The refinement loop of every search: start with all assumptions, and drop each one that a run contradicts.

There are two kinds: the `assumptions` of the job, and that some groups can be left out (`slicing`).

Invariant: each restart drops an assumption, so the loop ends.
"""

from collections.abc import Callable

from msgspec import Struct
from msgspec.structs import replace

from failsim.explore.checker.assumptions import AssumptionViolated
from failsim.explore.checker.slicing import GroupsNeeded
from failsim.explore.checker.slicing_plan import Slice, plan_slice
from failsim.explore.checker.strategy import CheckJob


class RefinementLoop(Struct):
    """Restarts a search with fewer assumptions until no run contradicts them. The fields hold those that remain.

    `work`: the job for the full cluster. `removable`: the groups that a slice may leave out. `volatile`: see `Slice`.
    `needed`: why the slice had to grow.
    """

    work: CheckJob
    removable: frozenset[str] = frozenset()
    volatile: bool = False
    needed: list[GroupsNeeded] = []

    def search[T](self, attempt: Callable[[CheckJob, Slice | None], T | None]) -> T:
        """Return the result of the first attempt that no run contradicts.

        `attempt` receives a job and its slice. If the slice cannot decide, it returns None to get the full cluster.
        """
        while True:
            work = self.work
            sliced = plan_slice(work.scenario, work.policy, self.removable, volatile=self.volatile)
            try:
                result = attempt(work.assuming(sliced), sliced)
                if result is not None:
                    return result
                assert sliced is not None, "the full cluster always gives a result"
                self.removable = frozenset()
            except GroupsNeeded as needed:
                self.removable -= needed.groups
                self.needed.append(needed.with_traceback(None))
            except AssumptionViolated as violated:
                self.work = replace(work, assumptions=work.assumptions - {violated.assumption})
