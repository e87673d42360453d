"""The text after the verdict in the last line of a check, a sweep or a map."""

from collections.abc import Sequence

from failsim.history.expect import Expect
from failsim.history.fates import LOSSES
from failsim.history.notes import SLOW_EDIT, UNMEASURED_DURATION, summarize_names
from failsim.json_types import Document
from failsim.judge.findings.warnings import describe_losses
from failsim.judge.outages.estimate_wording import DEFAULT_COVERAGE, describe_coverage
from failsim.judge.verdict import Verdict
from failsim.judge.wording import convert_long_times, format_count, inflect
from failsim.judge.write_verdicts import WriteVerdict
from failsim.report.availability.document import get_roles, read_ranges
from failsim.report.last_line import (
    describe_writes,
    find_worst_write,
    join_clauses,
)
from failsim.syntax.sequences import distinct


def fates_by_label(document: Document) -> dict[str, list[str]]:
    """The fates that each label has anywhere in a search, without duplicates."""
    fates = {label: list(writes["fates"]) for label, writes in document.get("writes", {}).items()}
    for region in document.get("regions", ()):
        for label, fate in region["fates"].items():
            if fate not in fates.setdefault(label, []):
                fates[label].append(fate)
    return fates


def has_one_fate(document: Document, run: Verdict, write: WriteVerdict) -> bool:
    """Whether a write has this fate in every run. Without a label, a sweep has only the share of each loss."""
    if fates := fates_by_label(document).get(run.name_source(write.id)):
        return len(fates) == 1
    losses = document.get("unlabeled", {})
    return not losses if write.survives else losses.get(run.describe_unlabeled(write), {}).get("share") == 1


def describe_unexpected_loss(document: Document, runs: Sequence[Verdict]) -> str:
    """Name the worst loss of a change or a role that nothing expects. Empty if these runs have none."""
    if losing := [run for run in runs if run.loss_warnings]:
        worst = max(losing, key=lambda run: find_worst_write(run).fate in LOSSES)
        scope = "" if has_one_fate(document, worst, find_worst_write(worst)) else "in some timings, "
        return scope + join_clauses(*describe_writes(worst))

    for run in runs:
        for role in (note.key for note in run.outage_warnings):
            return f"{role} can stay down: {convert_long_times(run.outages[role][-1].reason)}."
    return ""


def has_slow_loss(document: Document) -> bool:
    """Whether it has the warning that unmeasured durations can lose an edit."""
    return any(
        (note["code"], note["key"]) == (UNMEASURED_DURATION, SLOW_EDIT) for note in document.get("all_warnings", ())
    )


def _describe_scope(document: Document, expect: Expect) -> str:
    """Say what a search covers. It tries one value of each unmeasured duration, which matters only for delays."""
    if has_slow_loss(document):
        return f"{'in a sample of timings ' if document.get('sampled') else ''}with the default durations"
    coverage = describe_coverage(read_ranges(document)) if expect.depends_on_delays else ""
    if not coverage and any(note["code"] == UNMEASURED_DURATION for note in document.get("all_warnings", ())):
        coverage = DEFAULT_COVERAGE
    if "seeds" in document:
        return f"in {format_count(document['seeds'], 'run')} {coverage}".rstrip()
    if document.get("sampled"):
        return f"in a sample of timings {coverage}".rstrip()
    return f"with any timing, {coverage}" if coverage else "with any possible timing"


def explain_pass(document: Document, expect: Expect) -> str:
    """A pass can include the losses that `expect:` asks for."""
    scope = _describe_scope(document, expect)
    tolerated = distinct(each["label"] for each in document.get("loss_windows", ()) if each["tolerated"])
    if tolerated:
        scope += f", except for the tolerated loss of {summarize_names(tolerated)}"

    losses = describe_losses(fates_by_label(document))
    expected = [loss for label, loss in losses.items() if label in expect.writes and label not in tolerated]
    expected += [f"{name} is down at the end" for name, role in expect.roles.items() if role.online is False]
    expected += ["quorum is lost"] if expect.quorum == "lost" else []
    if expected:
        return f"{'; '.join(expected)}, as expected. No failure {scope}."

    roles = get_roles(document)
    if roles and all(role.get("downtime_bound") == 0 for role in roles.values()):
        return f"{summarize_names(list(roles))} {inflect(len(roles), 'stays', 'stay')} online {scope}."
    return f"no failure {scope}."
