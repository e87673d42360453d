"""The causes of a failed expectation about a role, a resource, a node or quorum, and the fixes that were tested.

A cause states a fact of the run, and reasons for it. A reason that names a setting, a timer or a weakness of quorum is
shown only if a rerun with that change removes a failure, or most of the wait that it explains. Anything else must
declare why it has no rerun (`_Observed`). Only a fix claims that a change is safe.
"""

from collections import Counter
from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from enum import StrEnum
from functools import cache, cached_property, reduce
from itertools import chain, islice, permutations
from typing import NamedTuple

from msgspec.structs import replace

from failsim.cluster.components import health
from failsim.cluster.database import GROUP_COMMON, plan_from_database
from failsim.cluster.network import WITNESS
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.properties import HEARTBEAT_RANGES, name_heartbeat_settings
from failsim.cluster.votes import Model
from failsim.declarations.defaults import NEVER
from failsim.declarations.type_specs import Check
from failsim.driver.core.choices import ChoiceSource
from failsim.driver.core.witness_holder import SPLITTING
from failsim.driver.run import RunError
from failsim.explore.repair.settings import Setting, find_fixes, read_settings, with_change
from failsim.explore.runs.deadline import is_out_of_time
from failsim.explore.runs.job import Job
from failsim.history.events import (
    AnyEvent,
    Checked,
    Command,
    Fault,
    NodeState,
    ProcessEnded,
    ProcessStarted,
    QuorumOwner,
    Regroup,
    ResourceState,
    TimeoutExpired,
)
from failsim.history.mismatches import find_mismatches
from failsim.history.notes import RISKY_SETTING, ScenarioNote
from failsim.history.service_state import ObservedState
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.failures.failure_wording import Found, Wanted
from failsim.judge.failures.stored_failures import read_mismatch
from failsim.judge.outages import Change, Diagnosis, Evidence, ObstacleKind
from failsim.judge.outages.obstacles import ClusterSnapshot, explain_obstacles
from failsim.judge.outages.parts import Part, Phrase, describe_parts, list_kinds, walk_parts
from failsim.judge.outages.phases import is_isolated, list_phases, round_phases, select_events
from failsim.judge.outages.stops import Stops, explain_faults
from failsim.judge.verdict import Verdict
from failsim.judge.wording import format_duration, summarize_names
from failsim.scenario.model import Fault as FaultStep
from failsim.scenario.model import FaultKind, Step

MAX_EXPLAINED = 3
"""Only this many failures are explained, because the later ones usually follow from the first."""

MIN_SHARE = 0.1
"""A phase that takes less of the downtime is listed without reasons."""

MAIN_SHARE = 0.75
"""A part that takes this much of a time explains it alone."""

MIN_SAVED = 2 / 3
"""A reason explains a phase only if its change saves this much of it."""

_QUICK = 10_000
"""The time of a start or stop in a rerun, in microseconds."""

_NEW_WITNESS = Change("witness")
_RESTART = ("RestartAction", "RestartThreshold", "RestartPeriod", "FailoverThreshold", "FailoverPeriod")
_FAILBACK = ("AutoFailbackType", "FailbackWindowStart", "FailbackWindowEnd")
_COUNTS = ("RestartThreshold", "FailoverThreshold", "AutoFailbackType")
"""If one of these has its default, the rerun tries the next value."""

_TIMEOUTS = (Phrase.START_TIMED_OUT, Phrase.START_HUNG)
_ORIGINS = (Phrase.COMPONENT, Phrase.BLOCKED, Phrase.BAD_VALUE, Phrase.HUNG, Phrase.NOT_NOTICED, *_TIMEOUTS)
_HELD_BACK = (Phrase.NO_OWNER, Phrase.NEVER_STARTED, Phrase.NO_AUTO_START, Phrase.RESOLVING, Phrase.RIVALS)


class _Observed(StrEnum):
    """Why no rerun tests the fact of a cause, or those of its reasons that are only text."""

    EVENT = "it reports what happened in the run, which no setting undoes"
    TIME = "the time is measured in the run"
    RULE = "it quotes the owners, modes or dependencies that the cluster applied"


class _Claim(NamedTuple):
    """Reasons that are shown only if a rerun with all the `changes` helps."""

    reasons: Sequence[Setting | str]
    changes: tuple[Change, ...]


class _Cause(NamedTuple):
    """A fact with its reasons. `suspects`: settings that are reasons only if another value removes a failure.

    `length`: the downtime that it explains. `fallback`: the reasons if no claim holds. `form`: joins the fact and them.
    """

    observed: _Observed
    fact: str
    reasons: Sequence[Setting | Part | str] = ()
    suspects: Sequence[Setting] = ()
    claims: Sequence[_Claim] = ()
    length: int = 0
    is_about_quorum: bool = False
    fallback: Sequence[Part | str] = ()
    form: str = "{}: {}"

    def describe(self) -> str:
        return self.form.format(self.fact, "; ".join(map(str, self.reasons))) if self.reasons else self.fact

    def names(self, *settings: str) -> bool:
        return any(isinstance(each, Setting) and each.name in settings for each in self.reasons)


class _Action(NamedTuple):
    """A resource's own start or stop, with the state in which it ended, and the actions that it had to wait for."""

    length: int
    resource: str
    state: str
    awaited: tuple["_Action", ...]

    @property
    def total(self) -> int:
        return sum(each.length for each in (*self.awaited, self))


def _blame_slowest(actions: Iterable[_Action], state: str) -> list[_Claim]:
    """Name the longest chain of dependencies that reached this state, or one resource if it took most of that time."""
    # An action that failed or timed out did not take the time that its timer sets.
    completed = [each for each in actions if each.state == state]
    if not completed:
        return []
    timer = f"resource_{state.lower()}"
    slowest, last = max(completed), max(completed, key=lambda each: each.total)
    blamed = [slowest] if slowest.length >= last.total * MAIN_SHARE else [*last.awaited, last]
    text = ", then ".join(f"{each.resource} needs {format_duration(each.length, exact=True)}" for each in blamed)
    change = Change(timer, _QUICK, tuple(each.resource for each in blamed))
    return [_Claim([f"{text} ({timer})"], (change,))]


def _blame_timers(timers: Sequence[Setting]) -> list[_Claim]:
    """Claim that the wait would be over sooner if all these timers were short."""
    # The heartbeats between sites have the limits of those between subnets.
    ranges = (HEARTBEAT_RANGES.get(each.name.replace("Site", "Subnet"), [each.value // 20 + 1]) for each in timers)
    changes = tuple(each.change_to(values[0]) for each, values in zip(timers, ranges, strict=True))
    return [_Claim(timers, changes)] if timers else []


def _blame_suspect(setting: Setting) -> _Claim:
    return _Claim([setting], (setting.change_to(setting.default + (setting.value == setting.default)),))


def _confirm(cause: _Cause, role: str, run: Verdict, rerun: Callable[[tuple[Change, ...]], Verdict | None]) -> _Cause:
    """Keep the claims and suspects whose change helps."""

    def decides(claim: _Claim) -> bool:
        other = rerun(claim.changes)
        return other is not None and _count_failures(other) < _count_failures(run)

    def explains(claim: _Claim) -> bool:
        if not (cause.length or cause.is_about_quorum):
            return decides(claim)
        if (other := rerun(claim.changes)) is None:
            return False
        if cause.is_about_quorum:
            return len(other.availability.quorum_losses) < len(run.availability.quorum_losses)
        before, after = (sum(outage.length for outage in each.outages.get(role, ())) for each in (run, other))
        return before - after >= cause.length * MIN_SAVED

    # A default is blamed only if no setting that somebody chose explains the failure.
    chosen = (_blame_suspect(each) for each in cause.suspects if each.value != each.default)
    defaults = (_blame_suspect(each) for each in cause.suspects if each.value == each.default and each.name in _COUNTS)
    held = list(filter(explains, cause.claims))
    deciding = list(filter(decides, chosen)) or list(filter(decides, defaults))
    first, last = ([reason for claim in claims for reason in claim.reasons] for claims in (deciding, held))
    return cause._replace(reasons=[*first, *cause.reasons, *(last or cause.fallback)], claims=deciding + held)


def diagnose(job: Job, timings: Sequence[ChoiceSource], run: Verdict) -> Diagnosis:
    """Explain the failures of a run. A fix must pass with each of the `timings`, of which the first is the run's."""
    scenario = job.scenario

    def rerun(changed: Job, timing: ChoiceSource) -> Verdict | None:
        """Return None if the run cannot be repeated, or if it leaves another role down."""
        if scenario.applications or is_out_of_time():
            return None
        try:
            other = changed.rerun(timing).verdict()
        except RunError:
            return None
        return other if _list_down(other) <= _list_down(run) else None

    def passes(plan: ClusterPlan) -> bool:
        # Faster heartbeats can make an availability group's lease unsafe, or add to a risk that it already has.
        same_heartbeats = plan.timing == scenario.cluster.timing
        risks = {note for note in _list_risks(run) if same_heartbeats or note.key != health.LEASE}
        reruns = (rerun(job.changed(cluster=plan), timing) for timing in timings)
        return all(other is not None and other.passed and _list_risks(other) <= risks for other in reruns)

    @cache
    def try_changes(changes: tuple[Change, ...]) -> Verdict | None:
        changed = job.changed(cluster=reduce(with_change, changes, scenario.cluster))
        if _NEW_WITNESS in changes:
            changed = changed.changed(steps=tuple(map(_spare_witness, scenario.steps)))
        return rerun(changed, timings[0])

    problems = list(islice(_list_problems(scenario.cluster, run), MAX_EXPLAINED))
    # The failures of one role usually have the same causes, so the first that has any speaks for the others.
    by_role: dict[str, list[_Cause]] = {}
    for problem in problems:
        confirmed = (_confirm(cause, problem.role, run, try_changes) for cause in problem.explain())
        by_role[problem.role] = by_role.get(problem.role) or list(confirmed)
    causes = list(chain(*by_role.values()))

    # The settings that a cause names are the most likely ones.
    settings = (setting for problem in problems for setting in problem.settings)
    ranked = sorted(settings, key=lambda setting: not any(cause.names(setting.name) for cause in causes))
    fixes = dict(find_fixes(scenario, ranked, passes))
    proven = [cause for cause in causes if cause.names(*(change.name for change in fixes.values()))]
    # A suite passed before that setting changed, so nothing else is to blame.
    causes = proven if proven and scenario.is_in_suite else proven + causes
    described = tuple((role, cause.describe()) for role, own in by_role.items() for cause in own)
    shown = tuple(dict.fromkeys(cause.describe() for cause in causes))
    evidence = [
        Evidence(cause.describe(), tuple(each.changes for each in cause.claims), role, cause.length, cause.observed)
        for role, own in by_role.items()
        for cause in own
        if cause in causes
    ]
    evidence += [Evidence(advice, ((change,),)) for advice, change in fixes.items()]
    return Diagnosis(shown, tuple(fixes), described, tuple(evidence))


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
    return {note for note in run.scenario_notes if note.code == RISKY_SETTING}


def _list_problems(plan: ClusterPlan, run: Verdict) -> Iterator["_Problem"]:
    """Yield the failures that a setting can decide, with those of the steps first."""
    for (_, mismatch), event in run.monitor.unmet.items():
        if mismatch.subject in (Subject.ROLES, Subject.RESOURCES, Subject.NODES):
            yield _Problem(plan, run, read_mismatch(mismatch), run.history[: event.id])
    for failure in run.failed:
        if failure.subject in (Subject.ROLES, Subject.QUORUM, Subject.EVENTS):
            yield _Problem(plan, run, failure, run.history)
    if any(failure.subject in (Subject.RESOURCES, Subject.NODES) for failure in run.failed):
        for mismatch in find_mismatches(run.monitor, run.begin.expect, in_step=False):
            if mismatch.subject != Subject.REGISTRY:
                yield _Problem(plan, run, read_mismatch(mismatch), run.history)


class _Problem:
    """One unmet expectation, with the events up to its check (`past`), and the role that it is about, if any."""

    def __init__(self, plan: ClusterPlan, run: Verdict, unmet: Failure, past: Sequence[AnyEvent]) -> None:
        self.plan, self.run, self.unmet, self.past = plan, run, unmet, past
        self.resource = plan.resources.get(unmet.name) if unmet.subject == Subject.RESOURCES else None
        self.role = self.resource.group if self.resource else unmet.name if unmet.subject == Subject.ROLES else ""
        self.members = plan.groups[self.role].resources if self.role in plan.groups else ()
        self.is_about_placement = unmet.finding is Found.OWNER or unmet.kind is Wanted.FAILOVERS

        # A limit on downtime is about all outages, and any other expectation about the one that is in progress.
        now, outages = past[-1].at, run.outages.get(self.role, ())
        self.begun = [each for each in outages if each.start <= now]
        self.outages = [each for each in self.begun if each.end is None or now < each.end]
        self.is_about_downtime = unmet.kind in (Wanted.DOWNTIME, Wanted.OUTAGE)
        if unmet.kind is Wanted.FAILOVERS:
            self.outages = []
        elif not self.outages and unmet.kind is Wanted.DOWNTIME:
            self.outages = list(outages)
        elif not self.outages and unmet.kind is Wanted.OUTAGE:
            self.outages = sorted(outages, key=lambda outage: outage.length)[-1:]
        self.parts = [part for outage in self.outages for part in outage.parts]

    @cached_property
    def settings(self) -> list[Setting]:
        """The settings at the end of the longest outage, or else at the time of the check."""
        end = max(self.outages, key=lambda outage: outage.length).end if self.outages else None
        past = [event for event in self.past if end is None or event.at <= end]
        return read_settings(self.plan, past, self.role, self.members)

    @cached_property
    def current_plan(self) -> ClusterPlan:
        """The configuration at the time of the check, which steps may have changed."""
        return plan_from_database(ClusterSnapshot(self.past).build_database(), self.plan, self.plan.resources)

    def _select(self, names: Container[str], resources: Container[str] = ()) -> list[Setting]:
        """Select these settings of the cluster, the role and the `resources`."""
        found = []
        for each in self.settings:
            # A role often has the name of one of its resources, so the property decides which of them is meant.
            holders = tuple(name for name in each.holders if name in resources or each.name in GROUP_COMMON)
            if each.name in names and (holders or not each.holders):
                found.append(each._replace(holders=holders))
        return found

    def explain(self) -> Iterator[_Cause]:
        """Yield the causes. The reason why a role stays down comes before the reason why it stopped."""
        losses = [each.parts for each in self.run.availability.quorum_losses]
        if self.unmet.subject != Subject.QUORUM:
            losses = [parts for parts in losses if set(parts) <= set(self.parts)]
        if losses:
            yield self._explain_votes(*losses[0])
            return

        if self._is_left_offline():
            yield _Cause(_Observed.EVENT, f"{self.role} was {self.parts[0]}")
            if not self.resource:
                return

        obstacles = list(self._explain_obstacles())
        yield from obstacles
        last = self.past[-1]
        is_late = self.is_about_downtime or (isinstance(last, Checked) and last.within)
        if is_late and not obstacles and self.outages and all(each.end for each in self.outages):
            yield from self._explain_downtime()
            return

        if self.members and self.is_about_placement and not obstacles:
            yield from self._explain_owner()
        elif self.resource:
            yield from self._explain_state()
        yield from self._explain_failure()
        yield from self._explain_membership()

    def _is_left_offline(self) -> bool:
        """Whether a command stopped the role, or the expected resource with it, and no failure kept it down."""
        if not self.outages or self.outages[0].end or self.parts[0].kind is not Phrase.TAKEN_OFFLINE:
            return False
        during = select_events(self.past, self.outages[0])
        states = {event.resource: event.state for event in during if isinstance(event, ResourceState)}
        return not self._list_failed(during) and (not self.resource or states.get(self.resource.name) == "Offline")

    def _explain_obstacles(self) -> Iterator[_Cause]:
        """Say why the expected nodes, or else all the remaining nodes, could not take the role."""
        snapshot = ClusterSnapshot(self.past, self.plan.defaults)
        nodes = [node for node in self.plan.nodes if self.is_about_placement and node in self.unmet.expected]
        if not nodes and Phrase.NO_OWNER in list_kinds(self.parts):
            nodes = snapshot.list_survivors(None)
        obstacles = [each for node in nodes for each in snapshot.find_obstacles(self.role, node)]
        obstacles = obstacles or [each for outage in self.outages for each in outage.obstacles]
        # The restart policy rules out all nodes alike, so it is explained once, with the failure.
        policy = ObstacleKind.FAILOVER_LIMIT, ObstacleKind.RESTART_ACTION
        lasting = [each for each in dict.fromkeys(obstacles) if each.kind not in policy]
        reasons = [part for part in walk_parts(self.parts) if part.kind in _HELD_BACK][-1:]
        if lasting and {each.node for each in lasting} == {each.node for each in obstacles}:
            reasons = list(explain_obstacles(lasting).details)
        if reasons:
            yield _Cause(_Observed.RULE, f"{self.role} cannot fail over as expected", reasons)

    def _explain_failure(self) -> Iterator[_Cause]:
        """Say why a resource failed, and which rule kept it from recovering."""
        start = self.outages[0].start if self.outages else 0
        during = [event for event in self.past if event.at >= start]
        if self.is_about_placement and not self.outages:  # a failure that a restart repaired explains no failover
            failovers = (each for each in self.begun if each.parts[-1].kind is Phrase.FAILED_OVER)
            during = [event for each in failovers for event in select_events(self.past, each)] or during
        failed = self._list_failed(during)
        if any(part.kind in _ORIGINS for part in self.parts):
            origins = (part for part in self.parts if part.kind in (Phrase.FAULTS, *_ORIGINS))
            fact = describe_parts(dict.fromkeys(origins), with_times=False)
        elif failed:
            fact = f"{summarize_names(failed)} failed"
        else:
            return
        names = ("PendingTimeout", "RetryPeriodOnFailure", health.LEVEL, *_RESTART)
        addresses = {
            event.resource: f"{event.resource} is on the network {event.blocker.name}"
            for event in during
            if isinstance(event, ProcessEnded) and event.blocker and event.blocker.kind == "network"
        }
        fact = f"{self.role} stayed down after {fact}" if self.outages else fact
        yield _Cause(
            _Observed.EVENT,
            fact,
            [addresses[name] for name in failed if name in addresses],
            self._select(names, failed),
        )

    def _list_failed(self, events: Iterable[AnyEvent]) -> list[str]:
        """Return the role's resources that failed, or that a fault made fail or hang."""
        names = (
            event.parameters.get("resource") if isinstance(event, Fault) else event.resource
            for event in events
            if isinstance(event, Fault) or (isinstance(event, ResourceState) and event.state == "Failed")
        )
        return [name for name in dict.fromkeys(names) if name in self.members]

    def _explain_downtime(self) -> Iterator[_Cause]:
        """Name all phases, with lengths that add up. The longest is first, because some reports show only one."""
        during = [event for outage in self.outages for event in select_events(self.run.history, outage)]
        lengths = self._measure_phases()
        phases = self._explain_phases(during, lengths)
        scope = ""
        if len(self.outages) > 1:
            scope = f" in {len(self.outages):,} outages"
        elif len(self.begun) > 1 and self.unmet.kind is Wanted.OUTAGE:
            scope = " in the longest outage"

        rounded = round_phases(lengths)
        for phase in sorted(rounded, key=lambda phase: lengths[phase] < max(lengths.values())):
            cause = phases[phase]
            if lengths[phase] <= lengths.total() * MIN_SHARE:
                cause = _Cause(_Observed.TIME, cause.fact)
            fact = f"{cause.fact} takes {format_duration(rounded[phase])}{scope}"
            yield cause._replace(fact=fact, length=lengths[phase])

    def _measure_phases(self) -> Counter[str]:
        role_of = ObservedState(self.run.begin, self.past).role_of  # steps can add resources, or the role itself
        members = {*self.members, *(name for name, role in role_of.items() if role == self.role)}
        lengths: Counter[str] = Counter()
        for outage in self.outages:
            waiting = "isolation" if is_isolated(self.run.history, outage, self.role) else "wait"
            for phase, start, end in list_phases(self.run.history, outage, members):
                if start < end:
                    lengths[waiting if phase == "wait" else phase] += end - start
        return lengths

    def _explain_phases(self, during: Sequence[AnyEvent], lengths: Counter[str]) -> dict[str, _Cause]:
        """Return a cause for each kind of phase. Its fact is only the subject of a sentence."""
        failed = self._list_failed(during)
        faults = {event.fault for event in during if isinstance(event, Fault)}
        what = "crash" if faults - {FaultKind.BOOT} == {FaultKind.CRASH} else "failure"
        detection = self._explain_timers(f"Detecting the {what}", self._select_detection(during, failed))
        if lengths["detection"] == lengths.total() and not any(isinstance(each, Regroup) for each in during):
            detection = _Cause(_Observed.TIME, "An interruption that ends before the cluster reacts", self.parts[:1])

        own_period = [each for each in self._select(("ResiliencyPeriod",)) if each.value != each.default]
        isolation = own_period or self._select(("ResiliencyDefaultPeriod",))
        pauses = [part for part in self.parts if part.kind in (Phrase.FAULTS, Phrase.COMPONENT)]
        stops = _blame_slowest(self._list_actions(during, "OfflinePending"), "Offline")
        phases = {
            "pause": _Cause(_Observed.TIME, f"The pause of {self.role} without storage", pauses),
            "detection": detection,
            "witness": self._explain_takeover(),
            "isolation": self._explain_timers("Waiting for the isolated node", isolation),
            "stop": _Cause(_Observed.TIME, f"Stopping {self.role}", claims=stops, form=self._form_of_actions),
            "wait": self._explain_wait(failed),
            "start": self._explain_starts(during, lengths["start"]),
        }
        # The restart policy decides both whether the role stops and how long it waits.
        if failed:
            longer = "stop" if lengths["stop"] > lengths["wait"] else "wait"
            phases[longer] = phases[longer]._replace(suspects=self._select(_RESTART, failed), form="{}: {}")
        return phases

    @property
    def _form_of_actions(self) -> str:
        return "{}, of which {}" if len(self.outages) == 1 else "{}: {}"

    def _explain_takeover(self) -> _Cause:
        what = "quorum disk" if self.plan.quorum.has_disk else "witness"
        before = (each for each in self.past if each.at <= self.outages[0].start)
        holders = [self.run.begin.quorum_owner, *(each.owner for each in before if isinstance(each, QuorumOwner))]
        source = f" from {next(filter(None, reversed(holders)))}" if len(self.outages) == 1 else ""
        return _Cause(_Observed.TIME, f"Taking over the {what}{source}")

    def _explain_timers(self, fact: str, timers: Sequence[Setting]) -> _Cause:
        initial = read_settings(self.plan, self.past[:1], self.role, self.members)
        # Any other value is followed by its default in parentheses.
        form = "{} ({})" if all(each.value == each.default for each in timers) else "{}: {}"
        if {each[:2] for each in timers} <= {each[:2] for each in initial}:
            return _Cause(_Observed.TIME, fact, claims=_blame_timers(timers), form=form)
        return _Cause(_Observed.EVENT, fact, timers, form=form)  # a step set one, and would set it again in a rerun

    def _select_detection(self, during: Sequence[AnyEvent], failed: Container[str]) -> list[Setting]:
        """Select the timer of the check that noticed the failure first."""
        for event in during:
            match event:
                case Regroup():
                    return self._select_heartbeats(during)
                case TimeoutExpired() if event.resource in failed:
                    return self._select((event.setting,), failed)
                case ResourceState(state="Failed") if event.resource in failed:
                    is_hung = Phrase.HUNG in list_kinds(self.parts)
                    is_polled = is_hung or self.plan.resources[event.resource].spec.check is not Check.HANDLE
                    polls = self._select(
                        ["IsAlivePollInterval" if is_hung else "LooksAlivePollInterval"], [event.resource]
                    )
                    return [each for each in polls if is_polled and 0 < each.value < NEVER]
        return []

    def _explain_wait(self, failed: Container[str]) -> _Cause:
        delay = "RetryPeriodOnFailure" if Phrase.RETRY in list_kinds(self.parts) else "RestartDelay"
        return _Cause(
            _Observed.TIME,
            f"Waiting to start {self.role}",
            claims=_blame_timers(self._select((delay,), failed)),
            fallback=[describe_parts([part]) for part in self.parts if part.kind is Phrase.TAKEN_OFFLINE],
        )

    def _explain_starts(self, during: Sequence[AnyEvent], length: int) -> _Cause:
        fact = f"Starting {self.role}"
        if timeouts := [part for part in self.parts if part.kind in _TIMEOUTS]:
            return _Cause(_Observed.TIME, fact, timeouts)
        starts = list(self._list_actions(during, "OnlinePending"))
        cause = _Cause(_Observed.TIME, fact, claims=_blame_slowest(starts, "Online"))
        failures = [each for each in starts if each.state == "Failed"]
        if sum(each.total for each in failures) <= length * MIN_SHARE:
            return cause._replace(form=self._form_of_actions)
        names = list(dict.fromkeys(each.resource for each in failures))
        times = "once" if len(failures) == 1 else f"{len(failures)} times"
        reason = f"{summarize_names(names)} failed to start {times}"
        return cause._replace(reasons=[reason], suspects=self._select(("RestartThreshold",), names))

    def _list_actions(self, events: Iterable[AnyEvent], pending: str) -> Iterator[_Action]:
        """Yield the starts or the stops of the role's resources, depending on the `pending` state."""
        is_start = pending == "OnlinePending"
        resources = self.plan.resources | self.current_plan.resources
        needs = {name: resources[name].depends_on for name in self.members}
        # A start also waits for the role's volumes.
        volumes = [each for name in self.members for each in self.plan.resources[name].volumes if is_start]

        since: dict[str, int] = {}
        waiting: set[str] = set()
        awaited: dict[str, tuple[_Action, ...]] = {}
        for event in events:
            # A resource is also pending while its dependencies start or its dependents stop. That wait is not counted.
            if isinstance(event, ProcessStarted) and event.resource in since:
                since[event.resource] = event.at
                waiting.discard(event.resource)
            elif isinstance(event, ResourceState) and (name := event.resource) in (*needs, *volumes):
                if event.state == pending:
                    since[name], awaited[name] = event.at, ()
                    waiting.add(name)
                elif name in since:
                    action = _Action(event.at - since.pop(name), name, event.state, awaited[name])
                    yield action
                    waiting.discard(name)
                    following = [each for each in needs if name in needs[each]] if is_start else needs[name]
                    for each in filter(waiting.__contains__, following):
                        since[each], awaited[each] = event.at, (*action.awaited, action)

    def _select_heartbeats(self, events: Iterable[AnyEvent]) -> list[Setting]:
        """Select the settings between the nodes that went down and the others, which depend on site and subnet."""
        plan, names = self.plan, set[str]()
        lost = {str(event.node) for event in events if isinstance(event, NodeState) and event.state == "Down"}
        for node, other in permutations(plan.nodes, 2):
            if node in lost or not lost:
                names.update(name_heartbeat_settings(plan, node, other))
        return self._select(names)

    def _explain_membership(self) -> Iterator[_Cause]:
        """Name the cut link or the stall that removed a node which was still running."""
        regroups = [event for event in self.past if isinstance(event, Regroup)]
        stops = Stops(self.past)
        # A cut was harmless if no node stopped by itself, as when another network carried the heartbeats.
        downs = (event for event in self.past if isinstance(event, NodeState) and event.state == "Down")
        kinds = (FaultKind.FREEZE, *(SPLITTING if any(map(stops.explain_stop, downs)) else ()))
        in_effect = [[fault for fault in stops.faults_at(event) if fault.fault in kinds] for event in regroups]
        parts = [part for outage in self.outages or self.begun for part in walk_parts(outage.parts)]
        if parts:  # any other cut has nothing to do with the role
            cuts = [fault for fault in chain(*in_effect) if any(part.at == fault.at for part in parts)]
        else:
            cuts = next(filter(None, in_effect), [])
        if cuts:
            fact = f"a node missed too many heartbeats after {explain_faults(cuts)}"
            is_only = any("network" in each.parameters for each in cuts)
            networks = [f"heartbeats use only {summarize_names(self.plan.internal_networks)}"] if is_only else []
            yield _Cause(_Observed.EVENT, fact, networks, self._select_heartbeats(self.past))
        involved = {node for part in parts for node in part.nodes}.union(self.unmet.expected)
        for node in [each.node for each in self.run.availability.quarantines if not parts or each.node in involved][:1]:
            suspects = self._select(("QuarantineThreshold", "QuarantineDuration"))
            yield _Cause(_Observed.EVENT, f"{node} was quarantined", (), suspects)

    def _explain_owner(self) -> Iterator[_Cause]:
        plan = self.current_plan
        role = plan.groups.get(self.role, self.plan.groups[self.role])  # a step may have removed it
        snapshot = ClusterSnapshot(self.past, plan.defaults)
        wanted = [node for node in plan.nodes if node in self.unmet.expected]

        # The settings place a role at the start, and when the cluster moves it to a node of its own choice.
        # Only a failback explains a number of failovers, or a place while the expected node is down.
        moves = [each.parts[-1].kind for each in self.begun]
        if moves:
            is_chosen = moves[-1] in (Phrase.FAILED_OVER, Phrase.DRAINED)
        else:
            is_chosen = not any(isinstance(event, Fault | Command) for event in self.past)
        if not self.outages and (
            Phrase.FAILED_BACK in moves[-1:] or (is_chosen and "Up" in map(snapshot.states.get, wanted))
        ):
            owner = snapshot.owners[self.role]
            how = "failed back to" if Phrase.FAILED_BACK in moves[-1:] else "moved to" if moves else "started on"
            first = next((node for node in role.preferred_owners if node in (owner, *wanted)), None)
            order = [f"its preferred owners are {', '.join(role.preferred_owners)}"] if first == owner else []
            order += [] if first else [f"its preferred owners do not include {node}" for node in wanted[:1]]
            cause = _Cause(
                _Observed.RULE, f"{self.role} {how} {owner} and stayed there", order, self._select(_FAILBACK)
            )
            # A stated owner or anti-affinity outranks the list. A rerun would not test a list that a step sets.
            is_stated = role.preferred_owners == self.plan.groups[self.role].preferred_owners
            if order and is_stated and Phrase.FAILED_BACK not in moves[-1:]:
                cause = cause._replace(reasons=(), claims=[self._blame_order(order, wanted[0], role.preferred_owners)])
            yield cause

    def _blame_order(self, reasons: Sequence[str], node: str, others: Sequence[str]) -> _Claim:
        """Put the node first in the list, or after a first owner that the role left. A return also needs failback."""
        left = [self.plan.first_owner(self.role)] if self.begun else []
        order = Change("preferred_owners", holders=(self.role, *dict.fromkeys((*left, node, *others))))
        failback = [each for each in self._select(("AutoFailbackType",)) if node in left and not each.value]
        return _Claim([*reasons, *failback], (order, *(each.change_to(1) for each in failback)))

    def _explain_state(self) -> Iterator[_Cause]:
        """Name the dependencies of a resource, and the other resources of its role that are not Online."""
        assert self.resource is not None
        name, states = self.resource.name, ObservedState(self.run.begin, self.past).resources
        stopped = [each for each in self.members if each != name and states.get(each, ("Online",))[0] != "Online"]
        needs = " and ".join(f"[{' or '.join(each)}]" for each in self.resource.requirements) or "no other resource"
        # Dependencies explain why a resource stopped with another one, or why it did not.
        is_online = states.get(name, ("Online",))[0] == "Online"
        if any(is_online or each in self.resource.depends_on for each in stopped):
            fact = f"in the cluster file, {name} depends on {needs}. Not Online at that time"
            yield _Cause(_Observed.RULE, fact, [summarize_names(stopped)])
        if not self.resource.online:
            yield _Cause(_Observed.RULE, f"in the cluster file, {name} is not Online at the start")

    def _explain_votes(self, *loss: Part) -> _Cause:
        """Name the faults that took the votes away, and the weakness of the design that let them."""
        plan, parts = self.current_plan, list(walk_parts(loss))
        voters = {node for node in plan.nodes if node not in plan.quorum.without_vote}
        witness = (_NEW_WITNESS,)
        claims = []
        if plan.quorum.model is Model.DISK_ONLY:
            text = "the quorum model is DiskOnly, so the cluster cannot run without its quorum disk"
            claims.append(_Claim([text], witness))
        for site in dict.fromkeys(site for part in parts for site in part.sites):
            if voters <= set(nodes := plan.nodes_at(site)):
                votes = Change("NodeWeight", 1, plan.quorum.without_vote)
                claims.append(_Claim([f"all voting nodes are in the site {site}"], (votes,)))
            elif nodes and plan.quorum.has_witness and site == plan.layout.witness_site:
                claims.append(_Claim([f"the witness shares the site {site} with {summarize_names(nodes)}"], witness))
        if not plan.quorum.has_witness:
            claims.append(_Claim(["the cluster has no witness"], witness))
        if not plan.quorum.dynamic:
            text = "without dynamic quorum, nodes that are down still count"
            claims.append(_Claim([text], (Change("DynamicQuorum"),)))
        *faults, lost = loss
        fact = " after ".join(("quorum was lost", *(each.describe(with_times=False) for each in faults)))
        suspects = self._select(("WitnessRestartInterval",))
        return _Cause(_Observed.EVENT, fact, (), suspects, claims, is_about_quorum=True, fallback=lost.details)
