"""Explains an outage from the history: what started it and, if that is different, why it continued.

A reason is a list of parts (see `parts.py`). `during` is always the events of the outage that concern its role.
An event's index in the history is its ID minus 1.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Container, Iterator, Mapping, Sequence
from itertools import takewhile
from operator import attrgetter

from msgspec.structs import replace

from failsim.declarations.defaults import NEVER
from failsim.declarations.faults import CUTTING
from failsim.declarations.resource_types import ResourceType
from failsim.declarations.settings import effective_value
from failsim.history.events import (
    AnyEvent,
    Begin,
    ClientAccess,
    Command,
    CriticalPause,
    End,
    EventLog,
    Fault,
    GroupIsolated,
    GroupOwner,
    NodeState,
    ProcessEnded,
    ProcessStarted,
    QuorumForced,
    ResourceState,
    Restored,
    TimeoutExpired,
    View,
)
from failsim.judge.outages import Obstacle, ObstacleKind, Outage, OutageCause
from failsim.judge.outages.obstacles import ClusterSnapshot, explain_obstacles
from failsim.judge.outages.parts import Part, Phrase, describe_parts, list_kinds, split_faults
from failsim.judge.outages.stops import Stops, explain_faults, find_settled_end
from failsim.judge.wording import describe_bad_value
from failsim.syntax.code_text import has_verb
from failsim.syntax.sequences import distinct, select_instances

FAILOVER_LIMIT = 1254
RESTART_TIME = 10_000_000
"""A resource that stays Failed for this many microseconds beyond its RestartDelay is not being restarted."""

NO_RESTART = 0
RESTART_OR_FAIL_OVER = 2
"""Values of a resource's RestartAction. The value 1 allows a restart, but no failover."""

MIN_STRIDE = 100
MAX_SNAPSHOTS = 500
"""Bounds on the number of events between two snapshots that are kept, and on the number of those."""

_MOVES = (Phrase.MOVED, Phrase.DRAINED, Phrase.FAILED_BACK)
_ENDS = (Phrase.FAILED, Phrase.PROCESS_ENDED)
_PROGRAMS = (ResourceType.GENERIC_SERVICE, ResourceType.GENERIC_APPLICATION, ResourceType.SQL_SERVER)
_FAILURES = (Phrase.BAD_VALUE, Phrase.FAILED_PENDING, Phrase.NOT_RESTARTED, Phrase.NOT_RESTARTED_AGAIN)

Finding = tuple[OutageCause | None, Part]
"""One part of a reason, and the cause that it stands for, if any."""


class OutageExplainer:
    """Builds the outages of one history. `first` and `last` are the indices of the events that start and end one.

    The cost is linear in the history if the losses, and the outages of each role, are built in order.
    """

    def __init__(self, stops: Stops, role_of: Mapping[str, str], defaults: Mapping[str, int] | None = None) -> None:
        self.history = stops.history
        self.role_of = dict(role_of)
        self.stops = stops
        self._final_roles, self.end = self.role_of, find_settled_end(self.history)
        self.losses: list[Outage] = []
        self._auxiliary = {name for name, initial in stops.begin.resources.items() if initial.auxiliary}
        self._at_start = ClusterSnapshot([stops.begin], defaults)  # just before the latest outage
        self._latest = self._at_start  # the last that was asked for
        self._kept = [self._at_start]  # one for every `_stride` events, so that each role need not read them all again
        self._stride = max(MIN_STRIDE, len(self.history) // MAX_SNAPSHOTS)
        self._node_states: dict[str | None, NodeState] = {}  # the last of each node, up to the latest loss
        self._states_read = 0

    def snapshot(self, event: AnyEvent) -> ClusterSnapshot:
        """The cluster after an event."""
        kept = self._kept
        index = (event.id - 1) // self._stride
        while len(kept) <= index:
            kept.append(kept[-1].advance(self.history, self.history[len(kept) * self._stride]))
        earlier = (each for each in (kept[index], self._at_start, self._latest) if each.last.id <= event.id)
        self._latest = max(earlier, key=attrgetter("last.id")).advance(self.history, event)
        return self._latest

    def _back_from(self, event: AnyEvent) -> Iterator[AnyEvent]:
        """The event and those before it, latest first."""
        return (self.history[index] for index in reversed(range(event.id)))

    def add_quorum_loss(self, first: int, last: int | None) -> None:
        """Record a loss of quorum. Call this before `outage`, whose reasons refer to the losses."""
        event = self.history[first]
        states = self._node_states
        unread = self.history[self._states_read : event.id]
        states |= {change.node: change for change in select_instances(NodeState, unread)}
        self._states_read = event.id

        commands = {node: self._name_command(change) for node, change in states.items() if change.state == "Down"}
        stopped = [Part(Phrase.NODE_STOPPED, (str(node),), command=by) for node, by in commands.items() if by]
        faults = explain_faults(self.stops.faults_at(event), stopped)
        stop = self.stops.explain_stop(event)
        why = Phrase.NO_QUORUM_DISK if stop and stop.kind is Phrase.LOST_QUORUM_DISK else Phrase.NO_NODE
        lost = self.stops.vote_counts.get(event.id - 1, Part(Phrase.LOST_QUORUM, details=(Part(why),)))
        self.losses.append(self._build(first, last, [(None, faults), (OutageCause.QUORUM_LOST, lost)]))

    def outage(self, role: str, first: int, last: int | None) -> Outage:
        """Return one outage of a role. Most reasons are never shown, so it is explained on demand."""
        start, end, length = self._measure(first, last)
        return Outage.defer(lambda: self._explain(role, first, last), start=start, end=end, length=length)

    def _explain(self, role: str, first: int, last: int | None) -> Outage:
        """Explain one outage of a role: its start, what prolonged it, and its end."""
        # An auxiliary resource is part of the reason only if the outage follows from its failure.
        began = first
        trigger = self._find_auxiliary_trigger(self.history[first])
        first = trigger.id - 1 if trigger else first
        ignored = self._auxiliary - {getattr(self.history[first], "resource", None)}

        before = self._at_start = self.snapshot(self.history[max(0, first - 1)])
        roles_then = {name: group for name, (group, _, _) in before.resources.items()}
        self.role_of = self._final_roles | roles_then
        during = [event for event in self.history[first:last] if self._is_about(role, event, ignored)]
        parts = list(self._explain_start(role, self._find_instance_stop(role, first), during))

        # A loss of quorum during the outage.
        start = self.history[first].at
        stop = self.history[-1 if last is None else last].at
        by_start = attrgetter("start")
        earlier = bisect_left(self.losses, start, key=by_start)
        losses = self.losses[earlier : bisect_right(self.losses, stop, key=by_start)]
        if losses:
            # The loss names every fault that is still in effect, which usually includes the start.
            cause, part = parts[0]
            is_fault = cause is OutageCause.NODE_DOWN or part.kind is Phrase.COMPONENT
            if is_fault and set(split_faults(part)) <= set(split_faults(losses[0].parts[0])):
                parts.clear()
            parts += ((OutageCause.QUORUM_LOST, part) for part in losses[0].parts)

        if waited := self._find_awaited_instance(role, first, last):
            return self._build(began, last, [*parts, (None, waited)])

        # With quorum, there was no node to take the role.
        # `recovery` has the events after the last loss of quorum, and none if that loss never ends.
        recovery = [event for event in during if not losses or event.at >= (losses[-1].end or stop + 1)]
        obstacles = self._find_takeover_obstacles(role, before.owners[role], recovery)
        decisive = next(iter(select_instances(QuorumForced, during)), self.history[first])
        held_back = self.snapshot(decisive).find_held_back(role)
        first_cause, _ = parts[0]
        origin = self._origin(self.history[first])
        stops_node = any(self._origin(event) is origin for event in select_instances(NodeState, during))
        # A role that a command has stopped waits for another command, even after a loss of quorum.
        needs_owner = stops_node or (
            bool(losses) if first_cause is OutageCause.RESOURCE_FAILED else first_cause is not OutageCause.TAKEN_OFFLINE
        )
        if obstacles:
            parts.append((OutageCause.NO_OWNER, explain_obstacles(obstacles)))
        elif needs_owner and (wait := _explain_missing_owner(recovery, held_back, never_ends=last is None)):
            parts.append((OutageCause.NO_OWNER, wait))
        if parts[-1][0] is OutageCause.NO_OWNER:
            parts += ((None, part) for part in self._explain_wait(role, recovery, parts[-1][1]))
        periods = (event.seconds for event in select_instances(GroupIsolated, during) if event.group == role)
        parts += ((None, Part(Phrase.ISOLATED, number=seconds)) for seconds in periods)

        self._add_resource_failures(role, during, parts, never_ends=last is None)
        if last is not None:
            parts += ((None, part) for part in self._explain_recovery(during, [part for _, part in parts]))
        obstacles += self._find_failure_obstacles(during)
        return self._build(began, last, parts, *distinct(obstacles))

    def _find_instance_stop(self, role: str, first: int) -> AnyEvent:
        """The event that stopped the failover cluster instance with which a group has stopped; else the first one."""
        event = self.history[first]
        if isinstance(event, ProcessEnded) and event.reason == "stopped" and not event.because:
            host = self.role_of.get(self._at_start.find_replica(role, str(event.node)))
            for each in reversed(self.history[:first]) if host and self._is_availability_group(event.resource) else ():
                name = each.parameters.get("resource") if isinstance(each, Fault) else getattr(each, "resource", "")
                if isinstance(each, Fault | ResourceState | ProcessEnded) and self.role_of.get(str(name)) == host:
                    return each
        return event

    def _find_awaited_instance(self, role: str, first: int, last: int | None) -> Part | None:
        """The failover cluster instance with which an availability group returned, if it did."""
        owner = self._at_start.owners[role]
        if last is None or (instance := self._at_start.find_replica(role, owner)) == owner:
            return None
        states = [
            each for each in select_instances(ResourceState, self.history[first:last]) if each.resource == instance
        ]
        is_back = states and (states[-1].state, states[-1].node) == ("Online", self.history[last].node)
        return Part(Phrase.FOLLOWED, (str(states[-1].node),), resource=instance) if is_back else None

    def _find_auxiliary_trigger(self, event: AnyEvent) -> ResourceState | None:
        """The failure of an auxiliary resource for which the cluster stops the whole role with this event."""
        while isinstance(event, ResourceState) and event.state != "Failed" and event.because:
            event = self.history[event.because[0] - 1]
        match event:
            case ResourceState(state="Failed") if event.resource in self._auxiliary:
                return event
        return None

    def _explain_detection(self, start: Part, during: Sequence[AnyEvent]) -> Iterator[Part]:
        """The setting of SQL Server that decided whether and when the cluster noticed the failure."""
        if start.kind in (Phrase.HUNG, Phrase.PROCESS_STOPPED, *_ENDS):
            _, _, kind = self._at_start.resources[start.resource]
            level = effective_value(self._at_start, "FailureConditionLevel", start.resource)
            failed = (event.resource for event in select_instances(ResourceState, during) if event.state == "Failed")
            is_ignored = level < (2 if start.kind is Phrase.HUNG else 1)
            if is_ignored and kind == ResourceType.SQL_SERVER and start.resource not in failed:
                yield Part(Phrase.NOT_NOTICED, number=level)
        for event in select_instances(TimeoutExpired, during):
            phrase = Phrase.LEASE_EXPIRED if event.setting == "LeaseTimeout" else Phrase.HEALTH_CHECK_EXPIRED
            yield Part(phrase, resource=event.resource, at=event.at, number=event.value)

    def _add_resource_failures(
        self, role: str, during: Sequence[AnyEvent], parts: list[Finding], *, never_ends: bool
    ) -> None:
        """Add how the role's resources failed, without repeating what `parts` already says."""
        parts += ((None, part) for part in self._explain_detection(parts[0][1], during))
        named = {fault for _, part in parts for fault in split_faults(part)}
        parts += (finding for finding in _explain_blockers(during) if named.isdisjoint(split_faults(finding[1])))
        failures = list(self._explain_failures(during, never_ends=never_ends))
        if failures and _repeats(failures[0], parts[-1]):
            parts.pop()
        parts += (*failures, *_explain_reverted_repair(during))
        if failures:
            parts += ((None, part) for part in self._explain_idle_failover(role, during))

    def _explain_wait(self, role: str, recovery: Sequence[AnyEvent], stated: Part) -> Iterator[Part]:
        """The rules that kept a role without an owner down for longer, apart from what is already `stated`."""
        named = {node for detail in stated.details for node in detail.nodes}
        snapshot = self._at_start
        for event in select_instances(NodeState, recovery):
            node = str(event.node)
            snapshot = self.snapshot(self.history[event.id - 2])
            was_joining = snapshot.states[node] == "Joining"
            snapshot = self.snapshot(event)
            obstacles = list(snapshot.find_obstacles(role, node))
            if node in named or any(each.kind is ObstacleKind.NOT_POSSIBLE_OWNER for each in obstacles):
                continue
            if was_joining and event.state == "Paused":
                yield Part(Phrase.RETURNED_PAUSED, (node,), at=event.at)
            yield from (Part(Phrase.QUARANTINED, (node,), at=each.until) for each in obstacles if each.until)

        # Even a node that can take the role does not start it.
        if (held_back := snapshot.find_held_back(role)) and held_back.kind is Phrase.NO_AUTO_START:
            yield held_back

    def _explain_idle_failover(self, role: str, during: Sequence[AnyEvent]) -> Iterator[Part]:
        """The setting that kept the role offline, if the last thing that happened to it is a failover."""
        changes = [event for event in during if isinstance(event, GroupOwner | ResourceState)]
        if changes and isinstance(moved := changes[-1], GroupOwner) and not self._is_requested(moved):
            held_back = self.snapshot(moved).find_held_back(role)
            if held_back:
                yield Part(Phrase.MOVED_IDLE, (moved.owner,), details=(held_back,))

    def _find_takeover_obstacles(self, role: str, owner: str, recovery: Sequence[AnyEvent]) -> list[Obstacle]:
        """Why no node took the role when the members removed its owner; empty if one of them could."""
        for event in recovery:
            if isinstance(event, View) and owner not in event.members:
                snapshot = self.snapshot(event)
                obstacles: list[Obstacle] = []
                for node in snapshot.list_survivors(owner):
                    of_node = list(snapshot.find_obstacles(role, node))
                    if not of_node and node in event.members:
                        return []
                    obstacles += of_node
                return obstacles
        return []

    def _find_failure_obstacles(self, during: Sequence[AnyEvent]) -> list[Obstacle]:
        """Why the role did not fail over after the decisive failure; empty if it did, or if a restart was allowed."""
        failed = _find_decisive_failure(during)
        if not failed:
            return []
        role = self.role_of[failed.resource]
        following = [event for event in during if event.id > failed.id]
        has_failed_over = not all(map(self._is_requested, select_instances(GroupOwner, following)))
        if has_failed_over or self._may_restart(failed):
            return []

        snapshot = self.snapshot(failed)
        obstacles: list[Obstacle] = []
        for node in snapshot.list_survivors(failed.node):
            of_node = list(snapshot.find_obstacles(role, node))
            if _has_failover_limit(role, following):
                of_node.append(Obstacle(node, ObstacleKind.FAILOVER_LIMIT))
            if effective_value(snapshot, "RestartAction", failed.resource) != RESTART_OR_FAIL_OVER:
                of_node.append(Obstacle(node, ObstacleKind.RESTART_ACTION, resource=failed.resource))
            if not of_node and snapshot.states[node] == "Up":
                return []
            obstacles += of_node
        return obstacles

    def _is_requested(self, event: AnyEvent) -> bool:
        return any(isinstance(self.history[cause - 1], Command) for cause in event.because)

    def _is_availability_group(self, resource: str) -> bool:
        planned = self.stops.begin.resources.get(resource)
        return planned is not None and planned.type == ResourceType.SQL_SERVER_AVAILABILITY_GROUP

    def _is_stopped_instance(self, failed: ResourceState) -> bool:
        """Whether an availability group failed because a command stopped SQL Server, which rules out a restart."""
        return self._is_availability_group(failed.resource) and any(
            isinstance(event, ProcessEnded) and (event.resource, event.reason) == (failed.resource, "stopped")
            for event in takewhile(lambda event: event.at == failed.at, self._back_from(failed))
        )

    def _explain_recovery(self, during: Sequence[AnyEvent], reason: Sequence[Part]) -> Iterator[Part]:
        """How the role came back, unless the `reason` so far already tells."""
        for forced in select_instances(QuorumForced, during):
            if forced.by_command:
                yield Part(Phrase.FORCED, (str(forced.node),), at=forced.at)

        # A role that stayed failed comes back by a retry or a command, whatever moves came before.
        moves = select_instances(GroupOwner, during)
        kinds = set(list_kinds(reason))
        is_explained = len(moves) == 1 and reason[0].kind in _MOVES and reason[0].nodes
        if not moves or kinds & {Phrase.FAILOVER_LIMIT, Phrase.OBSTACLE_FAILOVER_LIMIT} or is_explained:
            return
        move = moves[-1]
        if Phrase.RETRY in kinds and any(
            each.state == "Failed" and each.id > move.id for each in select_instances(ResourceState, during)
        ):
            return
        if self._is_requested(move) and (command := self._name_command(move)):
            yield Part(Phrase.MOVED, (move.owner,), command=command)
            return

        if Phrase.LOST_QUORUM not in kinds:
            yield explain_faults([fault for fault in self.stops.faults_at(move) if fault.at > during[0].at])
            yield from filter(None, map(self.stops.explain_majority, select_instances(View, during)[:1]))
        phrase = Phrase.FAILED_OVER_MANUALLY if Phrase.OBSTACLE_MANUAL_FAILOVER in kinds else Phrase.FAILED_OVER
        yield Part(Phrase.CAME_BACK if move.owner == self._at_start.owners[move.group] else phrase, (move.owner,))

    def _measure(self, first: int, last: int | None) -> tuple[int, int | None, int]:
        start = self.history[first].at
        stop = self.end if last is None else self.history[last].at
        return start, None if last is None else stop, stop - start

    def _build(self, first: int, last: int | None, parts: Sequence[Finding], *obstacles: Obstacle) -> Outage:
        # The members of `OutageCause` are in order of precedence: the first that any part has is the main cause.
        cause = next(cause for cause in OutageCause if cause in dict(parts))
        reason = distinct(part for _, part in parts if part.details or part.kind is not Phrase.FAULTS)
        return Outage(*self._measure(first, last), cause, describe_parts(reason), obstacles, reason)

    def _is_about(self, role: str, event: AnyEvent, ignored: Container[str]) -> bool:
        """Whether an event concerns this role, apart from the `ignored` resources, or no particular role."""
        if isinstance(event, ResourceState | ProcessEnded | TimeoutExpired | CriticalPause | ClientAccess):
            return self.role_of[event.resource] == role and event.resource not in ignored
        return not isinstance(event, GroupOwner) or event.group == role

    def _origin(self, event: AnyEvent) -> AnyEvent:
        """The nearest cause of an event that is not itself a change of a resource."""
        while event.because:
            event = self.history[event.because[0] - 1]
            if not isinstance(event, ResourceState | ProcessEnded):
                break
        return event

    def _results_from(self, event: AnyEvent, cause: AnyEvent) -> bool:
        """Whether `cause` led to the event, directly or through the states of other resources."""
        while event is not cause and event.because and isinstance(event, ResourceState):
            event = self.history[event.because[0] - 1]
        return event is cause

    def _name_command(self, event: AnyEvent) -> str:
        """The step or script line that asked for an event; empty if none did."""
        origin = self._origin(event)
        if isinstance(origin, ProcessEnded) and origin.reason == "stopped":
            # A command that stops a service directly is recorded after its effect.
            origin = next((later for later in self.history[origin.id :] if isinstance(later, Command)), origin)
        if not isinstance(origin, Command):
            return ""
        if origin.step == 0:
            return "the operator"
        label = origin.label or ""
        return label if self.stops.begin.expect.changes and label.startswith("line") else f"step {origin.step}"

    def _explain_start(self, role: str, event: AnyEvent, during: Sequence[AnyEvent]) -> Iterator[Finding]:
        """The meaning of the event that began the outage."""
        command = self._name_command(event)
        origin = self._origin(event)
        moves = [move for move in select_instances(GroupOwner, during) if move.because and self._origin(move) is origin]

        match event:
            case Begin():
                failed = (
                    name
                    for name, resource in event.resources.items()
                    if (resource.group, resource.state) == (role, "Failed")
                )
                name = min(failed, key=self._auxiliary.__contains__)
                yield OutageCause.RESOURCE_FAILED, Part(Phrase.FAILED_AT_START, resource=name)
            case ProcessEnded() | CriticalPause() | ClientAccess() if event.blocker:
                if event.blocker.kind == "storage" and event.blocker.state != "unavailable":  # no fault of its own
                    yield from self._explain_cuts(event)
                yield from _explain_blockers([event])
            case ProcessEnded(reason="died") if isinstance(origin, Fault) and origin.fault == "fail" and origin.node:
                yield OutageCause.RESOURCE_FAILED, Part(Phrase.INSTANCE_KILLED, (origin.node,), at=event.at)
            case ProcessEnded(reason="died"):
                yield OutageCause.RESOURCE_FAILED, self._explain_end(event, during)
            case ResourceState(state="Failed"):
                yield OutageCause.RESOURCE_FAILED, Part(Phrase.FAILED, resource=event.resource, at=event.at)
            case ProcessEnded(reason="stopped") if self._is_availability_group(event.resource):
                yield OutageCause.RESOURCE_FAILED, Part(Phrase.INSTANCE_STOPPED, (str(event.node),), command=command)
            case Fault(fault="hang"):
                yield OutageCause.RESOURCE_FAILED, Part(Phrase.HUNG, resource=event.parameters["resource"], at=event.at)
            case ProcessEnded(reason="stopped" | "terminated"):
                yield (
                    OutageCause.RESOURCE_FAILED,
                    Part(Phrase.PROCESS_STOPPED, resource=event.resource, command=command),
                )
            case ProcessEnded() | Fault():
                down = event if isinstance(event, Fault) else self._find_node_stop(event)
                yield OutageCause.NODE_DOWN, explain_faults(self.stops.causes(down))
                if stop := self.stops.explain_stop(down):
                    yield OutageCause.NODE_DOWN, stop
            case ResourceState(state="OnlinePending") | GroupOwner():  # while the old owner is cut off
                faults = self.stops.faults_at(event)
                removed = Part(Phrase.REMOVED, (self._at_start.owners[role],))
                yield OutageCause.NODE_DOWN, explain_faults(faults) if faults else removed
            case ResourceState() if moves or not command or _is_move(origin):
                target = (moves[0].owner,) if moves else ()
                yield OutageCause.MOVED, Part(_classify_move(origin), target, command=command)
            case ResourceState():
                yield OutageCause.TAKEN_OFFLINE, Part(Phrase.TAKEN_OFFLINE, command=command)
            case _:
                yield OutageCause.TAKEN_OFFLINE, Part(Phrase.EMPTIED, command=command)

    def _explain_end(self, ended: ProcessEnded, during: Sequence[AnyEvent]) -> Part:
        """A resource that stops working is Failed only once the cluster has checked it."""
        _, _, kind = self._at_start.resources[ended.resource]
        phrase = Phrase.PROCESS_ENDED if kind in _PROGRAMS else Phrase.FAILED
        part = Part(phrase, resource=ended.resource, at=ended.at)
        change = next(
            (each for each in select_instances(ResourceState, during) if each.resource == ended.resource), None
        )
        if change and change.state == "Failed" and change.at > ended.at:
            return replace(part, details=(Part(Phrase.NOTICED, at=change.at),))
        return part

    def _explain_cuts(self, event: AnyEvent) -> Iterator[Finding]:
        if cuts := [fault for fault in self.stops.faults_at(event) if fault.fault in CUTTING]:
            yield OutageCause.RESOURCE_FAILED, explain_faults(cuts)

    def _find_node_stop(self, ended: ProcessEnded) -> AnyEvent:
        """The event on its node that ended a process. A virtual machine can outlive it until the role is taken over."""
        origin = self._origin(ended)
        if origin.node == ended.node:
            return origin
        for event in self._back_from(ended):
            if isinstance(event, NodeState) and event.node == ended.node and event.state == "Down":
                return event
        return origin

    def _explain_failures(self, during: Sequence[AnyEvent], *, never_ends: bool) -> Iterator[Finding]:
        """Why the resource with the decisive failure was not simply restarted."""
        misfits = [(ended.resource, ended.misfit) for ended in select_instances(ProcessEnded, during) if ended.misfit]
        if misfits:
            name, misfit = misfits[-1]
            yield OutageCause.RESOURCE_FAILED, Part(Phrase.BAD_VALUE, resource=name, text=describe_bad_value(misfit))

        # After that failure, the resource either stayed Failed for too long (stuck), went Offline because of
        # the failure so that its role could move, or was restarted.
        states = select_instances(ResourceState, during)
        failed = _find_decisive_failure(during)
        if not failed:
            return
        if never_ends:
            failed = self._skip_unfinished_retry(failed, states)
        following = _find_next_state(failed, states)
        is_stuck = self._is_stuck(failed, states)
        is_moved = following is not None and following.state == "Offline" and self._results_from(following, failed)

        if self._is_stopped_instance(failed):
            if obstacles := self._find_failure_obstacles(during):
                is_limit = any(obstacle.kind is ObstacleKind.FAILOVER_LIMIT for obstacle in obstacles)
                cause = OutageCause.RESTART_LIMIT if is_limit else OutageCause.RESOURCE_FAILED
                yield cause, explain_obstacles(obstacles)
        elif is_stuck and self._may_restart(failed):  # a command to take it offline, or a pause, prevents the restart
            why = (Part(Phrase.OWNER_PAUSED),) if _is_paused_after(failed, during) else ()
            yield OutageCause.RESOURCE_FAILED, Part(Phrase.STAYED_FAILED, resource=failed.resource, details=why)
        elif is_stuck or is_moved:
            is_stuck = is_stuck and not self._has_awaited_failover(failed, during)
            yield from _explain_slow_start(failed, during, is_hung=self._is_hung(failed))
            yield OutageCause.RESTART_LIMIT, self._explain_limit(failed, during, is_stuck=is_stuck)
        elif not misfits and any(change.state.endswith("Pending") and change.id < failed.id for change in states):
            yield from _explain_later_failure(failed, during)

    def _is_hung(self, failed: ResourceState) -> bool:
        """Whether a hang of the resource on that node had begun, and had not ended, when it failed."""
        for fault in select_instances(Fault, self._back_from(failed)):
            is_there = fault.node in (None, failed.node) and fault.parameters.get("resource") == failed.resource
            if fault.fault == "hang" and is_there:
                return "ended" not in fault.parameters
        return False

    def _has_awaited_failover(self, failed: ResourceState, during: Sequence[AnyEvent]) -> bool:
        """Whether the role failed over late, to a node that was a member and could have taken it all along."""
        role = self.role_of[failed.resource]
        snapshot = self.snapshot(failed)
        later = [event for event in during if event.id > failed.id]
        move = next(iter(select_instances(GroupOwner, later)), None)
        may_fail_over = effective_value(snapshot, "RestartAction", failed.resource) == RESTART_OR_FAIL_OVER
        if not (move and may_fail_over) or self._is_requested(move) or _has_failover_limit(role, later):
            return False
        has_stayed = all(move.owner in view.members for view in select_instances(View, later))
        return has_stayed and snapshot.states[move.owner] == "Up" and not any(snapshot.find_obstacles(role, move.owner))

    def _is_stuck(self, failed: ResourceState, states: Sequence[ResourceState]) -> bool:
        """Whether the resource stayed Failed for longer than a restart takes."""
        until = _find_next_state(failed, states) or self.history[-1]
        earlier = bisect_left(states, until.id, key=attrgetter("id"))
        latest = states[earlier - 1] if earlier else failed
        waited = 0 if latest.state == "OfflinePending" else until.at - latest.at  # dependents stop before a restart
        if waited <= RESTART_TIME:  # a snapshot is slow, and a run can have thousands of restarts
            return False
        return waited > RESTART_TIME + effective_value(self.snapshot(failed), "RestartDelay", failed.resource) * 1000

    def _skip_unfinished_retry(self, failed: ResourceState, states: Sequence[ResourceState]) -> ResourceState:
        """If the run ends while a stuck resource is retried, return the failure that left it stuck."""
        for change in reversed(states):
            if change.resource != failed.resource:
                continue
            if change.state not in ("Failed", "OnlinePending"):
                break
            if change.state == "Failed" and self._is_stuck(change, states):
                return change
        return failed

    def _may_restart(self, failed: ResourceState) -> bool:
        """Whether the resource's restart policy and its node allow a restart after this failure."""
        if self._is_stopped_instance(failed):
            return False
        snapshot = self.snapshot(failed)
        name = failed.resource
        if snapshot.is_paused(failed.node) or effective_value(snapshot, "RestartAction", name) == NO_RESTART:
            return False
        return self._has_restarts_left(failed)

    def _has_restarts_left(self, failed: ResourceState) -> bool:
        snapshot = self.snapshot(failed)
        name = failed.resource
        return len(snapshot.recent_failures[name, failed.node]) <= effective_value(snapshot, "RestartThreshold", name)

    def _explain_limit(self, failed: ResourceState, during: Sequence[AnyEvent], *, is_stuck: bool) -> Part:
        """Why a failed resource was not restarted, and if it `is_stuck`, why its role did not fail over either."""
        name = failed.resource
        role = self.role_of[failed.resource]
        snapshot = self.snapshot(failed)
        action = effective_value(snapshot, "RestartAction", name)

        limits = {}  # the settings that were exceeded
        if action == NO_RESTART:
            rules = [Phrase.NO_RESTART]
        else:
            is_paused_later = self._may_restart(failed) and _is_paused_after(failed, during)
            rules = [Phrase.OWNER_PAUSED] if snapshot.is_paused(failed.node) or is_paused_later else []
            if not rules or not self._has_restarts_left(failed):
                rules.append(Phrase.RESTART_LIMIT)
                limits["RestartThreshold"] = effective_value(snapshot, "RestartThreshold", name)

        obstacles: list[Obstacle] = []
        if action not in (NO_RESTART, RESTART_OR_FAIL_OVER):
            rules.append(Phrase.NO_FAILOVER)
        elif action == RESTART_OR_FAIL_OVER and is_stuck:
            if _has_failover_limit(role, during):
                rules.append(Phrase.FAILOVER_LIMIT)
                limits["FailoverThreshold"] = effective_value(snapshot, "FailoverThreshold", role)
            elif not (obstacles := self._find_failure_obstacles(during)):
                rules.append(Phrase.NO_OTHER_OWNER)

        settings = tuple(Part(Phrase.SETTING, text=setting, number=value) for setting, value in limits.items())
        details = [*map(Part, rules[:-1]), Part(rules[-1], details=settings)]
        if obstacles:
            details.append(explain_obstacles(obstacles))
        retry = effective_value(snapshot, "RetryPeriodOnFailure", name)
        if is_stuck and action != NO_RESTART and retry != NEVER:
            details.append(Part(Phrase.RETRY, number=retry * 1000))

        # The count includes earlier outages.
        kind = Phrase.NOT_RESTARTED_AGAIN if name in self._at_start.failures else Phrase.NOT_RESTARTED
        return Part(kind, resource=name, number=snapshot.failures[name], details=tuple(details))


def _find_next_state(after: ResourceState, states: Sequence[ResourceState]) -> ResourceState | None:
    later = range(bisect_right(states, after.id, key=attrgetter("id")), len(states))
    return next((states[index] for index in later if states[index].resource == after.resource), None)


def _find_decisive_failure(during: Sequence[AnyEvent]) -> ResourceState | None:
    """The last failure, apart from those that a restart repaired while another resource stayed Failed."""
    failures = []
    states = {}
    for change in select_instances(ResourceState, during):
        states[change.resource] = change.state
        if change.state == "Failed":
            failures.append(change)
        elif change.state == "Online" and "Failed" in states.values():
            failures = [failed for failed in failures if failed.resource != change.resource]
    return failures[-1] if failures else None


def _explain_later_failure(failed: ResourceState, during: Sequence[AnyEvent]) -> Iterator[Finding]:
    """A failure after some resource of the role has begun to start or stop, unless it began the outage."""
    name = failed.resource
    before = [
        each.state for each in select_instances(ResourceState, during) if each.resource == name and each.id < failed.id
    ]
    if before and before[-1].endswith("Pending"):
        yield OutageCause.RESOURCE_FAILED, Part(Phrase.FAILED_PENDING, resource=name)
    elif before or getattr(during[0], "resource", None) != name:
        yield OutageCause.RESOURCE_FAILED, Part(Phrase.FAILED, resource=name, at=failed.at)


def _explain_slow_start(failed: ResourceState, during: Sequence[AnyEvent], *, is_hung: bool) -> Iterator[Finding]:
    """The timeout, if the resource failed while its process was still starting."""
    for event in reversed(during):
        if event.id >= failed.id or getattr(event, "resource", None) != failed.resource:
            continue
        if isinstance(event, ProcessStarted):
            kind = Phrase.START_HUNG if is_hung else Phrase.START_TIMED_OUT
            yield None, Part(kind, resource=failed.resource, number=failed.at - event.at)
        is_ended = isinstance(event, ProcessEnded) and (event.reason != "terminated" or event.at < failed.at)
        if is_ended or isinstance(event, ProcessStarted | ResourceState | TimeoutExpired | Fault | Command):
            return


def _repeats(later: Finding, earlier: Finding) -> bool:
    """Whether a part makes an earlier one redundant, as "X failed 3 times" does "X failed at 20 s"."""
    (_, new) = later
    (_, old) = earlier
    return old.kind in _ENDS and new.kind in _FAILURES and new.resource == old.resource


def _explain_blockers(during: Sequence[AnyEvent]) -> Iterator[Finding]:
    """The causes that kept the resources from running, each with the time at which it first did."""
    seen = set()
    for ended in during:
        blocker = ended.blocker if isinstance(ended, ProcessEnded | CriticalPause | ClientAccess) else None
        if blocker and blocker.kind == "node":
            if blocker not in seen:
                unplugged = Part(Phrase.FAULT, (blocker.name,), at=ended.at, text="unplug")
                yield OutageCause.NODE_DOWN, Part(Phrase.FAULTS, details=(unplugged,))
            seen.add(blocker)
            continue
        if blocker and blocker not in seen:
            seen.add(blocker)
            nodes = (blocker.node,) if blocker.node else ()
            part = Part(Phrase.BLOCKED, nodes, resource=blocker.name, at=ended.at, text=blocker.state)
            if blocker.kind != "resource":
                part = Part(Phrase.COMPONENT, text=blocker.kind, details=(part,))
            yield OutageCause.RESOURCE_FAILED, part
        match ended:
            case ClientAccess() if blocker:
                yield None, Part(Phrase.MACHINE_UNREACHABLE, resource=ended.resource)
            case CriticalPause(state="paused"):
                yield None, Part(Phrase.MACHINE_PAUSED, resource=ended.resource)
            case CriticalPause(state="turned off"):
                yield None, Part(Phrase.PAUSE_EXPIRED, resource=ended.resource, at=ended.at, number=ended.minutes)


def _has_failover_limit(role: str, during: Sequence[AnyEvent]) -> bool:
    return any(
        entry.event_id == FAILOVER_LIMIT and f"'{role}'" in entry.text for entry in select_instances(EventLog, during)
    )


def _explain_reverted_repair(during: Sequence[AnyEvent]) -> Iterator[Finding]:
    """The last start that failed on a bad value after the checkpoint had reverted a change, if it was not the first."""
    crashes = [ended for ended in select_instances(ProcessEnded, during) if ended.misfit]
    for restore in reversed(select_instances(Restored, during)):
        own = [crash for crash in crashes if crash.resource == restore.resource]
        if restore.undone and own and own[0].id < restore.id < own[-1].id:
            yield None, Part(Phrase.REVERTED, at=restore.at)
            return


def _is_move(event: AnyEvent) -> bool:
    """Whether a command asks for a move, which may end on the same node if the target or the owner goes down."""
    return isinstance(event, Command) and has_verb(event.text, "move-cluster", "/move", "/drain")


def _classify_move(origin: AnyEvent) -> Phrase:
    if not isinstance(origin, Command) or has_verb(origin.text, "resume-clusternode"):
        return Phrase.FAILED_BACK
    return Phrase.DRAINED if has_verb(origin.text, "suspend-clusternode") else Phrase.MOVED


def _is_paused_after(failed: ResourceState, during: Sequence[AnyEvent]) -> bool:
    later = (event for event in select_instances(NodeState, during) if event.id > failed.id)
    return any(event.state == "Paused" and event.node == failed.node for event in later)


def _explain_missing_owner(recovery: Sequence[AnyEvent], held_back: Part | None, *, never_ends: bool) -> Part | None:
    """Why no node started the role, if it had to wait for one. `held_back`: the setting that keeps it offline."""
    # If a failover interrupts the role's start, a setting can still hold it back on the next owner.
    placements = [index for index, event in enumerate(recovery) if held_back and isinstance(event, GroupOwner)]
    if not any(_waits_for_owner(recovery[index:], is_held_back=bool(held_back)) for index in (0, *placements)):
        return None
    is_left = never_ends and any(event.state == "Up" for event in select_instances(NodeState, recovery[1:]))
    return held_back or Part(Phrase.NEVER_STARTED if is_left else Phrase.NO_OWNER)


def _waits_for_owner(during: Sequence[AnyEvent], *, is_held_back: bool) -> bool:
    """Whether the cluster regrouped without starting the role, until a node joined or the run ended.

    A role that a setting holds back also waits if it starts later than it got its new owner.
    """
    regrouped_at = None
    placed_at = None
    states: dict[str, str] = {}
    for event in during:
        if is_held_back and isinstance(event, GroupOwner):
            placed_at = event.at
        match event:
            case ResourceState(state="OnlinePending"):
                return placed_at is not None and event.at > placed_at
            case View() if "Failed" in states.values():
                pass  # the role waits for a restart on its owner
            case GroupIsolated():
                return False
            case ResourceState():
                states[event.resource] = event.state
            case View() | GroupOwner() if regrouped_at is None and "OfflinePending" not in states.values():
                regrouped_at = event.at
            case NodeState(state="Up") | End() if regrouped_at is not None and event.at > regrouped_at:
                return True
    return False
