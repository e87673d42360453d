"""What the results of `check`, `sweep` and a loss map have in common."""

from typing import Self

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.history.account import Entries
from failsim.history.notes import ScenarioNote, ScenarioNotes
from failsim.json_types import Frozen
from failsim.judge.failures.failure import fail_warnings
from failsim.judge.result import decide, warn_of_truth_test
from failsim.scenario.model import Scenario


class SearchResult(Frozen, kw_only=True, dict=True):
    """The result of many runs of one scenario."""

    scenario: Scenario
    policy: Policy | None = None
    until: int | None = None
    left: tuple[str, ...] = ()
    """A line for each reason why the result is incomplete."""

    unresolved: Entries = ()
    """The commands that could not be analyzed in some run."""

    run_warnings: ScenarioNotes = ()
    """The failed steps of all runs, and the other warnings of examples."""

    assumed_settings: ScenarioNotes = ()
    """The assumptions that any run uses."""

    strict_failures: tuple[str, ...] = ()

    @property
    def failure_lines(self) -> tuple[str, ...]:
        raise NotImplementedError

    @property
    def all_warnings(self) -> tuple[ScenarioNote, ...]:
        raise NotImplementedError

    @property
    def failures(self) -> tuple[str, ...]:
        """A line for each way in which an expectation fails, and when it does."""
        return tuple(map(str, self.failure_lines))

    @property
    def passed(self) -> bool | None:
        """True if every run meets the expectations, False if one does not, None if inconclusive."""
        return decide(failures=self.failures, unresolved=self.left)

    @property
    def reasons(self) -> tuple[str, ...]:
        """The failures, then everything that is inconclusive, one line each. Empty for a pass."""
        return (*self.failures, *self.left)

    def as_strict(self) -> Self:
        """Return a copy in which each of `all_warnings` is also a failure, as with `--strict`."""
        strict = replace(self, strict_failures=fail_warnings(self.all_warnings))
        if estimate := vars(self).get("estimate"):  # it can cost another search
            vars(strict)["estimate"] = estimate
        return strict

    def __bool__(self) -> bool:
        return warn_of_truth_test(self)
