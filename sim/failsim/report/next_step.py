"""The causes of a failed expectation, and the next step.

A numeric setting is a cause only if it is the timer of a long wait, or if a rerun with another value meets a failed
expectation.

Invariant: a next step is a change with which a rerun passed, or a command that gives more detail. It never weakens an
           expectation. A lost registry change has its own tested fix.
"""

from failsim.judge.failures.failure import Subject
from failsim.judge.outages import Diagnosis
from failsim.judge.verdict import Verdict
from failsim.report.picture.opening import find_opening
from failsim.syntax.quoting import quote_path


def _get_diagnosis(verdict: Verdict) -> Diagnosis:
    """Only a `Run` has one, because a history alone cannot be repeated."""
    return getattr(verdict, "diagnosis", Diagnosis())


def list_causes(verdict: Verdict) -> tuple[str, ...]:
    """The causes of the role in the headline come first, because a page shows only one beside it."""
    diagnosis = _get_diagnosis(verdict)
    roles = find_opening(verdict).roles if len(diagnosis.causes) > 1 else ()
    own = [cause for role, cause in diagnosis.by_role if role in roles]
    return tuple(f"Cause: {cause}." for cause in sorted(diagnosis.causes, key=lambda cause: cause not in own))


def suggest_next_step(verdict: Verdict) -> str:
    """Return the next step after a failure, or an empty string if none is known to help."""
    if fixes := _get_diagnosis(verdict).fixes:
        return f"Next step: {', or '.join(fixes)}. With that change, this run meets every expectation."
    if (
        verdict.file
        and verdict.availability.quorum_losses
        and any(each.subject is Subject.QUORUM for each in verdict.failed)
    ):
        return f"Next step: to see which failures the cluster survives, run: failsim survive {quote_path(verdict.file)}"
    return ""
