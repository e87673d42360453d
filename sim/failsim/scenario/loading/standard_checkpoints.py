"""Adds the standard checkpoints to each SQL Server instance for which the file lists none. Raises ScenarioError.

A declared instance is one under `sql_server:`; an undeclared one is only a SQL Server resource under `groups:`.
The holder of a checkpoint is the resource that has it, which can be the SQL Server resource or its network name.
If the file does not say which, the plan has it on the first, and `assumed` lists it so that a check tries each holder.
"""

from collections.abc import Iterator, Sequence

from msgspec import Struct
from msgspec.structs import replace

from failsim.cluster.plan import ClusterPlan, ResourcePlan, ResourceType
from failsim.commands.arguments import find_name
from failsim.history.account import CLUSTERED_REPLICA
from failsim.registry import KeyPath, KeyTree, overlap, physical
from failsim.scenario.loading.cluster import checkpoint_key, get_resources_item
from failsim.scenario.loading.source import Source
from failsim.scenario.loading.sql_server import Declared
from failsim.scenario.model import AssumedCheckpoint, UnknownCheckpoints
from failsim.sql_server.instance import PRODUCT_KEY, SqlInstance, find_instances, has_always_on
from failsim.sql_server.placement import list_installed
from failsim.sql_server.template import CHECKPOINTS, Holder
from failsim.syntax import lazy_re as re
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import YamlNode, did_you_mean, quoted

# How the user can state the holder, and how to state the keys.
_SETTLE_DECLARED = (
    "add 'checkpoints_on: sql-server' or 'checkpoints_on: network-name' to 'sql_server' in the cluster file",
    "list the checkpointed keys under 'sql_server' in the cluster file, as in 'checkpoints: [MSSQLServer, CPE]'",
)

# Integration Services (below a version such as 150), Analysis Services, Reporting Services and client aliases have
# their keys beside those of the database engine.
_ENGINE_KEY = re.compile(
    r"(?i)\\Microsoft\\(Microsoft SQL Server|MSSQLServer)\\(?!(\d+|Client|SSRS|PBIRS)\\|MS[AR]S\d)"
)


class StandardCheckpoints(Struct):
    """A plan and its registries, completed with the checkpoints that SQL Server Setup creates.

    `cluster`: the expanded `cluster:` section. `assumed`: the checkpoints that the file does not settle.
    `unknown`: the instances whose checkpoints can be neither read nor assumed.
    """

    source: Source
    cluster: YamlNode
    plan: ClusterPlan
    registries: dict[str, KeyTree]
    assumed: list[AssumedCheckpoint] = []
    unknown: list[UnknownCheckpoints] = []

    def add_all(self, declared: Sequence[Declared]) -> None:
        """Complete the instances under `sql_server:`, then the other SQL Server resources."""
        completed = []
        for instance in declared:
            if not instance.installation.availability_group:
                self._add_declared(instance)
                completed.append(instance.engine)

        for engine in self.plan.resources.values():
            if engine.type is not ResourceType.SQL_SERVER or find_name(engine.name, completed):
                continue
            if not engine.lists_checkpoints and not any(
                map(self._may_cover_instance, self.plan.list_members(engine.group))
            ):
                self._add_undeclared(self._find_instance(engine))

        # A failover cluster instance that is also a replica of an availability group must be checked separately.
        if any(
            resource.type is ResourceType.SQL_SERVER_AVAILABILITY_GROUP for resource in self.plan.resources.values()
        ):
            for name in distinct(self._list_clustered_replicas()):
                remedy = "check each replica with its own cluster file"
                self.unknown.append(UnknownCheckpoints(name, CLUSTERED_REPLICA, remedy))

    def _may_cover_instance(self, member: ResourcePlan) -> bool:
        """Whether a resource's checkpoints show that the file has those of the instance in its role.

        A collection has all of a role's checkpoints or none. An author may list only those of another program.
        """
        if self.plan.collected:
            return bool(member.checkpoints)
        return any(key.covers(PRODUCT_KEY) or _ENGINE_KEY.search(f"{key}\\") for key in member.checkpoints)

    def _find_instance(self, engine: ResourcePlan) -> SqlInstance:
        """Return the resource's instance from the first registry that has its id, starting with the owner node's."""
        trees = (self.registries[self.plan.first_owner(engine.group)], *self.registries.values())
        instances = [sql for tree in trees for sql in find_instances(self.plan, tree) if sql.resource == engine.name]
        return next((sql for sql in instances if sql.id), instances[0])

    def _list_clustered_replicas(self) -> Iterator[str]:
        """Yield the resource of each failover cluster instance, once for each node with Always On enabled."""
        for node, tree in self.registries.items():
            for sql in list_installed(self.plan, tree, node):
                if sql.id and "\\" not in sql.id and not sql.availability_group and has_always_on(tree, sql.root):
                    yield sql.resource

    def _add_undeclared(self, sql: SqlInstance) -> None:
        """Add the checkpoints of an instance that the file gives none, with a note, if its keys can be found."""
        listing = f"list the output of Get-ClusterCheckpoint under 'checkpoints:' of {quoted(sql.resource)}"
        if self.plan.collected:
            why = "its checkpoints were not collected"
            remedy = f"collect the cluster again, or {listing}"
        elif not sql.id or "\\" in sql.id:  # with a backslash, the id cannot be the name of a key
            why = "the cluster file gives neither its checkpoints nor its instance id"
            remedy = f"describe it with 'sql_server:' (see 'failsim init --help'), or {listing} ([] for none)"
        else:
            if not self._overlaps_checkpoint(sql.root):
                # A network name with its own list, even an empty one, cannot be the holder.
                network_names = [
                    member.name
                    for member in self.plan.list_members(sql.group)
                    if member.type is ResourceType.NETWORK_NAME and not member.lists_checkpoints
                ]
                settle = "list the keys under 'checkpoints:' of the resource that holds them, in the cluster file"
                self._add(_standard_keys(sql.root), [sql.resource, *network_names], (settle, settle))
                assumed = f"assumed the standard ones below {sql.root}; for none, write 'checkpoints: []'"
                self._note(sql, f"its role lists no checkpoints of SQL Server, so failsim {assumed}")
            return

        self.unknown.append(UnknownCheckpoints(sql.resource, why, remedy))
        self._note(sql, f"{why}, so changes to its settings cannot be judged")

    def _note(self, sql: SqlInstance, text: str) -> None:
        place = get_resources_item(self.cluster, sql.group).keys[sql.resource]
        self.source.remark_at(place, f"{sql.resource}: {text}")

    def _add_declared(self, declared: Declared) -> None:
        """Add the checkpoints of an instance under `sql_server:`, unless `groups:` lists them."""
        sql, item, *resources, _ = declared
        root = sql.root
        listed = item.get("checkpoints")
        holder_item = item.get("checkpoints_on")
        engine, network_name = (find_name(name, self.plan.resources) or "" for name in resources)
        if self._lists_checkpoints(engine) or self._overlaps_checkpoint(root):
            if (stated := listed or holder_item) is not None:
                problem = "'roles' also lists this instance's checkpoints; describe them in one place only"
                raise self.source.fail(stated, problem)
            return

        # Unless `checkpoints_on` names the holder, the network name may be it too, if it has no list of its own.
        if holder_item is not None:
            holders = [engine if holder_item.value == Holder.SQL_SERVER else network_name]
        elif sql.year == 2005 or self._lists_checkpoints(network_name):  # only for 2005 is the holder documented
            holders = [engine]
        else:
            holders = [engine, network_name]
        keys = _standard_keys(root) if listed is None else self._listed_keys(listed, root, engine)
        self._add(keys, holders, _SETTLE_DECLARED)

    def _listed_keys(self, listed: YamlNode, root: KeyPath, resource: str) -> dict[KeyPath, bool]:
        """Parse keys that are relative to HKLM, or else name a subkey of the instance's root."""
        tree = self.registries[self.plan.first_owner(self.plan.resources[resource].group)]
        keys: dict[KeyPath, bool] = {}
        for entry in listed.value:
            stated = checkpoint_key(self.source, entry, may_be_subkey=True)
            # A name such as `Cluster` always means the instance's subkey, even if HKLM has a key of that name.
            is_full_path = tree.at(physical(stated)) is not None and find_name(stated.names[0], CHECKPOINTS) is None
            key = stated if is_full_path else root.descend(stated.names)
            if tree.at(physical(key)) is None:
                hint = did_you_mean(stated.names[-1], CHECKPOINTS) if len(stated.names) == 1 else ""
                hint = hint or f"; the instance's keys are below '{root}', so check 'version' and 'instance_id'"
                raise self.source.fail(entry, f"checkpoint '{stated}': no such key{hint}")
            if key in keys:
                raise self.source.fail(entry, f"duplicate checkpoint {quoted(entry.value)}; list each key once")
            keys[key] = True
        return keys

    def _lists_checkpoints(self, resource: str) -> bool:
        """Whether the resource has a `checkpoints` key, even an empty one."""
        return self.plan.resources[resource].lists_checkpoints

    def _overlaps_checkpoint(self, root: KeyPath) -> bool:
        keys = (key for resource in self.plan.resources.values() for key in resource.checkpoints)
        return any(overlap(root, key) for key in keys)

    def _add(self, keys: dict[KeyPath, bool], holders: Sequence[str], settle: tuple[str, str]) -> None:
        """Put the keys on the first holder. `keys`: whether each is certain to be checkpointed.

        `settle`: how the user can state the holder, and how to state the keys.
        """
        first = self.plan.resources[holders[0]]
        first = replace(first, checkpoints=distinct((*first.checkpoints, *keys)))
        self.plan = replace(self.plan, resources={**self.plan.resources, first.name: first})
        for key, certain in keys.items():
            for node, tree in self.registries.items():
                is_installed = any(sql.group == first.group for sql in list_installed(self.plan, tree, node))
                if is_installed and tree.at(physical(key)) is None:
                    self.registries[node] = tree.with_key(physical(key))
            if len(holders) > 1 or not certain:
                self.assumed.append(AssumedCheckpoint(key, tuple(holders), certain, *settle))


def _standard_keys(root: KeyPath) -> dict[KeyPath, bool]:
    return {root / name: documented for name, documented in CHECKPOINTS.items()}
