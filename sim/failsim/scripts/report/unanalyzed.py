"""Finds the unresolved line on which the fate of a later change may depend."""

from failsim.history import account
from failsim.history.account import Entry, Status
from failsim.history.run_facts import Noted
from failsim.judge.verdict import Verdict
from failsim.judge.write_verdicts import WriteVerdict
from failsim.syntax import lazy_re as re

_WITHOUT_EFFECT = (
    *(account.STOPPED, account.NO_ELEMENTS, account.MISSING_INPUT),
    *(account.WRONG_KEY, account.REJECTED, account.UNKNOWN_CHECKPOINTS),
)
"""The codes of entries that stand for no unknown action."""

_ONLY_EDITS = re.compile_nocase(
    r"(?:(?:Set|New|Remove|Rename|Clear|Copy)-Item(?:Property)?|reg(?:edit)?(?:\.exe)?)\s[^;&|(\n]*"
)


def find_unanalyzed_before(verdict: Verdict, write: WriteVerdict) -> Entry | None:
    """Return the first unresolved line before a write that may start, stop or move a resource."""
    monitor = verdict.monitor
    if monitor.facts.unanalyzed is None:
        return None
    unresolved = {entry.line_and_text for entry in monitor.entries(Status.UNRESOLVED)}  # without the suppressed ones
    earlier = (each for after, each in monitor.annotations if after < write.event.command)
    for entry in (each.entry for each in earlier if isinstance(each, Noted)):
        is_unknown = entry.line_and_text in unresolved and entry.code not in _WITHOUT_EFFECT
        if is_unknown and entry.location != write.location and not _ONLY_EDITS.fullmatch(entry.text):
            return entry
    return None
