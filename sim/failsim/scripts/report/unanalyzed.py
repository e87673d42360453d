"""Finds the unresolved lines that make a loss or another finding uncertain."""

from collections.abc import Iterator

from failsim.history import account
from failsim.history.account import Entry, Status
from failsim.history.run_facts import Noted
from failsim.judge.verdict import Verdict
from failsim.judge.write_verdicts import WriteVerdict
from failsim.syntax import lazy_re as re

_WITHOUT_EFFECT = (
    *(account.STOPPED, account.NO_ELEMENTS, account.MISSING_INPUT),
    *(account.WRONG_KEY, account.REJECTED, account.UNKNOWN_CHECKPOINTS, "needs-edit"),
)
"""The codes of entries that stand for no unknown action. A command that needs an edit fails as it is written."""

_ONLY_EDITS = re.compile_nocase(
    r"(?:(?:Set|New|Remove|Rename|Clear|Copy)-Item(?:Property)?|reg(?:edit)?(?:\.exe)?)\s[^;&|(\n]*"
)


def find_unanalyzed_before(verdict: Verdict, write: WriteVerdict) -> Entry | None:
    """Return the first unresolved line before a write that may start, stop or move a resource."""
    earlier = (entry for after, entry in _list_unknown_actions(verdict) if after < write.event.command)
    return next((entry for entry in earlier if entry.location != write.location), None)


def has_unanalyzed(verdict: Verdict) -> bool:
    """Whether an unresolved line may put right what the run leaves behind, such as an offline resource."""
    return any(_list_unknown_actions(verdict))


def _list_unknown_actions(verdict: Verdict) -> Iterator[tuple[int, Entry]]:
    """Yield each such line with the ID of the last event before it."""
    monitor = verdict.monitor
    if monitor.facts.unanalyzed is None:
        return
    unresolved = {entry.line_and_text for entry in monitor.entries(Status.UNRESOLVED)}  # without the suppressed ones
    for after, entry in ((after, each.entry) for after, each in monitor.annotations if isinstance(each, Noted)):
        is_unknown = entry.line_and_text in unresolved and entry.code not in _WITHOUT_EFFECT
        if is_unknown and not _ONLY_EDITS.fullmatch(entry.text):
            yield after, entry
