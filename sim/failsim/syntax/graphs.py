"""Reachability in a directed graph."""

from collections.abc import Callable, Iterable
from itertools import chain


def find_reachable(start: str, neighbors: Callable[[str], Iterable[str]]) -> set[str]:
    """Return `start` and every name that is reached from it, directly or not."""
    return find_all_reachable([start], neighbors)


def find_all_reachable[Item](starts: Iterable[Item], neighbors: Callable[[Item], Iterable[Item]]) -> set[Item]:
    """As `find_reachable`, from several items."""
    reached = set(starts)
    frontier = set(reached)
    while frontier:
        frontier = set(chain.from_iterable(map(neighbors, frontier))) - reached
        reached |= frontier
    return reached
