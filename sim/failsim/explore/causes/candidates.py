"""The events and obstacles of a run that may be the causes of a failure. None of them is tested yet."""

from collections.abc import Iterator, Sequence

from failsim.cluster.components import health
from failsim.driver.core.witness_holder import SPLITTING
from failsim.explore.causes.problem import RESTART, TIMEOUTS, Cause, Claim, Problem, select_heartbeats
from failsim.history.events import (
    Command,
    Fault,
    ProcessEnded,
    Regroup,
)
from failsim.history.service_state import ObservedState
from failsim.judge.outages import Change
from failsim.judge.outages.obstacles import ClusterSnapshot, explain_obstacles
from failsim.judge.outages.parts import Part, Phrase, describe_parts, walk_parts
from failsim.judge.outages.stops import Stops, explain_faults
from failsim.judge.wording import summarize_names
from failsim.scenario.model import FaultKind
from failsim.syntax.sequences import distinct, has_instance, select_instances

NEW_WITNESS = Change("witness")

_FAILBACK = ("AutoFailbackType", "FailbackWindowStart", "FailbackWindowEnd")
_ORIGINS = (Phrase.COMPONENT, Phrase.BLOCKED, Phrase.BAD_VALUE, Phrase.HUNG, Phrase.NOT_NOTICED, *TIMEOUTS)
_HELD_BACK = (Phrase.NO_OWNER, Phrase.NEVER_STARTED, Phrase.NO_AUTO_START, Phrase.RESOLVING, Phrase.RIVALS)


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


def _explain_owner(problem: Problem) -> Iterator[Cause]:
    plan = problem.current_plan
    role = plan.groups.get(problem.role, problem.plan.groups[problem.role])  # a step may have removed it
    snapshot = ClusterSnapshot(problem.past, plan.defaults)
    wanted = [node for node in plan.nodes if node in problem.unmet.expected]

    # The settings place a role at the start, and when the cluster moves it to a node of its own choice.
    # Only a failback explains a number of failovers, or a place while the expected node is down.
    move = problem.last_move.kind if problem.last_move else None
    if move:
        is_chosen = move in (Phrase.FAILED_OVER, Phrase.DRAINED)
    else:
        is_chosen = not has_instance(Fault | Command, problem.past)
    if problem.outages:
        return
    if move is Phrase.MOVED and wanted:
        yield Cause(f"{problem.role} was {problem.last_move}")
    elif move is Phrase.FAILED_BACK or (is_chosen and "Up" in map(snapshot.states.get, wanted)):
        owner = snapshot.owners[problem.role]
        how = {None: "started on", Phrase.FAILED_BACK: "failed back to"}.get(move, "moved to")
        first = next((node for node in role.preferred_owners if node in (owner, *wanted)), None)
        order = [f"its preferred owners are {', '.join(role.preferred_owners)}"] if first == owner else []
        if wanted and not first:
            order.append(f"its preferred owners do not include {wanted[0]}")
        cause = Cause(f"{problem.role} {how} {owner} and stayed there", order, suspects=problem.select(_FAILBACK))
        # A stated owner or anti-affinity outranks the list. A rerun would not test a list that a step sets.
        is_stated = role.preferred_owners == problem.plan.groups[problem.role].preferred_owners
        if order and is_stated and move is not Phrase.FAILED_BACK:
            cause = cause._replace(reasons=(), claims=[_blame_order(problem, order, wanted[0], role.preferred_owners)])
        yield cause


def _blame_order(problem: Problem, reasons: Sequence[str], node: str, others: Sequence[str]) -> Claim:
    """Put the node first in the list, or after a first owner that the role left. A return also needs failback."""
    left = [problem.plan.first_owner(problem.role)] if problem.begun else []
    order = Change("preferred_owners", holders=(problem.role, *distinct((*left, node, *others))))
    failback = [each for each in problem.select(("AutoFailbackType",)) if node in left and not each.value]
    return Claim([*reasons, *failback], (order, *(each.change_to(1) for each in failback)))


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
