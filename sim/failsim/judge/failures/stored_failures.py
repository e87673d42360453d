"""The stored formats of a failure. Their text is in users' files, so it stays the same when the wording changes.

A history has `Mismatch` events. Sweep folders, golden verdicts and JSON documents have lines, and `roles.csv` has
names. No other module reads a failure from text.
"""

import re
from collections.abc import Iterable

from msgspec.structs import replace

from failsim.history.events import EXPECTED, ON_NODE, Mismatch
from failsim.history.fates import Cause
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.failures.failure_wording import Found, Wanted

NEVER_COMPLETED = "never completed, or was never run because of one that did not"

_NAMES = {
    Found.NOTHING: "{0.why}",
    Found.MASKED: "superseded by a later change, but it would not have been kept otherwise",
    Found.REJECTION: "its command failed with {0.found}: {0.detail}",
    Found.NO_ROLE: "the role was never created",
    Found.UNFINISHED: "{0.expected[0]} " + NEVER_COMPLETED,
    Found.MESSAGE: "unexpected {0.expected[0]}: {0.detail}",
}
"""The part of a name in `roles.csv` after the topic, unless the failure is that of a stated expectation."""


def name_failure(failure: Failure) -> str:
    """Return a failure's name in `roles.csv`, without the figures that depend on the timing: `roles: Shop`."""
    if failure.kind is Wanted.NO_WARNING:
        return f"warning ({failure.expected[0]})"
    if failure.kind in (Wanted.OTHER, Wanted.COMPLETION, Wanted.NO_ANOMALY):
        name = ": ".join((*failure.topic, _NAMES[failure.finding].format(failure)))
        # A user's message or command can read like an expectation, and stored names end before that.
        return re.sub(r"^(?:step \d+: )?(.*?): expected (?s:.*)", r"\1", name)
    # A role that is known to stay down in some timings must still keep its limits in the others.
    if failure.kind is Wanted.OUTAGES:
        return ": ".join((*failure.topic, "max_outages"))
    if failure.kind is Wanted.OUTAGE and failure.finding is Found.DOWNTIME:
        return ": ".join((*failure.topic, "max_outage"))
    return ": ".join(failure.topic)


def fails_anyway(role: str, failures: Iterable[Failure]) -> bool:
    """Whether the role fails for another reason than its outage limits, which then say nothing more."""
    return f"{Subject.ROLES}: {role}" in map(name_failure, failures)


def read_mismatch(unmet: Mismatch, step: int = 0) -> Failure:
    """Return the failure for what a step, or else the end of the run, has found."""
    *target, wanted = filter(None, re.split(f"(?:^|: )(?={EXPECTED})", unmet.expectation, maxsplit=1))
    kind = Wanted.VALUE
    expected = [wanted.removeprefix(EXPECTED)]
    if wanted.startswith(EXPECTED + ON_NODE):
        kind = Wanted.OWNER
        expected = wanted.removeprefix(EXPECTED + ON_NODE).split(" or ")

    subject = Subject(unmet.subject or Subject.STEPS)
    name = unmet.name
    if step:
        subject = Subject.STEPS
        name = f"step {step}"
        target = [*filter(None, (unmet.subject, unmet.name)), *target]
    finding = Found.OWNER if unmet.is_about_owner else Found.VALUE
    found = unmet.found.removeprefix(ON_NODE)
    return Failure.of(
        subject, name, kind, finding, expected=tuple(expected), found=found, target=tuple(target), step=step
    )


def read_line(line: str) -> Failure:
    """Recover the facts that decisions need. The others stay part of `found` or `why`, so that no text is lost."""
    if parts := re.fullmatch(r"(?s)warning \(([\w-]+)\): (.*)", line):
        return Failure.of(Subject.STEPS, "", Wanted.NO_WARNING, Found.MESSAGE, expected=(parts[1],), detail=parts[2])
    if parts := re.fullmatch(rf"(?s)(.*) {NEVER_COMPLETED}(.*)", line):
        return Failure.of(
            Subject.STEPS, "", Wanted.COMPLETION, Found.UNFINISHED, expected=(parts[1],), condition=parts[2]
        )

    subjects = "|".join(Subject)
    if parts := re.fullmatch(
        rf"(?s)(?:step (\d+): )?(?:({subjects}): )?(?:(.*?): )??(expected .*?)(?:, found (.*))?", line
    ):
        step, subject, name, expectation, found = parts.groups("")
        failure = read_mismatch(Mismatch(subject, name, expectation, found), int(step or 0))
        if not found:
            return failure.with_facts(finding=Found.NOTHING)
        return replace(failure, cause=Cause.UNSAVED) if found.endswith("(unsaved)") else failure
    if parts := re.fullmatch(rf"(?s)({subjects}): (?:(.+?): )?(.*)", line):
        return Failure(Subject(parts[1]), parts[2] or "", parts[3])
    return Failure(Subject.STEPS, "", line)


def format_failure_briefly(failure: str, anomalies: Iterable[str]) -> str:
    """A stored line without the detail of an unexpected anomaly, which names a checkpoint's version."""
    heads = (f"anomalies: unexpected {kind}" for kind in anomalies)
    return next((head for head in heads if failure.startswith(head)), failure)
