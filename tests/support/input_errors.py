"""The errors of input that the loader refuses."""

from unittest.mock import patch

from failsim import ScenarioError

GENERATING_FOLDERS = (
    "benchmarks",
    "bulk",
    "crashes",
    "explore",
    "laws",
    "quality",
    "reference",
    "regressions",
    "simulated",
)
"""Their generators combine every command and fault with every cluster, which a user's file may not."""


def tolerate_unclear_input():
    """Return a context in which every scenario loads as an export does, with a warning for an unclear line."""
    return patch("failsim.scenario.input_errors.is_exported", return_value=True)


def list_errors(load, *arguments, **keywords):
    """Return the problem of each error that this call raises, or an empty list."""
    try:
        load(*arguments, **keywords)
    except ScenarioError as error:
        return [each.problem for each in error.split()]
    return []
