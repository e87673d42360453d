"""The facts that a student needs, besides the commands and faults, to predict the result of a run."""

from collections.abc import Iterator

from failsim.history import events
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_clock

_POLICIES = {
    "merge": "keeps unsaved changes that do not conflict with the checkpoint",
    "quarantine": "first exports unsaved changes to a file",
}


def list_evidence(verdict: Verdict) -> Iterator[str]:
    """Yield the policy unless it is that of Windows, wrong clocks, and what was read before the last write."""
    history = verdict.history
    policy = verdict.begin.policy
    if policy in _POLICIES:
        yield f"The policy is '{policy}', which Windows does not have: a restore {_POLICIES[policy]}."
    offsets = {event.node: event.stamp - event.at for event in history if isinstance(event, events.EventLog)}
    for node, offset in offsets.items():
        if offset:
            yield f"The clock of {node} is {format_clock(abs(offset))} {'ahead' if offset > 0 else 'behind'}."
    # Later output could give the answer away, and a command that changes something only confirms the change.
    last_write = max((event.id for event in history if isinstance(event, events.Write)), default=0)
    causes = {cause for event in history for cause in event.because}
    for event in history[:last_write]:
        if isinstance(event, events.Command) and event.output and event.id not in causes:
            yield f"Output at {format_clock(event.at)}:"
            yield from (line for line in event.output.splitlines() if line.strip("- "))
