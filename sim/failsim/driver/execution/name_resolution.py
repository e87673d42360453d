"""What a name leads to at this moment: of a file, and of a machine."""

from __future__ import annotations

import re

from msgspec.structs import replace

from failsim.cluster.plan import ResourceType
from failsim.cluster.state import State
from failsim.commands.requests import Command, ExportKey, ImportFile, RestoreKey, SaveKey
from failsim.driver.core.world import World
from failsim.registry import RegFile
from failsim.shells.filesystem import Disks, RunFile, registry_file

OnFile = ImportFile | ExportKey | SaveKey | RestoreKey
"""What reads a file, or writes one."""


def disks(world: World) -> Disks:
    """All files as they are now, and the machines to which names lead."""
    clustered = {}
    for name, planned in world.plan.resources.items():
        letter = _LETTER.search(name) if planned.type is ResourceType.PHYSICAL_DISK else None
        seen = world.cluster.resources.get(name)
        if letter is not None and seen is not None and seen.state is State.ONLINE:
            clustered[letter[1]] = world.cluster.owner(name)
    down = tuple(name for name, each in world.cluster.nodes.items() if not each.system)
    return Disks(world.plan.nodes, world.files, leads(world), clustered, down)


_LETTER = re.compile(r"(?:\A|[ (])([A-Z])(?::\W*)?\Z")
"""How a disk is named by its letter: `Disk S:` (assumed)."""


def leads(world: World) -> dict[str, str]:
    """The node that each network name means now: the owner of its group, while the name is online (fact 191)."""
    resources = world.cluster.resources
    names = world.plan.network_names.items()
    online = ((name, each) for name, each in names if each in resources and resources[each].state is State.ONLINE)
    return {name: world.cluster.owner(each) for name, each in online}


def with_nodes(world: World, node: str, command: Command) -> tuple[Command, bool]:
    """The command with nodes in place of network names; whether one of them leads nowhere, and this node stands in."""
    named = (getattr(command.request, field, None) for field in KEYS)
    virtual = {each.node for each in named if each is not None and each.node not in (None, *world.plan.nodes)}
    if not virtual:
        return command, False
    found = leads(world)
    there = {
        field: replace(target, node=found.get(target.node, node))
        for field in KEYS
        if (target := getattr(command.request, field, None)) is not None and target.node in virtual
    }
    return replace(command, request=replace(command.request, **there)), not virtual <= set(found)


KEYS = ("target", "source", "left", "right")
"""The fields of requests that name a key, perhaps on another machine."""


def opened(world: World, node: str, request: OnFile) -> tuple[OnFile, RunFile | RegFile | None, str]:
    """What the run has written into the file that a command names on this node, if it has.

    The request comes back without what lies beside the scenario where that was deleted. The text: on which other node
    the file lies, which is not on this one.
    """
    there, content = disks(world), getattr(request, "content", None)
    place = there.known(request.file, node, beside=content is not None)
    if place is not None:
        if there.files[place] is None and content is not None:
            request = replace(request, content=None)
        return request, registry_file(there.files[place]), ""
    reads = isinstance(request, ImportFile | RestoreKey) and content is None
    other = there.elsewhere(request.file, node) if reads else ""
    return request, registry_file(there.content(request.file, node, other)) if other else None, other
