"""The words of every failure: one phrase for what was expected, and one for what was found instead."""

from enum import StrEnum


class Wanted(StrEnum):
    """The kind of expectation that fails. `other`: one that a scenario does not state."""

    OTHER = "other"
    VALUE = "value"
    OWNER = "owner"
    CAUSE = "cause"
    DOWNTIME = "downtime"
    FAILOVERS = "failovers"
    FINAL_STATE = "final-state"
    COMPLETION = "completion"
    NO_ANOMALY = "no-anomaly"
    NO_WARNING = "no-warning"
    OUTAGE = "outage"
    OUTAGES = "outages"

    @property
    def is_about_outages(self) -> bool:
        return self in (Wanted.DOWNTIME, Wanted.OUTAGE, Wanted.OUTAGES)


class Found(StrEnum):
    """The kind of thing that a run found instead."""

    NOTHING = "nothing"
    VALUE = "value"
    OWNER = "owner"
    OWNER_WHILE_DOWN = "owner-while-down"
    MEMBER = "member"
    EXIT_CODE = "exit-code"
    DOWNTIME = "downtime"
    STILL_DOWN = "still-down"
    FATE = "fate"
    CAUSE = "cause"
    MASKED = "masked"
    NO_WRITE = "no-write"
    REJECTION = "rejection"
    NO_ROLE = "no-role"
    UNFINISHED = "unfinished"
    LATER_STEPS = "later-steps"
    MESSAGE = "message"


MASKED = "superseded by a later change, but it would not have been kept otherwise"

WANTED_PHRASES = {
    Wanted.OTHER: "",
    Wanted.VALUE: "expected {expected}",
    Wanted.OWNER: "expected on {expected}",
    Wanted.CAUSE: "expected {0.fate} by {expected}",
    Wanted.DOWNTIME: "expected at most {max_time} of downtime",
    Wanted.OUTAGE: "expected no outage longer than {max_time}",
    Wanted.OUTAGES: "expected at most {max_outages}",
    Wanted.FAILOVERS: "expected at most {max_failovers}",
    Wanted.FINAL_STATE: "expected {expected} at the end",
    Wanted.COMPLETION: "{expected} never completed",
    Wanted.NO_ANOMALY: "unexpected {expected}",
    Wanted.NO_WARNING: "warning ({expected})",
}

FOUND_PHRASES = {
    Found.NOTHING: "",
    Found.VALUE: ", found {0.found}",
    Found.OWNER: ", found on {0.found}",
    Found.OWNER_WHILE_DOWN: ", found it down, owned by {0.found}",
    Found.MEMBER: ", but for {0.detail} found {0.found}",
    Found.EXIT_CODE: ", found {0.found} (an exit code without an error does not count)",
    Found.DOWNTIME: ", found {downtime}",
    Found.STILL_DOWN: ", found it still down at the end",
    Found.FATE: ", found {0.fate}{cause}",
    Found.CAUSE: ", found {0.fate} by {0.cause}",
    Found.MASKED: MASKED,
    Found.NO_WRITE: "; its step made no write",
    Found.REJECTION: "{separator}its command failed with {0.found}: {0.detail}",
    Found.NO_ROLE: "the role was never created",
    Found.UNFINISHED: ", or was never run because of one that did not",
    Found.LATER_STEPS: ", nor did {later_steps}",
    Found.MESSAGE: ": {0.detail}",
}
