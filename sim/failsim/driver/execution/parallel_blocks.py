"""Races between the copies of a block that `Invoke-Command` runs on several nodes at the same time.

The copies are simulated in turn, which is only one of the real orders. It stands for the others unless two copies
act on the same role in the same place, and do different things there. Such a race is unresolved.

Sources:  the documentation of Invoke-Command: it opens up to 32 concurrent connections (`-ThrottleLimit`).
"""

from collections.abc import Iterator

from failsim.cluster.state import State
from failsim.commands import requests
from failsim.commands.reasons import needs_edit_reason
from failsim.commands.requests import GroupVerb, NodeVerb, RegistryRequest
from failsim.commands.side_effects import is_read_only
from failsim.driver.core.running_script import RoleAccess, RunningScript
from failsim.driver.core.world import World
from failsim.driver.execution.name_resolution import resolve_network_names
from failsim.driver.handlers.state_questions import list_shown_names
from failsim.driver.handlers.varied_times import list_edited_groups
from failsim.history.account import Entry, Location
from failsim.scenario.script_protocol import Execute, Query, Skipped
from failsim.syntax.reason import Reason

_ANY_NODE = ""
_EDIT = "edit"
_NO_CHECKPOINT = "*no checkpoint"  # stands for the role of a key that a later command may checkpoint
_PLACEMENT = "*placement"  # stands for any role that moves to a node
_MOVES_ROLES = (NodeVerb.DRAIN, NodeVerb.STOP, NodeVerb.START)
_REMEDY = "run the block on one node at a time in a 'foreach' loop, or stop, start or move the role after the block"


def find_race(world: World, script: RunningScript, asked: Execute | Query, location: Location) -> Entry | None:
    """Remember what a command acts on, and return an entry if it races with another copy of its block."""
    if asked.parallel is None:
        return None
    earlier = [each for each in script.accesses if each.call == asked.parallel.call]
    if isinstance(asked, Query) or is_read_only(asked.command):
        # A copy may skip a change because it sees that another one has made it. It could have come first.
        own = [each._replace(copy=asked.parallel.copy) for each in _list_seen_changes(world, asked, earlier)]
        earlier = [each for each in earlier if each.action == _EDIT]
    else:
        here = asked.node or script.node
        request = resolve_network_names(world, here, asked.command)[0].request
        if isinstance(request, requests.AddCheckpoints) and (resource := world.plan.resources.get(request.resource)):
            earlier += [each._replace(role=resource.group) for each in earlier if each.role == _NO_CHECKPOINT]
        own = [
            RoleAccess(*asked.parallel, role, node, action, asked.label, *_read_role(world, role))
            for role, node, action in (*_list_targets(world, request, here), *_list_placements(request, here))
        ]
        script.accesses = tuple(dict.fromkeys((*earlier, *own)))

    other = next((each for each in earlier if any(_conflicts(each, one) for one in own)), None)
    if other is None:
        return None
    why = needs_edit_reason(Reason.of("race.parallel", other=other.label), _REMEDY)
    text = asked.command.text or f"the query about {other.role}"
    return Skipped(location.main_line, text, why, location, why.remedy, why.code).to_entry()


def _read_role(world: World, role: str) -> tuple[str, tuple[str, ...]]:
    """Return the role's owner, and its resources that are online or on their way there."""
    if role not in world.cluster.groups:
        return "", ()
    cluster, names = world.cluster, world.plan.groups[role].resources
    started = (name for name in names if cluster.resources[name].wanted and cluster.state_of(name) is not State.FAILED)
    return cluster.groups[role].owner, tuple(started)


def _list_seen_changes(world: World, asked: Execute | Query, earlier: list[RoleAccess]) -> Iterator[RoleAccess]:
    """Yield the cluster commands for each role that a query shows in another state than before the block."""
    request, shown = asked.command.request, list_shown_names(world, asked)
    if isinstance(request, requests.OnResource) and request.verb is requests.ResourceVerb.CHECKPOINTS:
        # While the role is online, a new checkpoint gets an edit in either order.
        added = (each for each in earlier if each.action == requests.AddCheckpoints.__name__)
        yield from (each for each in added if each.started_before != world.plan.groups[each.role].resources)

    shows_only_owner = isinstance(asked, Query) and asked.selected == "ownernode"
    for role, group in world.plan.groups.items():
        accesses = [each for each in earlier if each.role == role and each.action != _EDIT]
        if accesses and any(name.lower() in shown for name in (role, *group.resources)):
            owner, started = _read_role(world, role)
            owners = (owner, *(each.owner_before for each in accesses))
            if isinstance(asked, Query) and asked.service_on and asked.service_on not in owners:
                continue  # a passive node's service shows nothing of the role
            if owner != accesses[0].owner_before or (started != accesses[0].started_before and not shows_only_owner):
                yield from accesses


def _conflicts(one: RoleAccess, other: RoleAccess) -> bool:
    is_same_place = one.role == other.role and (one.node == other.node or _ANY_NODE in (one.node, other.node))
    return one.copy != other.copy and is_same_place and one.action != other.action


def _list_placements(request: requests.Request, here: str) -> Iterator[tuple[str, str, str]]:
    """Like `_list_targets`, for the nodes that can take a role. A pause or resume races only with a move."""
    match request:
        case requests.OnNode(verb=NodeVerb.PAUSE | NodeVerb.RESUME, node=node):
            yield _PLACEMENT, node or here, "pause or resume"
        case requests.OnGroup(verb=GroupVerb.MOVE, node=node):
            yield _PLACEMENT, node or _ANY_NODE, "move"


def _list_targets(world: World, request: requests.Request, here: str) -> Iterator[tuple[str, str, str]]:
    """Yield each role that a request affects, the node on which it does, and the action."""
    plan, cluster = world.plan, world.cluster
    if isinstance(request, RegistryRequest):
        target = getattr(request, "target", None)
        for role in list(list_edited_groups(world, request)) or [_NO_CHECKPOINT]:
            yield role, (target and target.node) or here, _EDIT
    match request:
        case requests.OnNode(verb=verb) if verb in _MOVES_ROLES or request.failback is not requests.Failback.NO:
            for role, group in cluster.groups.items():
                # A drain of the owner needs another node, which a second drain may have paused already.
                drains_owner = verb is NodeVerb.DRAIN and group.owner == (request.node or here)
                yield role, _ANY_NODE, f"drain by {here}" if drains_owner else f"{verb} node"
        case requests.OnGroup(group=str(role), verb=GroupVerb.MOVE, node=None):
            yield role, _ANY_NODE, f"move by {here}"  # each copy would move it again
        case requests.OnGroup(group=str(role), verb=verb, node=node) if role in cluster.groups:
            may_move = verb is GroupVerb.MOVE or node is not None
            yield role, _ANY_NODE if may_move else cluster.groups[role].owner, f"{verb} {node}"
        case requests.OnService(resource=name, verb=verb, node=node) if name in plan.resources:
            yield plan.resources[name].group, node or here, f"{verb} service {name}"
        case requests.OnResource(resource=str(name), verb=verb) if name in cluster.resources:
            yield plan.resources[name].group, cluster.owner(name), f"{verb} {name}"
        case requests.AddCheckpoints(resource=name) | requests.RemoveCheckpoints(resource=name):
            if name in cluster.resources:
                yield plan.resources[name].group, cluster.owner(name), type(request).__name__
