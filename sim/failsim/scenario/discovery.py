"""Decides which of the YAML files in a folder are tests. A file that the user names is always one."""

from pathlib import Path

from failsim.files.scenario_files import may_be_scenario
from failsim.scenario.loader import load_variants
from failsim.scenario.model import Scenario


def load_discovered(path: str | Path) -> list[Scenario]:
    """Return a file's variants, or none if it is a cluster file or belongs to another tool. Raises ScenarioError."""
    variants = load_variants(path) if may_be_scenario(Path(path)) else []
    return variants if any(has_events(each) or each.expect.stated for each in variants) else []


NOTHING_TESTED = "The cluster was loaded. The file has no steps, so nothing was tested."


def has_events(scenario: Scenario) -> bool:
    """False for a file that only describes a cluster."""
    return bool(scenario.steps or scenario.may or scenario.failure_rates or scenario.is_in_suite)
