"""The scenario of a script under each disturbance."""

from failsim.scripts.runbook.disturbances.catalog import list_disturbances, with_disturbance


def disturbed_scenarios(scenario):
    """Yield the description and the scenario of each disturbance."""
    for description, act in list_disturbances(scenario, None):
        yield description, with_disturbance(scenario, act)
