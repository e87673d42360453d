"""An unmet expectation with the part of the run that it is about, and the form of its causes."""

from collections.abc import Container, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import permutations
from typing import NamedTuple

from failsim.cluster.database import GROUP_COMMON, plan_from_database
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.properties import name_heartbeat_settings
from failsim.explore.repair.settings import Setting, read_settings
from failsim.history.events import (
    AnyEvent,
    Checked,
    Fault,
    NodeState,
    ResourceState,
)
from failsim.history.mismatches import find_mismatches
from failsim.judge.failures.failure import Failure, Subject
from failsim.judge.failures.failure_wording import Found, Wanted
from failsim.judge.failures.stored_failures import read_mismatch
from failsim.judge.outages import Change, Obstacle, ObstacleKind
from failsim.judge.outages.obstacles import ClusterSnapshot
from failsim.judge.outages.parts import Part, Phrase, list_kinds
from failsim.judge.outages.phases import select_events
from failsim.judge.verdict import Verdict
from failsim.syntax.sequences import distinct, select_instances

RESTART = ("RestartAction", "RestartThreshold", "RestartPeriod", "FailoverThreshold", "FailoverPeriod")
TIMEOUTS = (Phrase.START_TIMED_OUT, Phrase.START_HUNG)


class Claim(NamedTuple):
    """Reasons that are shown only if a rerun with all the `changes` helps."""

    reasons: Sequence[Setting | str]
    changes: tuple[Change, ...]


class Cause(NamedTuple):
    """One sentence: a fact, and the reasons for it.

    Reasons have four sources, which differ in the test that they must pass. `_Reruns._confirm_reasons` runs the tests.
    In its result, `reasons` has all that are shown: the suspects, the untested reasons, and the claims or the fallback.
    """

    fact: str
    reasons: Sequence[Setting | Part | str] = ()  # read from the run, and shown without a test
    suspects: Sequence[Setting] = ()  # each is shown if another value of it removes a failure
    claims: Sequence[Claim] = ()  # each is shown if its changes keep quorum, save the `length`, or remove a failure
    length: int = 0  # the downtime that the fact explains, if it is a phase of an outage
    is_about_quorum: bool = False  # the fact is a loss of quorum
    fallback: Sequence[Part | str] = ()  # shown if no claim is
    form: str = "{}: {}"  # joins the fact and the reasons
    repair: tuple[Change, ...] = ()  # the changes that undo the fact

    def describe(self) -> str:
        return self.form.format(self.fact, "; ".join(map(str, self.reasons))) if self.reasons else self.fact

    def names(self, *settings: str) -> bool:
        return any(isinstance(each, Setting) and each.name in settings for each in self.reasons)


def list_problems(plan: ClusterPlan, run: Verdict) -> Iterator[Problem]:
    """Yield the failures that a setting can decide, with those of the steps first."""
    for (_, mismatch), event in run.monitor.unmet.items():
        if mismatch.subject in (Subject.ROLES, Subject.RESOURCES, Subject.NODES):
            yield Problem(plan, run, read_mismatch(mismatch), run.history[: event.id], event.step)
    for failure in run.failed:
        if failure.subject in (Subject.ROLES, Subject.QUORUM, Subject.EVENTS):
            yield Problem(plan, run, failure, run.history)
    if any(failure.subject in (Subject.RESOURCES, Subject.NODES) for failure in run.failed):
        for mismatch in find_mismatches(run.monitor, run.begin.expect, in_step=False):
            if mismatch.subject != Subject.REGISTRY:
                yield Problem(plan, run, read_mismatch(mismatch), run.history)


class Problem:
    """One unmet expectation, with the events up to its check (`past`), and the role that it is about, if any."""

    def __init__(
        self, plan: ClusterPlan, run: Verdict, unmet: Failure, past: Sequence[AnyEvent], step: int = 0
    ) -> None:
        self.plan = plan
        self.run = run
        self.unmet = unmet
        self.past = past
        self.key = step, unmet.subject, unmet.name, unmet.kind, unmet.expected
        self.owner = unmet.found if unmet.finding is Found.OWNER else ""
        self.resource = plan.resources.get(unmet.name) if unmet.subject == Subject.RESOURCES else None
        self.role = unmet.name if unmet.subject == Subject.ROLES else ""
        if self.resource:
            self.role = self.resource.group
        self.members = plan.groups[self.role].resources if self.role in plan.groups else ()
        self.is_about_placement = unmet.finding is Found.OWNER or unmet.kind is Wanted.FAILOVERS

        # A limit on downtime is about all outages, and any other expectation about the one that is in progress.
        now = past[-1].at
        outages = run.outages.get(self.role, ())
        self.begun = [each for each in outages if each.start <= now]
        self.outages = [each for each in self.begun if each.end is None or now < each.end]
        if unmet.kind is Wanted.FAILOVERS:
            self.outages = []
        elif not self.outages and unmet.kind is Wanted.DOWNTIME:
            self.outages = list(outages)
        elif not self.outages and unmet.kind is Wanted.OUTAGE:
            self.outages = sorted(outages, key=lambda outage: outage.length)[-1:]
        self.parts = [part for outage in self.outages for part in outage.parts]
        self.last_move = self.begun[-1].parts[-1] if self.begun else None

    def is_repeated_by(self, other: Problem) -> bool:
        """Whether a rerun has the same failure. If the cluster chose a wrong owner, it must choose the same."""
        was_moved = self.last_move is not None and self.last_move.kind is Phrase.MOVED
        return other.key == self.key and (was_moved or other.owner == self.owner)

    @property
    def is_late(self) -> bool:
        """Whether the role came back, but too late."""
        last = self.past[-1]
        has_limit = self.unmet.kind in (Wanted.DOWNTIME, Wanted.OUTAGE) or (isinstance(last, Checked) and last.within)
        return bool(has_limit and self.outages and all(each.end for each in self.outages))

    @property
    def is_left_offline(self) -> bool:
        """Whether a command stopped the role, or the expected resource with it, and no failure kept it down."""
        if not self.outages or self.outages[0].end or self.parts[0].kind is not Phrase.TAKEN_OFFLINE:
            return False
        during = select_instances(ResourceState, select_events(self.past, self.outages[0]))
        states = {event.resource: event.state for event in during}
        has_failed = any(event.state == "Failed" and event.resource in self.members for event in during)
        return not has_failed and (not self.resource or states.get(self.resource.name) == "Offline")

    @cached_property
    def quorum_loss(self) -> Sequence[Part]:
        """The faults before the first loss of quorum that concerns the expectation, and then that loss."""
        losses = (each.parts for each in self.run.availability.quorum_losses)
        return next(
            (each for each in losses if self.unmet.subject == Subject.QUORUM or set(each) <= set(self.parts)), ()
        )

    @cached_property
    def obstacles(self) -> list[Obstacle]:
        """Why the expected nodes, or else all the remaining nodes, could not take the role."""
        snapshot = ClusterSnapshot(self.past, self.plan.defaults)
        nodes = [node for node in self.plan.nodes if self.is_about_placement and node in self.unmet.expected]
        if not nodes and Phrase.NO_OWNER in list_kinds(self.parts):
            nodes = snapshot.list_survivors(None)
        obstacles = [each for node in nodes for each in snapshot.find_obstacles(self.role, node)]
        obstacles = obstacles or [each for outage in self.outages for each in outage.obstacles]
        # The restart policy rules out all nodes alike, so it is explained once, with the failure.
        policy = ObstacleKind.FAILOVER_LIMIT, ObstacleKind.RESTART_ACTION
        lasting = [each for each in distinct(obstacles) if each.kind not in policy]
        return lasting if {each.node for each in lasting} == {each.node for each in obstacles} else []

    @cached_property
    def facts(self) -> set[object]:
        """What a cause can state about this run."""
        faults = ((event.node, event.fault) for event in self.past if isinstance(event, Fault))
        parts = ((part.kind, part.resource) for part in (*self.parts, *self.quorum_loss))
        move = self.is_about_placement and self.last_move and self.last_move.kind
        outcome = move, self.owner, self.is_late, self.is_left_offline
        return {*faults, *parts, *self.obstacles, *self.list_failed(self.past), outcome}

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

    def select(self, names: Container[str], resources: Container[str] = ()) -> list[Setting]:
        """Select these settings of the cluster, the role and the `resources`."""
        found = []
        for each in self.settings:
            # A role often has the name of one of its resources, so the property decides which of them is meant.
            holders = tuple(name for name in each.holders if name in resources or each.name in GROUP_COMMON)
            if each.name in names and (holders or not each.holders):
                found.append(each._replace(holders=holders))
        return found

    def list_failed(self, events: Iterable[AnyEvent]) -> list[str]:
        """Return the role's resources that failed, or that a fault made fail or hang."""
        names = (
            event.parameters.get("resource") if isinstance(event, Fault) else event.resource
            for event in events
            if isinstance(event, Fault) or (isinstance(event, ResourceState) and event.state == "Failed")
        )
        return [name for name in distinct(names) if name in self.members]


def select_heartbeats(problem: Problem, events: Iterable[AnyEvent]) -> list[Setting]:
    """Select the settings between the nodes that went down and the others, which depend on site and subnet."""
    plan = problem.plan
    names = set[str]()
    lost = {str(event.node) for event in events if isinstance(event, NodeState) and event.state == "Down"}
    for node, other in permutations(plan.nodes, 2):
        if node in lost or not lost:
            names.update(name_heartbeat_settings(plan, node, other))
    return problem.select(names)
