"""The one rule that decides a result, for a run, a check, a sweep and a map, and its exit code.

A result is True (pass), False (fail) or None (inconclusive).
"""

import warnings
from collections.abc import Sized

Result = bool | None


def decide(*, failures: Sized, unresolved: Sized, incomplete: bool = False) -> Result:
    """Fail if anything failed. Otherwise pass only if every command is accounted for and the search is complete."""
    if len(failures):
        return False
    return None if len(unresolved) or incomplete else True


def warn_of_truth_test(result: object) -> bool:
    """The `__bool__` of every result class. A result has always been true, even if it failed, so that stays."""
    name = type(result).__name__
    message = f"this {name} object is always true, even if it failed; test its '.passed' instead"
    warnings.warn(message, UserWarning, stacklevel=3)
    return True


def combine_results(*results: Result) -> Result:
    """The result of several runs or checks together: the worst of them."""
    return decide(failures=[each for each in results if each is False], unresolved=(), incomplete=None in results)


def exit_code(*results: Result) -> int:
    """0 for a pass, 1 for a failure, 3 if the results together are inconclusive."""
    return {True: 0, False: 1, None: 3}[combine_results(*results)]
