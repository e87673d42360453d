"""Regroup: from who hears whom to each group of survivors, in stages.

Stages:   activate (who misses a member says so, and whoever hears it takes part), closing (each learns who else takes
          part, and whom it hears), pruning (those who do not all hear each other become a set that does; it must have
          the quorum resource), cleanup 1 and 2 (what the lost nodes had under way is settled), stabilized (a new view).
          "Nodes move together, the survivors must contain the quorum owner" (Vogels et al., FTCS 1998; fact 76).
Holds:    survivors hear each other, both ways; two sets of survivors share no node.
Assumed:  of the sets that are fully connected the one with the owner of the quorum resource is taken, then the largest,
          then the one whose nodes come first in the plan's order. A node hears of another through a third.

Pure functions over frozen data; `failsim.cluster.membership` runs them, in the time that each stage takes.
"""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from failsim.cluster.state import Cluster, Stage

Hearing = frozenset[tuple[str, str]]
"""Pairs (listener, speaker): the first one hears the second."""


class Side(msgspec.Struct, frozen=True):
    """Nodes that hear of each other: who of them may go on, if the quorum allows it, and who is pruned."""

    survivors: tuple[str, ...]
    pruned: tuple[str, ...]


def hearing(cluster: Cluster, nodes: tuple[str, ...]) -> Hearing:
    """Who of the nodes hears whom."""
    return frozenset(
        (listener, speaker)
        for listener in nodes
        for speaker in nodes
        if listener != speaker and cluster.hears(listener, speaker)
    )


def activated(cluster: Cluster, starter: str) -> tuple[str, ...]:
    """Who takes part in a regroup that a node starts: whoever shares its view and hears one that takes part."""
    view = cluster.nodes[starter].view
    free = [
        node
        for node in cluster.plan.nodes
        if cluster.runs(node) and cluster.nodes[node].view == view and cluster.nodes[node].stage is Stage.STABILIZED
    ]
    part = {starter}
    grown = True
    while grown:
        more = {node for node in free if node not in part and any(cluster.hears(node, other) for other in part)}
        part |= more
        grown = bool(more)
    return tuple(node for node in cluster.plan.nodes if node in part)


def sides(nodes: tuple[str, ...], heard: Hearing, owner: str | None) -> tuple[Side, ...]:
    """What becomes of the nodes: each decides by all that it hears of, so that those who hear of each other agree."""
    speakers = {node: {other for other in nodes if (node, other) in heard} for node in nodes}
    known = {node: _hears_of(node, speakers) for node in nodes}
    found = []
    left = list(nodes)
    while left:
        side = [node for node in left if node in known[left[0]] and left[0] in known[node]]
        left = [node for node in left if node not in side]
        chosen = pruned_to(tuple(node for node in nodes if node in known[side[0]]), heard, owner)
        survivors = tuple(node for node in side if node in chosen)
        found.append(Side(survivors, tuple(node for node in side if node not in chosen)))
    return tuple(found)


def pruned_to(nodes: tuple[str, ...], heard: Hearing, owner: str | None) -> tuple[str, ...]:
    """The set of nodes in which each hears each, with the owner in it if there is one, as large as there is."""

    def rank(chosen: tuple[str, ...]) -> tuple[bool, int, list[int]]:
        return owner in chosen, len(chosen), [-nodes.index(node) for node in chosen]

    return max(_fully_connected((), nodes, heard), key=rank)


def _fully_connected(chosen: tuple[str, ...], candidates: tuple[str, ...], heard: Hearing) -> Iterator[tuple[str, ...]]:
    """Sets of nodes that all hear each other and begin like this: all that could not be larger, some that could."""
    if not candidates:
        yield chosen
        return
    node, rest = candidates[0], candidates[1:]
    fitting = tuple(each for each in rest if {(node, each), (each, node)} <= heard)
    yield from _fully_connected((*chosen, node), fitting, heard)
    if len(fitting) < len(rest):
        yield from _fully_connected(chosen, rest, heard)


def _hears_of(node: str, speakers: dict[str, set[str]]) -> set[str]:
    """The node, and whoever it hears, directly or by way of others; `speakers`: whom each hears directly."""
    found, more = {node}, {node}
    while more:
        more = {speaker for listener in more for speaker in speakers[listener]} - found
        found |= more
    return found
