"""The advice that people read: commands to type instead, tried by running again with them, or none.

What the rules advise (`failsim.judge.advice`) is tried first, since it is what the documents say. Where that does not
help, or somebody else pays for it, the changes of `failsim.explore.blame` that can be typed are; where none of those
helps, what else would have (another time, a setting) is told in words.

In a scenario, moving the edit before the stop (`failsim.explore.repair.reordering`) is recommended ahead of those commands.

Holds:    every command that is advised has been run in place of the step that it is for, everything else as it was, and
          the writes came through: kept, or superseded by a later write. What fares worse then is said; a service that
          would be down at the end is too high a price for an edit.
Tried:    in this run, and where the scenario leaves something open in some of its other schedules: how far is said.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from failsim.checkpoint.policy import Policy
from failsim.commands.arguments import CommandError
from failsim.commands.requests import RegistryRequest
from failsim.explore.checker.strategy import Work, bounds
from failsim.explore.repair.counterfactual import Came, Case, Change, Repeated, step_of
from failsim.explore.repair.reordering import edit_before_the_stop
from failsim.explore.repair.scenario_candidates import (
    NEAR,
    commands_around,
    commands_later,
    nearest,
    other_nodes,
    other_times,
    sentence,
    settings,
)
from failsim.explore.repair.trial import place as place_of
from failsim.history.fates import Fate
from failsim.judge.advice import GONE, SAMPLES, Advice, Rules
from failsim.judge.cluster_commands import Tool
from failsim.judge.registry_commands import typed
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.judge.wording import MANY
from failsim.scenario.model import App, Do, Scenario, Script, Step
from failsim.syntax.errors import SyntaxProblem

SCHEDULES = 100
"""Through so many schedules of an open scenario an advice is followed."""

TRIED = 20
"""So many steps of one kind are tried; beyond that, what the rules advise is said to be just that."""

AT_MOST = 150
"""So many runs are made for the words; a change that is not among them is not told."""


class Adviser:
    """Advises on the writes of one run, a step at a time: what one step did is advised as a whole."""

    def __init__(self, scenario: Scenario, taken: dict[str, int], policy: Policy | None, until: int | None) -> None:
        self._repeat = (scenario, taken, policy, until)
        self._run: Repeated | None = None
        self._steps: dict[int, dict[int, Advice]] = {}
        self._losses: dict[int, list[WriteVerdict]] = {}
        self._covered: dict[tuple[int, tuple[str, ...]], Advice] = {}
        self._kinds: dict[object, list[bool]] = {}
        self._rules: dict[int, Rules] = {}
        self._scripted: dict[object, Advice] = {}

    def __call__(self, verdict: Verdict, write: int) -> Advice:
        """What should have been done instead of the step that made the write."""
        told = verdict.writes[write]
        step = step_of(verdict, told)
        steps = self._repeat[0].steps
        if fix := verdict.rules.implicit_deletes.fix(write):
            return Advice(fix=fix)
        if step < len(steps) and isinstance(steps[step].act, Script):
            return self._in_script(verdict, told, step)
        if told.fate not in GONE:
            return self._uncovered(verdict, told, step)
        if step not in self._steps:
            lost = self._lost(verdict)[step]
            kind = told.fate, told.cause, told.node
            tried = self._kinds.setdefault(kind, [])
            rules = [verdict.rules.advice(each.id) for each in lost]
            if len(tried) >= (SAMPLES if all(tried) else TRIED) and all(each.commands for each in rules):
                advised = rules
            else:
                case = self._case(verdict, lost)
                advised = _advised(case)
                ruled = [each.commands for each in advised] == [each.commands for each in rules]
                tried.append(ruled and all((each.fate, each.costs) == (Fate.KEPT, ()) for each in advised))
                fix = _reordered(case)
                advised = [replace(each, fix=fix) for each in advised]
            self._steps[step] = dict(zip((each.id for each in lost), advised, strict=True))
        return self._steps[step][write]

    def _in_script(self, verdict: Verdict, told: WriteVerdict, step: int) -> Advice:
        """What the rules advise for a line of a script, in words that its shell knows, tried in place of the line."""
        scenario = self._repeated(verdict).scenario
        act = scenario.steps[step].act
        assert isinstance(act, Script)
        tool = Tool.of(act.text, verdict.begin.profile, batch=act.shell == "cmd", powershell=act.shell == "powershell")
        rule = replace(self._rules.setdefault(step, Rules(verdict.reading, tool)).advice(told.id), shell=tool.shell)
        location = told.location
        line = None if location is None or location.file else location.line  # a called file is not rewritten
        place = step, (rule.commands, line)
        if line is None or not rule.commands or (place not in self._scripted and len(self._scripted) >= TRIED):
            return rule
        if place not in self._scripted:
            lines = act.text.split("\n")
            at = line - 1
            if not 0 <= at < len(lines):
                return rule
            indent = lines[at][: len(lines[at]) - len(lines[at].lstrip())]
            kept = lines[at : at + 1] if told.fate is Fate.UNPROTECTED else []
            text = "\n".join([*lines[:at], *kept, *(indent + each for each in rule.commands), *lines[at + 1 :]])
            steps = [*scenario.steps[:step], replace(scenario.steps[step], act=replace(act, text=text))]
            self._scripted[place] = self._tried(verdict, told, rule, [*steps, *scenario.steps[step + 1 :]])
        return self._scripted[place]

    def _tried(self, verdict: Verdict, told: WriteVerdict, rule: Advice, steps: Sequence[Step]) -> Advice:
        """The rule's advice, marked as tried if a run of these steps keeps the write and nothing else is worse."""
        run = self._repeated(verdict)
        try:
            trial = run.trial(replace(run.scenario, steps=tuple(steps)))
        except SyntaxProblem:  # a line between `try { ... }` and its `catch { ... }`
            return rule
        if trial.wipes:
            return Advice(tried=True)
        alike = [write for write in trial.verdict.writes if place_of(write) == place_of(told)]
        kept = bool(alike) and alike[-1].fate is Fate.KEPT and not trial.worse
        return replace(rule, fate=Fate.KEPT, tried=True) if kept else rule

    def _lost(self, verdict: Verdict) -> dict[int, list[WriteVerdict]]:
        """What is lost or stranded, by its step."""
        if not self._losses:
            for each in verdict.writes:
                if each.fate in GONE:
                    self._losses.setdefault(step_of(verdict, each), []).append(each)
        return self._losses

    def _uncovered(self, verdict: Verdict, told: WriteVerdict, step: int) -> Advice:
        """For what no checkpoint covers: what one step did, and one command protects, is tried once."""
        rule = verdict.rules.advice(told.id)
        place = step, rule.commands
        if place not in self._covered:
            alike = [
                found.commands == rule.commands for (_, ruled), found in self._covered.items() if ruled == place[1]
            ]
            if len(self._covered) >= TRIED or (len(alike) >= SAMPLES and all(alike)):
                return rule
            self._covered[place] = _covered(self._case(verdict, [told]), told)
        return self._covered[place]

    def _case(self, verdict: Verdict, lost: Sequence[WriteVerdict]) -> Case:
        return Case(self._repeated(verdict), lost)

    def _repeated(self, verdict: Verdict) -> Repeated:
        if self._run is None:
            scenario, taken, policy, until = self._repeat
            self._run = Repeated(scenario, verdict, taken, policy, until)
        return self._run


def _advised(case: Case) -> list[Advice]:
    """The advice for each of the writes that were lost."""
    rules = [case.verdict.rules.advice(write.id) for write in case.lost]
    ruled = [each.commands for each in rules]
    together = tuple(line for each in dict.fromkeys(rules) for line in _lines(case, each))
    found = _came(case, together) if all(ruled) else None
    if found is not None and (found.fate, found.costs) == (Fate.KEPT, ()):
        return _advice(case, ruled, together, found)
    other = _best(case)
    if other is not None and (found is None or _rank(other[1]) < _rank(found)):
        lines, came = other
        return _advice(case, [_shown(case, lines)] * len(ruled), lines, came)
    if found is not None:
        return _advice(case, ruled, together, found)
    return [Advice(tried=True, otherwise=_otherwise(case))] * len(ruled)


def _reordered(case: Case) -> str:
    """The fix that needs no extra command; none for a procedure, whose recommendation is that of `--fix`."""
    fix = edit_before_the_stop(case) if case.verdict.begin.expect.changes is None else ""
    return f"{fix} (tested with this timing only)" if fix and _is_open(case) else fix


def _is_open(case: Case) -> bool:
    """Whether the scenario has more schedules than this one."""
    within = bounds(Work(case.run.open), SCHEDULES)
    return bool(within["windows"] or within["may"])


def _lines(case: Case, rule: Advice) -> tuple[str | Do, ...]:
    """The lines of a rule; the step's own command among them is made again on the node that the rule names."""
    act = case.step.act
    if rule.node is None or not isinstance(act, Do):
        return rule.commands
    own = {_tool(case).repeat(each.text): replace(act, commands=(each,), node=rule.node) for each in act.commands}
    return tuple(own.get(line, line) for line in rule.commands)


def _came(case: Case, lines: Sequence[str | Do]) -> Came | None:
    """What the lines come to in place of the step; None where they do not help, or stop a service for good."""
    try:
        came = case.came(Change(instead=tuple(lines)))
    except CommandError:  # a name that no command line can say: nobody could type it
        return None
    return None if came is None or came.stops else came


def _rank(came: Came) -> tuple[bool, bool]:
    """What is better comes first: nobody pays, and it is kept."""
    return bool(came.costs), came.fate is not Fate.KEPT


def _best(case: Case) -> tuple[tuple[str | Do, ...], Came] | None:
    """The smallest of the changes that can be typed, one that nobody pays for if there is one."""
    best: tuple[tuple[str | Do, ...], Came] | None = None
    for lines in _typeable(case):
        came = _came(case, lines)
        if came is None:
            continue
        if best is None or _rank(came) < _rank(best[1]):
            best = lines, came
        if _rank(came) == (False, False):
            break
    return best


def _typeable(case: Case) -> Iterator[tuple[str | Do, ...]]:
    """The changes that are commands in place of the step, the fewest first: the same edit typed by itself."""
    first = str(case.lost[0].node)
    nodes = (first, *(node for node in case.run.scenario.cluster.nodes if node != first))
    around = [(change, _edits(case, node)) for node in nodes for change in commands_around(case, node)]
    for change, edits in sorted(around, key=lambda each: len(each[0].before) + len(each[0].after)):
        if edits:
            yield (*change.before, *edits, *change.after)


def _edits(case: Case, node: str | None) -> tuple[str | Do, ...]:
    """What the step changed, as commands on a node (None: where it was).

    Its own where `reg` has no word for it, or where it is too much to type.
    """
    reading, act = case.verdict.reading, case.step.act
    made = [event for _, event in reading.writes.values() if reading.commands[event.command].step - 1 == case.index]
    database = any(reading.in_database(event.key) for event in made)  # `reg` would change one node's copy
    lines = [None if database else _tool(case).edit(event, node or str(event.node)) for event in typed(made)]
    if None not in lines and (len(lines) <= MANY or isinstance(act, App)):
        return tuple(line for line in lines if line is not None)
    if isinstance(act, App):
        return ()
    assert isinstance(act, Do), f"{act!r} makes no write"
    return tuple(replace(act, commands=(each,), node=node or act.node) for each in act.commands)


def _advice(case: Case, said: list[tuple[str, ...]], lines: Sequence[str | Do], came: Came) -> list[Advice]:
    """The advice for each write, its own part of the lines that were tried together."""
    extent = _extent(case, lines) if came.fate is Fate.KEPT else ""
    # Where a command to the cluster is typed does not matter; a registry, and a file, is that of the node.
    local = (line for line in lines if isinstance(line, Do) and isinstance(line.commands[0].request, RegistryRequest))
    node = next((line.node for line in local), None)
    return [
        Advice(commands=each, node=node, fate=came.fate, costs=came.costs, extent=extent, tried=True) for each in said
    ]


def _extent(case: Case, lines: Sequence[str | Do]) -> str:
    """In which schedules the lines keep the writes; empty where the scenario leaves nothing open, or in all of them."""
    if not _is_open(case):
        return ""
    verified = case.verified(Change(instead=tuple(lines)), SCHEDULES)
    if verified.breaks is not None:
        return "works with this timing, but not with every timing"
    return "" if verified.complete else f"works with the {verified.schedules} timings tested; others were not checked"


def _shown(case: Case, lines: Sequence[str | Do]) -> tuple[str, ...]:
    """The lines as text for one shell."""
    return tuple(line if isinstance(line, str) else _tool(case).repeat(line.commands[0].text) for line in lines)


def _tool(case: Case) -> Tool:
    return Tool(case.verdict.begin.profile)


def _otherwise(case: Case) -> str:
    """The smallest change that nobody can type and nobody else pays for, in words; empty where there is none."""
    nodes, times = other_nodes(case), other_times(case)
    there = [replace(each, node=node.node) for node in nodes for each in times[:NEAR]]
    for change in (*nodes, *times, *there, *settings(case), *commands_later(case))[:AT_MOST]:
        came = case.came(change)
        if came == Came(Fate.KEPT, ()):
            return sentence(case, change if change.at is None else nearest(case, change, ()), ())
    return ""


def _covered(case: Case, write: WriteVerdict) -> Advice:
    """For what no checkpoint covers: the command that makes one, typed after the change, or before it."""
    rule = case.verdict.rules.advice(write.id)
    lines = rule.commands
    edits = _edits(case, None)
    ways = (((*edits, *lines), lines), ((*lines, *edits), _shown(case, (*lines, *edits))))
    for typed_lines, said in ways if lines else ():
        came = _came(case, typed_lines)
        if came is not None and came.fate is Fate.KEPT:
            return replace(_advice(case, [said], typed_lines, came)[0], fix=rule.fix)
    return Advice(tried=True, fix=rule.fix)
