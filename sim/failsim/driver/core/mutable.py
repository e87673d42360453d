"""The base class of `World` and its parts, which copies every field without naming it.

A search copies the world at each choice. A field that two copies shared by mistake would mix their runs.
"""

from collections.abc import Callable
from functools import cache
from operator import methodcaller
from types import UnionType
from typing import Any, ClassVar, Self, Union, get_args, get_origin, get_type_hints

from msgspec import Struct
from msgspec.structs import replace

Copier = Callable[[Any], Any]


class Mutable(Struct, eq=False):
    """State that changes in place. To add some, declare a field: it is copied, and it counts in a fingerprint.

    The field's annotation decides how. A `dict` or `list` is copied with its items, and any other type if it has a
    `copy` method. The rest is taken to be immutable, so never put a mutable object into a tuple or an `Any`.
    """

    SHARED: ClassVar[frozenset[str]] = frozenset()
    """The fields that `copy` passes on as they are."""

    def copy(self) -> Self:
        other = replace(self)
        for name, copier in _list_copiers(type(self)):
            setattr(other, name, copier(getattr(self, name)))
        return other


@cache
def _list_copiers(kind: type[Mutable]) -> list[tuple[str, Copier]]:
    """Return the name of each mutable field, with the function that copies it."""
    hints = get_type_hints(kind)
    names = (name for name in kind.__struct_fields__ if name not in kind.SHARED)
    return [(name, copier) for name in names if (copier := _find_copier(hints[name]))]


def _find_copier(hint: Any) -> Copier | None:
    """Return the function that copies values with this annotation, or None if they are immutable."""
    kind = get_origin(hint) or hint
    # What a dictionary, list or optional value contains. Keys are immutable, so at most one argument needs a copy.
    if inner := next(filter(None, map(_find_copier, get_args(hint))), None):
        if kind is dict:
            return lambda table: {key: inner(item) for key, item in table.items()}
        if kind is list:
            return lambda items: list(map(inner, items))
        if kind in (Union, UnionType):
            return lambda value: None if value is None else inner(value)
    is_mutable = kind is not frozenset and isinstance(kind, type) and callable(getattr(kind, "copy", None))
    return methodcaller("copy") if is_mutable else None
