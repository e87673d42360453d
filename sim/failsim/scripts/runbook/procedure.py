"""A script or pasted text with its cluster and options, and the steps of checking and fixing it.

Its arguments are plain and picklable, so it can run in a test or in a worker process. It raises `ScenarioError` for an
invalid procedure, `InputError` for an invalid option, and `RunError`.
"""

import dataclasses
import hashlib
import re
from collections.abc import Callable, Iterable, Sequence
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from failsim.cluster.transitions import initial_cluster
from failsim.commands.transcript import decode_transcript
from failsim.explore.check import skip_check
from failsim.explore.check_result import Check
from failsim.explore.checker.search import AT_MOST
from failsim.explore.checker.strategy import StartMerging
from failsim.explore.runs.deadline import OutOfTimeError, is_out_of_time
from failsim.explore.runs.rerun import run_scenario
from failsim.history.account import GUESSED_OWNER, NOT_UNDONE, WRONG_KEY
from failsim.history.fates import Cause
from failsim.judge.conditions import OwnerCondition
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_line_ranges
from failsim.limits.checks import check_within
from failsim.limits.time_limit import Limits
from failsim.report.availability.run import describe_interruptions
from failsim.scenario.cases import get_failing_node
from failsim.scenario.model import Scenario
from failsim.scenario.script_protocol import InputError, Inputs
from failsim.scenario.times import Time, format_time, to_microseconds
from failsim.scripts.detect import is_script
from failsim.scripts.input_validation import validate_inputs
from failsim.scripts.report.acceptance import is_suppressed_warning, list_suppressed, list_used
from failsim.scripts.report.file_report import Suppressed
from failsim.scripts.report.findings import LineFinding, merge_findings
from failsim.scripts.report.pair_summary import PairSummary
from failsim.scripts.report.runbook_result import RunbookContext
from failsim.scripts.runbook.build import build_procedure_scenario
from failsim.scripts.runbook.conditions import describe_when_interrupted, list_case_warnings, list_gap_warnings
from failsim.scripts.runbook.disturbances.slicing import explain_listings
from failsim.scripts.runbook.hosts import (
    EACH_NODE_FIX,
    EACH_NODE_HINT,
    MANAGEMENT_COMPUTER,
    find_script,
    is_meant_for_each_node,
    must_run_outside,
    resolve_host,
)
from failsim.scripts.runbook.loading.line_by_line import RUNBOOK_FILE
from failsim.scripts.runbook.loading.load import find_header_node
from failsim.scripts.runbook.masked_values import note_masked_values
from failsim.scripts.runbook.options import ProcedureOptions
from failsim.scripts.runbook.other_runs import OtherRuns
from failsim.scripts.runbook.owner_conditions import list_conditions
from failsim.scripts.runbook.owners import OtherOwners, decide, find_worst, try_other_owners
from failsim.scripts.runbook.removals import list_removal_warnings
from failsim.scripts.runbook.result import Correction, ProcedureResult, list_check_warnings
from failsim.scripts.runbook.rule import Decision, collect_notes, list_checks
from failsim.scripts.runbook.search import CaseSearch, CheckCase, RunSettings, report_work
from failsim.scripts.runbook.timings import describe_timings, has_open_owner, has_open_timing, search_timings
from failsim.scripts.runbook.undo import check_undo_modes, has_other_modes
from failsim.scripts.secret_inputs import SecretMasker, get_shell
from failsim.syntax.note_wording import Weight
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import read_bytes

if TYPE_CHECKING:
    from failsim.scripts.pasted.records import Record
    from failsim.scripts.runbook.workers import SearchWorkers

PACE, PACES = "30s", "5s-10min"
"""The time from line to line: of one run, and within which every schedule is explored."""

TRIALS, TRIAL_LINES = (12, 60), 800
"""A plain call tries 12 to 60 versions of a failing procedure, about this many lines in all. `--fix` tries more."""

SEARCH_FURTHER = "A quick search found no fix. Add --fix for a full search."

NO_TIME_FOR_FIX = "No time was left to search for a fix. Raise --within."

WAIT_FOR_ROLE = (
    "Fix: make the change on the owner node while the resource is online: before the stop or move, "
    "or after you have waited for the resource to come online."
)

HAS_SUPPRESSIONS = (
    "--fix does not rewrite a procedure that has 'failsim: ignore' comments, because it could change what they accept; "
    "run without --fix to see the fix for each change"
)

LINE_REFERENCE = re.compile(r"\blines? \d+(?:(?:-|, | and )\d+)*")

Search = Callable[..., Check]
"""A function with the signature of `check_within`, such as one that also shows progress."""


class Procedure:
    """A procedure with its cluster and options. It builds and checks the scenarios of any version of the text.

    Without `cluster`, one is guessed from the text. `text` replaces the content of `file`.
    Each version is masked where it enters, and only the text of a `Correction` gets its secrets back.
    """

    def __init__(
        self,
        file: str,
        cluster: Scenario | None,
        options: ProcedureOptions,
        *,
        text: str | bytes | None = None,
        search: Search = check_within,
    ) -> None:
        self.file = file
        self.options = options
        self._search = search
        # These limits apply to all that is done with this file.
        self.limits = Limits(options.within, options.max_memory, options.jobs or 1)
        self.data = read_bytes(Path(file), file, RUNBOOK_FILE) if text is None else text
        self._masker = SecretMasker(options.show)
        if cluster is None:
            from failsim.scripts.runbook.infer import infer_cluster  # noqa: PLC0415 - only without a cluster file

            cluster = infer_cluster(self.data, file, self._inputs, on=options.on)
        self.cluster = cluster
        self.pace = PACES if options.pace is None and options.every and self._is_paced else options.pace
        self._versions: dict[str, Scenario] = {}  # the results of `single_run`, by text
        self._searches: dict[str, CaseSearch] = {}  # those of the corrections, by text
        self._plain: dict[str, Decision] = {}  # the results of `decide_once`, by text
        self._checked: dict[str, Decision] = {}  # the same in every timing
        self._other_owners: dict[str, OtherOwners] = {}  # the same with other owners

    def scenario(self, text: str | bytes, cluster: Scenario | None = None, *, single: bool = False) -> Scenario:
        """The scenario of a text. `single`: with the default pace instead of the range that `--check` explores."""
        return self._build(text, cluster, self._host, single=single)

    @cached_property
    def _inputs(self) -> Inputs:
        options = self.options
        inputs = validate_inputs(options.arguments, options.call, options.env, options.harmless, options.writes)
        # Names are ASCII, so the cluster's code page, which may not be known yet, does not matter here.
        text = decode_transcript(self.data, self.file) if inputs.arguments else ""
        return self._masker.mask_inputs(inputs, text, get_shell(self.file))

    @cached_property
    def _record(self) -> Record | None:
        """The record of pasted commands in a history or a transcript; None for a script file."""
        if is_script(self.file):
            return None
        from failsim.scripts.pasted.records import read_record  # noqa: PLC0415 - only for pasted text

        return read_record(self.text)

    @property
    def _is_paced(self) -> bool:
        """Whether a person types the lines, at times that are not recorded."""
        return self._record is not None and not self._record.times

    def _mask(self, text: str) -> str:
        return self._masker.mask_text(text, get_shell(self.file))

    @cached_property
    def _host(self) -> str | None:
        """The computer that runs the procedure; None for the default node."""
        options = self.options
        if options.on is not None or options.each_node or not is_script(self.file):
            return options.on
        if find_header_node(self.text, self.cluster.cluster.nodes):
            return None
        return MANAGEMENT_COMPUTER if must_run_outside(self.text, partial(self._build, self.data, None)) else None

    def _build(
        self,
        text: str | bytes,
        cluster: Scenario | None,
        on: str | None,
        *,
        single: bool = False,
        inputs: Inputs | None = None,
        pace: str | None = None,
    ) -> Scenario:
        # Other versions of the text probably end with the same failover, and that guess saves each a run.
        is_built = "own_scenario" in vars(self)  # a cached property is stored there
        return build_procedure_scenario(
            text,
            self.file,
            cluster or self.cluster,
            inputs or self._inputs,
            on=on,
            each_node=self.options.each_node,
            pace=None if single and self.options.every else pace or self.pace,
            failing=get_failing_node(self.own_scenario) if is_built else None,
            masker=self._masker,
        )

    @cached_property
    def own_scenario(self) -> Scenario:
        """The scenario of the file itself."""
        return self.scenario(self.data)

    def single_run(self, text: str) -> Scenario:
        """The scenario in which a fix is tried."""
        text = self._mask(text)
        if text == self.text and not (self.options.every and self.pace):
            return self.own_scenario
        if text not in self._versions:
            self._versions[text] = self.scenario(text, single=True)
        return self._versions[text]

    def decide(self, scenario: Scenario, *, every: bool = False) -> Decision:
        """Decide over all cases of a scenario. `every`: in every timing."""
        search = self._own_search if scenario is self.own_scenario else self._start_search(scenario)
        return decide(search, self._check_case if every else None)

    def decide_once(self, text: str) -> Decision:
        """Decide over all cases of a text, each in its default timing."""
        if text not in self._plain:
            scenario = self.single_run(text)
            settings = RunSettings(policy=self.options.policy)
            is_own = scenario is self.own_scenario and self.options.seed is None
            search = self._own_search if is_own else self._searches.get(text)
            self._plain[text] = decide(search or CaseSearch(scenario, settings))
        return self._plain[text]

    def _search_timings(self, once: Decision, build: Callable[..., Scenario] | None = None) -> Decision:
        """Complete a decision in one timing, unless a seed selects that. `build`: `_build` with its arguments."""
        if self.options.seed is not None:
            return once
        has_range = build and self.pace is None and self._is_paced and not once.certain
        ranged = self._start_search(build(pace=PACES)) if build and has_range else None
        return search_timings(once, self.explore, ranged)

    def check_timings(self, text: str) -> Check | None:
        """Check every timing of a text. Without `--check`, None unless that shows a problem that one timing hides."""
        if self.options.every:
            return self.decide(self.scenario(text), every=True).check
        return self._decide_in_every_timing(text).check

    def _decide_in_every_timing(self, text: str) -> Decision:
        if text not in self._checked:
            self._checked[text] = self._search_timings(self.decide_once(text), self._bind(text))
        return self._checked[text]

    def _bind(
        self, text: str | bytes, cluster: Scenario | None = None, inputs: Inputs | None = None
    ) -> Callable[..., Scenario]:
        return partial(self._build, text, cluster, self._host, inputs=inputs)

    def explore(self, scenario: Scenario, *, optional: bool = False, merge: StartMerging | None = None) -> Check:
        """Check every schedule of one case. After `--within`, check one schedule, or none if `optional`."""
        options = self.options
        at_most = options.at_most or AT_MOST
        if optional and (reason := self.limits.search_timeout()):
            return skip_check(scenario, options.policy, at_most, reason)

        jobs = 1 if optional else options.jobs or 1  # disturbances use the workers for whole searches
        return self._search(
            scenario,
            options.policy,
            None,
            at_most,
            jobs,
            options.within,
            since=self.limits.since,
            max_memory=options.max_memory,
            merge=merge,
        )

    def correct(self, text: str, trials: int | None = None) -> Correction | None:
        """Search for a fix; None if that takes more than `trials`.

        With that limit, it is tried in one timing, unless the cluster chooses an owner.
        """
        from failsim.scripts.pasted.records import remove_times  # noqa: PLC0415 - a script that passes needs no fix

        commands = text if is_script(self.file) else remove_times(text)  # a moved command cannot keep its time
        correction = self._correct_masked(self._mask(commands), trials)
        if correction is None or (restored := self._masker.restore(correction.text)) == correction.text:
            return correction
        return replace(correction, text=restored, masked_text=correction.text)

    def _correct_masked(self, text: str, trials: int | None) -> Correction | None:
        from failsim.scripts.runbook import fix  # noqa: PLC0415 - a script that passes needs no fix

        original = self.decide_once(text)
        if obstacle := _find_obstacle(original, self.cluster):
            return Correction(text, original.verdict, refusal=obstacle if original.passed is False else "")
        if original.after_unanalyzed and not original.certain:
            return Correction(text, original.verdict, refusal=_ask_to_resolve(original))

        try:
            correction = fix.search_fix(text, original, self.single_run, trials, self._searches)
            if correction is None or not correction.keeps_everything:
                return correction
            if trials is not None and not (correction.summary and has_open_owner(self.decide_once(correction.text))):
                return correction

            if correction.summary:  # the fix has only been tried in one timing so far
                once = self.decide_once(correction.text)
                delayed = fix.find_delayed_failure(once)
                if delayed is not None and delayed.lost_settings:
                    return fix.refuse_outdating(text, original)
                if (
                    delayed is not None
                    or (checked := self._decide_in_every_timing(correction.text)).certain
                    or checked.disputed
                ):
                    return fix.give_up(text, original, "a change is still lost in some timings after each correction")
                if fix.can_lose_setting(once, self._search_timings):
                    return fix.refuse_outdating(text, original)
            elif self._fails_at_another_pace(text):
                build = partial(self._build, cluster=None, on=self._host, pace=None if self.pace else PACES)
                paced = fix.find_correction(text, build, self.options.policy)
                if paced.summary and paced.keeps_everything:
                    return paced
        except OutOfTimeError as reason:
            return Correction(text, original.verdict, refusal=f"none was found before {reason}")
        return correction

    def _fails_at_another_pace(self, text: str) -> bool:
        if self.options.every:
            return bool(self.pace)
        return self._is_paced and self._decide_in_every_timing(text).passed is False

    def owner_conditions(self, text: str) -> Sequence[OwnerCondition]:
        """The owners on which a pass of this text depends."""
        return tuple(list_conditions(self.decide_once(text), self._try_text_with_other_owners(text)))

    def check_ways_out(self, text: str, verdict: Verdict) -> tuple[list[LineFinding], Verdict]:
        """Return the warnings of a text's cases, undo mode, switches and early exits, which no single run shows.

        Also return its `verdict`, without the "not reached" lines that the undo has run.
        """
        stated = self.decide_once(text)
        removals = list_removal_warnings([stated, *self._try_text_with_other_owners(text).decisions])
        undo = self._check_undo_modes(text, stated, removals)
        if undo.not_reached:
            verdict = dataclasses.replace(stated, revised=undo.not_reached).verdict
        return [*removals, *list_case_warnings(stated.cases), *undo.warnings], verdict

    def _try_text_with_other_owners(self, text: str) -> OtherOwners:
        if text not in self._other_owners:
            self._other_owners[text] = self._try_other_owners(self.decide_once(text), None, every=False)
        return self._other_owners[text]

    def choose_scenario(self) -> Scenario:
        """Return the scenario for `run` or `check`: the file's own, unless only another one shows a problem.

        A scenario has one pace, one list of arguments and one assignment of owners, and `check` here tries several.
        """
        chosen = self._choose_worst_owners() if self.options.any_owner else self.own_scenario
        has_other_paces = self.pace is None and not is_script(self.file)
        if chosen is not self.own_scenario or not (has_other_paces or any(map(has_other_modes, chosen.scripts))):
            return chosen
        stated = self.decide(chosen)
        if not stated.finds_no_problem:
            return chosen
        timed = self._search_timings(stated, self._bind(self.data))
        if not timed.finds_no_problem:
            return timed.scenario

        others = self._check_undo_modes(self.data, timed, ())
        counted = (warning for warning in others.warnings if warning.weight is not Weight.NOTE)
        if all(is_suppressed_warning(warning, chosen.suppressions) for warning in counted):
            return chosen
        return next((each.scenario for each in others.decisions if each.certain or each.disputed), chosen)

    def _choose_worst_owners(self) -> Scenario:
        """A problem in the default timing comes first, because `run` would not find one that needs another timing."""
        stated = self.decide(self.own_scenario)
        owners = self._try_other_owners(stated, None, every=True)
        if not (owners.complete or owners.problems):  # a scenario cannot record this, so its run would pass
            raise InputError("any_owner", "cannot try every owner: too many roles; use check_procedure")

        worst = find_worst([stated, *owners.problems], complete=owners.complete)
        return self.check().scenario if worst.finds_no_problem else worst.scenario

    def check(self) -> ProcedureResult:
        """Decide over all cases, and then try the other owners, the undo mode and the disturbances."""
        options = self.options
        stated = self.decide(self.own_scenario, every=options.every)
        if not options.every and options.seed is None:
            self._plain[self.text] = stated  # the search for a fix starts from the same result
        build = self._bind(self.data)
        stated = self._search_timings(stated, build)
        if not options.every:
            self._checked[self.text] = stated

        # The stated owners come first: their runs show which roles matter, and only a pass needs other owners.
        check_case = self._check_case if options.every and options.any_owner else None
        owners = self._try_other_owners(stated, check_case, every=options.any_owner)
        decision = stated
        other_owners = []
        if options.any_owner:  # the other owners are part of the result, and not only conditions of it
            other_owners = owners.decisions = [self._search_timings(each, build) for each in owners.decisions]
            decision = find_worst([stated, *owners.problems], complete=owners.complete)
        elif not owners.complete and is_out_of_time():  # an owner that was not tried may be a condition of the pass
            decision = find_worst([stated], complete=False)
        conditions = tuple(list_conditions(stated, owners))

        removals = list_removal_warnings([stated, *owners.decisions])
        undo = self._check_undo_modes(self.data, decision, removals)
        if undo.not_reached:
            decision = dataclasses.replace(decision, revised=undo.not_reached)

        # Disturbances come last: they take longest, and each condition names an earlier move that they must try.
        disturbed = self._check_disturbances(decision, conditions) if options.disturbed else {}
        decisions = [stated, decision, *disturbed.values()]
        pair_summary = None
        if options.disturbed and options.failures == 2:
            from failsim.scripts.runbook.pairs import PairChecks  # noqa: PLC0415 - only with --failures 2

            with self.limits.applied(reserve=True), self._make_workers() as workers:
                pairs = PairChecks(decision, disturbed, workers.explore)
                pair_summary = pairs.run(workers.expect)
            decisions += pairs.decisions
            disturbed = disturbed | pairs.reported

        checks = {name: result.check for name, result in disturbed.items() if result.check is not None}
        is_slow = any(check.unfinished and not check.interrupted for check in checks.values())
        slow_lines = explain_listings(decision.main.scenario, options.policy) if is_slow else ()
        decision.verdict.file = self.file
        results = {"": decision} | disturbed
        not_undone = {
            each.location for check in checks.values() for each in check.unresolved if each.code == NOT_UNDONE
        }
        return ProcedureResult(
            self.cluster,
            decision.scenario,
            decision.verdict,
            decision.check,
            checks,
            self._make_context(decision, disturbed.values(), conditions, slow_lines, pair_summary, undo),
            self.own_scenario.remarks,
            accepted=self._list_suppressed(decisions + other_owners + undo.decisions, removals + undo.warnings),
            windows={name: result.windows for name, result in disturbed.items()},
            examples={token: run for result in results.values() for token, run in result.examples.items()},
            text=self.text,
            limits=self.limits,
            others={name: result.others for name, result in results.items()},
            warnings=(
                *(each for each in removals if each.location not in not_undone),
                *(warning for each in (decision, *other_owners) for warning in list_case_warnings(each.cases)),
                *list_gap_warnings(decision.searched.gaps),
                *undo.warnings,
            ),
            is_check_implied=decision.check is not None and not options.every,
            sha256=self._hash_file(),
        )

    def _hash_file(self) -> str:
        """A page has the rest of the text, so with the hash of the whole, a secret could be guessed."""
        if not isinstance(self.data, bytes) or self._masker.restore(self.text) != self.text:
            return ""
        return hashlib.sha256(self.data).hexdigest().upper()

    def recommend(self, result: ProcedureResult, *, thorough: bool = False) -> ProcedureResult:
        """Add the fix to a result that needs one. Unless `thorough` or with `--check`, the search is short."""
        # The reasons not to search come first, because the search takes longer than the check of one timing.
        may_be_lost = bool(result.outcome.uncertainty.alternatives)
        if not (result.outcome.passed is False or may_be_lost):
            return result
        if result.outcome.passed is None and self.decide_once(self.text).after_unanalyzed:
            return result  # the loss is not certain
        if result.context.conditions:  # a correction for one owner would break the procedure for the other
            return result
        if result.scenario.suppressions or any(check.interrupted for check in result.checks):
            return result  # each change gets its own advice instead
        if self.options.each_node:  # a rewrite for one node could harm the others
            return result.with_fix(None, EACH_NODE_FIX)
        if is_out_of_time():
            return result.with_fix(None, NO_TIME_FOR_FIX)

        fewest, most = TRIALS
        trials = min(most, max(fewest, TRIAL_LINES // (self.text.count("\n") + 1)))
        is_quick = not (thorough or self.options.every)
        fixed = self.correct(self.text, trials if is_quick else None)
        advice = SEARCH_FURTHER if fixed is None else describe_fix(fixed)
        if not advice and self._needs_to_wait(result):
            advice = WAIT_FOR_ROLE  # the commands for one write would suit only one of the timings
        if fixed and fixed.summary and not fixed.refusal:
            if is_quick and has_open_timing(self.decide_once(fixed.text)):
                advice += " --fix checks that in every timing, and prints the corrected procedure if it passes."
            else:
                advice += " --fix prints the corrected procedure."
                if may_be_lost and fixed.keeps_everything:
                    advice += " It is safe in each of these cases."
        return result.with_fix(fixed, advice)

    def _needs_to_wait(self, result: ProcedureResult) -> bool:
        """Whether pasted commands lose a change only if the cluster is still busy with an earlier line."""
        causes = {write.cause for run in result.examples.values() for write in run.writes if write.fails}
        is_race = bool(causes) and causes <= {Cause.OFFLINE_EDIT, Cause.PENDING_EDIT, Cause.WRONG_NODE}
        return is_race and not (is_script(self.file) or self.cluster.may or self.decide_once(self.text).certain)

    @cached_property
    def text(self) -> str:
        """The procedure without its secrets."""
        return self._mask(decode_transcript(self.data, self.file, self.cluster.code_page))

    @cached_property
    def _own_search(self) -> CaseSearch:
        """It keeps the default run of each case, which the check, the fix and the other owners share."""
        return self._start_search(self.own_scenario)

    def _start_search(self, scenario: Scenario) -> CaseSearch:
        policy = self.options.policy
        seed = self.options.seed
        seeded = None if seed is None else partial(run_scenario, seed=seed, policy=policy)
        return CaseSearch(scenario, RunSettings(policy=policy, run=seeded))

    def _check_case(self, case: Scenario) -> tuple[Check, tuple[()]]:
        return self.explore(case), ()

    def _try_other_owners(self, stated: Decision, check: CheckCase | None, *, every: bool) -> OtherOwners:
        """Only a pass has conditions. Without `--any-owner`, an unused suppression hides none of them."""
        if not stated.finds_no_problem or stated.searched.owners:
            return OtherOwners()
        search = stated.searched.search
        if (suppressions := search.scenario.suppressions) and not every:
            used = list_used(suppressions, self._list_suppressed([stated], list_removal_warnings([stated])))
            search = self._start_search(replace(search.scenario, suppressions=used))
        return try_other_owners(stated, search, check, every=every)

    def _check_undo_modes(self, text: str | bytes, decision: Decision, removals: Sequence[LineFinding]) -> OtherRuns:
        """`removals`: the warnings about checkpoints without the mode. A line that both run needs only one."""

        def decide_with(cluster: Scenario, inputs: Inputs) -> Decision:
            build = self._bind(text, cluster, inputs)
            return self._search_timings(self.decide(build(), every=self.options.every), build)

        undo = OtherRuns(decision, self.cluster, decide_with)
        if not (is_out_of_time() or decision.is_interrupted):
            check_undo_modes(undo)
        known = {warning.key for warning in removals}
        undo.warnings = [warning for warning in undo.warnings if warning.key not in known]
        return undo

    def _check_disturbances(self, decision: Decision, conditions: Sequence[OwnerCondition]) -> dict[str, Decision]:
        from failsim.scripts.runbook.disturbed import DisturbedChecks  # noqa: PLC0415 - only with --disturbed

        results: dict[str, Decision] = {}
        if decision.check is None or decision.is_interrupted:
            return results
        with self.limits.applied(reserve=True), self._make_workers() as workers:
            checks = DisturbedChecks(
                decision, workers.explore, self.limits.watching(report_work), self.options.tolerate
            )
            for disturbance, result in checks.run(conditions, workers.expect):
                results[disturbance] = result
                if result.is_interrupted:
                    break
        return results

    def _make_workers(self) -> SearchWorkers:
        from failsim.scripts.runbook.workers import SearchWorkers  # noqa: PLC0415 - only with --disturbed

        return SearchWorkers(self.options, self.limits, partial(self.explore, optional=True))

    def _list_suppressed(self, decisions: Sequence[Decision], more: Iterable[LineFinding]) -> tuple[Suppressed, ...]:
        """The findings that are suppressed in any run on which the result depends, or among `more`."""
        if not self.own_scenario.suppressions:
            return ()
        from failsim.scripts.runbook.disturbances.stops import list_left, list_not_undone  # noqa: PLC0415 - seldom used

        cases = distinct(case for decision in decisions for case in decision.cases)
        entries = [
            entry
            for case in cases
            if case.check is not None and case.check.temporary
            for entry in list_not_undone(case.check, list_left(case.scenario, self.options.policy))
            if entry.code == NOT_UNDONE
        ]

        warnings = list_check_warnings(list_checks(cases))
        runs = (run for case in cases for run in case.verdicts)
        return list_suppressed(runs, (*merge_findings((), (), entries), *warnings, *more))

    def _make_context(
        self,
        decision: Decision,
        disturbed: Iterable[Decision],
        conditions: Sequence[OwnerCondition],
        slow_lines: Sequence[str],
        pairs: PairSummary | None,
        undo: OtherRuns,
    ) -> RunbookContext:
        scenario = decision.main.scenario
        script = find_script(scenario)
        node = script.node if script else None
        failing_node = get_failing_node(scenario)

        where = ""
        if self.options.each_node:
            where = f"on each node in turn ({', '.join(scenario.cluster.nodes)})"
        elif self._host is not None and (host := resolve_host(self._host, scenario)) not in scenario.cluster.nodes:
            where = f"on {host}, a computer outside the cluster"
            if self.options.on is None:
                where += ", because it waits for every node to restart"
        needs_hint = node is not None and not where and is_meant_for_each_node(self.text, decision.verdict, node)
        needs_hint &= all(entry.code != WRONG_KEY for entry in decision.verdict.unresolved)  # no node is the right one

        pace = ""  # a script runs without pauses, unless a pace is given
        if self.pace is not None or self._is_paced:
            usual = PACES if self.options.seed is None and (decision.check is not None or decision.passed) else PACE
            pace = _in_words(usual if self.pace is None else self.pace)
        is_searched = decision.check is not None or (decision.passed and self.options.seed is None)
        timings = describe_timings(scenario, pace) if is_searched else ()

        return RunbookContext(
            where=where,
            hint=EACH_NODE_HINT if needs_hint else "",
            file=self.file,
            has_history_ids=self._record is not None and self._record.has_ids,
            script_node=node,
            crashed_node=failing_node,
            is_failover_manual=any(map(initial_cluster(scenario.cluster).is_pinned, scenario.cluster.manual_groups)),
            conditions=conditions,
            outage=describe_interruptions(
                decision.default_runs,
                lambda chosen: describe_when_interrupted([decision.cases[at] for at in chosen], decision.cases),
                has_failover=failing_node is not None,
            ),
            slow_lines=slow_lines,
            pairs=pairs,
            pace=pace,
            timings=timings,
            notes=(*collect_notes(decision, disturbed), *undo.notes, *note_masked_values(decision)),
        )


def _find_obstacle(original: Decision, cluster: Scenario) -> str:
    """Why no fix may be searched for; empty if one may."""
    if original.scenario.suppressions:
        return HAS_SUPPRESSIONS
    for each in cluster.unknown_checkpoints:
        if each.why == GUESSED_OWNER:  # a fix could move a change away from the real owner
            why = f"the owner node or state of {each.resource} is unknown, so this result is only a guess"
            return f"{why}; {each.remedy}"
    return ""


def _ask_to_resolve(decision: Decision) -> str:
    lines = format_line_ranges({entry.location.main_line for entry in decision.after_unanalyzed.values()})
    return f"the loss depends on {lines}, which could not be analyzed; resolve that first"


def describe_fix(fixed: Correction) -> str:
    """The change that `--fix` makes, or the reason why it cannot; empty if it finds nothing to fix."""
    if fixed.goal:
        return f"No safe automatic fix: {fixed.goal}. --fix says why it cannot rewrite the procedure."
    if fixed.manual:
        return f"Fix: {'; '.join((*fixed.summary, fixed.advice))}."
    if fixed.refusal:
        return f"No safe fix{fixed.subject}: {fixed.advice}."

    warning = fixed.side_effect and f" Warning: {fixed.side_effect}."
    return f"Fix: {'; '.join(fixed.summary)}.{warning}" if fixed.summary else ""


def _in_words(pace: Time) -> str:
    """`5s-10min` as `5 s to 10 min`."""
    pace = pace if isinstance(pace, str) else format_time(to_microseconds(pace, "pace"))
    return re.sub(r"(?<=\d)(?=[a-z])", " ", pace).replace("-", " to ")
