"""The result of checking one script or ticket, in every form that `failsim runbook` can output."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from rich.console import Console

from failsim import api
from failsim.explore.check import Check
from failsim.explore.repair.autofix import Correction
from failsim.json_types import JsonObject
from failsim.judge.loss_window import LossWindow, Windows, count_tolerated
from failsim.judge.result import Result, combine_results
from failsim.judge.verdict import Verdict
from failsim.judge.wording import describe_disturbance
from failsim.report.acceptance import WARNINGS, Acceptance, is_suppressed_warning
from failsim.report.check_result_data import CheckFailure, CheckResultData
from failsim.report.file_report import Suppressed
from failsim.report.findings import (
    FIRST_LINE,
    TOLERATED,
    WARNING,
    LineFinding,
    findings,
    list_warnings,
    merge_findings,
    notes,
)
from failsim.report.ignored_sentences import IgnoredText, drop_unresolved, ignored_as_json
from failsim.report.page.procedure import render_procedure_page
from failsim.report.runbook_result import CALM_START, RunbookContext, describe_windows, show_runbook, show_runbook_check
from failsim.scenario.model import Scenario


@dataclass(frozen=True)
class ProcedureResult:
    """`scenario`: the procedure and the failover on `cluster`. `verdict`: its run with the default or seeded timing.

    `check` and `disturbed`: the results of `--check` and `--disturbed`. `remarks`: notices about the files that were
    read. `fix`: the correction, if one was searched for. `accepted`: the suppressed findings. `unused`: the warnings
    about unused suppressions. `strict`: warnings are failures. `windows`: the window of each loss under each
    disturbance; `disturbed` does not have the accepted ones as failures.
    """

    cluster: Scenario
    scenario: Scenario
    verdict: Verdict
    check: Check | None
    disturbed: Mapping[str, Check]
    context: RunbookContext
    remarks: tuple[str, ...] = ()
    fix: Correction | None = None
    accepted: tuple[Suppressed, ...] = ()
    unused: tuple[LineFinding, ...] = ()
    strict: bool = False
    windows: Windows = field(default_factory=dict)

    @property
    def checks(self) -> tuple[Check, ...]:
        """Every search that was made; the last one may have been interrupted."""
        return () if self.check is None else (self.check, *self.disturbed.values())

    @property
    def passed(self) -> Result:
        """True for a pass, False for a failure, None if inconclusive."""
        passed = combine_results(*(each.passed for each in self.checks)) if self.checks else self.verdict.passed
        return self.acceptance.decide(passed) if self.strict else passed

    @cached_property
    def acceptance(self) -> Acceptance:
        warnings = tuple(each for each in self.findings() if each.rule in WARNINGS)
        return Acceptance(self.accepted, warnings, self.strict, count_tolerated(self.windows.values()))

    @property
    def commentary(self) -> IgnoredText:
        """The sentences of a ticket that were ignored."""
        return drop_unresolved(self.context.talk, (self.check or self.verdict).unresolved)

    def with_fix(self, fix: Correction | None, recommended: str) -> ProcedureResult:
        return replace(self, fix=fix, context=replace(self.context, recommended=recommended))

    def findings(self) -> list[LineFinding]:
        """The findings of `--format`, without the suppressed ones."""
        kept = (each for each in self._findings if not is_suppressed_warning(each, self.scenario.suppressions))
        return [*kept, *self.unused]

    def suppressed(self) -> list[Suppressed]:
        return list(self.accepted)

    @cached_property
    def _findings(self) -> list[LineFinding]:
        if self.check is None:
            return list(findings(self.verdict))
        checks = self.checks
        runs = (run for each in checks if each is self.check or each.failing for run in list_examples(each))
        broken = (why for each in checks for why, shown in each.failing.items() if not shown.replay)
        left = (*broken, *(line for each in checks for line in each.unfinished))
        unresolved = (entry for each in checks for entry in each.unresolved)
        found = list(self._with_windows(merge_findings(runs, left, unresolved, self.check.not_reached)))
        # A script without writes has no example run, and the examples do not show every disturbed run.
        for warnings in (list_warnings(self.verdict), list_check_warnings(checks)):
            known = {(each.location, each.id) for each in found}
            found += (each for each in warnings if (each.location, each.id) not in known)
        return found

    def _with_windows(self, found: list[LineFinding]) -> Iterator[LineFinding]:
        """Add the longest window to each loss, and drop the losses that are accepted under every disturbance."""
        for finding in found:
            own = [
                (what, each)
                for what, each in self._windows()
                if each.location == finding.location and finding.id in each.rules
            ]
            if not own:
                yield finding
            elif failing := [(what, each) for what, each in own if not each.accepted]:
                what, longest = max(failing, key=lambda each: (each[1].length is None, each[1].length or 0))
                yield finding._replace(message=f"{finding.message}; {longest.describe_under(what)}")

    def _windows(self) -> Iterator[tuple[str, LossWindow]]:
        return ((what, each) for what, some in self.windows.items() for each in some)

    def notes(self) -> list[LineFinding]:
        """The assumptions, owner conditions and tolerated losses, which are not findings."""
        tolerated = (
            LineFinding(
                each.location or FIRST_LINE,
                TOLERATED,
                f"the change can be lost ({', '.join(each.rules)}); {each.describe_under(what)}",
            )
            for what, each in self._windows()
            if each.tolerated
        )
        assumed = (self.check or self.verdict).assumptions
        return [*notes(assumed, self.context.conditions, passed=self.passed is not False), *tolerated]

    def to_json(self) -> JsonObject:
        """The document of `--json`."""
        conditions = [each.to_json() for each in self.context.conditions]
        disturbed = {
            what: {**each.to_json(), "loss_windows": [window.to_json() for window in self.windows.get(what, ())]}
            for what, each in self.disturbed.items()
        }
        return {
            **(self.check or self.verdict).to_json(),
            "file": self.context.file,
            **ignored_as_json(self.commentary),
            **({"owner_conditions": conditions} if conditions else {}),
            **({"disturbed": disturbed, "tolerated": self.acceptance.tolerated} if disturbed else {}),
            "passed": self.passed,
            **(self.acceptance.to_json() if self.strict or self.scenario.suppressions else {}),
        }

    def show(self, out: Console, *, timeline: bool = False, verbose: bool = False) -> None:
        """Print the result for a terminal."""
        context = replace(
            self.context, talk=self.commentary, acceptance=self.acceptance, timeline=timeline, verbose=verbose
        )
        if self.check is None:
            show_runbook(self.verdict, context, out)
        else:
            disturbed = {
                what: replace(to_check_result_data(each), windows=self.windows.get(what, ()))
                for what, each in self.disturbed.items()
            }
            show_runbook_check(to_check_result_data(self.check), disturbed, self.verdict, context, out)

    def to_html(self, text: str) -> str:
        """The page of `--page`. `text`: the procedure."""
        fix = self.fix
        return render_procedure_page(
            self.verdict,
            text,
            fix.text if fix is not None and fix.summary and fix.keeps_everything else None,
            self._scope(),
            drop_unresolved(self.context.talk, self.verdict.unresolved),
            proved=combine_results(*(each.passed for each in self.checks)),
            conditions=self.context.conditions,
            recommended=self.context.recommended,
            acceptance=self.acceptance,
            checked=[*self.findings(), *self.notes()] if self.check else (),
        )

    def _scope(self) -> Iterator[str]:
        """Yield the page's sentences on what was assumed and what was explored."""
        pace, check, other = self.context.pace, self.check, "other " * bool(self.accepted)
        if not self.cluster.inferred:
            yield f"The cluster and its registry values start as described in the cluster file ({self.cluster.title})."
        yield f"The time between lines is {pace}." if pace else "The script runs without pauses."
        yield (
            "After the last line, the owner node loses power. "
            "This failover gives the cluster no chance to save changes."
        )
        if check is None:
            yield "One timing was simulated. Add --check to check every possible timing."
        elif check.passed:
            yield f"Result of --check: no {other}change is lost in any possible timing ({check.schedules:,} checked)."
        else:
            yield from (f"Result of --check: {line}" for line in check.failures or check.left)
        for what, each in self.disturbed.items():
            windows = self.windows.get(what, ())
            nothing = f"no {other}change is lost" + " outside the tolerated windows" * any(w.tolerated for w in windows)
            outcome = "the procedure can fail" if each.failures else "; ".join(each.left) or nothing
            during = " during the procedure" * bool(each.scenario.may)
            yield " ".join((f"If {describe_disturbance(what)}{during}: {outcome}.", *describe_windows(windows)))
        if self.disturbed:
            yield CALM_START


def _replay(token: str, check: Check) -> Verdict:
    """One run of a check. Whether its failures are certain is decided by all timings, not by this one."""
    runs: dict[str, Verdict] = vars(check).setdefault("_replays", {})  # the findings and the report need the same runs
    if token not in runs:
        runs[token] = api.replay(token, check.scenario)
        runs[token].uncertainty = check.uncertainty
    return runs[token]


def list_check_warnings(checks: Iterable[Check]) -> list[LineFinding]:
    """The likely mistakes in the writes of all disturbed runs."""
    found = dict.fromkeys(each for check in checks for each in check.warnings)
    return [LineFinding(location or FIRST_LINE, WARNING, each.text, each.id) for location, each in found]


def list_examples(result: Check) -> Iterator[Verdict]:
    """The shortest run to each failure, and to each fate and cause of a write."""
    fates = (shown for writes in result.writes.values() for shown in (*writes.fates.values(), *writes.causes.values()))
    for token in dict.fromkeys(shown.replay for shown in (*result.failing.values(), *fates) if shown.replay):
        yield _replay(token, result)


def to_check_result_data(check: Check) -> CheckResultData:
    """Return the report data for a check, with the shortest run to each failure."""
    tokens = dict.fromkeys(shown.replay for shown in check.failing.values() if shown.replay)
    runs = {token: _replay(token, check) for token in tokens}
    return CheckResultData(
        passed=check.passed,
        schedules=check.schedules,
        complete=check.complete,
        interrupted=check.interrupted,
        failing=tuple(
            CheckFailure(line, shown.schedules, shown.replay, shown.departures, runs.get(shown.replay))
            for line, shown in check.failing.items()
        ),
        writing=tuple(check.writes),
        skipping=tuple(label for label, writes in check.writes.items() if writes.without),
        uniform=all(writes.always for writes in check.writes.values()),
        bounds=check.bounds,
        unfinished=check.unfinished,
        unresolved=check.unresolved,
        not_reached=check.not_reached,
        assumptions=check.assumptions,
        uncertainty=check.uncertainty,
    )
