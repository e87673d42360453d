"""The one rule that decides a result, and its exit code. A result is True (pass), False (fail) or None (inconclusive).

A file passes only if, in every timing that it allows, its steps do what they say, its expectations hold, and nothing is
lost or left down that it does not expect.
"""

from collections.abc import Sized
from enum import Enum, auto

Result = bool | None


class Standard(Enum):
    """What counts against a result."""

    EXPECTATIONS = auto()
    """Only the stated expectations. It is for the runs and searches that failsim makes for its own questions."""

    FINDINGS = auto()
    """Also what failsim has found, by the weight of each warning and assumption. Users get this by default."""

    STRICT = auto()
    """Every warning is a failure, as with `--strict`."""

    @classmethod
    def choose(cls, *, strict: bool) -> Standard:
        return cls.STRICT if strict else cls.FINDINGS


def decide(*, failures: Sized, doubts: Sized) -> Result:
    """Fail if anything failed. Otherwise, pass only if nothing is in doubt."""
    if len(failures):
        return False
    return None if len(doubts) else True


def combine_results(*results: Result) -> Result:
    """The result of several runs or checks together: the worst of them."""
    failures = [each for each in results if each is False]
    return decide(failures=failures, doubts=[each for each in results if each is None])


def exit_code(*results: Result) -> int:
    """0 for a pass, 1 for a failure, 3 if the results together are inconclusive."""
    return {True: 0, False: 1, None: 3}[combine_results(*results)]
