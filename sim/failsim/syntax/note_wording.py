"""A note as data, and the only place that joins it into a line. Reports select parts, and never cut up a line."""

import re
from enum import StrEnum
from typing import NamedTuple


class Label(StrEnum):
    NONE = ""
    WARNING = "Warning"
    ASSUMED = "Assumed"
    NOTE = "Note"
    NEVER_REACHED = "Never reached"


class Weight(StrEnum):
    """What a warning does to a result, unless the scenario accepts it."""

    FAILURE = "failure"
    DOUBT = "doubt"  # the result is inconclusive
    NOTE = "note"  # it fails only with --strict
    LATENT = "latent"  # a note about a failover that is not simulated; a run in which its role moves adds a doubt


class NoteParts(NamedTuple):
    """The parts of a note. It is a tuple so that `json` can encode it. Files store the fields in this order."""

    label: Label
    statement: str
    short: str = ""  # replaces the statement in default output
    place: str = ""  # such as `step 2`
    error: str = ""  # completes the statement, and can differ between timings
    advice: str = ""  # for a warning that may be intended, or may follow from a failure
    fix: str = ""  # for a risky setting or a doubt; no run has tested it
    roles: tuple[str, ...] = ()  # those that a setting affects
    weight: Weight | None = None  # if it differs from that of the note's code

    def describe(self, *, labeled: bool = True, brief: bool = False) -> str:
        statement = f"{self.statement} {self.error}." if self.error else self.statement
        if brief and self.short:
            statement = self.short
        line = ": ".join(filter(None, (self.label if labeled else "", self.place, statement)))
        return " ".join(filter(None, (line, self.advice, self.fix)))


_STORED = (
    r"(?s)(?:(Warning|Assumed|Note): )?(.*?)(?:(?<=' failed with) (\w+ \(\d+\))\.|(?<= stops the script:) (.*?)\.)?"
    r"(?: ((?:If (?:the step must fail|it may fail|that is intended), |Check the target and the time).*))?"
)


def read_stored_note(text: str) -> NoteParts:
    """Read a note of which a JSON document or a sweep folder has only the line."""
    found = re.fullmatch(_STORED, text)
    assert found is not None
    label, statement, rejection, uncaught, advice = found.groups("")
    short = f"{statement.removesuffix(':')}." if uncaught else ""
    return NoteParts(Label(label), statement, short, error=rejection or uncaught, advice=advice)
