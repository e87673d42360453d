"""The base class of `World` and its parts, which copies every field without naming it.

A search copies the world at each choice. A field that two copies shared by mistake would mix their runs.
"""

from collections.abc import Callable
from functools import cache
from typing import Any, ClassVar, Self

from msgspec import Struct


class Mutable(Struct, eq=False):
    """State that changes in place. To add some, declare a field: it is copied, and it counts in a fingerprint.

    Dictionaries and lists are copied with their items. Any other value is copied if it has a `copy` method, and is
    otherwise taken to be immutable. So never put a mutable object into a tuple or a `Frozen` record.
    """

    SHARED: ClassVar[frozenset[str]] = frozenset()
    """The fields that `copy` passes on as they are."""

    def copy(self) -> Self:
        other = self.__copy__()  # type: ignore[attr-defined]
        for name in self.__struct_fields__:
            value = getattr(self, name)
            if (copier := _find_copier(type(value))) and name not in self.SHARED:
                setattr(other, name, copier(value))
        return other  # type: ignore[no-any-return]


@cache
def _find_copier(kind: type) -> Callable[[Any], Any] | None:
    """Return the function that copies values of this type, or None if they are immutable."""
    if issubclass(kind, dict | list):
        return _copy_container
    method = getattr(kind, "copy", None)
    return method if callable(method) else None


def _copy_container(container: Any) -> Any:
    other = container.copy()
    if container:
        is_table = isinstance(container, dict)
        # Most containers have only immutable items, and testing their types is faster than a loop over the items.
        if any(map(_find_copier, set(map(type, container.values() if is_table else container)))):
            for key, item in container.items() if is_table else enumerate(container):
                if copier := _find_copier(type(item)):
                    other[key] = copier(item)
    return other
