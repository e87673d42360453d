"""Grouping, selection and removal of duplicates. All keep the order in which the items first occur."""

from collections.abc import Callable, Container, Iterable, Mapping
from types import UnionType
from typing import TypeVar

Item = TypeVar("Item")
Key = TypeVar("Key")


def distinct(items: Iterable[Item]) -> tuple[Item, ...]:
    return tuple(dict.fromkeys(items))


def group_pairs(pairs: Iterable[tuple[Key, Item]]) -> dict[Key, list[Item]]:
    """Return the items of each key."""
    groups: dict[Key, list[Item]] = {}
    for key, item in pairs:
        groups.setdefault(key, []).append(item)
    return groups


def group_by(items: Iterable[Item], key: Callable[[Item], Key]) -> dict[Key, list[Item]]:
    """Unlike in `itertools.groupby`, the items of a group need not be adjacent."""
    return group_pairs((key(item), item) for item in items)


def select_instances(kind: type[Item], items: Iterable[object]) -> list[Item]:
    return [item for item in items if isinstance(item, kind)]


def has_instance(kind: type | UnionType, items: Iterable[object]) -> bool:
    return any(isinstance(item, kind) for item in items)


def select_keys(mapping: Mapping[Key, Item], keys: Container[object]) -> dict[Key, Item]:
    """Return the entries that have one of these keys, in the order of the mapping."""
    return {key: item for key, item in mapping.items() if key in keys}


def without_keys(mapping: Mapping[Key, Item], keys: Container[object]) -> dict[Key, Item]:
    return {key: item for key, item in mapping.items() if key not in keys}


def without_key(mapping: Mapping[Key, Item], omitted: object) -> dict[Key, Item]:
    return {key: item for key, item in mapping.items() if key != omitted}
