"""The causes of a failed expectation about a role, a resource, a node or quorum, and the fixes that were tested.

A *problem* is one unmet expectation, and a *cause* is one sentence about it (see `problem.py`). `candidates.py` and
`phases.py` propose the causes. This module tests them with *reruns*: the same timing, with some `Change`s.

Invariant: a cause is shown only if the failure is gone in a rerun without the steps, or with the repair, that it names.
           If the failure remains, its other cause is shown too. Only a fix claims that a change is safe.
Method:    the steps that the failure does not need are removed first, and the causes are read from that shorter run.
           The phases of a downtime are measured instead. A setting must save most of the phase that it explains.
Checked:   `tests/laws/claims/test_causes.py` and `test_unrelated_events.py`.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache, partial
from itertools import chain, islice

from msgspec.structs import replace

from failsim.cluster.components import health
from failsim.cluster.network import WITNESS
from failsim.cluster.plan import ClusterPlan
from failsim.driver.core.choices import ChoiceSource
from failsim.driver.run import RunError
from failsim.explore.causes.candidates import NEW_WITNESS, list_candidates
from failsim.explore.causes.phases import explain_downtime
from failsim.explore.causes.problem import Cause, Claim, Problem, list_problems
from failsim.explore.repair.settings import find_fixes, with_change
from failsim.explore.runs.deadline import is_out_of_time
from failsim.explore.runs.job import Job
from failsim.history.notes import RISKY_SETTING, ScenarioNote, summarize_names
from failsim.judge.outages import Change, Diagnosis, Evidence
from failsim.judge.outages.parts import walk_parts
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Do, Step
from failsim.scenario.model import Fault as FaultStep
from failsim.syntax.note_wording import Weight
from failsim.syntax.sequences import distinct

MAX_EXPLAINED = 3
"""Only this many failures are explained, because the later ones usually follow from the first."""

MAX_EVENTS = 100_000
"""The limit on the events of all reruns that look for the needed steps."""

MIN_SAVED = 2 / 3
"""A reason explains a phase only if its change saves this much of it."""

_COUNTS = ("RestartThreshold", "FailoverThreshold", "AutoFailbackType")
"""If one of these has its default, the rerun tries the next value."""

_SECTIONS = ("steps", "may", "failure_rates")
_NAMES = {
    "steps": "step {}",
    "may": "entry {} of 'may'",
    "failure_rates": "those random faults",
    "obstacles": "that obstacle",
}
_NOTHING = Do(())

_Changes = tuple[Change, ...]


class _NoRerunError(Exception):
    """The run cannot be repeated, so no event can be blamed."""


class _Reruns:
    """Repeats a failing run with changes, and keeps the causes that these reruns confirm."""

    def __init__(self, job: Job, timing: ChoiceSource) -> None:
        self.job = job
        self.rerun = cache(lambda changes: _rerun(_apply(job, changes), timing))
        self.events_left = MAX_EVENTS

    def explain(self, problem: Problem) -> list[Cause]:
        causes: list[Cause] = []
        with suppress(_NoRerunError):
            causes = self._explain_events(problem) if any(list_candidates(problem)) else []
        if problem.is_late and (not causes or len(problem.outages) > 1):
            causes += explain_downtime(problem)
        return [self._confirm_reasons(cause, problem) for cause in causes]

    def _explain_events(self, problem: Problem) -> list[Cause]:
        """Test each step that the causes rest on, and each repair. If the failure remains, say why."""
        causes, needed = self._list_causes(problem, ())
        if not causes:
            # A setting can keep a step from having its expected effect. The failure then needs no step.
            candidates = (each for each in list_candidates(problem) if not (needed or each.is_about_quorum))
            return [each for each in candidates if self._confirm_reasons(each, problem).claims]
        remaining: dict[_Changes, Problem | None] = {(step,): self._find(problem, (step,)) for step in needed}
        for repair in (cause.repair for cause in causes if cause.repair):
            rest = self._find(problem, repair)
            # No setting repairs an obstacle such as a paused node.
            if rest is None or rest.obstacles != problem.obstacles:
                remaining[repair] = rest

        cure = next((changes for changes, rest in reversed(remaining.items()) if rest is None), ())
        causes = [cause._replace(repair=cure) for cause in causes]
        known = [cause.describe() for cause in causes]
        for changes, rest in remaining.items():
            if rest is not None:
                others, steps = self._list_causes(rest, changes)
                texts = (each.describe() for each in others if each.describe() not in known)
                text = next(texts, f"the failure follows from {_name_changes(steps) or 'the cluster file'}")
                causes.append(Cause(f"even without {_name_changes(changes)}, {text}"))
        return causes

    def _list_causes(self, problem: Problem, made: _Changes) -> tuple[list[Cause], _Changes]:
        """Return the causes that remain without the needless steps, and the other steps. `made` applies already."""
        reduced = problem
        needed = tuple(each for each in _list_removals(self.job) if each not in made)
        # Without a step that repairs something, a failure can have a new cause. Such steps are removed last.
        for allows_new_facts in (False, True):
            pending = [needed]
            needed = ()
            while pending:
                steps = pending.pop()
                other = self._find(problem, made + steps) if steps else None
                if other and (allows_new_facts or other.facts <= problem.facts):
                    reduced = other
                    made += steps
                elif len(steps) > 1:
                    half = len(steps) // 2
                    pending += steps[:half], steps[half:]
                else:
                    needed = steps + needed

        seen = [each.describe() for each in list_candidates(problem)]
        is_alike = reduced.facts <= problem.facts
        return [each for each in list_candidates(reduced) if is_alike or each.describe() in seen], needed

    def _find(self, problem: Problem, changes: _Changes) -> Problem | None:
        """Return the same failure in the rerun with these changes, or None if it is gone."""
        run = self.rerun(changes) if self.events_left > 0 else None
        if run is None:
            raise _NoRerunError
        self.events_left -= len(run.history)
        problems = list_problems(_apply(self.job, changes).scenario.cluster, run)
        return next(filter(problem.is_repeated_by, problems), None)

    def _confirm_reasons(self, cause: Cause, problem: Problem) -> Cause:
        """Return the cause with the reasons that pass their test (see `Cause`)."""
        removes_failure = partial(self._removes_failure, problem.run)

        # A default is blamed only if no setting that somebody chose explains the failure.
        chosen = (
            Claim([each], (each.change_to(each.default),)) for each in cause.suspects if each.value != each.default
        )
        counts = (each for each in cause.suspects if each.value == each.default and each.name in _COUNTS)
        defaults = (Claim([each], (each.change_to(each.value + 1),)) for each in counts)
        suspects = list(filter(removes_failure, chosen)) or list(filter(removes_failure, defaults))
        claims = [claim for claim in cause.claims if self._confirms(cause, problem, claim)]

        first = [reason for claim in suspects for reason in claim.reasons]
        last = [reason for claim in claims for reason in claim.reasons]
        left = (self.rerun(claim.changes) for claim in claims if cause.is_about_quorum and not removes_failure(claim))
        if any(each is not None and not each.availability.quorum_losses for each in left):
            last.append("but the failure remains if quorum is kept")
        # A run with fewer steps can have other votes.
        fallback = [each for each in cause.fallback if cause.length or each in list(walk_parts(problem.quorum_loss))]
        return cause._replace(reasons=[*first, *cause.reasons, *(last or fallback)], claims=suspects + claims)

    def _removes_failure(self, run: Verdict, claim: Claim) -> bool:
        other = self._try_claim(run, claim)
        return other is not None and _count_failures(other) < _count_failures(run)

    def _confirms(self, cause: Cause, problem: Problem, claim: Claim) -> bool:
        """Whether the claim's changes undo the cause's fact: a loss of quorum, a phase, or else a failure."""
        run = problem.run
        other = self._try_claim(run, claim)
        if other is None:
            return False
        if cause.is_about_quorum:
            return len(other.availability.quorum_losses) < len(run.availability.quorum_losses)
        if cause.length:
            before, after = (sum(each.length for each in one.outages.get(problem.role, ())) for one in (run, other))
            return before - after >= cause.length * MIN_SAVED
        return self._removes_failure(run, claim)

    def _try_claim(self, run: Verdict, claim: Claim) -> Verdict | None:
        """Return the rerun with the claim's changes, or None if there is none, or if it leaves another role down."""
        other = self.rerun(claim.changes)
        return None if other is None or _list_down(other) - _list_down(run) else other


def diagnose(job: Job, timings: Sequence[ChoiceSource], run: Verdict) -> Diagnosis:
    """Explain the failures of a run. A fix must pass with each of the `timings`, of which the first is the run's."""
    scenario = job.scenario

    def passes(plan: ClusterPlan) -> bool:
        # Faster heartbeats can make an availability group's lease unsafe, or add to a risk that it already has.
        same_heartbeats = plan.timing == scenario.cluster.timing
        risks = {note for note in _list_risks(run) if same_heartbeats or note.key != health.LEASE}
        others = (_rerun(job.changed(cluster=plan), timing) for timing in timings)
        return all(
            other is not None and other.passed and _list_down(other) <= _list_down(run) and _list_risks(other) <= risks
            for other in others
        )

    reruns = _Reruns(job, timings[0])
    problems = list(islice(list_problems(scenario.cluster, run), MAX_EXPLAINED))
    # The failures of one role usually have the same causes, so the first that has any speaks for the others.
    by_role: dict[str, list[Cause]] = {}
    for problem in problems:
        by_role[problem.role] = by_role.get(problem.role) or reruns.explain(problem)
    causes = list(chain(*by_role.values()))

    # The settings that a cause names are the most likely ones.
    settings = (setting for problem in problems for setting in problem.settings)
    ranked = sorted(settings, key=lambda setting: not any(cause.names(setting.name) for cause in causes))
    fixes = dict(find_fixes(scenario, ranked, passes))
    proven = [cause for cause in causes if cause.names(*(change.name for change in fixes.values()))]
    # A suite passed before that setting changed, so nothing else is to blame.
    causes = proven if proven and scenario.is_in_suite else proven + causes
    described = tuple((role, cause.describe()) for role, own in by_role.items() for cause in own)
    shown = distinct(cause.describe() for cause in causes)
    evidence = [_to_evidence(cause, role) for role, own in by_role.items() for cause in own if cause in causes]
    evidence += [Evidence(advice, ((change,),)) for advice, change in fixes.items()]
    return Diagnosis(shown, tuple(fixes), described, tuple(evidence))


def _name_changes(changes: _Changes) -> str:
    return summarize_names([_NAMES[each.name].format(each.value) for each in changes]) if changes else ""


def _to_evidence(cause: Cause, role: str) -> Evidence:
    remedies = tuple(filter(None, (*(each.changes for each in cause.claims), cause.repair)))
    observed = "the time is measured in the run" if cause.length else "it needs no step, or another cause is named too"
    return Evidence(cause.describe(), remedies, role, cause.length, "" if cause.repair else observed)


def _rerun(job: Job, timing: ChoiceSource) -> Verdict | None:
    """Return None if the run cannot be repeated."""
    if job.scenario.applications or is_out_of_time():
        return None
    try:
        return job.rerun(timing).verdict()
    except RunError:
        return None


def _list_removals(job: Job) -> Iterator[Change]:
    """Yield the removal of each step, optional fault and random fault."""
    for section in _SECTIONS:
        entries = enumerate(getattr(job.scenario, section), 1)
        yield from (Change(section, number) for number, entry in entries if entry.act != _NOTHING)


def _apply(job: Job, changes: _Changes) -> Job:
    """A removed step stays as a wait, so that the others keep their numbers and their choices."""
    scenario = job.scenario
    steps = list(scenario.steps)
    may = list(scenario.may)
    rates = dict(enumerate(scenario.failure_rates))
    plan = scenario.cluster
    for change in changes:
        index = change.value - 1
        if change.name == "steps":
            steps[index] = replace(steps[index], act=_NOTHING, fails=False)
        elif change.name == "may":
            may[index] = replace(may[index], act=_NOTHING, by_node=())
        elif change.name == "failure_rates":
            del rates[index]
        else:
            plan = with_change(plan, change)
    if NEW_WITNESS in changes:
        steps = list(map(_spare_witness, steps))
    return job.changed(cluster=plan, steps=tuple(steps), may=tuple(may), failure_rates=tuple(rates.values()))


def _spare_witness(step: Step) -> Step:
    """The fault of a site lists the witness, which is no longer there."""
    if isinstance(step.act, FaultStep) and step.act.site:
        return replace(step, act=replace(step.act, nodes=tuple(each for each in step.act.nodes if each != WITNESS)))
    return step


def _count_failures(run: Verdict) -> Counter[object]:
    return Counter((each.subject, each.name, each.kind) for each in run.failed)


def _list_down(run: Verdict) -> set[str]:
    return {name for name, role in run.availability.roles.items() if not role.serves_clients}


def _list_risks(run: Verdict) -> set[ScenarioNote]:
    return {note for note in run.scenario_notes if note.code == RISKY_SETTING and note.weight is not Weight.DOUBT}
