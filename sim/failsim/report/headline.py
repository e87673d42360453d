"""The headline of a failing run, with which the terminal, pytest, JUnit, pages and the index of a suite begin."""

from collections.abc import Collection
from typing import NamedTuple

from failsim.history.fates import LOSSES
from failsim.history.notes import UNCHECKED_LOSS, ScenarioNote
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.failures.stored_failures import get_failure
from failsim.judge.shown_failures import (
    find_failing_write,
    is_detail,
    merge_failures,
    state_failure,
    state_write,
    wants_survival,
    word_failure,
)
from failsim.judge.verdict import Verdict
from failsim.judge.write_verdicts import WriteVerdict
from failsim.report.picture.opening import find_opening


class Headline(NamedTuple):
    """`what`: what happened and why, as a sentence without its period. `story`: the whole outage behind it.

    `failure`: the line that `what` is about. `others`: the lines of the remaining failures.
    """

    what: str = ""
    story: str = ""
    failure: str = ""
    others: tuple[str, ...] = ()

    def list_untold(self, verdict: Verdict) -> list[str]:
        """Return the other failures, except those that the story of a write explains."""
        return [line for line in self.others if not _is_told(verdict, get_failure(line))]


def state_note(note: ScenarioNote) -> str:
    """What a warning or an assumption says, without its label and its advice."""
    return note.parts._replace(advice="", fix="").describe(labeled=False, brief=True)


def _is_told(verdict: Verdict, failure: Failure) -> bool:
    return wants_survival(failure) and find_failing_write(verdict, failure) is not None


def _find_unexpected_loss(verdict: Verdict) -> WriteVerdict | None:
    losses = (write for write in verdict.writes if write.fate in LOSSES and not is_detail(write))
    return next((write for write in losses if write.label not in verdict.begin.expect.writes), None)


def build_headline(verdict: Verdict, failures: Collection[str]) -> Headline:
    """Lead with the earliest of these failures, because the later ones often follow from it."""
    lines = list(merge_failures(word_failure(verdict, line) for line in failures).values())
    if not lines:
        return Headline()
    opening = find_opening(verdict, failures)
    first = opening.failure if opening.failure in lines else lines[0]
    others = tuple(line for line in lines if line != first)
    if get_failure(first).expected == (UNCHECKED_LOSS,) and (write := _find_unexpected_loss(verdict)):
        return Headline(state_write(verdict, write), failure=first, others=others)
    warning = dict(zip(verdict.warning_lines, verdict.failing_warnings, strict=True)).get(first)
    if warning and warning.parts.short:  # its details are listed as not analyzed
        return Headline(state_note(warning).removesuffix("."), failure=first, others=others)
    if first != opening.failure or get_failure(first).subject is Subject.WRITES:  # a write has a story of its own
        return Headline(state_failure(first, verdict), failure=first, others=others)
    role = f"{opening.roles[0]}: " if get_failure(first).subject is Subject.EVENTS and opening.roles else ""
    return Headline(role + state_failure(first, verdict, opening.trigger), opening.why, first, others)
