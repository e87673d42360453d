"""Which failures of a test are known, so that an expected failure cannot hide a new one."""

from collections.abc import Collection

from failsim.judge.stored_failures import name_failure
from failsim.scenario.model import Scenario


def find_excuse(scenario: Scenario, failures: Collection[str]) -> str:
    """Return why these failures are expected; empty if they are not. `expected_failure:` covers any failure."""
    if scenario.expected_failure or not failures:
        return scenario.expected_failure
    is_known = all(name_failure(line) in scenario.known_failures for line in failures)
    return "the suite's table lists it" if is_known else ""
