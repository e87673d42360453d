"""The errors of input that the loader refuses."""

from failsim import ScenarioError


def list_errors(load, *arguments, **keywords):
    """Return the problem of each error that this call raises, or an empty list."""
    try:
        load(*arguments, **keywords)
    except ScenarioError as error:
        return [each.problem for each in error.split()]
    return []
