"""Everything that `failsim runbook` computes for one script or ticket, without printing.

`check_procedure` takes plain, picklable arguments, so it can run in a test or in a worker process. It raises
`ScenarioError` for an invalid procedure, `InputError` for an invalid option, and `RunError`.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, partial
from pathlib import Path

from msgspec.structs import replace

from failsim import api
from failsim.checkpoint.policy import Policy
from failsim.commands.transcript import decode_transcript
from failsim.explore.check import Check, skip_check
from failsim.explore.checker.search import AT_MOST
from failsim.explore.checker.slicing_disturbances import explain_listings
from failsim.explore.disturbed_checks import DisturbedChecks
from failsim.explore.owners import OwnerResults, check_other_owners
from failsim.explore.repair.autofix import Correction, Rehearse, find_correction
from failsim.explore.runs.alternatives import list_variants
from failsim.explore.runs.deadline import OutOfTimeError, is_out_of_time
from failsim.explore.runs.rerun import share_default_run
from failsim.explore.stops import list_left, list_not_undone
from failsim.history.account import NOT_UNDONE, Suppression
from failsim.judge.conditions import OwnerCondition
from failsim.judge.loss_window import LossWindow
from failsim.judge.verdict import Verdict
from failsim.procedure.line_by_line import RUNBOOK_FILE
from failsim.procedure.load import is_script, taken_for_talk
from failsim.procedure_result import ProcedureResult, list_check_warnings, list_examples
from failsim.report.acceptance import list_suppressed, list_used
from failsim.report.file_report import Suppressed
from failsim.report.findings import merge_findings
from failsim.report.runbook_result import RunbookContext
from failsim.scenario.model import Fault, Scenario, Script
from failsim.shells.input_validation import validate_inputs
from failsim.syntax.yaml_document import read_bytes
from failsim.time_limit import Limits, check_within

PACE, PACES = "30s", "5s-10min"
"""The time from line to line: of one run, and within which every schedule is explored."""

TRIALS, TRIAL_LINES = (12, 60), 800
"""A plain call tries 12 to 60 versions of a failing procedure, about this many lines in all. `--fix` tries more."""

SEARCH_FURTHER = "A quick search found no fix. Add --fix for a full search."

NO_TIME_FOR_FIX = "No time was left to search for a fix. Raise --within, or run --fix without --check."

HAS_SUPPRESSIONS = (
    "--fix does not rewrite a procedure that has 'failsim: ignore' comments, because it could change what they accept; "
    "run without --fix to see the fix for each change"
)

Search = Callable[..., Check]
"""A function with the signature of `check_within`, such as one that also shows progress."""


@dataclass(frozen=True, kw_only=True)
class ProcedureOptions:
    """The options of `failsim runbook` that affect the result. `every` is `--check`; times are in microseconds."""

    on: str | None = None
    pace: str | None = None
    arguments: tuple[str, ...] = ()
    call: str | None = None
    env: Mapping[str, str] = field(default_factory=dict)
    harmless: tuple[str, ...] = ()
    any_owner: bool = False
    every: bool = False
    disturbed: bool = False
    at_most: int | None = None
    within: int | None = None
    max_memory: int | None = None
    jobs: int | None = None
    seed: int | None = None
    policy: Policy | None = None
    tolerate: int | None = None


class Procedure:
    """A script or ticket with its cluster and options. It builds and checks the scenarios of any version of the text.

    Without `cluster`, one is guessed from the text. `text` replaces the content of `file`.
    """

    def __init__(
        self,
        file: str,
        cluster: Scenario | None,
        options: ProcedureOptions,
        *,
        text: bytes | None = None,
        search: Search = check_within,
    ) -> None:
        self.file, self.options, self._search = file, options, search
        # These limits apply to all that is done with this file.
        self.limits = Limits(options.within if options.every else None, options.max_memory, options.jobs or 1)
        self.data = read_bytes(Path(file), file, RUNBOOK_FILE) if text is None else text
        self.cluster = cluster or _guess_cluster(file, self.data, options)
        self.pace = PACES if options.pace is None and options.every and not is_script(file) else options.pace
        self._last_tried: tuple[str, Scenario] | None = None
        self._checks: dict[int, Check] = {}

    def scenario(self, text: str | bytes, cluster: Scenario | None = None, *, single: bool = False) -> Scenario:
        """The scenario of a text. `single`: with the default pace instead of the range that `--check` explores."""
        given = self.options
        return api.runbook(
            self.file,
            cluster or self.cluster,
            text=text,
            pace=None if single and given.every else self.pace,
            on=given.on,
            arguments=given.arguments,
            call=given.call,
            env=given.env,
            harmless=given.harmless,
        )

    @cached_property
    def own_scenario(self) -> Scenario:
        """The scenario of the file itself."""
        return share_default_run(self.scenario(self.data))

    def single_run(self, text: str) -> Scenario:
        """The scenario in which a fix is tried."""
        if text == self.text and not (self.options.every and self.pace):
            return self.own_scenario
        if self._last_tried is None or self._last_tried[0] != text:  # building one costs a run
            self._last_tried = text, share_default_run(self.scenario(text, single=True))
        return self._last_tried[1]

    def explore(self, scenario: Scenario, *, optional: bool = False) -> Check:
        """Check every schedule of a scenario, once. After `--within`, check one schedule, or none if `optional`."""
        if optional and (reason := self.limits.search_timeout()):
            return skip_check(scenario, self.options.policy, self.options.at_most or AT_MOST, reason)
        if id(scenario) not in self._checks:
            given, since = self.options, self.limits.since
            limits = (given.at_most or AT_MOST, given.jobs or 1, given.within)
            self._checks[id(scenario)] = self._search(
                scenario, given.policy, None, *limits, since=since, max_memory=given.max_memory
            )
        return self._checks[id(scenario)]  # it keeps its scenario, so no other gets that id

    def correct(self, text: str) -> Correction:
        """Search for a fix. With `--check`, a loss that needs the pace of the check is searched for at that pace."""
        if (scenario := self.single_run(text)).suppressions:
            verdict = self._run(scenario)
            return Correction(text, verdict, refusal=HAS_SUPPRESSIONS if verdict.passed is False else "")
        try:
            return self._correct(text)
        except OutOfTimeError as reason:
            return Correction(text, self._run(scenario), refusal=f"none was found before {reason}")

    def _correct(self, text: str) -> Correction:
        found = find_correction(text, self.single_run, self.options.policy)
        if self.options.every and self.pace and found.keeps_everything and not found.summary:
            paced = find_correction(text, self.scenario, self.options.policy)
            return paced if paced.summary and paced.keeps_everything else found
        return found

    def owner_conditions(self, text: str) -> Sequence[OwnerCondition]:
        """The owners on which a pass of this text depends."""
        elsewhere = partial(self.scenario, text, single=True)
        policy = self.options.policy
        return check_other_owners(self.single_run(text), self.cluster, elsewhere, every=False, policy=policy).conditions

    def check(self) -> ProcedureResult:
        """Run the procedure, or check every schedule, and then try the other owners and the disturbances."""
        given = self.options
        found = self.own_scenario
        remarks = found.remarks
        checked = self.explore(found) if given.every else None
        verdict = None if given.every else self._run(found)
        no_loss = checked is None or checked.passed or checked.uncertainty.unconfirmed
        owners: list[Scenario] = []
        used = list_used(found.suppressions, self._suppressed(found, [checked]))
        conditions, worst = self._other_owners(found, verdict, used, owners) if no_loss else OwnerResults()
        if given.any_owner and worst is not None:
            found, checked, verdict = worst, self.explore(worst) if given.every else None, None
        disturbed: dict[str, Check] = {}
        windows: dict[str, tuple[LossWindow, ...]] = {}
        if given.disturbed and checked and not checked.interrupted:
            build, explore = partial(self.scenario, self.data), partial(self.explore, optional=True)
            checks = DisturbedChecks(found, self.cluster, build, explore, self.limits.watching(None), given.policy)
            with self.limits.applied(reserve=True):
                for what, each, measured in checks.run(checked, given.tolerate, conditions, owners):
                    disturbed[what], windows[what] = each, measured
                    if each.interrupted:
                        break
        verdict = verdict or self._run(found)
        slow = any(each.unfinished and not each.interrupted for each in disturbed.values())
        context = self._context(found, conditions, explain_listings(found, given.policy) if slow else ())
        suppressed = self._suppressed(found, list(self._checks.values()), owners if given.any_owner else ())
        return ProcedureResult(
            self.cluster, found, verdict, checked, disturbed, context, remarks, accepted=suppressed, windows=windows
        )

    def recommend(self, result: ProcedureResult, *, thorough: bool = False) -> ProcedureResult:
        """Add the fix to a result that needs one. Unless `thorough` or with `--check`, the search is short."""
        # With conditions on the owner, a correction for one owner would break the procedure for the other.
        outcome = result.check or result.verdict
        if result.context.conditions or not (outcome.passed is False or outcome.uncertainty.alternatives):
            return result
        if result.scenario.suppressions:  # each change gets its own advice instead
            return result
        if is_out_of_time():
            return result.with_fix(None, NO_TIME_FOR_FIX)
        full = thorough or self.options.every
        fixed = self.correct(self.text) if full else _quick_correction(self.text, self.single_run, self.options.policy)
        said = SEARCH_FURTHER if fixed is None else describe_fix(fixed)
        if outcome.uncertainty.alternatives and fixed and fixed.summary and fixed.keeps_everything:
            said += " It is safe in each of these cases."
        return result.with_fix(fixed, said)

    @cached_property
    def text(self) -> str:
        return decode_transcript(self.data, self.file, self.cluster.code_page)

    def _run(self, scenario: Scenario) -> Verdict:
        verdict = api.run(scenario, seed=self.options.seed, policy=self.options.policy)
        verdict.file = self.file
        return verdict

    def _suppressed(
        self, scenario: Scenario, checks: Sequence[Check | None], others: Sequence[Scenario] = ()
    ) -> tuple[Suppressed, ...]:
        """The findings that are suppressed in any run on which the result depends."""
        if not scenario.suppressions:
            return ()
        runs = []
        for each in (scenario, *others):
            runs.append(self._run(each))
            runs += [self._run(variant.apply(each)) for variant in list_variants(each, runs[-1:])[1:]]
        made = [each for each in checks if each is not None]
        intended = list_left(scenario, self.options.policy) if any(each.temporary for each in made) else frozenset()
        entries = (entry for each in made for entry in list_not_undone(each, intended) if entry.code == NOT_UNDONE)
        disturbed = (*merge_findings((), (), entries), *list_check_warnings(made))
        return list_suppressed((*runs, *(run for each in made for run in list_examples(each))), disturbed)

    def _other_owners(
        self, scenario: Scenario, verdict: Verdict | None, used: tuple[Suppression, ...], tried: list[Scenario]
    ) -> OwnerResults:
        """Append each scenario to `tried`. Without `--any-owner`, an unused suppression hides no owner condition."""
        given = self.options

        def rehearse(cluster: Scenario) -> Scenario:
            found = self.scenario(self.data, cluster)
            tried.append(found if given.any_owner else replace(found, suppressions=used))
            return tried[-1]

        return check_other_owners(
            scenario,
            self.cluster,
            rehearse,
            every=given.any_owner,
            policy=given.policy,
            seed=given.seed,
            verdict=verdict,
            explore=self.explore if given.every and given.any_owner else None,
        )

    def _context(
        self, scenario: Scenario, conditions: Sequence[OwnerCondition], slow_lines: Sequence[str]
    ) -> RunbookContext:
        last = scenario.steps[-1].act
        return RunbookContext(
            file=self.file,
            talk=taken_for_talk(scenario),
            script_node=_script_node(scenario),
            crashed_node=last.node if isinstance(last, Fault) else None,
            conditions=conditions,
            slow_lines=slow_lines,
            pace=_in_words(self.pace or PACE) if self.pace is not None or not is_script(self.file) else "",
        )


def check_procedure(
    file: str,
    cluster: Scenario | None,
    options: ProcedureOptions,
    *,
    text: bytes | None = None,
    recommend: bool = False,
) -> ProcedureResult:
    """Check one script or ticket. `recommend`: also search for a fix, which only the terminal and the page show."""
    procedure = Procedure(file, cluster, options, text=text)
    with procedure.limits.applied():
        result = procedure.check()
        return procedure.recommend(result) if recommend else result


def describe_fix(fixed: Correction) -> str:
    """The change that `--fix` makes, or the reason why it cannot; empty if it finds nothing to fix."""
    if fixed.refusal:
        return f"No safe fix: {fixed.refusal}."
    return f"Fix: {'; '.join(fixed.summary)}. --fix prints the corrected procedure." if fixed.summary else ""


def _guess_cluster(file: str, data: bytes, given: ProcedureOptions) -> Scenario:
    from failsim.explore.infer import infer_cluster  # noqa: PLC0415 - only without a cluster file

    return infer_cluster(
        data, file, validate_inputs(given.arguments, given.call, given.env, given.harmless), on=given.on
    )


class _OutOfTrialsError(Exception):
    """A quick search has tried as many versions as it may."""


def _quick_correction(text: str, rehearse: Rehearse, policy: Policy | None) -> Correction | None:
    """The result of `--fix`, or None if it takes more trials than a plain call should wait for."""
    fewest, most = TRIALS
    left = iter(range(min(most, max(fewest, TRIAL_LINES // (text.count("\n") + 1)))))

    def limited(other: str) -> Scenario:
        if next(left, None) is None:
            raise _OutOfTrialsError
        return rehearse(other)

    try:
        return find_correction(text, limited, policy)
    except _OutOfTrialsError:
        return None


def _script_node(scenario: Scenario) -> str | None:
    """The node on which a script runs; None for a ticket or a list of commands."""
    first = scenario.steps[0]
    if isinstance(first.act, Script) and first.act.shell != "prose" and not first.place.line:
        return first.act.node
    return None


def _in_words(pace: str) -> str:
    """`5s-10min` as `5 s to 10 min`."""
    return re.sub(r"(?<=\d)(?=[a-z])", " ", pace).replace("-", " to ")
