"""Slicing: search without simulating the groups that cannot affect an outcome (the bystanders).

A bystander stays in the plan, the database and the registries, so names, properties and checkpoint lists are exact. But
no operation runs for it. When its node fails, its takeover is skipped, and it is *orphaned*: its owner, its state and
its keys are unknown from then on. Until a group is orphaned, a run of the slice is exactly a run of the full cluster.

`slicing_plan` chooses the groups, and `remove_groups` installs a `SliceState`, whose hooks the driver then calls
(`driver.core.bystanders` describes each). If a run needs a bystander, the hook raises `GroupsNeeded`, and the search
restarts with that group. So raising too often only costs time, but a missing check can give a wrong pass.

Invariant: if a search ends without `GroupsNeeded`, every run of the full cluster has the outcome of a run of the slice.
Proof:     see `explore.parts`. Only a bystander's polls, which find nothing, and its takeover from a stopped node are
           skipped. Any other operation raises, and so does a command that changes it or writes one of its keys. If its
           takeover can have side effects (point 11), it is `Slice.fixed`, and raises instead of being orphaned.
           While it is orphaned, 6, 12 and 13 raise. It keeps its owner until the takeover, so 7 is exact.
           8 to 10 last while the bystanders come online after a change of membership. `Settle` outlasts that, and
           meanwhile the slice's transfers and flushes take any duration within those bounds.
Never:     a proof that an outcome occurs. It is reported only with a run of the full cluster (`slicing_replay`).
"""

from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any, NoReturn

from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.cluster import database
from failsim.cluster.effects import AwaitHour, Lapse, Operation
from failsim.cluster.group import FailBack, OnlineGroup
from failsim.cluster.membership import TakeGroup
from failsim.cluster.node import LeaveCluster
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.profile import Span, Window, longest, shortest
from failsim.cluster.resource import PollClosely, PollResource
from failsim.cluster.state import ClusterState
from failsim.commands import requests
from failsim.commands.requests import Failback, GroupVerb, NodeVerb, Request, ServiceVerb
from failsim.driver.core.world import World
from failsim.driver.execution.cluster_commands import LISTING, ChangeList
from failsim.driver.handlers.images import SaveOnChange
from failsim.driver.handlers.scripting.varied_times import has_running_script, is_varied
from failsim.explore.checker.failure_reduction import nodes_at_power_risk
from failsim.explore.checker.slicing_plan import Slice
from failsim.explore.parts.influence import saves_when_disturbed
from failsim.json_types import Frozen
from failsim.registry import KeyPath, overlap, physical
from failsim.scenario.script_protocol import CmdletObject, ShellRequest, Withheld

TRANSFERS = ("checkpoint_save", "checkpoint_restore")
FLUSH = "registry_flush"
SETTLE_SUBJECT = "bystanders"

STATIC_PROPERTIES = frozenset({"Name", "OwnerGroup", "ResourceType", "Id"})
"""The properties of a group or resource object that a failover does not change."""

Membership = tuple[int, tuple[bool, ...]]
"""The view's epoch and which nodes are paused. A group that is orphaned starts only when this changes."""


class GroupsNeeded(Exception):  # noqa: N818 - control flow, not an error
    """A run needs these removed groups, so the search must restart with them. `line`: it lists them; else 0."""

    def __init__(self, groups: frozenset[str], line: int = 0) -> None:
        super().__init__(groups, line)
        self.groups = groups
        self.line = line


def describe_listings(needed: Iterable[GroupsNeeded]) -> tuple[str, ...]:
    """Return advice for each line whose listing has added several groups to the search."""
    counts = Counter(need.line for need in needed for _ in need.groups if need.line)
    return tuple(
        f"line {line} reads the state or owner of several other roles, so they had to be simulated too; "
        "name the role or resource there, as in 'Get-ClusterGroup NAME', or filter by name first"
        for line, count in sorted(counts.items())
        if count > 1
    )


def _require_groups(groups: Iterable[str], line: int = 0) -> None:
    """Raise GroupsNeeded if there are any groups."""
    if needed := frozenset(groups):
        raise GroupsNeeded(needed, line)


class _UnknownState(Withheld):
    """The state or owner of a group that is not simulated, or of one of its resources, as listed on `line`."""

    group: str
    line: int

    def demand(self) -> NoReturn:
        raise GroupsNeeded(frozenset({self.group}), self.line)


class Settle(Operation):
    """Stands for the bystanders that are coming online, which takes at most `length` microseconds."""

    length: int

    @property
    def subject(self) -> str:
        return SETTLE_SUBJECT

    def run(self) -> Op[None]:
        yield Lapse(self.length)

    def touches(self, world: World) -> frozenset[str]:
        return frozenset()


class _Guarded(dict[str, Any]):
    """A table that raises if one of the `unknown` keys is looked up. Each of them maps to the group that decides it."""

    unknown: dict[str, str]

    def __getitem__(self, key: str) -> Any:
        if key in self.unknown:
            _require_groups([self.unknown[key]])
        return super().__getitem__(key)

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key in self else default


class SliceState(Frozen):
    """The `Bystanders` of a run: the hooks that the driver calls. Each raises GroupsNeeded if the slice is too small.

    `of`: the slice. `settling`: the membership for which `Settle` was last started.
    A hook that changes a group needs it if it is in `of.removed`. One that only reads it needs it if it is `unknown`.
    """

    of: Slice
    orphaned: frozenset[str] = frozenset()
    settling: Membership | None = None

    @property
    def unknown(self) -> frozenset[str]:
        """The groups whose state may differ on the full cluster. In a volatile slice, any may have failed or moved."""
        return self.of.removed if self.of.volatile else self.orphaned

    def skips(self, world: World, operation: Operation) -> bool:
        """Return whether the operation is a bystander's and must not start. Its group may become orphaned."""
        if isinstance(operation, LeaveCluster):
            _require_groups(self.unknown)
        if isinstance(operation, ChangeList):
            self.check_write(physical(operation.key))

        group = group_of(world.plan, operation)
        is_poll = isinstance(operation, PollResource | PollClosely)
        # A command can make two groups rivals (point 2).
        if group in world.plan.rivals and not is_poll:
            _require_groups(self.of.removed.intersection(world.plan.rivals[group]))
        if group not in self.of.removed or isinstance(operation, FailBack):  # without failback, it ends at once
            return False
        if is_poll:
            return True

        # Apart from polls, only a takeover can be skipped.
        cluster = world.cluster
        owner = cluster.groups[group].owner
        neighbors = (other for other in self.of.removed if cluster.groups[other].owner == owner)
        is_taken_over = isinstance(operation, TakeGroup) and not cluster.is_up(operation.node)
        if not is_taken_over and not isinstance(operation, OnlineGroup):
            # A whole node's groups move together.
            _require_groups(neighbors if hasattr(operation, "group") else [group])
        if group in self.of.fixed:
            _require_groups(self.of.fixed.intersection(neighbors))
        world.bystanders = replace(self, orphaned=self.orphaned | {group}, settling=None)
        return True

    def after_step(self, world: World) -> None:
        """Check what no hook sees of the nodes, and restart `Settle` if the bystanders may have been started."""
        cluster = world.cluster
        if self.unknown and _has_outcast(cluster):
            _require_groups(self.unknown)  # a takeover's effect on a node would matter
        if self.orphaned:  # a drain may still be waiting for a group that it could not move
            _require_groups(
                group for node in cluster.nodes.values() for group in node.drained if group in self.orphaned
            )
        if self.orphaned and self.settling != _membership(cluster):
            world.bystanders = replace(self, settling=_membership(cluster))
            world.kill(lambda operation: isinstance(operation, Settle), SETTLE_SUBJECT)
            world.start(Settle(None, self._settle_time(world)), ())
            world.clock.drain()

    def widen(self, world: World, timer: str, node: str | None, span: Span) -> Span:
        """Return the range of a timer, extended by what the bystanders may do to it (points 9 and 10)."""
        if not (self.of.volatile or self._is_settling(world)):
            return span
        if timer in TRANSFERS and (delay := self._queue_time(world.plan)):
            return Window(shortest(span), longest(span) + delay)
        if timer == FLUSH and longest(span) and node in nodes_at_power_risk(world):
            restores = any(_count_checkpointed(world.plan, group) for group in self.unknown)
            return Window(0, longest(span)) if restores else span
        return span

    def _is_settling(self, world: World) -> bool:
        """Whether groups that are orphaned may be coming online now."""
        if not self.orphaned:
            return False
        return self.settling != _membership(world.cluster) or bool(world.operations.about(SETTLE_SUBJECT))

    def _queue_time(self, plan: ClusterPlan) -> int:
        """Return the longest time for which the bystanders can delay one transfer."""
        save, restore = (longest(plan.timing[timer]) for timer in TRANSFERS)
        # Point 9: one restore for each checkpointed resource that is orphaned.
        delay = restore * sum(_count_checkpointed(plan, group) for group in self.orphaned)
        if self.of.volatile:
            # One disturbed group adds a transfer for each of its checkpointed resources. Assume the largest group.
            transfer = max(restore, save if saves_when_disturbed(plan) else 0)
            delay += transfer * max(_count_checkpointed(plan, group) for group in self.of.removed)
        return delay

    def _settle_time(self, world: World) -> int:
        """Return a time within which every orphaned group is online and flushed, even one resource at a time."""
        plan = world.plan
        kept = [name for name, _ in world.ledger.newest if plan.resources[name].group not in self.of.removed]
        transfer = max(longest(plan.timing[timer]) for timer in TRANSFERS)
        # A kept checkpoint queues at most a save and a restore at once.
        time_per_restore = self._queue_time(plan) + 2 * (len(kept) + len(world.checkpoints.claims)) * transfer

        start = max(map(longest, plan.spans_of("resource_online")))
        # Groups start in parallel, so the slowest one decides. The flush comes after it.
        online = max(
            sum(
                start + time_per_restore * len(plan.resources[name].checkpoints)
                for name in plan.groups[group].resources
            )
            for group in self.orphaned
        )
        return online + max(world.to_true_time(node, longest(plan.timing[FLUSH])) for node in plan.nodes) + 1

    def check_request(self, world: World, request: Request, line: int = 0) -> None:
        plan = world.plan
        match request:
            case requests.OnResource(resource=None) | requests.OnGroup(group=None):
                _require_groups(self.unknown, line)
            case requests.OnResource(resource=str(name), verb=verb):
                self._check_named(plan, [name], changes=verb not in LISTING)
            case requests.OnGroup(group=str(group), verb=verb):
                changes = verb not in (GroupVerb.STATUS, GroupVerb.OWNERS, GroupVerb.COMMON)
                _require_groups({group, *plan.rivals.get(group, ())} & (self.of.removed if changes else self.unknown))
            case requests.OnService(resource=name, dependents=dependents, verb=verb):
                self._check_named(plan, [name, *dependents], changes=verb is not ServiceVerb.STATUS)
            case requests.SetParameters(resource=name) | requests.RemoveCheckpoints(resource=name):
                self._check_named(plan, [name], changes=True)
            case requests.AddCheckpoints(resource=name):
                self._check_named(plan, [name], changes=True)
                _require_groups(self.unknown)  # it reads a key, and lengthens the queue
            case requests.OnNode(verb=verb, failback=failback):
                if verb is NodeVerb.DRAIN or failback is not Failback.NO:
                    _require_groups(self.unknown)
            case requests.ReadEventLog():
                _require_groups(self.unknown)
            case requests.OnCluster() | requests.ReadProperty():
                pass
            case _:
                _require_groups(self.of.removed)  # any other request may change any group

    def _check_named(self, plan: ClusterPlan, resources: list[str], *, changes: bool) -> None:
        groups = {plan.resources[name].group for name in resources if name in plan.resources}
        _require_groups(groups & (self.of.removed if changes else self.unknown))

    def withhold(self, world: World, thing: CmdletObject, line: int) -> CmdletObject:
        if not self.unknown:
            return thing

        name = thing.properties.get("Name")
        resources = world.plan.resources
        group = name if thing.kind == "ClusterGroup" else None
        if thing.kind == "ClusterResource" and name in resources:
            group = resources[name].group

        # Replace each property that a failover can change with a placeholder that raises when it is read.
        properties = dict(thing.properties)
        for key, value in properties.items():
            if group in self.unknown and key not in STATIC_PROPERTIES:
                properties[key] = _UnknownState(group, line)
            elif isinstance(value, CmdletObject):
                properties[key] = self.withhold(world, value, line)
        return CmdletObject(thing.kind, properties)

    def check_read(self, key: KeyPath) -> None:
        if unknown := self.unknown:
            _require_groups(
                own.group for own in self.of.keys if own.varies and own.group in unknown and overlap(own.key, key)
            )

    def check_write(self, key: KeyPath) -> None:
        if overlap(key, database.ROOT):
            _require_groups(self.of.removed)
        _require_groups(own.group for own in self.of.keys if overlap(own.key, key))

    def check_script(self, world: World, asked: ShellRequest) -> None:
        self.check_varied_times(world)

    def may_delay_commands(self) -> bool:
        return False  # the groups are needed instead

    def check_varied_times(self, world: World) -> None:
        """Check a moment at which a script runs (point 13)."""
        if is_varied(world) and self._is_settling(world):
            _require_groups(self.orphaned)

    def guard[T](
        self, world: World, found: dict[str, T], sources: Callable[[], Iterable[tuple[str, str]]]
    ) -> dict[str, T]:
        if not self.unknown:
            return found
        groups = ((key, world.plan.resources[resource].group) for key, resource in sources())
        unknown = {key: group for key, group in groups if group in self.unknown}
        guarded = _Guarded(found | dict.fromkeys(unknown))
        guarded.unknown = unknown
        return guarded


def group_of(plan: ClusterPlan, operation: Operation) -> str:
    """Return the group that an operation works on; empty for an operation of a node, a step or the cluster."""
    name = operation.checkpoint.resource if isinstance(operation, SaveOnChange) else getattr(operation, "resource", "")
    return plan.resources[name].group if name in plan.resources else getattr(operation, "group", "")


def _count_checkpointed(plan: ClusterPlan, group: str) -> int:
    return sum(bool(plan.resources[name].checkpoints) for name in plan.groups[group].resources)


def _membership(cluster: ClusterState) -> Membership:
    return cluster.view.epoch, tuple(map(cluster.is_paused, cluster.nodes))


def _has_outcast(cluster: ClusterState) -> bool:
    """Return whether a node is up although it is not a member."""
    return any(cluster.is_up(node) for node in cluster.nodes if node not in cluster.view.members)


def remove_groups(world: World, sliced: Slice) -> None:
    """Stop simulating the removed groups in a new world."""
    world.kill(lambda operation: group_of(world.plan, operation) in sliced.removed)
    world.bystanders = SliceState(sliced)


def check_step(world: World, before: ClusterState | None = None) -> None:
    """Call this after each step of a run. `before`: the cluster at the last call. Raises GroupsNeeded."""
    sliced = world.bystanders
    cluster = world.cluster
    if not isinstance(sliced, SliceState):
        return
    if world.clock.pending.under(AwaitHour):
        _require_groups(sliced.unknown)  # the run's exact end would matter
    if sliced.orphaned and has_running_script(world):
        sliced.check_varied_times(world)  # a script that waits makes no request
    # Apart from the groups that are orphaned, `after_step` reads only the nodes and the view, which are immutable.
    is_newly_orphaned = sliced.orphaned and sliced.settling is None
    if before is None or before.nodes is not cluster.nodes or before.view is not cluster.view or is_newly_orphaned:
        sliced.after_step(world)
