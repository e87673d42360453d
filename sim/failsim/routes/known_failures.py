"""Which failures of a test are known, so that an expected failure cannot hide a new one."""

from collections.abc import Collection, Sequence

from failsim.driver.core.budget import DEFAULT_BUDGET
from failsim.judge.failures.failure import FailureLine, Subject
from failsim.judge.failures.failure_wording import Wanted
from failsim.judge.failures.stored_failures import fails_anyway, get_failure, name_failure
from failsim.scenario.model import Scenario
from failsim.syntax.quoting import quote_path


def find_excuse(scenario: Scenario, failures: Collection[str]) -> str:
    """Return why these failures are expected; empty if they are not. `expected_failure:` covers any failure."""
    if scenario.expected_failure or not failures:
        return scenario.expected_failure
    return "" if list_unexpected(scenario, failures) else "the suite's table lists it"


def list_unexpected(scenario: Scenario, failures: Collection[str]) -> list[str]:
    """Return the failures that neither `expected_failure:` nor the table excuses."""
    known = [line for line in failures if name_failure(line) in scenario.known_failures]
    return [
        line
        for line in (() if scenario.expected_failure else failures)
        if not (line in known or _follows_from(known, scenario, line)) or _misses_objective(scenario, line)
    ]


def list_consequences(scenario: Scenario, failures: Collection[str]) -> list[str]:
    """Return the failures that the table does not list, but that another of them may excuse."""
    return [line for line in failures if scenario.known_failures and name_failure(line) not in scenario.known_failures]


def doubt_excuse(scenario: Scenario, unfinished: Sequence[str]) -> str:
    """Return why an excused test is inconclusive, if it is: an unchecked timing may have a failure without a row."""
    if scenario.expected_failure or not unfinished:
        return ""
    return f"only expected failures were found, but {unfinished[0]}"


def _follows_from(known: Collection[str], scenario: Scenario, line: str) -> bool:
    """A role that fails anyway can miss its limits, and a known loss of quorum also stops a role without rows."""
    match get_failure(line).topic:
        case (Subject.ROLES, role):
            is_new = role not in scenario.recorded_policies
            return fails_anyway(role, known) or (is_new and Subject.QUORUM in map(name_failure, known))
    return False


def format_accept_command(cluster: str = "", budget: int | None = None) -> str:
    """Return the command that updates a suite. It needs a larger `budget` to try the same timings as the user's own."""
    options = f" --budget {budget}" if budget and budget > DEFAULT_BUDGET else ""
    return f"failsim init {quote_path(cluster or 'CLUSTER_FILE')} --suite --accept{options}"


def can_accept(scenario: Scenario, failures: Collection[str]) -> bool:
    is_open = failures and scenario.recorded_policies and not find_excuse(scenario, failures)
    return bool(is_open) and not any(_misses_objective(scenario, line) for line in failures)


def suggest_accepting(scenario: Scenario, failures: Collection[str], budget: int | None = None) -> str:
    """Return how to accept the failures of a test that has a table; empty if that cannot help."""
    if not can_accept(scenario, failures):
        return ""
    command = format_accept_command(scenario.origin.suite_cluster, budget)
    return f"If the cluster was changed on purpose, update the suite: {command}"


def _misses_objective(scenario: Scenario, line: str) -> bool:
    """Whether the failure is of a limit for which its role has an objective. Stored text can be of any limit."""
    failure = get_failure(line)
    limits = scenario.limits
    objectives = {Wanted.DOWNTIME: limits.objectives, Wanted.OUTAGE: limits.outage_objectives}
    kinds = [kind for kind in objectives if failure.subject is Subject.ROLES and failure.name in objectives[kind]]
    return failure.kind in kinds if isinstance(line, FailureLine) else bool(kinds)
