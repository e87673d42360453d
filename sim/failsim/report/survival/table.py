"""The survival table as text, which the terminal, the page and the figure all show."""

from typing import NamedTuple

from failsim.declarations.risks import Risk
from failsim.judge.wording import capitalize
from failsim.report.result_summary import Summary
from failsim.syntax.sequences import distinct

BEST_CHANGE = "Best change"
OTHER_CHANGES = "Other changes"
WHY_NOT = "Why not"
WEAK_POINTS = "Single points of failure"
LOCAL_POINTS = "Local failures that can keep a role down"
RECOVERY = "Longest recovery"

LEFT_OUT = "Left out"


class Entry(NamedTuple):
    """`answer` is `yes`, `no`, `chance`, `inconclusive`, or empty if the design has no such failure."""

    answer: str
    text: str


class SurvivalTable(NamedTuple):
    """`rows` has a label and an entry for each design. `sections` has lines of text by heading; none is empty.

    `conclusions`: for each design, the sentences of its conclusion, by heading.
    """

    designs: list[str]
    rows: list[tuple[str, list[Entry]]]
    caption: str
    sections: dict[str, list[str]]
    conclusions: tuple[dict[str, str], ...] = ()
    notes: Summary = Summary()  # the source of the sections "Settings" and "Assumed"
    risks: tuple[tuple[Risk, ...], ...] = ()  # for each design
    weak_points: tuple[str, ...] = ()  # for each design, in one sentence for a figure's title
    measure: str = ""  # what the entries say, such as `Longest downtime of Orders`

    def list_slide_notes(self) -> dict[str, list[str]]:
        """Return the notes without which the table could be misread, by heading. Advice and defaults are omitted."""
        assumed = (capitalize(note.describe_assumed()) for note in self.notes.shown if note.is_assumption)
        return {
            "Reasons": self.sections.get(WHY_NOT, []),
            "Scope": [self.caption],
            "Warnings": [note.short_text for note in self.notes.warnings],
            "Assumed": list(distinct(assumed)),
            "Client wait": self.sections.get("Client wait", []),
            LEFT_OUT: self.sections.get(LEFT_OUT, []),
        }
