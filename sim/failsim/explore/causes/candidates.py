"""The events and obstacles of a run that may be the causes of a failure. None of them is tested yet.

`problem.py` defines a *problem*, a *cause* and its kinds of reasons. The package's `__init__` tests them with reruns.

An *outage* is a time in which the role is down, and its *parts* are the things that happened in it.
An *obstacle* keeps a node from taking the role, such as a pause or a list of possible owners.
A *placement* is the way in which a running role reached its owner node. The *expected* nodes are those on which the
expectation wants it.
"""

from collections.abc import Iterator, Sequence
from enum import StrEnum

from failsim.cluster.components import health
from failsim.driver.core.witness_holder import SPLITTING
from failsim.explore.causes.problem import RESTART, TIMEOUTS, Cause, Claim, Problem, select_heartbeats
from failsim.history.events import (
    Command,
    Fault,
    ProcessEnded,
    Regroup,
)
from failsim.history.notes import summarize_names
from failsim.history.service_state import ObservedState
from failsim.judge.outages import Change
from failsim.judge.outages.obstacles import ClusterSnapshot, explain_obstacles
from failsim.judge.outages.parts import Part, Phrase, describe_parts, walk_parts
from failsim.judge.outages.stops import Stops, explain_faults
from failsim.scenario.model import FaultKind
from failsim.syntax.sequences import distinct, has_instance, select_instances

NEW_WITNESS = Change("witness")

_FAILBACK = ("AutoFailbackType", "FailbackWindowStart", "FailbackWindowEnd")
# The parts that say why a resource failed.
_ORIGINS = (Phrase.COMPONENT, Phrase.BLOCKED, Phrase.BAD_VALUE, Phrase.HUNG, Phrase.NOT_NOTICED, *TIMEOUTS)
# The parts that say why a role was not started again.
_HELD_BACK = (Phrase.NO_OWNER, Phrase.NEVER_STARTED, Phrase.NO_AUTO_START, Phrase.RESOLVING, Phrase.RIVALS)


class _Placement(StrEnum):
    """How a role reached its owner node. `_explain_choice` puts the value between the role and that node."""

    START = "started on"  # and no fault or command has occurred since
    FAILOVER = "moved to"  # after a failure or a drain, to a node that the cluster chose
    FAILBACK = "failed back to"
    COMMAND = "was moved to"  # the command is the whole cause, so `_explain_owner` quotes that move instead


def list_candidates(problem: Problem) -> Iterator[Cause]:
    """Yield the causes in the order in which they are shown, beginning with the commands that stopped the role."""
    if problem.is_left_offline or (problem.is_late and len(problem.outages) > 1):
        stops = distinct(part for part in problem.parts if part.kind is Phrase.TAKEN_OFFLINE)
        yield from (Cause(f"{problem.role} was {part}") for part in stops)

    # A loss of quorum explains all the rest. So does such a command, unless the expectation is about one resource.
    if problem.quorum_loss:
        yield _explain_votes(problem, *problem.quorum_loss)
    elif problem.resource or not problem.is_left_offline:
        yield from _explain_with_quorum(problem)


def _explain_with_quorum(problem: Problem) -> Iterator[Cause]:
    """The reason why a role stays down comes before the reason why it stopped."""
    held_back = [part for part in walk_parts(problem.parts) if part.kind in _HELD_BACK][-1:]
    obstacles = explain_obstacles(problem.obstacles).details or held_back
    if problem.is_late and not obstacles:
        return  # the role was only slow, which `phases.explain_downtime` explains

    if obstacles:
        repair = (Change("obstacles", holders=(problem.role,)),) if problem.obstacles else ()
        yield Cause(f"{problem.role} cannot fail over as expected", obstacles, repair=repair)
    elif problem.members and problem.is_about_placement:
        yield from _explain_owner(problem)
    if problem.resource:
        yield from _explain_state(problem)
    yield from _explain_failure(problem)
    yield from _explain_membership(problem)


def _explain_failure(problem: Problem) -> Iterator[Cause]:
    """Say why a resource failed, and which rule kept it from recovering."""
    start = problem.outages[0].start if problem.outages else 0
    during = [event for event in problem.past if event.at >= start]
    failed = problem.list_failed(during)
    if any(part.kind in _ORIGINS for part in problem.parts):
        origins = (part for part in problem.parts if part.kind in (Phrase.FAULTS, *_ORIGINS))
        fact = describe_parts(dict.fromkeys(origins), with_times=False)
    elif failed:
        fact = f"{summarize_names(failed)} failed"
    else:
        return
    names = ("PendingTimeout", "RetryPeriodOnFailure", health.LEVEL, *RESTART)
    addresses = {
        event.resource: f"{event.resource} is on the network {event.blocker.name}"
        for event in during
        if isinstance(event, ProcessEnded) and event.blocker and event.blocker.kind == "network"
    }
    fact = f"{problem.role} stayed down after {fact}" if problem.outages else fact
    yield Cause(fact, [addresses[name] for name in failed if name in addresses], suspects=problem.select(names, failed))


def _explain_membership(problem: Problem) -> Iterator[Cause]:
    """Name the cut link or the stall that removed a node which was still running."""
    stops = Stops(problem.past)
    kinds = FaultKind.FREEZE, *SPLITTING
    regroups = select_instances(Regroup, problem.past)
    cuts = [fault for event in regroups for fault in stops.faults_at(event) if fault.fault in kinds]
    if cuts:
        fact = f"a node missed too many heartbeats after {explain_faults(cuts).describe(with_times=False)}"
        is_only = any("network" in each.parameters for each in cuts)
        networks = [f"heartbeats use only {summarize_names(problem.plan.internal_networks)}"] if is_only else []
        yield Cause(fact, networks, suspects=select_heartbeats(problem, problem.past))
    for each in problem.run.availability.quarantines[:1]:
        yield Cause(
            f"{each.node} was quarantined", suspects=problem.select(("QuarantineThreshold", "QuarantineDuration"))
        )


def _classify_placement(problem: Problem, *, is_expected_up: bool) -> _Placement | None:
    """Return how the role reached its owner, or None if that does not explain the failure."""
    if problem.outages:
        return None
    move = problem.last_move and problem.last_move.kind
    if move is Phrase.FAILED_BACK:
        return _Placement.FAILBACK
    if move is Phrase.MOVED:
        return _Placement.COMMAND

    # The cluster's own choice is to blame only if it could have chosen an expected node.
    if not is_expected_up:
        return None
    if move in (Phrase.FAILED_OVER, Phrase.DRAINED):
        return _Placement.FAILOVER
    return None if move or has_instance(Fault | Command, problem.past) else _Placement.START


def _explain_owner(problem: Problem) -> Iterator[Cause]:
    """Say why a running role is on an unexpected node, or has failed over too often."""
    plan = problem.current_plan
    snapshot = ClusterSnapshot(problem.past, plan.defaults)
    expected = [node for node in plan.nodes if node in problem.unmet.expected]  # empty for a limit on failovers
    placement = _classify_placement(problem, is_expected_up="Up" in map(snapshot.states.get, expected))
    if placement is _Placement.COMMAND:
        if expected:
            yield Cause(f"{problem.role} was {problem.last_move}")
    elif placement:
        yield _explain_choice(problem, placement, snapshot.owners[problem.role], expected)


def _explain_choice(problem: Problem, placement: _Placement, owner: str | None, expected: Sequence[str]) -> Cause:
    """Name the owner that the cluster chose, and the preferred owners if they favor it over the expected nodes."""
    stated = problem.plan.groups[problem.role]
    preferred = problem.current_plan.groups.get(problem.role, stated).preferred_owners  # a step may remove the role
    cause = Cause(f"{problem.role} {placement} {owner} and stayed there", suspects=problem.select(_FAILBACK))

    favorite = next((node for node in preferred if node in (owner, *expected)), None)
    if favorite == owner:
        reason = f"its preferred owners are {', '.join(preferred)}"
    elif expected and not favorite:
        reason = f"its preferred owners do not include {expected[0]}"
    else:
        return cause

    # A failback always follows the list, and a rerun would not test a list that a step sets.
    if placement is _Placement.FAILBACK or preferred != stated.preferred_owners:
        return cause._replace(reasons=[reason])
    # A stated owner or anti-affinity outranks the list, so a rerun must confirm the reason.
    return cause._replace(claims=[_blame_order(problem, reason, expected[0], preferred)])


def _blame_order(problem: Problem, reason: str, node: str, others: Sequence[str]) -> Claim:
    """Put the node first in the list, or after a first owner that the role left. A return also needs failback."""
    left = [problem.plan.first_owner(problem.role)] if problem.begun else []
    order = Change("preferred_owners", holders=(problem.role, *distinct((*left, node, *others))))
    failback = [each for each in problem.select(("AutoFailbackType",)) if node in left and not each.value]
    return Claim([reason, *failback], (order, *(each.change_to(1) for each in failback)))


def _explain_state(problem: Problem) -> Iterator[Cause]:
    """Name the dependencies of a resource, and the other resources of its role that are not Online."""
    assert problem.resource is not None
    name = problem.resource.name
    states = ObservedState(problem.run.begin, problem.past).resources
    stopped = [each for each in problem.members if each != name and states.get(each, ("Online",))[0] != "Online"]
    needs = " and ".join(f"[{' or '.join(each)}]" for each in problem.resource.requirements)
    if any(each in problem.resource.depends_on for each in stopped):
        fact = f"in the cluster file, {name} depends on {needs}. Not Online at that time"
        yield Cause(fact, [summarize_names(stopped)])
    if not problem.resource.online:
        yield Cause(f"in the cluster file, {name} is not Online at the start")


def _explain_votes(problem: Problem, *loss: Part) -> Cause:
    """Name the faults that took the votes away, and the weakness of the design that let them."""
    plan = problem.current_plan
    parts = list(walk_parts(loss))
    voters = {node for node in plan.nodes if node not in plan.quorum.without_vote}
    witness = (NEW_WITNESS,)
    claims = []
    if plan.quorum.is_disk_only:
        text = "the quorum model is DiskOnly, so the cluster cannot run without its quorum disk"
        claims.append(Claim([text], witness))
    for site in distinct(site for part in parts for site in part.sites):
        if voters <= set(nodes := plan.nodes_at(site)):
            votes = Change("NodeWeight", 1, plan.quorum.without_vote)
            claims.append(Claim([f"all voting nodes are in the site {site}"], (votes,)))
        elif nodes and plan.quorum.has_witness and site == plan.layout.witness_site:
            claims.append(Claim([f"the witness shares the site {site} with {summarize_names(nodes)}"], witness))
    if not plan.quorum.has_witness:
        claims.append(Claim(["the cluster has no witness"], witness))
    if not plan.quorum.dynamic:
        text = "without dynamic quorum, nodes that are down still count"
        claims.append(Claim([text], (Change("DynamicQuorum"),)))
    *faults, lost = loss
    fact = " after ".join(("quorum was lost", *(each.describe(with_times=False) for each in faults)))
    suspects = problem.select(("WitnessRestartInterval",))
    return Cause(fact, suspects=suspects, claims=claims, is_about_quorum=True, fallback=lost.details)
