"""Applies suppressions and `--strict` to the result of a procedure.

The judge applies suppressions to errors and inconclusive lines, in every run. Warnings are suppressed here.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from failsim.history.account import Suppression, find_suppression
from failsim.json_types import JsonObject, without_empty
from failsim.judge.result import Result
from failsim.judge.rule_ids import (
    ALREADY_SET,
    CHECKPOINT_REMOVED,
    FAILING_WARNINGS,
    LOST_UNDO,
    QUORUM_LOST,
    UNSAFE_UNDO,
)
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_count, inflect
from failsim.scripts.report.file_report import Suppressed
from failsim.scripts.report.findings import NOT_REACHED, WARNING, LineFinding, findings

WARNINGS = (WARNING, NOT_REACHED)
"""The values of `LineFinding.rule` that fail only with `--strict`."""


@dataclass(frozen=True)
class Acceptance:
    """The suppressed findings of a result, the warnings that remain, and the number of tolerated losses."""

    suppressed: tuple[Suppressed, ...] = ()
    warnings: tuple[LineFinding, ...] = ()
    strict: bool = False
    tolerated: int = 0

    def fails(self, warning: LineFinding) -> bool:
        """Whether a warning fails the procedure. Some, such as a loss of quorum, do so even without `--strict`."""
        return self.strict or warning.id in FAILING_WARNINGS

    def decide(self, passed: Result) -> Result:
        return False if any(map(self.fails, self.warnings)) else passed

    def conclude(self, passed: Result, summary: str) -> tuple[Result, str]:
        """The result and its last line."""
        parts = [summary.removesuffix(".")]
        count = len(self.warnings)
        if self.strict and count:
            failing = f"{format_count(count, 'warning')} {inflect(count, 'fails', 'fail')} --strict"
            if passed is False:
                parts.append(failing)
            else:  # the warnings are the reason for the failure, so they come first
                parts.insert(0, failing)
        rules = {warning.id for warning in self.warnings}
        if LOST_UNDO in rules:  # the summary is about data that is already there, and would contradict this
            parts = ["the undo does not survive if the change has been made"]
        elif UNSAFE_UNDO in rules:
            parts.append("the script's undo mode is not safe")
        elif ALREADY_SET in rules:
            parts.append("a write passes only because the data is already there")
        if QUORUM_LOST in rules:
            parts.insert(0, "the cluster loses quorum")
        if CHECKPOINT_REMOVED in rules:
            parts.append("a checkpoint can stay removed")
        if self.suppressed:
            parts.append(f"{format_count(len(self.suppressed), 'finding')} suppressed")
        if self.tolerated:
            parts.append(format_tolerated(self.tolerated))
        return self.decide(passed), f"{'; '.join(parts)}."

    def to_json(self) -> JsonObject:
        """The keys to add to a result; none without suppressions and `--strict`."""
        warnings = [_to_json(warning) for warning in self.warnings]
        lists = {
            "suppressed": [{**_to_json(finding), "reason": reason} for finding, reason in self.suppressed],
            "unused_suppressions": [warning for warning in warnings if warning["id"] == UNUSED],
            "strict_failures": warnings if self.strict else [],
        }
        return without_empty(lists)


def format_tolerated(count: int) -> str:
    return f"{count:,} {inflect(count, 'loss', 'losses')} tolerated"


UNUSED = "unused-suppression"


def _to_json(finding: LineFinding) -> JsonObject:
    return {**finding.location.to_json(), "id": finding.id, "message": finding.message}


def is_suppressed_warning(finding: LineFinding, suppressions: Sequence[Suppression]) -> bool:
    return finding.rule in WARNINGS and find_suppression(suppressions, finding.location, finding.id) is not None


def list_suppressed(runs: Iterable[Verdict], others: Iterable[LineFinding] = ()) -> tuple[Suppressed, ...]:
    """The suppressed findings of some runs: for each line and id, those of the first run that has any.

    `others`: findings that belong to no single run.
    """
    suppressed: list[Suppressed] = []
    suppressions: Sequence[Suppression] = ()
    for run in runs:
        suppressions = run.monitor.run_setup.suppressions
        listed = {finding.key for finding, _ in suppressed}
        remaining = {finding for finding in findings(run) if finding.rule not in WARNINGS}

        # The judge omits what is suppressed, so judge the run again without its suppressions.
        monitor = run.monitor.copy()
        monitor.configure(suppressions=())
        for finding in findings(Verdict(run.history, monitor=monitor)):
            comment = find_suppression(suppressions, finding.location, finding.id)
            if comment and finding not in remaining and finding.key not in listed:
                suppressed.append(Suppressed(finding, comment.reason))

    for finding in others:
        comment = find_suppression(suppressions, finding.location, finding.id)
        if comment and all(finding.key != old.key for old, _ in suppressed):
            suppressed.append(Suppressed(finding, comment.reason))
    return tuple(sorted(suppressed, key=lambda item: item.finding.location.main_line))


def list_used(suppressions: Sequence[Suppression], suppressed: Iterable[Suppressed]) -> tuple[Suppression, ...]:
    """The suppression comments that apply to at least one of the findings."""
    used = {find_suppression(suppressions, finding.location, finding.id) for finding, _ in suppressed}
    return tuple(comment for comment in suppressions if comment in used)
