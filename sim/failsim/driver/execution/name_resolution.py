"""Resolution of file and machine names against the current cluster state."""

from collections.abc import Callable, Iterable

from msgspec.structs import replace

from failsim.cluster.records import State
from failsim.commands.requests import Command, ExportKey, ImportFile, Request, RestoreKey, SaveKey, Target
from failsim.driver.core.world import World
from failsim.driver.handlers.processes import is_running
from failsim.registry import KeyPath, RegFile
from failsim.scenario.script_protocol import ClusterView
from failsim.windows.filesystem import FileSystem, SavedKeyFile, parse_registry_file

FileRequest = ImportFile | ExportKey | SaveKey | RestoreKey
"""Requests that read or write a file."""


def get_file_system(world: World) -> FileSystem:
    """Return the current virtual file system, including the owners of network names and clustered disks."""
    cluster = world.cluster
    disks = world.plan.drive_letters
    online = {letter: cluster.owner(name) for letter, name in disks if cluster.state_of(name) is State.ONLINE}
    clustered = _guarded(world, online, lambda: disks)
    down = tuple(name for name, node in cluster.nodes.items() if not node.system)
    return FileSystem(world.plan.nodes, world.progress.files, network_name_owners(world), clustered, down)


def _guarded[T](world: World, mapping: dict[str, T], sources: Callable[[], Iterable[tuple[str, str]]]) -> dict[str, T]:
    """Return the mapping. If some groups are not simulated (`driver.core.bystanders`), reads of it are checked."""
    return mapping if world.bystanders is None else world.bystanders.guard(world, mapping, sources)


def network_name_owners(world: World) -> dict[str, str]:
    """Map each online network name to the owner node of its group (fact 191)."""
    cluster = world.cluster
    names = world.plan.network_names.items()
    online = {name: cluster.owner(resource) for name, resource in names if cluster.state_of(resource) is State.ONLINE}
    return _guarded(world, online, lambda: names)


def _allow_read(key: KeyPath) -> None:
    """Every key is exact if all groups are simulated."""


def view_cluster(world: World) -> ClusterView:
    plan = world.plan
    cluster = world.cluster
    up = tuple(name for name, state in cluster.nodes.items() if state.is_running)
    programs = (*plan.resources, *plan.replica_services)
    running = {name: tuple(node for node in up if is_running(world, node, name)) for name in programs}
    roles = [(plan.resources[name].group, name) for name in plan.availability_groups if name in cluster.resources]
    reachable = {source: tuple(node for node in up if world.reaches(source, node)) for source in world.machines}

    return ClusterView(
        plan,
        {node: world.visible(machine.registry.root) for node, machine in world.machines.items()},
        _guarded(world, running, lambda: ((name, name) for name in plan.resources)),
        network_name_owners(world),
        reachable,
        _allow_read if world.bystanders is None else world.bystanders.check_read,
        _guarded(world, {group: cluster.owner(name) for group, name in roles}, lambda: roles),
    )


def resolve_network_names(world: World, node: str, command: Command) -> tuple[Command, bool]:
    """Replace network names by nodes. Also return whether a name was unresolved; `node` is used for those."""
    names = {target.node for target in list_targets(command.request)} - {None, *world.plan.nodes}
    if not names:
        return command, False

    owners = network_name_owners(world)
    resolved = {}
    for field in KEY_FIELDS:
        target = getattr(command.request, field, None)
        if target is not None and target.node in names:
            resolved[field] = replace(target, node=owners.get(target.node, node))
    return replace(command, request=replace(command.request, **resolved)), not names <= set(owners)


KEY_FIELDS = ("target", "source", "left", "right")
"""The fields of requests that name a key, perhaps on another machine."""


def list_targets(request: Request) -> list[Target]:
    """Return the keys that a request names."""
    return [target for field in KEY_FIELDS if (target := getattr(request, field, None)) is not None]


def resolve_file(
    world: World, node: str, request: FileRequest, files: FileSystem | None = None
) -> tuple[FileRequest, SavedKeyFile | RegFile | None, str]:
    """Look up the file that a command names on `node`, among `files` or else those written during the run.

    Return the request (without the contents of the scenario's own file if that was deleted), the file or None, and the
    name of the other node that has the file if this node does not.
    """
    file_system = files or get_file_system(world)
    content = getattr(request, "content", None)
    place = file_system.known(request.file, node, beside=content is not None)
    if place is not None:
        if file_system.files[place] is None and content is not None:
            request = replace(request, content=None)
        return request, parse_registry_file(file_system.files[place]), ""

    needs_file = isinstance(request, ImportFile | RestoreKey) and content is None
    if needs_file and (other := file_system.elsewhere(request.file, node)):
        return request, parse_registry_file(file_system.content(request.file, node, other)), other
    return request, None, ""
