"""Adapts the shared picture of a cluster to the levels: it always shows Port, and hides what a level does not teach."""

from collections.abc import Sequence

from msgspec.structs import replace

from failsim.playground.actions import VALUE_NAME
from failsim.playground.messages import Frame, Server, Service
from failsim.report.picture.model import Copy, Node, Picture, Role, RoleState, Store, Transfer

_MARKS = {
    "edit": Copy(None, "edit", "edited"),
    "restore": Copy(None, "restore", "restored"),
    "revert": Copy(None, "revert", "edit lost"),
}

_SERVICE_STATES: dict[Service, tuple[RoleState, str]] = {
    "running": ("online", "online"),
    "starting": ("pending", "starting"),
    "stopping": ("pending", "stopping"),
    "stopped": ("offline", "offline"),
    "failed": ("down", "failed"),
}


def draw(frame: Frame, earlier: Sequence[Frame] = ()) -> Frame:
    """Return the frame with its picture adapted. The events of the `earlier` frames keep their marks in it."""
    shared = frame.picture
    frames = (*earlier, frame)
    nodes = tuple(_draw_node(*pair, frames) for pair in zip(shared.nodes, frame.servers, strict=True))
    roles = tuple(_draw_service(server) for server in frame.servers if server.owner or server.running)
    picture = Picture(nodes, roles, value_name=VALUE_NAME, transfer=_find_transfer(frame))

    if frame.quorum:
        assert shared.votes
        outdated = [node.name for node in nodes if node.checkpoint and node.checkpoint.mark == "outdated"]
        votes = replace(shared.votes, note=f"but {outdated[0]} is outdated") if outdated else shared.votes
        witness = tuple(replace(part, detail="") for part in shared.parts if part.kind == "witness")
        return replace(frame, picture=replace(picture, votes=votes, parts=witness))

    is_saved = any(each.event == "save" for each in frames)
    copy = Copy(frame.checkpoint, "save", "saved") if is_saved else Copy(frame.checkpoint)
    return replace(frame, picture=replace(picture, store=Store("Cluster database", copy if frame.checkpoint else None)))


def _draw_node(node: Node, server: Server, frames: Sequence[Frame]) -> Node:
    # A revert stays visible, whatever follows it.
    changes = [frame for frame in frames if frame.target == node.name and frame.event in _MARKS]
    change = max(reversed(changes), key=lambda frame: frame.event == "revert", default=None)
    registry = replace(_MARKS[change.event], value=server.value, lost=change.lost) if change else Copy(server.value)

    if server.split:
        node = replace(node, state="up", label="own cluster")
    elif node.state == "up":
        node = replace(node, label="owns the role" if server.owner else "standby")
    if frames[-1].quorum is None:
        return replace(node, registry=registry, vote=None)
    checkpoint = _draw_checkpoint(node.name, frames)
    if checkpoint.mark == "revert" and registry.value != checkpoint.value:
        registry = Copy(server.value, "outdated", "will revert")
    return replace(node, registry=registry, checkpoint=checkpoint)


def _draw_checkpoint(node: str, frames: Sequence[Frame]) -> Copy:
    """Return the node's own copy."""
    last = frames[-1]
    assert last.quorum
    value = last.quorum.copies[node]
    # Such a node cannot form a cluster, however many votes it has.
    if value != last.checkpoint and not any(server.member or server.split for server in last.servers):
        return Copy(value, "outdated", "outdated")

    # A revert with a target concerns the registry.
    kinds = {frame.event for frame in frames if frame.node == node and not frame.target}
    if "revert" in kinds:
        return Copy(value, "revert", "overwritten")
    return Copy(value, "restore", "updated") if "copied" in kinds else Copy(value)


def _draw_service(server: Server) -> Role:
    state, label = _SERVICE_STATES[server.service] if server.member or server.running else ("down", "down")
    reading = ("Uses port", server.running) if server.running else ("Not running", "")
    return Role("Service", server.name, state, label, reading=reading)


def _find_transfer(frame: Frame) -> Transfer | None:
    match frame.event:
        case "saving" | "save" | "restore" | "revert" if frame.source and frame.node:
            return Transfer(frame.event, frame.node)
        case "crash" if frame.target and frame.node:
            return Transfer("cut", frame.node)
    return None
