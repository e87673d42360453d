"""The plan of a cluster: what its administrator set up.

Plain frozen data. A scenario fills it, the cluster runs it, and the cluster's state holds the one that is in force;
an administrator's command replaces it (`failsim.cluster.reconfiguration`).
"""

from __future__ import annotations

import uuid
from functools import lru_cache

import msgspec

from failsim.checkpoint.obligations import Obligations
from failsim.checkpoint.policy import Policy
from failsim.cluster.application import Need, Reads
from failsim.cluster.clocks import TRUE, NodeClock
from failsim.cluster.network import DEFAULT, UNNAMED, Role
from failsim.cluster.profile import GENERATIONS, Profile, Timing, release_of, timing
from failsim.cluster.votes import DISK, Model, QuorumConfiguration
from failsim.history.resource_types import ResourceType, service_of
from failsim.registry import KeyPath, Value

__all__ = ["ClusterPlan", "GroupPlan", "Obligations", "Policy", "ResourcePlan", "ResourceType", "guid"]


NAMES_OF: dict[str, str] = {ResourceType.NETWORK_NAME: "Name", ResourceType.SQL_SERVER: "VirtualServerName"}
"""The private property that holds a computer name, by the type of the resource."""


class ResourcePlan(msgspec.Struct, frozen=True, kw_only=True):
    """A resource: its type, what it depends on (resources of the same group), its checkpointed keys.

    `properties` holds common and private properties by their documented names, as registry values.
    `possible_owners`: the nodes that may host it (fact 70); None: every node.
    `needs`: what its process needs of its registry, and `reads` when it reads it (`failsim.cluster.application`).
    `online`: whether it is when time starts; one that is not stays offline until somebody brings it online.
    `failed`: it is not online because it is Failed.
    """

    name: str
    group: str
    type: ResourceType = ResourceType.GENERIC_SERVICE
    depends_on: tuple[str, ...] = ()
    checkpoints: tuple[KeyPath, ...] = ()
    properties: dict[str, Value] = {}
    possible_owners: tuple[str, ...] | None = None
    needs: tuple[Need, ...] = ()
    reads: Reads = Reads.START
    online: bool = True
    failed: bool = False

    @property
    def guid(self) -> str:
        """The resource's id in the cluster database and the name of its folder on the quorum disk."""
        return guid("resource", self.name)


class GroupPlan(msgspec.Struct, frozen=True, kw_only=True):
    """A group: the unit of failover. Without preferred owners every node may own it, in the plan's order.

    `owner` owns it when time starts; empty: the first that may.
    """

    name: str
    preferred_owners: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    properties: dict[str, Value] = {}
    owner: str = ""

    @property
    def guid(self) -> str:
        """The group's id in the cluster database."""
        return guid("group", self.name)


class QuorumPlan(msgspec.Struct, frozen=True, kw_only=True):
    """What was set of how a cluster counts its votes; None: as its generation does it (`failsim.cluster.votes`)."""

    model: Model | None = None
    witness: str | None = None
    dynamic: bool | None = None
    dynamic_witness: bool | None = None
    without_vote: tuple[str, ...] = ()
    lower_priority: str | None = None


class ClusterPlan(msgspec.Struct, frozen=True, kw_only=True):
    """A cluster: nodes in order, groups, resources in order of their groups, its timing, and its policy at restores.

    `release`: which of its generation. `defaults`: common properties where nobody has set them, if not the release's.
    `starts_at`: the local time of day when time starts, in microseconds since midnight.
    `stated_engine`: when its engine saves, where that is not as its generation does it.
    `clocks`: those of the nodes whose clock is not right.
    `networks`: by name, in order (`failsim.cluster.network`).
    `collected`: for each node of a real cluster, the keys that were read completely; empty: it is written by hand.
    `name`: the cluster's own name; empty: the scenario does not state it.
    """

    nodes: tuple[str, ...]
    groups: dict[str, GroupPlan]
    resources: dict[str, ResourcePlan]
    profile: Profile = Profile.NT4
    release: str = GENERATIONS[Profile.NT4].release
    timing: Timing = timing()
    stated_quorum: QuorumPlan = QuorumPlan()
    defaults: dict[str, int] = {}
    policy: Policy = Policy.OVERWRITE
    starts_at: int = 0
    stated_engine: dict[str, bool] = {}
    clocks: dict[str, NodeClock] = {}
    networks: dict[str, Role] = msgspec.field(default_factory=DEFAULT.copy)
    collected: dict[str, tuple[KeyPath, ...]] = {}
    name: str = ""

    @property
    def quorum(self) -> QuorumConfiguration:
        """How the cluster counts its votes: as it was told, or else as its release does."""
        return _quorum(self.profile, self.release, len(self.nodes), self.stated_quorum)

    @property
    def obligations(self) -> Obligations:
        """When its engine saves, beyond the restore before online that every engine owes."""
        return msgspec.structs.replace(GENERATIONS[self.profile].obligations, **self.stated_engine)

    def since(self, release: str) -> bool:
        """Whether the cluster is of this release of its generation, or of a later one."""
        order = list(GENERATIONS[self.profile].releases)
        return release in order and order.index(release) <= order.index(self.release)

    def knows(self, feature: str) -> bool:
        """Whether the release has this feature of the quorum at all, switched on or not."""
        generation = GENERATIONS[self.profile]
        return bool(generation.at(generation.quorum[feature], self.release).value)

    def service_name(self, resource: str) -> str:
        """The service of a resource, by its ServiceName (fact 61) or its instance of SQL Server; else its name."""
        planned = self.resources.get(resource)
        if planned is None:
            return resource

        def private(name: str) -> object:
            value = planned.properties.get(name)
            return None if value is None else value.plain()

        return service_of(planned.type, private) or resource

    @property
    def network_names(self) -> dict[str, str]:
        """The computer names that the cluster gives to its groups, with the resource of each (fact 191).

        Assumed: who has not stated one calls the resource so, alone or in parentheses, as SQL Server's setup does.
        """
        found = {}
        for name, planned in self.resources.items():
            stated = planned.properties.get(NAMES_OF.get(planned.type, ""))
            if stated is not None:
                found[str(stated.plain())] = name
            elif planned.type is ResourceType.NETWORK_NAME:
                found[name.removesuffix(")").rpartition("(")[2]] = name
        return {network: name for network, name in found.items() if network and " " not in network}

    def clock(self, node: str | None) -> NodeClock:
        """The node's clock; nobody's is right."""
        return self.clocks.get(node, TRUE) if node else TRUE

    def first_owner(self, group: str) -> str:
        """The node that owns the group when time starts."""
        plan = self.groups[group]
        return plan.owner or (plan.preferred_owners or self.nodes)[0]

    @property
    def reports_networks(self) -> bool:
        """Whether the scenario states its networks: what becomes of them, and of whom they connect, is logged then."""
        return UNNAMED not in self.networks

    @property
    def internal_networks(self) -> tuple[str, ...]:
        """The networks over which the nodes speak to each other."""
        return tuple(name for name, role in self.networks.items() if role.between_nodes)


def under(plan: ClusterPlan, profile: Profile) -> ClusterPlan:
    """The same cluster under a generation of the product: what was stated stays, all else is the generation's."""
    release = release_of(profile, plan.release)
    times = timing(profile, release, plan.timing.stated)
    return msgspec.structs.replace(plan, profile=profile, release=release, timing=times)


@lru_cache(maxsize=256)
def _quorum(profile: Profile, release: str, nodes: int, stated: QuorumPlan) -> QuorumConfiguration:
    generation = GENERATIONS[profile]
    if profile is Profile.NT4:
        return QuorumConfiguration(model=Model.DISK_ONLY, witness=DISK)
    switched = {name: bool(generation.at(each, release).value) for name, each in generation.quorum.items()}
    # What the wizard proposes: a witness where the nodes are even in number (markou.me 2016-04).
    usual = Model.NODE_MAJORITY if nodes % 2 else Model.NODE_AND_DISK
    model = stated.model or usual
    dynamic = switched["dynamic"] if stated.dynamic is None else stated.dynamic
    witness = switched["dynamic_witness"] if stated.dynamic_witness is None else stated.dynamic_witness
    return QuorumConfiguration(
        model=model,
        witness=stated.witness or (DISK if model in (Model.NODE_AND_DISK, Model.DISK_ONLY) else ""),
        dynamic=dynamic,
        dynamic_witness=dynamic and witness,
        tie_breaker=dynamic and switched["tie_breaker"],
        without_vote=stated.without_vote,
        lower_priority=stated.lower_priority,
    )


@lru_cache(maxsize=4096)
def guid(kind: str, name: str) -> str:
    """A stable GUID for a thing of the cluster, so that equal scenarios name equal files."""
    return str(uuid.uuid5(uuid.NAMESPACE_URL, f"failsim:{kind}:{name}"))
