"""Verified advice: replacement commands for a step that lost a write, tested by rerunning the scenario.

The simplest fix adds no command (`reordering`), and is recommended ahead of the commands. Of those, the rule-based
fixes (`failsim.judge.fixes.advice`) are tried first, because they follow the documentation. If they fail or break
something, the commands from `scenario_candidates` are tried. If nothing helps, another time or a setting is described.

`Adviser` decides which kind of advice a write gets, caches it, and limits the number of reruns. The functions below it
search for the advice for one step (a `LossCase`).

Invariant: every advised command was run in place of its step, with everything else fixed, and the writes were kept or
           superseded. Side effects are reported, and advice is rejected if it leaves a service down, or fails an
           expectation that the run met.
Tried:     in this run, and in some other schedules if the scenario has any. The advice states the extent.
"""

from collections.abc import Iterator
from functools import cached_property
from operator import attrgetter
from typing import NamedTuple

from msgspec.structs import replace

from failsim.checkpoint.obligations import FINE_POINTS
from failsim.checkpoint.policy import Policy
from failsim.commands.arguments import CommandError
from failsim.commands.requests import RegistryRequest
from failsim.driver.core.choices import OWNER_SUBJECTS
from failsim.explore.repair.counterfactual import ChangeResult, LossCase, RepeatableRun, ScenarioChange
from failsim.explore.repair.reordering import suggest_simplest_fix
from failsim.explore.repair.scenario_candidates import (
    NEAREST_TIMES,
    bisect_time,
    describe_change,
    propose_added_commands,
    propose_moves,
    propose_retimed_commands,
    propose_setting_changes,
)
from failsim.explore.repair.trial import place
from failsim.explore.runs.alternatives import is_unsettled, names_checkpoint
from failsim.explore.runs.deadline import OutOfTimeError
from failsim.explore.runs.job import Job
from failsim.explore.runs.pinned_scenario import renumber_choices
from failsim.explore.runs.rerun import RunResult
from failsim.files.text import get_indent
from failsim.history import events
from failsim.history.account import WRONG_KEY
from failsim.history.fates import LOSSES, Cause, Fate
from failsim.history.notes import MAX_LISTED
from failsim.judge.fixes.advice import FIXABLE_CAUSES, LOSS_FATES, USE_CLUSTER_COMMAND, Advice, FixRules
from failsim.judge.fixes.suggested_cluster_commands import CommandWriter
from failsim.judge.fixes.suggested_writes import select_top_level_writes
from failsim.judge.verdict import Verdict
from failsim.judge.write_verdicts import WriteVerdict
from failsim.scenario.model import After, App, Do, Scenario, Script, Step
from failsim.syntax.errors import ParseError
from failsim.syntax.sequences import distinct

SAMPLES = 5
"""If the first fix of the rules works for this many steps of one kind, further ones get it without a test."""

TRIED = 20
"""The limit on steps of one kind that are tested. Further ones get the rule-based advice, marked as untested."""

AT_MOST = 150
"""The limit on runs in the search for a change that can only be described, not typed."""

AFTER_ACCIDENT = "after a node fails, check the latest changes on the new owner node, and repeat any that are missing"
ON_CURRENT_OWNER = "make the change while the role is online, on the owner node that Get-ClusterGroup then shows"


_Lines = tuple[str | Do, ...]
"""The commands that replace a step. Text is a generated command; a `Do` is one of the step's own."""


class _Trial(NamedTuple):
    """Lines that helped in place of the step, and their result."""

    lines: _Lines
    result: ChangeResult

    @property
    def rank(self) -> tuple[bool, bool]:
        """A sort key that prefers no costs, then a kept write."""
        return bool(self.result.costs), self.result.fate is not Fate.KEPT

    @property
    def is_ideal(self) -> bool:
        return self.result.fate is Fate.KEPT and not self.result.costs


class Adviser:
    """The source of advice for the writes of one run. All writes of a step are advised together.

    `is_brief`: if a fix needs no commands, none are searched for.
    """

    def __init__(
        self,
        scenario: Scenario,
        taken: dict[str, int],
        policy: Policy | None,
        until: int | None,
        *,
        is_brief: bool = False,
    ) -> None:
        self._is_brief = is_brief
        self._scenario = scenario
        self._job = Job(scenario, policy, until)
        self._taken = taken
        self._run: RepeatableRun | None = None
        self._split: Verdict | None = None
        self._simplest: dict[int, str] = {}  # by step
        self._script_rules: dict[int, FixRules] = {}  # by step

        # For each kind of loss, whether each test so far has confirmed the rule-based advice.
        self._confirmations: dict[object, list[bool]] = {}

        self._loss_advice: dict[int, Advice] = {}  # by write
        self._unprotected_advice: dict[tuple[int, tuple[str, ...]], Advice] = {}  # by step and the rule's commands
        self._script_advice: dict[object, Advice] = {}  # by step, line and the rule's commands

    def __call__(self, verdict: Verdict, write: int) -> Advice:
        if note := self._scenario.recording_note:
            return replace(verdict.rules.advice(write), fix=f"no fix was tested, because {note}")
        judged = verdict.writes[write]
        for entry in verdict.unresolved:
            if entry.code == WRONG_KEY and entry.location == judged.location:
                return Advice(fix=entry.remedy)

        try:
            advice = self._advise(verdict, judged)
        except OutOfTimeError as reason:
            return Advice(fix=f"no fix was tested, because {reason}; raise the limit to get one")

        if advice.commands and advice.fate in (None, *LOSS_FATES) and verdict.begin.engine.keys() & FINE_POINTS:
            return Advice(fix=advice.fix)  # the rules assume the defaults, so only a rerun can justify their commands
        if any(map(names_checkpoint, advice.commands)) and is_unsettled(self._scenario, judged.event.key):
            return Advice(fix=advice.fix or "make this change on the owner node, while the whole role is online")
        return advice

    def _advise(self, verdict: Verdict, write: WriteVerdict) -> Advice:
        if fix := verdict.rules.find_manual_fix(write.id):
            return Advice(fix=fix)
        expected = self._scenario.expect.writes.get(write.label or "")
        if self._scenario.is_in_suite and expected and write.fate in expected.fates and not verdict.failed:
            return replace(verdict.rules.advice(write.id), fix="no fix was tested, because the test expects this fate")
        if write.cause is Cause.FORCED_QUORUM:  # no other command would have reached that node
            return verdict.rules.advice(write.id)
        if any(value and name.startswith("late_move") for name, value in self._taken.items()):
            # An edit on the owner node of this timing would be lost in the usual one.
            return Advice(fix="wait until the role is online on its destination node, and make the change there")

        index = write.step - 1
        steps = self._scenario.steps
        step = steps[index] if index < len(steps) else None
        if step and len(_split_list(step)) > 1:
            same = self._split_lists(verdict).writes.get(write.id)
            if same is None or (place(same), same.outcome) != (place(write), write.outcome):
                return verdict.rules.advice(write.id)
            return same.advised  # type: ignore[no-any-return]

        # The recommendation for a procedure is that of `--fix`.
        is_script = step and isinstance(step.act, Script)
        has_simplest = write.fate in LOSS_FATES and not (is_script and self._scenario.case is not None)
        simplest = self._find_simplest(verdict, index) if has_simplest else ""
        if simplest and self._is_brief:
            return Advice(fix=simplest, tried=True)
        if is_script and write.cause in FIXABLE_CAUSES and self._has_open_owner:
            advice = Advice(fix=ON_CURRENT_OWNER)  # a command for this run's owner would miss another
        elif is_script:
            advice = self._advise_script_line(verdict, write)
        elif write.fate in LOSS_FATES:
            advice = self._advise_loss(verdict, write)
        else:
            advice = self._advise_unprotected(verdict, write)
        return replace(advice, fix=simplest or advice.fix)

    @cached_property
    def _has_open_owner(self) -> bool:
        """Whether a role could have gone to another node in this run or the default one."""
        return any(name.startswith(OWNER_SUBJECTS) for name in (*self._taken, *self._job.rerun().options))

    def _advise_loss(self, verdict: Verdict, write: WriteVerdict) -> Advice:
        """Return the commands for a lost write, after finding those for all that its step loses."""
        if write.id in self._loss_advice:
            return self._loss_advice[write.id]
        run = self._get_run(verdict)
        index = write.step - 1
        lost = run.losses[index]
        fixes = [_list_fixes(verdict.rules, each) for each in lost]
        advice = [verdict.rules.advice(each.id) for each in lost]
        rule_commands = [each.commands for each in advice]

        # Stop testing this kind of loss early if the rules have always been right about it.
        confirmations = self._confirmations.setdefault((write.fate, write.cause, write.node), [])
        if len(confirmations) < (SAMPLES if all(confirmations) else TRIED) or not all(rule_commands):
            advice = _search_advice(LossCase(run, lost), fixes, has_fix=bool(self._simplest.get(index)))
            follows_rules = [each.commands for each in advice] == rule_commands
            confirmations.append(follows_rules and all(each.fate is Fate.KEPT and not each.costs for each in advice))
        self._loss_advice |= zip((each.id for each in lost), advice, strict=True)
        return self._loss_advice[write.id]

    def _find_simplest(self, verdict: Verdict, index: int) -> str:
        """Return the fix without commands for a step's lost writes, if it has one."""
        if index not in self._simplest and len(self._simplest) < TRIED:
            run = self._get_run(verdict)
            self._simplest[index] = suggest_simplest_fix(LossCase(run, run.losses[index]))
        return self._simplest.get(index, "")

    def _split_lists(self, verdict: Verdict) -> Verdict:
        """Return the same run with a step for each command of a list that has other commands than edits."""
        if self._split is None:
            scenario = self._get_run(verdict).scenario
            steps = list[Step]()
            numbers = dict[int, int]()
            for number, step in enumerate(scenario.steps, 1):
                numbers[number] = len(steps) + 1
                steps += _split_list(step)
            split = replace(scenario, steps=tuple(steps), choices=renumber_choices(scenario.choices, numbers.get))
            result = self._get_run(verdict).repeat(split)
            self._split = judge_with_advice(replace(self._job, scenario=split), result, is_brief=self._is_brief)
        return self._split

    def _advise_script_line(self, verdict: Verdict, write: WriteVerdict) -> Advice:
        """Return the rule-based advice for a script line, in its shell's syntax, tested in place of the line."""
        run = self._get_run(verdict)
        script = run.scenario.steps[write.step - 1].act
        assert isinstance(script, Script)

        shell = script.shell
        profile = verdict.begin.profile
        writer = CommandWriter.of(script.text, profile, batch=shell == "cmd", powershell=shell == "powershell")
        rules = self._script_rules.setdefault(write.step, FixRules(verdict.reading, writer))
        untested = replace(rules.advice(write.id), shell=writer.shell)
        fixes = _list_fixes(rules, write)

        # A called file is not rewritten. Neither is T-SQL, because the commands are for another shell.
        if write.location is None or write.location.file or shell == "tsql" or not fixes[0].commands:
            return untested
        line = write.location.line
        key = write.step, line, fixes[0].commands
        if key not in self._script_advice:
            if len(self._script_advice) >= TRIED or not 1 <= line <= script.text.count("\n") + 1:
                return untested
            tested = (_test_script(run, write, line, replace(fix, shell=writer.shell)) for fix in fixes)
            self._script_advice[key] = next(filter(None, tested), Advice(tried=True))
        return self._script_advice[key]

    def _advise_unprotected(self, verdict: Verdict, write: WriteVerdict) -> Advice:
        """Return the advice for a write that no checkpoint covers. It is tested once per step and command."""
        rule = verdict.rules.advice(write.id)
        tested = self._unprotected_advice
        key = write.step, rule.commands
        if key not in tested:
            # Whether the same commands were confirmed, for each other step that was tested with them.
            confirmations = [
                advice.commands == commands for (_, commands), advice in tested.items() if commands == rule.commands
            ]
            if len(tested) >= TRIED or (len(confirmations) >= SAMPLES and all(confirmations)):
                return rule
            tested[key] = _test_added_checkpoint(LossCase(self._get_run(verdict), [write]), rule)
        return tested[key]

    def _get_run(self, verdict: Verdict) -> RepeatableRun:
        if self._run is None:
            self._run = RepeatableRun(self._job, verdict, self._taken)
        return self._run


def judge_with_advice(job: Job, result: RunResult, replay: str = "", *, is_brief: bool = False) -> Verdict:
    """Return the verdict on a run of the job, with fixes that are tested."""
    adviser = Adviser(job.scenario, result.taken, job.policy, job.until, is_brief=is_brief)
    return Verdict(result.history, replay, adviser=adviser, monitor=result.monitor)


def _split_list(step: Step) -> list[Step]:
    """A fix replaces a whole step, so one that mixes edits with other commands is divided first."""
    act = step.act
    if not isinstance(act, Do) or step.repeat > 1:
        return [step]
    if len({isinstance(command.request, RegistryRequest) for command in act.commands}) < 2:
        return [step]
    first, *others = (replace(step, act=replace(act, commands=(command,))) for command in act.commands)
    return [first, *(replace(other, when=After()) for other in others)]


def _list_fixes(rules: FixRules, write: WriteVerdict) -> list[Advice]:
    """Return the rules' fixes for a write in the order in which to test them, or else one without commands."""
    advice = rules.advice(write.id)
    return [advice] if advice.fix else rules.list_fixes(write.id) or [advice]


def _test_script(run: RepeatableRun, write: WriteVerdict, line: int, fix: Advice) -> Advice | None:
    """Run the commands in place of the write's line. Return None if they do harm, or lose the change too.

    Otherwise return the fix. It is marked as tried if the write is kept and nothing else is worse.
    """
    index = write.step - 1
    steps = list(run.scenario.steps)
    script = steps[index].act
    assert isinstance(script, Script)
    lines = script.text.split("\n")
    replacement = [get_indent(lines[line - 1]) + command for command in fix.commands]
    if write.fate is Fate.UNPROTECTED:  # the commands add to the edit, and do not replace it
        replacement.insert(0, lines[line - 1])
    lines[line - 1 : line] = replacement
    steps[index] = replace(steps[index], act=replace(script, text="\n".join(lines)))
    try:
        trial = run.trial(replace(run.scenario, steps=tuple(steps)))
    except ParseError:  # a line between `try { ... }` and its `catch { ... }`
        return fix

    same_value = [other for other in trial.verdict.writes if place(other) == place(write)]
    new_lines = range(line, line + len(replacement))
    own = (each for each in same_value if each.step == write.step and each.location and each.location.line in new_lines)
    if trial.wipes or trial.outdates or any(each.fate in LOSSES for each in own):
        return None
    if same_value and same_value[-1].fate is Fate.KEPT and not trial.worse:
        return replace(fix, fate=Fate.KEPT, tried=True)
    return fix


def _search_advice(case: LossCase, fixes: list[list[Advice]], *, has_fix: bool) -> list[Advice]:
    """Return tested advice for each lost write of the step. `fixes`: those that the rules propose for each.

    `has_fix`: a fix without commands is known, so no other change needs to be described.
    """
    by_rules = None
    for rules in zip(*fixes, strict=False):
        if rules[0].fix == USE_CLUSTER_COMMAND:
            return list(rules)  # the search would repeat the edit of one node's hive, with a restart that spreads it
        lines = tuple(line for rule in distinct(rules) for line in _list_rule_lines(case, rule))
        if all(rule.commands for rule in rules) and (by_rules := _try_lines(case, lines)):
            break

    if by_rules is None or not by_rules.is_ideal:
        by_search = _find_best_lines(case)
        if by_search and _needs_foresight(case, by_search.lines):
            return [Advice(fix=AFTER_ACCIDENT)] * len(rules)
        if by_search and (by_rules is None or by_search.rank < by_rules.rank):
            return [_make_advice(case, by_search, _format_lines(case, by_search.lines))] * len(rules)
    if by_rules is None:
        return [Advice(tried=True, otherwise="" if has_fix else _describe_other_change(case))] * len(rules)

    # The lines were tested together, but each write is advised only its own part of them.
    advice = _make_advice(case, by_rules, ())
    return [replace(advice, commands=rule.commands) for rule in rules]


def _needs_foresight(case: LossCase, lines: _Lines) -> bool:
    """Whether the lines save a change by moving the role, or the edit, away from a node that fails only afterward."""
    lost = case.write
    later_events = case.verdict.history[case.position :]
    first_failure = next((event for event in later_events if isinstance(event, events.Fault | events.SaveFailed)), None)
    is_node_fault = isinstance(first_failure, events.Fault) and first_failure.node == lost.node

    moves = any(isinstance(line, str) and line.startswith(("Move-ClusterGroup", "cluster group")) for line in lines)
    edits_elsewhere = any(edit not in lines for edit in _list_edits(case, lost.node))
    return lost.cause is Cause.UNSAVED and is_node_fault and (moves or edits_elsewhere)


def _list_rule_lines(case: LossCase, rule: Advice) -> _Lines:
    """Return a rule's commands, with the step's own command redirected to the node that the rule names."""
    act = case.step.act
    if rule.node is None or not isinstance(act, Do):
        return rule.commands
    redirected = {
        case.verdict.command_writer.repeat(command.text): replace(act, commands=(command,), node=rule.node)
        for command in act.commands
    }
    return tuple(redirected.get(line, line) for line in rule.commands)


def _try_lines(case: LossCase, lines: _Lines) -> _Trial | None:
    """Try the lines in place of the step. Return None if they do not help, stop a service or fail an expectation."""
    try:
        result = case.try_change(ScenarioChange(instead=lines))
    except CommandError:  # the name cannot be written on a command line
        return None
    return None if result is None or result.stops or result.fails else _Trial(lines, result)


def _find_best_lines(case: LossCase) -> _Trial | None:
    """Return the smallest change that consists of commands, preferring one without costs."""
    trials = []
    for trial in filter(None, (_try_lines(case, lines) for lines in _propose_lines(case))):
        if trial.is_ideal:
            return trial
        trials.append(trial)
    return min(trials, key=attrgetter("rank"), default=None)


def _propose_lines(case: LossCase) -> Iterator[_Lines]:
    """Yield command sequences that repeat the step's edit with other commands around it, fewest added first."""
    nodes = distinct((case.write.node, *case.scenario.cluster.nodes))  # the step's own node first
    changes = [change for node in nodes for change in propose_added_commands(case, node)]
    for change in sorted(changes, key=lambda change: len(change.before) + len(change.after)):
        if edits := _list_edits(case, change.node):
            yield (*change.before, *edits, *change.after)


def _list_edits(case: LossCase, node: str | None) -> _Lines:
    """Return the step's changes as commands on a node (None: the original node).

    The step's own commands are used if `reg` cannot express the changes, or there are too many.
    """
    act = case.step.act
    writes = [write.event for write in case.own_writes]
    in_database = any(case.reading.in_database(event.key) for event in writes)  # `reg` would change one node's copy
    writer = case.verdict.command_writer
    lines = [
        None if in_database else writer.edit(event, node or str(event.node))
        for event in select_top_level_writes(writes)
    ]
    if None not in lines and (len(lines) <= MAX_LISTED or isinstance(act, App)):
        return tuple(line for line in lines if line is not None)

    if isinstance(act, App):
        return ()
    assert isinstance(act, Do), f"{act!r} makes no write"
    moved = replace(act, node=node, owner_of=None) if node else act
    return tuple(replace(moved, commands=(command,)) for command in act.commands)


def _make_advice(case: LossCase, trial: _Trial, commands: tuple[str, ...]) -> Advice:
    """Return the advice to run `commands`, which are the trial's lines, or part of them, as the user sees them."""
    lines, result = trial
    timings = case.describe_extent(ScenarioChange(instead=lines)) if result.fate is Fate.KEPT else ""
    extent = timings and f"works {timings}"

    # Cluster commands work from any node, but registries and files are local to one.
    local = (line for line in lines if isinstance(line, Do) and isinstance(line.commands[0].request, RegistryRequest))
    node = next((line.node for line in local), None)
    advice = Advice(commands=commands, node=node, fate=result.fate, costs=result.costs, extent=extent, tried=True)
    own = case.step.act.commands if isinstance(case.step.act, Do) else ()
    if not all(isinstance(command.request, RegistryRequest) for command in own):
        return replace(advice, then="it replaces the whole step, and leaves out its cluster commands")
    return advice


def _format_lines(case: LossCase, lines: _Lines) -> tuple[str, ...]:
    """The lines as text for one shell."""
    return tuple(
        line if isinstance(line, str) else case.verdict.command_writer.repeat(line.commands[0].text) for line in lines
    )


def _describe_other_change(case: LossCase) -> str:
    """Describe the smallest change without costs that cannot be typed as commands; empty if there is none."""
    moved = propose_moves(case, NEAREST_TIMES)
    changes = (*moved, *propose_setting_changes(case), *propose_retimed_commands(case))
    for change in changes[:AT_MOST]:
        if case.try_change(change) == ChangeResult(Fate.KEPT, ()):
            return describe_change(case, bisect_time(case, change, ()), ())
    return ""


def _test_added_checkpoint(case: LossCase, rule: Advice) -> Advice:
    """Return the advice for an unprotected write: add a checkpoint after the change, or else before it."""
    edits = _list_edits(case, None)
    if rule.commands:
        edit_first = (*edits, *rule.commands)
        checkpoint_first = (*rule.commands, *edits)
        # In the first order, the user has already made the edit. In the second, they must repeat it.
        for lines, shown in ((edit_first, rule.commands), (checkpoint_first, _format_lines(case, checkpoint_first))):
            trial = _try_lines(case, lines)
            if trial is not None and trial.result.fate is Fate.KEPT:
                return replace(_make_advice(case, trial, shown), fix=rule.fix)
    return Advice(tried=True, fix=rule.fix)
