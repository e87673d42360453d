"""Grouping, selection and removal of duplicates. All keep the order in which the items first occur."""

from collections.abc import Callable, Container, Iterable, Mapping
from itertools import takewhile
from types import UnionType


def distinct[Item](items: Iterable[Item]) -> tuple[Item, ...]:
    return tuple(dict.fromkeys(items))


def group_pairs[Key, Item](pairs: Iterable[tuple[Key, Item]]) -> dict[Key, list[Item]]:
    """Return the items of each key."""
    groups: dict[Key, list[Item]] = {}
    for key, item in pairs:
        groups.setdefault(key, []).append(item)
    return groups


def group_by[Item, Key](items: Iterable[Item], key: Callable[[Item], Key]) -> dict[Key, list[Item]]:
    """Unlike in `itertools.groupby`, the items of a group need not be adjacent."""
    return group_pairs((key(item), item) for item in items)


def select_instances[Item](kind: type[Item], items: Iterable[object]) -> list[Item]:
    return [item for item in items if isinstance(item, kind)]


def has_instance(kind: type | UnionType, items: Iterable[object]) -> bool:
    return any(isinstance(item, kind) for item in items)


def select_keys[Key, Item](mapping: Mapping[Key, Item], keys: Container[object]) -> dict[Key, Item]:
    """Return the entries that have one of these keys, in the order of the mapping."""
    return {key: item for key, item in mapping.items() if key in keys}


def without_keys[Key, Item](mapping: Mapping[Key, Item], keys: Container[object]) -> dict[Key, Item]:
    return {key: item for key, item in mapping.items() if key not in keys}


def without_key[Key, Item](mapping: Mapping[Key, Item], omitted: object) -> dict[Key, Item]:
    return {key: item for key, item in mapping.items() if key != omitted}


def common_prefix(texts: Iterable[str]) -> str:
    """Return the longest text with which all of these begin."""
    columns = takewhile(lambda column: len(set(column)) == 1, zip(*texts, strict=False))
    return "".join(column[0] for column in columns)
