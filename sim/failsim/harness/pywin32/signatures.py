"""Checks the arguments of a call as pywin32's extension modules do, by the signatures in data/pywin32.yaml."""

import re
from collections.abc import Callable, Iterable, Sequence
from functools import cache
from typing import Any, SupportsIndex, SupportsInt
from unittest.mock import NonCallableMock

from failsim.winreg.handles import HKEYType

_TYPES: dict[str, Any] = {
    "str": str,
    "bytes": bytes | bytearray | memoryview,
    "int": SupportsIndex,
    "integer": SupportsIndex,
}


class Opaque:
    """A value whose real type is not known, so any parameter takes it."""


class PyHKEY:
    """Unlike a key of `winreg`, it is not a context manager, and `winreg` does not take it."""

    def __init__(self, key: HKEYType) -> None:
        self._key = key
        self.Detach = key.Detach
        self.close = self.Close = key.Close

    def __int__(self) -> int:
        return self._key.handle

    def __bool__(self) -> bool:
        return bool(self._key)

    handle = property(__int__)


def _is_valid(kind: str, value: Any) -> bool:
    if kind == "any" or isinstance(value, Opaque | NonCallableMock):
        return True
    if kind.endswith("?"):
        return value is None or _is_valid(kind[:-1], value)
    if kind.endswith("[]"):
        return isinstance(value, Sequence) and all(_is_valid(kind[:-2], each) for each in value)
    if kind in ("key", "handle"):
        if isinstance(value, int):
            return value < 2**64
        return value is None or isinstance(value, SupportsInt) or hasattr(value, "Close")
    if kind == "structure":  # only a stand-in can make one
        return type(value).__module__ != "builtins" or type(value) is object
    return isinstance(value, _TYPES[kind])


def convert(kind: str, value: Any, where: str) -> object:
    if kind == "strings":
        kind = "str[]?"
        if isinstance(value, Iterable) and not isinstance(value, Sequence):
            value = tuple(value)
    if not _is_valid(kind, value):
        expected = re.sub(r"(\w+)\[]", r"a sequence of \1", kind).replace("?", " or None")
        raise TypeError(f"{where} must be {expected}, not {_describe(value)}")
    if kind == "int" and isinstance(value, int) and not -(2**31) <= value < 2**31:
        raise OverflowError(f"{where} does not fit in a signed 32-bit integer")
    if kind == "key" and not isinstance(value, HKEYType | int | Opaque):
        return value._key if isinstance(value, PyHKEY) else 0  # an invalid handle
    return value


def _describe(value: object) -> str:
    return f"[{', '.join(map(_describe, value))}]" if isinstance(value, list | tuple) else type(value).__name__


def _export(result: object) -> object:
    if type(result) is tuple:
        return tuple(map(_export, result))
    return PyHKEY(result) if isinstance(result, HKEYType) else result


@cache
def add_checks(function: Callable[..., object], name: str, signature: str) -> object:
    kinds = [each.rpartition("=")[2] for each in signature.split()]
    named = dict(each.split("=") for each in signature.split() if "=" in each)

    def checked(*arguments: object, **keywords: object) -> object:
        if len(arguments) > len(kinds):
            raise TypeError(f"{name}() takes at most {len(kinds)} arguments ({len(arguments)} given)")
        values = [convert(kinds[at], each, f"{name}() argument {at + 1}") for at, each in enumerate(arguments)]
        for key, each in keywords.items():
            if key not in named:
                raise TypeError(f"{name}() does not take the keyword argument {key!r}")
            keywords[key] = convert(named[key], each, f"{name}() argument {key!r}")
        return _export(function(*values, **keywords))

    checked.__name__ = name
    return staticmethod(checked)  # like a built-in function, it does not become a method
