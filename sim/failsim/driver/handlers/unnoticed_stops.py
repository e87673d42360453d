"""Questions about what happens in the cluster while a script runs.

When does the cluster notice a service that was stopped directly?
A script starts at any phase of the health poll (fact 63), so the poll can come at any moment after the stop. The worst
moment is just before a change to a checkpointed key: the resource is then Failed, and its restart reverts the change.
The same holds for any other service of the role if its failure moves the role.

Has a resource failed, a role moved or a node gone down by the time that a script reads its state?
That is asked after the script has changed something. Until then, the question is whether the resource is Offline or
Failed from the start. The search tries each as a last resort, to reach a write that no other case runs
(`scripts.runbook.failures`). So they add no case to other scripts. It is also asked while a checkpoint is removed, to
find an exit that leaves it so (`scripts.runbook.removals`).

Assumed:  a resource that fails later keeps failing, as after a failed start (`start_failures`).
          The node is back at once.
"""

from collections.abc import Collection, Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from failsim.cluster.conditions import Condition, Hosted, ProcessGone
from failsim.cluster.group import MoveGroup, can_hand_over
from failsim.cluster.properties import resource_property
from failsim.cluster.resource import RESTART_THEN_FAIL_OVER, HandleFailure, PollClosely, PollResource
from failsim.cluster.state import ClusterState, NodeStatus, State, with_node
from failsim.commands.requests import (
    GroupVerb,
    NodeVerb,
    OnGroup,
    OnNode,
    OnResource,
    OnService,
    ResourceVerb,
    ServiceVerb,
)
from failsim.driver.core.running_script import RunningScript
from failsim.driver.core.world import World
from failsim.driver.handlers.processes import read_keys
from failsim.driver.handlers.start_failures import NEVER_ASKED, assume_failure, list_changed_values, list_failing_groups
from failsim.history.account import SEARCH_CASES, Location
from failsim.history.questions import FAILS, FALSE, SUCCEEDS, TRUE, Question, QuestionKind
from failsim.registry import KeyPath, physical
from failsim.scenario.cases import ROLE
from failsim.scenario.script_protocol import Execute, Inspect, Query


def ask_whether_stop_is_noticed(world: World, node: str, key: KeyPath, command: int) -> None:
    """Ask before a change to a watched key whose resource needs a service that has stopped, and apply the answer."""
    ledger = world.recorder.ledger
    if not world.is_procedure or ledger.is_disturbed:  # a disturbance already fails the service at every moment
        return
    holders = [each.resource for each in world.machines[node].watches if physical(each.key).covers(key)]
    needed = [each for holder in holders for each in (holder, *world.cluster.all_dependencies(holder))]
    members = (each for holder in holders for each in world.plan.groups[world.plan.resources[holder].group].resources)
    for name in dict.fromkeys([*needed, *(each for each in members if _would_move_role(world.cluster, each))]):
        polled = any(isinstance(each.operation, PollResource | PollClosely) for each in world.about(name))
        if not (polled and ProcessGone(name).holds(world.cluster)):
            continue
        answer = world.ask(Question(QuestionKind.POLL, Location(0), name, answers=(FALSE, TRUE)))
        if answer is None:
            why = f"the change may be lost if the cluster's health check notices first that {name} has stopped"
            ledger.doubt(command, why, SEARCH_CASES)
        elif answer == TRUE:
            ledger.has_other_answer = True
            ledger.has_open_timing |= name not in needed  # the change races with the failover
            world.start(HandleFailure(node, name), ())


def _would_move_role(cluster: ClusterState, name: str) -> bool:
    """Return whether the resource's next failure leads to a failover instead of a restart (fact 65)."""
    has_restart = len(cluster.resources[name].failures) < resource_property(cluster.plan, name, "RestartThreshold")
    may_restart = has_restart and not cluster.is_paused(cluster.owner(name))
    return not may_restart and resource_property(cluster.plan, name, "RestartAction") == RESTART_THEN_FAIL_OVER


def _has_changed_something(world: World) -> bool:
    ledger = world.recorder.ledger
    return bool(ledger.started_with) or any(node.standing for node in ledger.nodes.values())


def _has_removed_checkpoint(world: World) -> bool:
    return any(
        not set(planned.checkpoints) <= {checkpoint.key for checkpoint in world.list_checkpoints(name)}
        for name, planned in world.plan.resources.items()
        if planned.checkpoints
    )


def _ask_initial_states(world: World, script: RunningScript, shown: Collection[str]) -> None:
    """Ask about the roles with checkpoints whose state a request shows. `scenario.cases` has applied the answers."""
    ledger = world.recorder.ledger
    if world.case is None or ledger.is_disturbed or _has_changed_something(world):
        return

    for role, group in world.plan.groups.items():
        if not any(world.plan.resources[name].checkpoints for name in group.resources):
            continue
        claims = {f"{ROLE}{role} is {State.OFFLINE}": group.resources} if role.lower() in shown else {}
        for name in group.resources:
            if name.lower() in shown:
                claims[f"{name} is {State.OFFLINE}"] = (name,)
            if name.lower() in shown or (role.lower() in shown and world.plan.resources[name].type not in NEVER_ASKED):
                claims[f"{name} is {State.FAILED}"] = (name,)

        for claim, names in claims.items():
            location = Location(script.machine.reached)
            question = Question(QuestionKind.INITIAL, location, claim, answers=(SUCCEEDS, FAILS), is_trial=True)
            # If the script has stopped the resource itself, its initial state makes no difference to this test.
            if question.name in world.case.answers or State.ONLINE in map(world.cluster.state_of, names):
                ledger.has_other_answer |= world.ask(question) == FAILS


def _has_happened(world: World, script: RunningScript, kind: QuestionKind, text: str) -> bool:
    """Ask about one of the `LATE_EVENTS`, if the script has changed something and nothing else is failing."""
    ledger = world.recorder.ledger
    if world.case is None or ledger.is_disturbed:  # a disturbance is already tried at every moment
        return False
    has_changed = _has_changed_something(world)
    if not (has_changed or _has_removed_checkpoint(world)) or list_failing_groups(world):
        return False
    # See `Question` for the sign.
    number = script.inquiry.count(kind, text) if has_changed else 1 - script.inquiry.count(kind, f"early: {text}")
    location = Location(script.machine.reached)
    has_happened = world.ask(Question(kind, location, text, number, (SUCCEEDS, FAILS), is_trial=True)) == FAILS
    ledger.has_other_answer |= has_happened
    return has_happened


def _find_states(cluster: ClusterState, role: str) -> set[State]:
    """Return the states of a role's resources, without those that are Offline even when the role is online.

    These are the addresses of other subnets, and the resources that have been offline from the start.
    """
    plan = cluster.plan
    return {
        cluster.state_of(name)
        for name in plan.groups[role].resources
        if cluster.state_of(name) is not State.OFFLINE
        or (name not in plan.alternatives and (plan.resources[name].online or cluster.resources[name].wanted))
    }


class Moved(Hosted):
    """The group has left this node, and its start on another one has ended."""

    node: str

    def holds(self, cluster: ClusterState) -> bool:
        states = _find_states(cluster, self.group)
        has_started = cluster.groups[self.group].owner != self.node and State.OFFLINE not in states
        return (has_started or State.FAILED in states) and super().holds(cluster)


def ask_whether_role_has_moved(world: World, script: RunningScript, asked: Execute | Query) -> Condition | None:
    """Ask before a request that shows the owner of an online role. If the role moves now, return what to wait for."""
    cluster, shown = world.cluster, {name.lower() for name in _list_shown(world, asked)}
    for role, group in world.plan.groups.items() if shown else ():
        is_shown = any(name.lower() in shown for name in (role, *group.resources))
        is_online = _find_states(cluster, role) == {State.ONLINE}
        owner = cluster.groups[role].owner
        others = (node for node in world.plan.nodes if node != owner and can_hand_over(cluster, role, owner, node))
        target = is_shown and is_online and next((node for node in others if cluster.may_own(node, role)), None)
        if target and _has_happened(world, script, QuestionKind.MOVE, f"the owner of {role}"):
            script.awaits_move = True
            world.start(MoveGroup(owner, role, target), ())
            return Moved(role, owner)
    return None


@contextmanager
def ask_whether_node_is_down(world: World, script: RunningScript, asked: Execute | Query) -> Iterator[None]:
    """Ask about each node if a request shows the state of nodes. It is down or paused only for this request."""
    cluster, request = world.cluster, asked.command.request
    is_shown = isinstance(request, OnNode) and request.verb is NodeVerb.STATUS
    shown = cluster
    for kind in (QuestionKind.NODE, QuestionKind.PAUSE) if is_shown else ():
        for name in cluster.nodes:
            # The node that runs the script cannot have gone down, but it may have been paused.
            is_possible = name != script.node or (kind is QuestionKind.PAUSE and cluster.is_up(name))
            if is_possible and _has_happened(world, script, kind, f"the state of {name}"):
                shown = _with_status(shown, name, NodeStatus.DOWN if kind is QuestionKind.NODE else NodeStatus.PAUSED)
    is_changed = shown is not cluster
    if is_changed:
        world.cluster = shown
    yield
    if is_changed:
        world.cluster = cluster


def _with_status(cluster: ClusterState, node: str, status: NodeStatus) -> ClusterState:
    """Return the cluster in which the members see the node as Down or Paused."""
    is_paused = status is NodeStatus.PAUSED
    members = tuple(name for name in cluster.nodes if (is_paused if name == node else name in cluster.view.members))
    return replace(
        with_node(cluster, node, state=status, paused=is_paused), view=replace(cluster.view, members=members)
    )


def ask_whether_resource_has_failed(world: World, script: RunningScript, asked: Execute | Query | Inspect) -> str:
    """Ask before a request that shows the state of resources, and return the one that fails now, if any."""
    cluster, shown = world.cluster, {name.lower() for name in _list_shown(world, asked)}
    if not shown:
        return ""

    _ask_initial_states(world, script, shown)
    for name, planned in world.plan.resources.items():
        is_shown = name.lower() in shown or (planned.group.lower() in shown and planned.type not in NEVER_ASKED)
        is_online = cluster.state_of(name) is State.ONLINE and cluster.resources[name].process
        if not (is_shown and is_online and Hosted(planned.group).holds(cluster)):
            continue
        if _has_happened(world, script, QuestionKind.STATE, f"the state of {name}"):
            node = cluster.owner(name)
            assume_failure(world, name, tuple(list_changed_values(world, node, planned.group)))
            read_keys(world, node, name, ())  # this ends its process
            world.start(HandleFailure(node, name), ())
            return name
    return ""


def _list_shown(world: World, asked: Execute | Query | Inspect) -> Collection[str]:
    """Return the resources and groups whose state the answer to a request shows."""
    if isinstance(asked, Inspect):
        return asked.about
    match asked.command.request:
        case (
            OnResource(verb=ResourceVerb.STATUS, resource=name)
            | OnGroup(verb=GroupVerb.STATUS, group=name)
            | OnService(verb=ServiceVerb.STATUS, resource=name)
        ):
            if isinstance(asked, Query) and asked.about is not None:
                return asked.about
            return world.plan.groups.keys() if name is None else (name,)
    return ()
