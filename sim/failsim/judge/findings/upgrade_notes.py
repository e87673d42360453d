"""The note for a test that fails only because of a change in a release."""

from collections.abc import Collection, Iterator

from failsim.declarations.assumptions import NO_DISK
from failsim.history.account import Location
from failsim.history.notes import (
    CLUSTER_SERVICE_DISABLED,
    MISSING_ON_REPLICA,
    SLOW_EDIT,
    UNMEASURED_DURATION,
    ScenarioNote,
    make_note,
)
from failsim.syntax.note_wording import Label, NoteParts
from failsim.syntax.sequences import distinct

UPGRADE = "upgrade"
STATED_OBJECTIVE = "limits.objective"
"""The key of a warning about a limit that the user has declared an objective, which no earlier release could load."""

_NEW_RULES = CLUSTER_SERVICE_DISABLED, MISSING_ON_REPLICA


def explain_new_warnings(warnings: Collection[ScenarioNote]) -> Iterator[ScenarioNote]:
    """Yield the note for a test that only these warnings fail, if all of them are new."""
    others = [
        each for each in warnings if each.code != UNMEASURED_DURATION or each.key in (STATED_OBJECTIVE, SLOW_EDIT)
    ]
    if not (warnings and all(each.code in _NEW_RULES or each.key == NO_DISK.key for each in others)):
        return
    if codes := ", ".join(distinct(each.code for each in others)):
        yield make_upgrade_note("", ["this is a warning"], [f"add 'accept_warnings: [{codes}]'"])
    if len(others) < len(warnings):
        change = "a limit must also hold if unmeasured times are slow, so measure them"
        yield make_upgrade_note("", [change], ["add 'limits: regression' to the scenario"], " instead", "0.9.0")


def explain_new_findings(findings: Collection[tuple[Location, str]]) -> Iterator[ScenarioNote]:
    """The same for a script, which accepts a rule with a comment. A missing disk never fails a script."""
    if findings and all(rule in _NEW_RULES for _, rule in findings):
        # One comment has all the ids of its line. An id that matches no finding would be a warning itself.
        lines: dict[str, list[str]] = {}
        for location in sorted({location for location, _ in findings}):
            rules = ", ".join(sorted(rule for at, rule in findings if at == location))
            lines.setdefault(f"'failsim: ignore[{rules}] REASON'", []).append(str(location))
        edits = [f"add the comment {comment} above {', '.join(at)}" for comment, at in lines.items()]
        text = f"If a warning is intended, {', and '.join(edits)}."
        yield make_note(UPGRADE, "", NoteParts(Label.NONE, text, short=text))


def make_upgrade_note(
    key: str, changes: list[str], edits: list[str], scope: str = "", release: str = "0.8.0"
) -> ScenarioNote:
    """The note has no short line, so it needs `--verbose`: most files are newer than the change."""
    text = f"Changed in {release}: {'; '.join(changes)}. To keep the earlier result{scope}, {', and '.join(edits)}."
    return make_note(UPGRADE, key, NoteParts(Label.NONE, text))
