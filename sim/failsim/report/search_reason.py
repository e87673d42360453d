"""The text after the verdict in the last line of a check, a sweep or a map."""

from collections.abc import Iterable, Sequence

from failsim.history.account import (
    CONDITIONAL,
    DISPUTED,
    FAILURE_RATES,
    GUESSED,
    NOTHING_CHECKED,
    SECOND_CLUSTER,
    UNNOTICED_FAULT,
    WITNESS_RESOURCE,
)
from failsim.history.expect import Expect
from failsim.history.fates import LOSSES
from failsim.history.notes import SCRIPT_ERROR, SLOW_EDIT, UNMEASURED_DURATION, ScenarioNote, summarize_names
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


def _describe_scope(document: Document, expect: Expect | None) -> str:
    """Say what a search covers. It tries one value of each unmeasured duration, which matters only for delays."""
    if has_slow_loss(document):
        return f"{'in a sample of timings ' if document.get('sampled') else ''}with the default durations"
    coverage = describe_coverage(read_ranges(document)) if expect and expect.depends_on_delays else ""
    if not coverage and any(note["code"] == UNMEASURED_DURATION for note in document.get("all_warnings", ())):
        coverage = DEFAULT_COVERAGE
    if "seeds" in document:
        return f"in {format_count(document['seeds'], 'run')} {coverage}".rstrip()
    if document.get("sampled"):
        return f"in a sample of timings {coverage}".rstrip()
    return f"with any timing, {coverage}" if coverage else "with any possible timing"


def explain_pass(document: Document, expect: Expect | None) -> str:
    """A pass can include the losses that `expect:` asks for."""
    scope = _describe_scope(document, expect)
    tolerated = distinct(each["label"] for each in document.get("loss_windows", ()) if each["tolerated"])
    if tolerated:
        scope += f", except for the tolerated loss of {summarize_names(tolerated)}"
    if expect is None:
        return f"no failure {scope}."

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


def explain_inconclusive(document: Document, warnings: Iterable[ScenarioNote]) -> str:
    """The last line of an inconclusive result. `passed_over` lists what could not be analyzed."""
    if document.get("outdated"):
        return "the stored runs have no failure, but they are outdated."
    entries = document.get("passed_over", ())
    codes = {entry.get("code") for entry in entries}
    if FAILURE_RATES in codes:
        return "no failure was found, but this check does not cover 'failure_rates'."
    if DISPUTED in codes:
        return "the result depends on checkpoints that are not known."
    if CONDITIONAL in codes:
        return "the procedure fails in some cases."
    if codes == {GUESSED}:
        return "no loss found, but the cluster is a guess."
    if codes == {NOTHING_CHECKED} and any(note.code == SCRIPT_ERROR for note in warnings):
        return "no failure was found, but a script ends with an error."
    if SECOND_CLUSTER in codes:
        return "no failure was found, but the surviving side of a split brain is not simulated."
    if WITNESS_RESOURCE in codes:
        return "no failure was found, but the resource of a failed witness is not simulated."
    if UNNOTICED_FAULT in codes:
        return "no failure was found, but a run ends too early to confirm that quorum is kept."

    reasons = [f"{format_count(len(entries), 'command')} could not be analyzed"] if entries else []
    if len(document["left"]) > len(entries):
        reasons.append("not every timing was checked")
    return f"no failure was found, but {' and '.join(reasons)}."
