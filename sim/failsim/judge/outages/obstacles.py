"""The settings in force at an event, and what they have against each surviving node taking a role."""

import copy
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Self

from msgspec.structs import replace

from failsim.declarations.obstacles import list_obstacles
from failsim.declarations.replica_modes import CLUSTERED_REPLICAS, COMMIT_MODE, Failover, mode_property, read_mode
from failsim.declarations.resource_types import ResourceType
from failsim.declarations.settings import SETTINGS, ObjectKind, Setting, effective_value
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.history.notes import summarize_names
from failsim.judge.nodes.role_owners import read_limits
from failsim.judge.outages import Obstacle, ObstacleKind, Quarantine
from failsim.judge.outages.parts import Part, Phrase
from failsim.registry import KeyTree
from failsim.registry.values import plain_data

QUARANTINED = 1672


class ClusterSnapshot:
    """The nodes and the settings after the event `last`. No other code in this package reads a property.

    `defaults`: the scenario's `cluster.defaults`. `resources`: the role, GUID and type of each. `owners`: by role.
    `failures`: the total of each resource. `quarantines`: all so far.
    `recent_failures`: by resource and node, when each failure that counts toward RestartThreshold expires.
    """

    def __init__(self, past: Sequence[AnyEvent], defaults: Mapping[str, int] | None = None) -> None:
        begin = past[0]
        assert isinstance(begin, events.Begin)
        self.defaults = defaults or {}
        self.begin = begin
        self.profile = begin.profile
        self.states = dict.fromkeys(begin.nodes, "Up")
        self.quarantined_until: dict[str, int] = {}
        self.quarantines: tuple[Quarantine, ...] = ()
        self.resources = {
            name: (initial.group, initial.guid, initial.type) for name, initial in begin.resources.items()
        }
        self._off_subnet = {name: initial.off_subnet for name, initial in begin.resources.items()}
        self._subnets = {name: each.subnet for name, each in begin.resources.items()}
        self._running_on = {
            name: initial.node for name, initial in begin.resources.items() if initial.state == "Online"
        }
        groups = begin.database.at(("Groups",))
        self._group_guids = tuple(guid for guid, _ in groups.keys) if groups else ()
        self._writes: dict[int, events.Write] = {}  # to the cluster database, by ID
        self._written: dict[tuple[str, ...], events.Write] = {}  # those in force, by path
        self._synchronized: dict[tuple[str, str | None], bool] = {}
        self._suspended: dict[tuple[str, str | None], bool] = {}
        self._resolving: dict[str, bool] = {}  # by role: whether no failover has been forced since quorum was
        self.owners = {role: initial.owner for role, initial in begin.groups.items()}
        self.failures: dict[str, int] = {}
        self.recent_failures: dict[tuple[str, str | None], tuple[int, ...]] = {}
        self.last = past[-1]
        for event in past:
            self._take(event)

    def advance(self, history: Sequence[AnyEvent], last: AnyEvent) -> Self:
        """Return the snapshot after a later event of the same history."""
        other = copy.copy(self)
        vars(other).update({name: value.copy() for name, value in vars(self).items() if isinstance(value, dict)})
        other.last = last
        for event in history[self.last.id : last.id]:
            other._take(event)
        return other

    def _take(self, event: AnyEvent) -> None:
        match event:
            case events.NodeState(node=str(node)):
                self.states[node] = event.state
                if event.state in ("Up", "Paused"):
                    self.quarantined_until.pop(node, None)
                elif event.state == "Down":
                    self._forget_failures(lambda _, host: host == node)
            case events.GroupOwner(group=role):
                self.owners[role] = event.owner
                moved = {name for name, (group, _, _) in self.resources.items() if group == role}
                self._forget_failures(lambda name, _: name in moved)
                if event.live:
                    self._running_on |= dict.fromkeys(moved & self._running_on.keys(), event.owner)
            case events.EventLog() if event.event_id == QUARANTINED:
                self._take_quarantine(event)
            case events.ResourceState(node=str(node), state="Online" | "OnlinePending"):
                self._running_on[event.resource] = node
            case events.ResourceState(resource=name):
                self._running_on.pop(name, None)
                if event.state == "Failed":
                    self._take_failure(event)
            case events.Write(value=str(), rejected=False) if event.nodes is not None:
                self._take_write(event)
            case events.DatabaseLoaded():  # an older copy lacks the later changes
                self._written = {}
                for write in sorted(self._writes.keys() & event.writes):
                    self._take_write(self._writes[write])
            case events.ResourceCreated():
                self.resources[event.resource] = event.group, event.guid, event.type
            case events.ResourceMoved():
                _, guid, kind = self.resources[event.resource]
                self.resources[event.resource] = event.group, guid, kind
            case events.SubnetChanged(resource=name):
                self._subnets[name], self._off_subnet[name] = event.subnet, event.off_subnet
            case events.ResourceDeleted():
                del self.resources[event.resource]
                self._off_subnet.pop(event.resource, None)
            case _:
                self._take_replica_change(event)

    def _take_replica_change(self, event: AnyEvent) -> None:
        match event:
            case events.ReplicaState():
                self._synchronized[event.group, event.node] = event.synchronized
            case events.DataMovement():
                self._suspended[event.group, event.node] = event.suspended
            case events.QuorumForced(by_command=True):
                self._resolving = {
                    role: True for role, guid, kind in self.resources.values() if self._has_replicas(guid, kind)
                }
            case events.ForcedFailover():
                self._resolving[event.group] = False

    def _take_write(self, write: events.Write) -> None:
        path = _fold((*write.key.names[1:], str(write.value)))
        self._writes[write.write] = self._written[path] = write
        if path[0] == "groups" and path[1] not in self._group_guids:
            self._group_guids += (path[1],)

    def _take_failure(self, failed: events.ResourceState) -> None:
        name = failed.resource
        self.failures[name] = self.failures.get(name, 0) + 1
        counting = (expiry for expiry in self.recent_failures.get((name, failed.node), ()) if expiry > failed.at)
        period = effective_value(self, "RestartPeriod", name) * 1000
        self.recent_failures[name, failed.node] = (*counting, failed.at + period)

    def _take_quarantine(self, entry: events.EventLog) -> None:
        until = entry.at + effective_value(self, "QuarantineDuration") * 1_000_000
        for node in self.begin.nodes:
            if f"'{node}'" in entry.text and self.quarantined_until.get(node) != until:  # every member logs it
                self.quarantined_until[node] = until
                self.quarantines += (Quarantine(node, entry.at, until),)

    def _forget_failures(self, is_reset: Callable[[str, str | None], bool]) -> None:
        self.recent_failures = {place: times for place, times in self.recent_failures.items() if not is_reset(*place)}

    def read_number(self, *path: str, default: int) -> int:
        number = self._read_database(*path)
        return number if isinstance(number, int) else default

    def build_database(self) -> KeyTree:
        """Return the cluster database with the values that have been written since the start."""
        tree = self.begin.database
        for write in self._written.values():
            key = write.key.names[1:]
            name = str(write.value)
            tree = tree.without_value(key, name) if write.data is None else tree.with_value(key, name, write.data)
        return tree

    @property
    def quorum_model(self) -> str:
        return str(self._read_database("Quorum", "QuorumType") or self.begin.quorum["model"])

    def has_weight(self, node: str) -> bool:
        return self.read_number("Nodes", str(self.begin.nodes.index(node) + 1), "NodeWeight", default=1) != 0

    def is_paused(self, node: str | None) -> bool:
        return node is not None and self.states[node] == "Paused"

    def list_survivors(self, lost: str | None) -> list[str]:
        """The nodes other than `lost` whose Cluster service runs."""
        return [node for node, state in self.states.items() if node != lost and state != "Down"]

    def find_obstacles(self, role: str, node: str) -> Iterator[Obstacle]:
        """The reasons why a surviving node cannot take the role by an automatic failover."""
        for obstacle in list_obstacles(self, node, role):
            name = obstacle.resource or ""
            is_outside = obstacle.kind is ObstacleKind.NOT_POSSIBLE_OWNER and node in self._off_subnet.get(name, ())
            yield replace(obstacle, subnet=self._subnets[name]) if is_outside else obstacle

    # --- `declarations.settings.Configuration` ---

    def since(self, release: str) -> bool:
        """Whether the cluster runs this release or a later one. From Server 2008 on, the names sort by age."""
        return self.profile == "wsfc" and self.begin.release >= release

    def read_stated(self, name: str, holder: str) -> object:
        kind = SETTINGS[name].holder
        if kind in (ObjectKind.CLUSTER, ObjectKind.ROLE):
            return self._read_group(holder, name) if holder else self._read_database(name)
        _, guid, _ = self.resources.get(holder, ("", "", ""))  # a deleted resource states nothing
        return (
            self._read_resource(guid, "Parameters", name)
            if kind is ObjectKind.PRIVATE
            else self._read_resource(guid, name)
        )

    def read_timer(self, setting: Setting) -> int:
        recorded = self.begin.timing.get(setting.timer, 0)  # a count, or seconds
        return round((max(recorded) if isinstance(recorded, tuple) else recorded) * (1_000_000 if setting.unit else 1))

    def count_nodes(self) -> int:
        names = (self._read_database("Nodes", str(number), "NodeName") for number, _ in enumerate(self.begin.nodes, 1))
        return sum(map(bool, names))  # an evicted node has no name

    # --- `declarations.obstacles.ClusterFacts` ---

    def list_node_obstacles(self, node: str, role: str) -> Iterator[Obstacle]:
        if self.is_paused(node):
            yield Obstacle(node, ObstacleKind.PAUSED)
        if self.quarantined_until.get(node, 0) > self.last.at:
            yield Obstacle(node, ObstacleKind.QUARANTINED, until=self.quarantined_until[node])
        if not self._synchronized.get((role, node), True):
            yield Obstacle(node, ObstacleKind.NOT_SYNCHRONIZED)

    def list_replica_obstacles(self, node: str, role: str) -> Iterator[Obstacle]:
        for name, (group, guid, kind) in self.resources.items():
            is_replicated = group == role and self._has_replicas(guid, kind)
            if is_replicated and not self.find_replica(role, node):
                yield Obstacle(node, ObstacleKind.NOT_POSSIBLE_OWNER)
            elif is_replicated and (obstacle := self._find_replica_obstacle(role, guid, node)):
                own = read_mode(partial(self._read_resource, guid, "Parameters"), self.find_replica(role, node))
                is_of_primary = obstacle is ObstacleKind.MANUAL_FAILOVER and own is Failover.AUTOMATIC
                yield Obstacle(node, obstacle, resource=name, primary=self.owners[role] if is_of_primary else None)

    def list_excluding(self, node: str, role: str, resource: str | None = None) -> list[str]:
        guids = {name: guid for name, (group, guid, _) in self.resources.items() if group == role}
        limits = read_limits(self.begin, guids, self._read_resource, self._off_subnet)
        return limits.list_excluding(node, self.owners[role], resource)

    def find_barring_rival(self, node: str, role: str) -> str | None:
        classes = self._list_enforced_classes(role)
        for name, (group, _, _) in self.resources.items() if classes else ():
            if group != role and self._running_on.get(name) == node and classes & self._list_enforced_classes(group):
                return name
        return None

    # --- roles that stay offline ---

    def find_held_back(self, role: str) -> Part | None:
        """The setting that can keep the role offline on a possible owner, if it has one."""
        if self._resolving.get(role):
            return Part(Phrase.RESOLVING)
        if effective_value(self, "Priority", role) == 0:
            return Part(Phrase.NO_AUTO_START)
        return Part(Phrase.RIVALS) if self._list_enforced_classes(role) else None

    def _list_enforced_classes(self, role: str) -> set[str]:
        """The role's AntiAffinityClassNames, if the cluster enforces them."""
        if effective_value(self, "ClusterEnforcedAntiAffinity") != 1:
            return set()
        names = self._read_group(role, "AntiAffinityClassNames")
        listed = names if isinstance(names, list | tuple) else [names]
        return {str(name).casefold() for name in listed if name}

    def _read_group(self, role: str, name: str) -> object:
        guid = next((guid for guid in self._group_guids if self._read_database("Groups", guid, "Name") == role), "")
        return self._read_database("Groups", guid, name)

    def find_replica(self, role: str, node: str) -> str:
        """The resource of the group's clustered replica on the node; else the node, or "" if it hosts no replica."""
        for group, guid, kind in self.resources.values():
            read = partial(self._read_resource, guid, "Parameters")
            engines = group == role and self._has_replicas(guid, kind) and read(CLUSTERED_REPLICAS)
            if isinstance(engines, list | tuple) and not read(mode_property(COMMIT_MODE, node)):
                existing = filter(self.resources.__contains__, engines)
                return next((each for each in existing if self.owners[self.resources[each][0]] == node), "")
        return node

    def _has_replicas(self, guid: str, kind: str) -> bool:
        is_group = kind == ResourceType.SQL_SERVER_AVAILABILITY_GROUP
        return is_group and self._read_resource(guid, "Parameters", "InstanceName") is not None

    def _find_replica_obstacle(self, role: str, guid: str, node: str) -> ObstacleKind | None:
        """The obstacles to an automatic failover, on the replica or its primary."""
        pair = node, self.owners[role]
        if self._resolving.get(role):
            return ObstacleKind.FORCED_QUORUM
        if any(self._suspended.get((role, each)) for each in pair):
            return ObstacleKind.SUSPENDED
        read = partial(self._read_resource, guid, "Parameters")
        mode = max(read_mode(read, self.find_replica(role, each)) for each in pair)
        return {Failover.PLANNED: ObstacleKind.MANUAL_FAILOVER, Failover.FORCED: ObstacleKind.ASYNCHRONOUS}.get(mode)

    def _read_resource(self, guid: str, *names: str) -> object:
        """The data of a value below a resource's key in the cluster database; None if there is none."""
        return self._read_database("Resources", guid, *names)

    def _read_database(self, *path: str) -> object:
        """The data of a value in the cluster database: as last written, or else as at the start."""
        key = self.begin.database.at(path[:-1])
        value = None if key is None else key.value(path[-1])
        if write := self._written.get(_fold(path)):
            value = write.data
        return plain_data(value)


def _fold(path: Sequence[str]) -> tuple[str, ...]:
    return tuple(name.lower() for name in path)


def explain_obstacles(obstacles: Sequence[Obstacle]) -> Part:
    """A part such as `no other node could take the role (B is paused; C is not a possible owner of Disk)`."""
    by_node: dict[str, list[Part]] = {}
    for obstacle in obstacles:
        part = Part(Phrase[f"OBSTACLE_{obstacle.kind.name}"], resource=obstacle.resource or "", at=obstacle.until)
        if obstacle.kind is ObstacleKind.NOT_POSSIBLE_OWNER and not obstacle.resource:
            part = Part(Phrase.NO_REPLICA)  # SQL Server sets those owners, so adding the node would not help
        if obstacle.primary:
            part = Part(Phrase.MANUAL_PRIMARY, text=obstacle.primary)
        if obstacle.subnet is not None:
            which = f", which is on {obstacle.subnet}" if obstacle.subnet else ""
            part = Part(Phrase.OUTSIDE_SUBNET, resource=part.resource, text=which)
        by_node.setdefault(obstacle.node, []).append(part)
    nodes = (Part(Phrase.ABOUT_NODE, (node,), details=tuple(parts)) for node, parts in by_node.items())
    return Part(Phrase.OBSTACLES, details=tuple(nodes))


def list_reasons(obstacles: Part) -> list[str]:
    """Word the result of `explain_obstacles` for a reader: the first obstacle of each node, and each of them once."""
    by_reason: dict[Part, list[str]] = {}
    for node in obstacles.details:
        by_reason.setdefault(node.details[0], []).extend(node.nodes)
    return [f"{'each of ' if nodes[1:] else ''}{summarize_names(nodes)} {why}" for why, nodes in by_reason.items()]
