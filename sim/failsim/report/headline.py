"""The headline of a failing run, with which the terminal, pytest, JUnit, pages and the index of a suite begin."""

from collections.abc import Collection
from typing import NamedTuple

from failsim.judge.failures.failure import Subject
from failsim.judge.failures.stored_failures import get_failure
from failsim.judge.shown_failures import merge_failures, state_failure, word_failure
from failsim.judge.verdict import Verdict
from failsim.report.next_step import list_causes
from failsim.report.picture.opening import find_opening


class Headline(NamedTuple):
    """`what`: the role, what was expected and what was found. `others`: the remaining failures.

    `trigger`: the fault or command that began the outage. `story`: the whole outage, from that trigger on.
    """

    what: str = ""
    trigger: str = ""
    story: str = ""
    others: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.what}. Trigger: {self.trigger}" if self.trigger else self.what

    def explain(self, verdict: Verdict) -> list[str]:
        """Return the lines that follow `what`."""
        return list(filter(None, (self.story, *list_causes(verdict))))


def build_headline(verdict: Verdict, failures: Collection[str]) -> Headline:
    """Lead with the earliest of these failures, because the later ones often follow from it."""
    lines = list(merge_failures(word_failure(verdict, line) for line in failures).values())
    if not lines:
        return Headline()
    opening = find_opening(verdict, failures)
    first = opening.failure if opening.failure in lines else lines[0]
    headline = Headline(state_failure(first), others=tuple(line for line in lines if line != first))
    if first != opening.failure or get_failure(first).subject is Subject.WRITES:  # a write has a story of its own
        return headline
    return headline._replace(what=opening.what.removesuffix("."), trigger=opening.trigger, story=opening.why)
